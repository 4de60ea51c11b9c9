#!/usr/bin/env python3
"""Counts the instructions of an echo over memif, and compares them with their limits.

echo_calls.cc says where each count begins and ends. The limits hold for the build that baseline.json describes: g++ -O2
in one unit for each library.

usage: echo.py ECHO_CALLS [--show-only] [DRIVER_SETTING=VALUE...]
  ECHO_CALLS    the program: perf/instructions/echo_calls of a build
  --show-only   for other builds, and for fast-path=false
exit status: 0 within the limits, 1 above one, 77 not judged
"""
import argparse
import math
import pathlib
import re
import shutil
import sys
import tempfile

from count import output_under_callgrind

# Arguments of echo_calls, with their names and limits.
LIMITS = {'answer': ('from arrival to departure', 1300), 'empty': ('empty turn', 350)}
# An answer through a Transport may take so many times the instructions of one without.
SHORT_FORM_MAX = 1.03


def instructions(echo_calls: str, what: str, settings: list[str]) -> float:
    with tempfile.TemporaryDirectory() as scratch:
        out = pathlib.Path(scratch, 'out')
        said = output_under_callgrind(['--instr-atstart=no', '--collect-atstart=no'], str(out),
                                      [echo_calls, what, f'{scratch}/memif.sock', *settings])
        total = re.search(r'^totals: ([1-9]\d*)', out.read_text(encoding='utf-8'), re.M)
    if total is None:
        sys.exit(f'callgrind has counted nothing in {echo_calls} {what}')
    return int(total[1]) / int(said.split()[0])


def main() -> int:
    arguments = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    arguments.add_argument('echo_calls')
    arguments.add_argument('--show-only', action='store_true')
    arguments.add_argument('settings', nargs='*')
    options = arguments.parse_intermixed_args()
    if shutil.which('valgrind') is None:
        print('valgrind is not installed; run scripts/setup')
        return 77
    print('instructions of an echo of 32 B over memif, and their limits')
    above = []
    values = {what: instructions(options.echo_calls, what, options.settings) for what in (*LIMITS, 'short')}
    short = ('arrival to departure, short', math.ceil(values['answer'] * SHORT_FORM_MAX))
    for what, (name, limit) in {**LIMITS, 'short': short}.items():
        value = values[what]
        print(f'  {name:<28} {value:>7.1f} {limit:>6}')
        if value > limit:
            above.append(name)
    if options.show_only:
        return 77
    if above:
        print(f'above the limit: {", ".join(above)}. Find what was added with callgrind_annotate.')
        return 1
    return 0


if __name__ == '__main__':
    sys.exit(main())
