#!/usr/bin/env python3
"""Counts the longest turn of a leader, a follower, a replica and a gateway in their steady state.

A turn is one poll of a party and of the driver in its thread. Three members, two replicas and 32 gateways run on virtual
time, and each member's live page is being read. Requests pass between the counted turns, so these move no client's message.
A party's shortest turn only polls its empty streams. What another turn takes beyond that is periodic work, and has a bound.
For a turn beyond the bound, a second run shows the functions that took most of it.

The bound holds for the builds that baseline.json knows. The figures of other builds are shown and not judged.

usage: steady_turns.py STEADY_TURNS [--explain TURNS]
  STEADY_TURNS      the program: perf/instructions/steady_turns of a build
  --explain TURNS   shows the functions of so many turns of each party: the longest ones that differ by a twentieth
exit status: 0 within the bound, 1 beyond it, 77 not judged
"""
import argparse
import collections
import json
import pathlib
import re
import shutil
import sys
import tempfile

import count
import gates

BOUND = 15_000
FUNCTIONS_SHOWN = 24
OPTIONS = ['--instr-atstart=no', '--combine-dumps=yes', '--dump-line=no']


def turns_by_party(program: str) -> dict[str, list[tuple[int, int]]]:
    """The instructions and the number of each turn, the longest first."""
    with tempfile.TemporaryDirectory() as scratch:
        out = f'{scratch}/out'
        *parties, expected = count.output_under_callgrind(OPTIONS, out, [program]).split()
        with open(out, encoding='utf-8', errors='replace') as lines:
            turns = dict(gates.read_turns(lines))
    if len(turns) != int(expected):
        sys.exit(f"callgrind counted {len(turns)} of {expected} turns; build with valgrind's headers installed")
    found = collections.defaultdict(list)
    for number, instructions in turns.items():
        found[parties[number % len(parties)]].append((instructions, number))
    return {party: sorted(found[party], reverse=True) for party in ('leader', 'follower', 'replica', 'gateway')}


def distinct(turns: list[tuple[int, int]], wanted: int) -> list[tuple[int, int]]:
    chosen = turns[:1]
    for turn in turns:
        if turn[0] < chosen[-1][0] * 0.95:
            chosen.append(turn)
    return chosen[:wanted]


def functions_of(program: str, numbers: list[int]) -> dict[int, collections.Counter[str]]:
    """The instructions of each function in these turns, with those of the functions that it calls."""
    with tempfile.TemporaryDirectory() as scratch:
        out = pathlib.Path(scratch, 'out')
        count.output_under_callgrind([*OPTIONS, '--compress-strings=no'], str(out), [program, *map(str, sorted(numbers))])
        parts = out.read_text(encoding='utf-8', errors='replace').split('desc: Trigger: Client Request: turn\n')[1:]
    found = {}
    for number, part in zip(sorted(numbers), parts, strict=True):
        found[number] = collections.Counter[str]()
        for name, instructions in re.findall(r'^cfn=(.*)\ncalls=.*\n\S+ (\d+)', part, re.M):
            if not re.search(r'\b(turn_row|turn_column|party_turn|take_turn)\b', name):
                short = re.sub(r'\(anonymous namespace\)::|fulmar::', '', name).partition('(')[0]
                found[number][short] += int(instructions)
    return found


def main() -> int:
    arguments = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    arguments.add_argument('steady_turns')
    arguments.add_argument('--explain', type=int, default=0)
    options = arguments.parse_args()
    if shutil.which('valgrind') is None:
        print('valgrind is not installed; run scripts/setup')
        return 77
    build = count.build_of(options.steady_turns)
    parties = turns_by_party(options.steady_turns)

    print(f'instructions of a turn, {build}')
    print(f'  {"":<10} {"shortest":>9} {"longest":>9} {"periodic":>9} {"bound":>9} {"beyond it":>9} {"turns":>9}')
    shown = []
    is_within = True
    for party, turns in parties.items():
        longest, shortest = turns[0][0], turns[-1][0]
        beyond = sum(instructions - shortest > BOUND for instructions, _ in turns)
        is_within = is_within and beyond == 0
        print(f'  {party:<10} {shortest:>9} {longest:>9} {longest - shortest:>9} {BOUND:>9} {beyond:>9} {len(turns):>9}')
        shown += [(party, *turn) for turn in distinct(turns, options.explain or min(beyond, 1))]
    functions = functions_of(options.steady_turns, [number for _, _, number in shown]) if shown else {}
    for party, instructions, number in shown:
        print(f'{party}, turn {number}: {instructions}')
        for name, inside in functions[number].most_common(FUNCTIONS_SHOWN):
            print(f'  {inside:>9} {name[:110]}')
    if build not in json.loads(count.BASELINE.read_text(encoding='utf-8')):
        print('not judged: the baseline has no figures of this build')
        return 77
    return 0 if is_within else 1


if __name__ == '__main__':
    sys.exit(main())
