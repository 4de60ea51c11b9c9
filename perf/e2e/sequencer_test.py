"""The measurements of a sequencer. Each fails if a message is lost or refused."""
import json
import os
import subprocess
import sys
from typing import Any

MEMIF = '--members', '3', '--memif', '--hugepages', 'off', '--duration', '0.1'


def measure(*words: str) -> list[Any]:
    command = [sys.argv[1], 'sequencer', '--durability', 'memory', '--json', *words]
    done = subprocess.run(command, stdout=subprocess.PIPE, text=True)
    assert done.returncode == 0, f'{command} ended with {done.returncode}: {done.stdout}'
    return [json.loads(line) for line in done.stdout.splitlines()]


# It also fails when a gateway's messages wait behind another one's flood.
[flood] = measure('--members', '1', '--flood', '--duration', '0.3')
# Each phase lasts a second, and its last answers count although they come after it.
assert all(phase['messages'] >= flood['rate'] for phase in flood['phases']), flood
paths = {each['reads']: each['path'] for each in measure(*MEMIF, '--trace', '--reads', 'inbox,feed')}
assert {reads: path['hops'] for reads, path in paths.items()} == {'inbox': 7, 'feed': 6}, paths
assert all(path['worked_out_ns'] > 0 for path in paths.values()), paths
if len(os.sched_getaffinity(0)) > 1:
    apart = measure(*MEMIF, '--apart', '--in-flight', '100')[-1]
    assert apart['members_busy_share'] > 0, apart
