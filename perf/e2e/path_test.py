"""Over memif a lone request takes 6 hops, and members on a thread of their own answer every message."""
import json
import os
import subprocess
import sys
from typing import Any


def measure(*words: str) -> Any:
    command = [sys.argv[1], 'sequencer', '--members', '3', '--memif', '--hugepages', 'off', '--durability', 'memory',
               '--duration', '0.1', '--json', *words]
    return json.loads(subprocess.run(command, stdout=subprocess.PIPE, check=True).stdout)


path = measure('--trace')['path']
assert path['hops'] == 6 and path['worked_out_ns'] > 0, path
if len(os.sched_getaffinity(0)) > 1:
    apart = measure('--apart', '--in-flight', '100')
    assert apart['pass'] and 0 < apart['members_busy_share'], apart
