"""Each subject of `fulmar-perf own-core` carries its load, and the run's own proof holds."""
import json
import os
import subprocess
import sys
import tempfile
from typing import Any

SKIPPED = 77


def run(*words: str) -> subprocess.CompletedProcess[str]:
    return subprocess.run([sys.argv[1], 'own-core', '--hugepages', 'off', '--duration', '0.05', '--json', *words],
                          capture_output=True, text=True)


def measure(*words: str) -> Any:
    done = run(*words)
    assert done.returncode == 0, f'{words} ended with {done.returncode}: {done.stderr}'
    found = json.loads(done.stdout)
    assert found['pass'] and found['messages'] > 0 and found['subject_ns_per_message'] > 0, found
    return found


for wrong, advice in ((['--size', '1400'], 'raise --mtu'), (['gateway', '--logs', '.'], 'leave out --logs'),
                      (['replica', '--no-answers'], 'leave out --no-answers')):
    refused = run(*wrong)
    assert refused.returncode == 2 and advice in refused.stderr, refused
if len(os.sched_getaffinity(0)) < 2:
    sys.exit(SKIPPED)
with tempfile.TemporaryDirectory(dir='/dev/shm') as logs:
    measure('leader', '--gateways', '4', '--logs', logs)
    assert not os.listdir(logs)
measure('follower', '--no-answers', '--durability', 'memory')
measure('gateway')
measure('replica')
