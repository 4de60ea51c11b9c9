#!/usr/bin/env python3
"""Streams and clusters meet bottlenecks, distance and machines that are switched off. Each machine and router is a network
namespace, so the lab needs root. It judges rates and times, so nothing else should keep the processors busy."""
import fnmatch
import json
import os
import subprocess
from functools import partial

import lab
from harness import IS_ROOT
from harness.sealing import SEALING
from networks_clusters import catch_up, dead_machines, distant_learner
from networks_streams import bad_path, beside_tcp, bottleneck


def behind_nat(_out):
    tests = subprocess.run(['tests/system/isolated', 'tests/system/nat.py', *(['--secure'] if SEALING.is_on else [])],
                           capture_output=True, text=True, check=False)
    if SEALING.is_on and tests.returncode == 0:
        SEALING.include(json.loads(tests.stdout.splitlines()[-1]))
    figures = {'failure': (tests.stdout + tests.stderr)[-2000:]} if tests.returncode else {}
    return figures, {'gateways, replicas and the tool work behind NAT, through a change of leader': tests.returncode == 0}


BOTTLENECKS = {'one-stream': {}, 'short-queue': {'queue_kb': 64}, '8-streams': {'streams': 8}, '50-streams': {'streams': 50},
               'random-loss': {'delay_ms': 5, 'loss': 0.01}, '12-senders': {'senders': 12}}
# A scenario takes a directory for its files, or None. It returns its figures, and for each claim whether it holds.
SCENARIOS = {
    **{f'{port}-{name}': partial(bottleneck, port=port, **row)
       for port in ('udp', 'af_packet') for name, row in BOTTLENECKS.items()},
    'tcp-long-queue': partial(beside_tcp, queue_kb=256),
    'tcp-short-queue': partial(beside_tcp, queue_kb=64),
    'path-reordering': partial(bad_path, mbit=5, delay_ms=40, late=0.1, share_min=0.85),
    'path-reordering-near': partial(bad_path, mbit=20, delay_ms=1, late=0.1, share_min=0.75),
    'path-loss-1': partial(bad_path, mbit=20, delay_ms=10, loss=0.01, share_min=0.5),
    'path-loss-20': partial(bad_path, mbit=20, delay_ms=10, loss=0.2),
    'path-loss-20-static': partial(bad_path, mbit=20, delay_ms=10, loss=0.2, control='static', share_min=0.1),
    'learner': distant_learner,
    'learner-small-buffers': partial(distant_learner, has_small_buffers=True),
    'dead-machines': dead_machines,
    'catch-up-log': partial(catch_up, log_mb=8),
    'catch-up-snapshot': partial(catch_up, log_mb=1, snapshot_mb=8),
    'nat': behind_nat,
}


def play_one(run, name):
    out = run.out and os.path.join(run.out, name)
    if out:
        os.makedirs(out, exist_ok=True)
    try:
        figures, checks = SCENARIOS[name](out)
        why = '; '.join(f'untrue: {claim}' for claim, holds in checks.items() if not holds)
    except (AssertionError, OSError) as error:
        figures, why = {}, f'did not finish: {str(error)[-2000:]}'
    run.say(f'{name}: {json.dumps(figures)}' + (f' FAILED, {why}' if why else ''))
    return {'pass': not why, **figures, **({'why': why} if why else {})}


def play(run):
    assert IS_ROOT, 'network namespaces need root; run the lab with sudo'
    results = {name: play_one(run, name) for name in run.options.only or SCENARIOS}
    failed = [name for name, result in results.items() if not result['pass']]
    return {'test': 'networks', 'pass': not failed, 'scenarios': results,
            **({'why': f'failed: {", ".join(failed)}'} if failed else {})}


def scenario(pattern):
    if names := fnmatch.filter(SCENARIOS, pattern):
        return names
    raise ValueError(pattern)


if __name__ == '__main__':
    arguments = lab.parser(__doc__)
    arguments.add_argument('--only', metavar='NAME', type=scenario, action='extend',
                           help=f"a scenario, or a pattern such as 'udp-*'; may be repeated: {', '.join(SCENARIOS)}")
    lab.main(arguments, play)
