"""The measurements of a sequencer. Each fails if a message is lost or refused."""
import json
import os
import subprocess
import sys
from typing import Any

MEMIF = '--members', '3', '--memif', '--hugepages', 'off', '--duration', '0.1'


def measure(*words: str) -> Any:
    command = [sys.argv[1], 'sequencer', '--durability', 'memory', '--json', *words]
    return json.loads(subprocess.run(command, stdout=subprocess.PIPE, check=True).stdout.splitlines()[-1])


# It also fails when a gateway's messages wait behind another one's flood.
measure('--members', '1', '--flood', '--duration', '0.3')
path = measure(*MEMIF, '--trace')['path']
assert path['hops'] == 6 and path['worked_out_ns'] > 0, path
if len(os.sched_getaffinity(0)) > 1:
    apart = measure(*MEMIF, '--apart', '--in-flight', '100')
    assert apart['members_busy_share'] > 0, apart
