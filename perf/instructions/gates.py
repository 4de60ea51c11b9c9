#!/usr/bin/env python3
"""Counts the instructions of drivers' and clients' calls that have fixed bounds, and compares them with those.

The longest turn is the most instructions that one `poll_inline` of a driver, or one `poll` of a client, takes in two
seconds of virtual time. Two drivers on the loop port hold the idle streams, and one stream sends a message every 20 ms.
Every turn is counted by itself (see turn_calls.cc), with the port's own instructions. To see what one turn did, run
`valgrind --tool=callgrind --instr-atstart=no GATED_PATHS turns-1000 TURN` and then callgrind_annotate.

The bounds hold for the builds that baseline.json knows. The figures of other builds are shown and not judged.

usage: gates.py GATED_PATHS
  GATED_PATHS   the program: perf/instructions/gated_paths of a build
exit status: 0 within the bounds, 1 beyond one, 77 not judged
"""
import argparse
import concurrent.futures
import json
import re
import shutil
import sys
import tempfile
from collections.abc import Iterator

import count

SIDE = 128  # as in turn_calls.cc
# Arguments of gated_paths, what their streams are called here, and the bound of a turn. After a stall, one turn makes up for
# a millisecond's checks of life cycles.
TURNS = {
    'turns-10000': ('10,000 idle streams', 15_000),
    'turns-mixed': ('2,000 idle streams of all kinds, a stall', 25_000),
    'turns-1000': ('1,000 idle streams', 15_000),
}
# Arguments of gated_paths; for each of its functions measured_NAME, what it is called here and its bound a message.
MEANS = {
    'offer-many': {'offer_many': ('offer_many, exclusive, a message', 60)},
}

Figure = tuple[str, float, int]  # name, instructions, bound


def read_turns(lines: Iterator[str]) -> Iterator[tuple[int, int]]:
    """The number and the instructions of each turn, from a file of callgrind that has a part for each SIDE * SIDE."""
    places: dict[str, int] = {}
    part = 0
    caller = callee = ''
    for line in lines:
        if line.startswith(('fn=', 'cfn=')):
            # A function's name follows its id only the first time.
            kind, _, rest = line.partition('=')
            function, _, name = rest.strip().partition(' ')
            if found := re.search(r'\bturn_(?:row|column)<(\d+)', name):
                places[function] = int(found[1])
            caller, callee = (function, '') if kind == 'fn' else (caller, function)
        elif line.startswith('calls=') and caller in places and callee in places:
            yield (part * SIDE + places[caller]) * SIDE + places[callee], int(next(lines).split()[1])
        elif line.startswith('part:'):
            part = int(line.split()[1]) - 1


def longest_turns(program: str, argument: str) -> list[Figure]:
    with tempfile.TemporaryDirectory() as scratch:
        out = f'{scratch}/out'
        expected = count.run_callgrind(['--instr-atstart=no', '--combine-dumps=yes'], out, [program, argument])
        with open(out, encoding='utf-8', errors='replace') as lines:
            turns = dict(read_turns(lines))
    if len(turns) != expected:
        sys.exit(f"{argument}: callgrind counted {len(turns)} of {expected} turns; build with valgrind's headers installed")
    streams, bound = TURNS[argument]
    figures: list[Figure] = []
    for first, who in enumerate(('driver', 'client')):
        longest = max(range(first, expected, 2), key=turns.__getitem__)
        figures.append((f'longest turn, {who}, {streams} (turn {longest})', turns[longest], bound))
    return figures


def means(program: str, argument: str) -> list[Figure]:
    messages, functions = count.callgrind('*::measured_*', [program, argument])
    return [(name, round(functions[function] / messages, 1), bound) for function, (name, bound) in MEANS[argument].items()]


def main() -> int:
    arguments = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    arguments.add_argument('gated_paths')
    arguments.add_argument('--only', action='append', choices=[*TURNS, *MEANS], help='count only this kind of calls')
    options = arguments.parse_args()
    if shutil.which('valgrind') is None:
        print('valgrind is not installed; run scripts/setup')
        return 77
    build = count.build_of(options.gated_paths)
    with concurrent.futures.ThreadPoolExecutor(2) as pool:
        runs = [pool.submit(longest_turns if argument in TURNS else means, options.gated_paths, argument)
                for argument in options.only or [*TURNS, *MEANS]]
    figures = [figure for run in runs for figure in run.result()]

    print(f'instructions and their bounds, {build}')
    for name, value, bound in figures:
        print(f'  {name:<78} {value:>9} {bound:>9}')
    if build not in json.loads(count.BASELINE.read_text(encoding='utf-8')):
        print('not judged: the baseline has no figures of this build')
        return 77
    if beyond := [name for name, value, bound in figures if value > bound]:
        print(f'beyond the bound: {"; ".join(beyond)}. Find what was added with callgrind_annotate.')
        return 1
    return 0


if __name__ == '__main__':
    sys.exit(main())
