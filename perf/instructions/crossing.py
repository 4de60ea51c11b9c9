#!/usr/bin/env python3
"""Counts the instructions that C and Python add to a message of 64 bytes and its reply, and compares them with their limits.

The applications of perf/languages replay one log under callgrind, once up to its middle and once up to its end. The difference
leaves out their start. What remains above C++'s count is the crossing, with the application's own code.

The limits hold for optimized builds. It needs the variables of tests/lab/languages.py.
exit status: 0 within the limits, 1 above one, 77 not judged
"""
import argparse
import json
import os
import pathlib
import re
import shutil
import sys
import tempfile

from count import output_under_callgrind

sys.path.append(str(pathlib.Path(__file__).resolve().parents[2] / 'tests/lab'))
import languages  # noqa: E402
from harness import FULMAR  # noqa: E402

LIMITS = {'c': 100, 'python': 2000}
MESSAGES = 20_000


def replay(command: list[str], log: str, last_index: int) -> tuple[int, int]:
    """Returns the instructions and the number of replies."""
    with tempfile.TemporaryDirectory() as scratch:
        out = pathlib.Path(scratch, 'out')
        flags = ['--replay', log, '--to', str(last_index), '--tool', FULMAR, '--no-check-snapshots']
        # A command may begin with `env`, whose program callgrind must follow. The tool is not counted.
        outcome = output_under_callgrind(['--trace-children=yes', f'--trace-children-skip=*{FULMAR}'], str(out), command + flags)
        total = re.search(r'^totals: (\d+)', out.read_text(encoding='utf-8', errors='replace'), re.M)
    if total is None:
        sys.exit(f'callgrind has counted nothing in {command}')
    return int(total[1]), json.loads(outcome)['outputs']


def instructions(command: list[str], log: str) -> float:
    (short, few), (long, many) = (replay(command, log, last_index) for last_index in (MESSAGES, 2 * MESSAGES))
    return (long - short) / (many - few)


def main() -> int:
    argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter).parse_args()
    if shutil.which('valgrind') is None:
        print('valgrind is not installed; run scripts/setup')
        return 77
    os.environ['PYTHONHASHSEED'] = '0'  # Both starts then take the same instructions.
    commands = languages.programs()
    with tempfile.TemporaryDirectory() as folder:
        with languages.Echo('cpp', 'cpp', folder, members=1) as echo:
            answers = 0
            while answers < 2 * MESSAGES:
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
