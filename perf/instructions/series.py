#!/usr/bin/env python3
"""Counts the hops and the instructions in series of one message from a gateway to an application and back.

Three members in `memory` without a key, the gateway and the application each have a driver on a virtual network. They
move in steps, so that a packet takes one step (series_calls.cc). The hops are the steps until the gateway has its answer.
The gateway gets its inbox from the leader, or reads the feed.

In each step one process carries the message on. Its turn counts from the poll of its driver until its first packets have
left, or until the gateway's handler has the answer. Of two followers, the slower one counts. The virtual network's own
instructions are included. The figure is the median of 21 messages. It is judged only in a build with a baseline.

usage: series.py HOT_PATHS
exit status: 0 within the bounds, 1 beyond one, 77 valgrind is missing
"""
import argparse
import collections
import json
import os
import pathlib
import re
import shutil
import statistics
import subprocess
import sys
import tempfile

from count import BASELINE, build_of

# By what the gateway reads: who carries the message in each step, and the most instructions.
BOUNDS: dict[str, tuple[list[str], int]] = {
    'inbox': (['gateway', 'leader', 'follower', 'application', 'leader', 'follower', 'leader', 'gateway'], 45_000),
    'feed': (['gateway', 'leader', 'follower', 'application', 'leader', 'follower', 'gateway'], 35_000),
}


def trace(hot_paths: str, reads: str) -> tuple[list[int], dict[tuple[int, int, str], int]]:
    """Returns each message's hops, and the instructions by message, step and role."""
    with tempfile.TemporaryDirectory() as scratch:
        out = pathlib.Path(scratch, 'out')
        plain = {name: value for name, value in os.environ.items() if name != 'MALLOC_PERTURB_'}
        run = subprocess.run(['valgrind', '--tool=callgrind', f'--callgrind-out-file={out}', '--combine-dumps=yes',
                              '--dump-line=no', '--instr-atstart=no', hot_paths, f'series-{reads}'],
                             env=plain, capture_output=True, text=True, check=False)
        if run.returncode != 0:
            sys.exit(f'series-{reads} failed under callgrind:\n{run.stderr}')
        dumps = re.findall(r'^desc: Trigger: Client Request: turn$.*?^totals: (\d+)', out.read_text(), re.M | re.S)
    turns = re.findall(r'^turn (\d+) (\d+) (\w+) (\d+)$', run.stdout, re.M)
    by_process: collections.Counter[tuple[str, ...]] = collections.Counter()
    for turn, instructions in zip(turns, dumps, strict=True):
        by_process[turn] += int(instructions)
    by_role: dict[tuple[int, int, str], int] = {}
    for (message, step, role, _), count in by_process.items():
        key = (int(message), int(step), role)
        by_role[key] = max(by_role.get(key, 0), count)
    return [int(hops) for hops in re.findall(r'^hops (\d+)$', run.stdout, re.M)], by_role


def check(hot_paths: str, reads: str, judges_instructions: bool) -> bool:
    path, bound = BOUNDS[reads]
    hops, turns = trace(hot_paths, reads)
    if set(hops) != {len(path) - 1}:
        print(f'{reads}: the messages take {hops} hops, and each should take {len(path) - 1}')
        return False
    messages = [[turns[message, step, role] for step, role in enumerate(path)] for message in {key[0] for key in turns}]
    median = statistics.median_low(sum(steps) for steps in messages)
    shares = next(steps for steps in messages if sum(steps) == median)
    verdict = f'of {bound} at most' if judges_instructions else 'not judged'
    print(f'{reads}: {hops[0]} hops and {median} instructions in series, {verdict}')
    print('  ' + ', '.join(f'{role} {count}' for role, count in zip(path, shares)))
    return not judges_instructions or median <= bound


def main() -> int:
    arguments = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    arguments.add_argument('hot_paths')
    hot_paths = arguments.parse_args().hot_paths
    if shutil.which('valgrind') is None:
        print('valgrind is not installed; run scripts/setup')
        return 77
    has_baseline = build_of(hot_paths) in json.loads(BASELINE.read_text(encoding='utf-8'))
    results = [check(hot_paths, reads, has_baseline) for reads in BOUNDS]
    return 0 if all(results) else 1


if __name__ == '__main__':
    sys.exit(main())
