#!/usr/bin/env python3
"""Counts the instructions that C and Python add to a message of 64 bytes and its reply, and compares them with their limits.

The applications of perf/languages replay one log under callgrind, which counts from the replay's call of the application to its
return. What lies above C++'s count is the crossing, with the application's own code.

The limits hold for optimized builds. It needs the variables of tests/lab/languages.py.
exit status: 0 within the limits, 1 above one, 77 not judged
"""
import argparse
import json
import pathlib
import re
import shutil
import sys
import tempfile

import languages
from count import output_under_callgrind
from harness import FULMAR

LIMITS = {'c': 100, 'python': 2000}
MESSAGES = 10_000


def instructions(command: list[str], log: str) -> float:
    with tempfile.TemporaryDirectory() as scratch:
        out = pathlib.Path(scratch, 'out')
        # A command may begin with `env`, whose program callgrind must follow.
        options = ['--toggle-collect=*::Rehearsal::on_message(*', '--trace-children=yes', f'--trace-children-skip=*{FULMAR}']
        flags = ['--replay', log, '--to', str(2 * MESSAGES), '--tool', FULMAR, '--no-check-snapshots']
        outcome = json.loads(output_under_callgrind(options, str(out), command + flags))
        total = re.search(r'^totals: ([1-9]\d*)', out.read_text(encoding='utf-8', errors='replace'), re.M)
    if total is None:
        sys.exit(f'callgrind has counted nothing in {command}')
    return int(total[1]) / int(outcome['outputs'] + outcome['cut_off'])


def main() -> int:
    argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter).parse_args()
    if shutil.which('valgrind') is None:
        print('valgrind is not installed; run scripts/setup')
        return 77
    commands = languages.programs()
    with tempfile.TemporaryDirectory() as folder:
        with languages.Echo('cpp', 'cpp', folder, members=1) as echo:
            answers = 0
            while answers <= MESSAGES:
                answers += echo.load(100, 0.05)[0]
            log = echo.cluster.members[0].dir
        floor = instructions(commands['cpp'], log)
        added = {language: instructions(commands[language], log) - floor for language in LIMITS if language in commands}
    print(f"instructions of a message of 64 B and its reply above C++'s {floor:.1f}, and their limits")
    for language, value in added.items():
        print(f'  {language:<8} {value:>7.1f} {LIMITS[language]:>6}')
    if above := [language for language, value in added.items() if value > LIMITS[language]]:
        print(f'above the limit: {", ".join(above)}. Find what was added with callgrind_annotate.')
        return 1
    return 0


if __name__ == '__main__':
    sys.exit(main())
