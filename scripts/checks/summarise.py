#!/usr/bin/env python3
"""Adds up meson's test logs and prints `N passed, N failed, N skipped` as the last line.

A suite whose log is missing counts as one failure; with root, so does a skipped test of the dpdk suite.
A doctest case that was skipped beside others counts as one more skipped test (tests/unit/skip.h).
The end of each failed test's output is repeated, because a CI service may keep only the end of the log.
Each line of a file STAGE.unreached names a test that CI had no time for, and counts as skipped.

usage: summarise.py RESULTS [COSTS]      with the file of timed.sh, it first prints the costliest tests
       summarise.py --modules LOG        prints a line for each module of one log, and the output of its failed tests
"""
import collections
import json
import os
import pathlib
import re
import sys

COSTLIEST = 20
EXCERPT_CHARACTERS = 1500
SKIPPED_CASE = re.compile(r'^skipped case: (.*)', re.M)


def excerpt(output: str) -> str:
    """Returns the end of a test's output, indented."""
    return ''.join(f'    {line}\n' for line in output.strip()[-EXCERPT_CHARACTERS:].splitlines())


def print_costliest(results: pathlib.Path, costs: pathlib.Path) -> None:
    lines = re.findall(r'^(\d+) (\d+) (.*)', costs.read_text(), re.M)
    seconds = {command: int(user) + int(system) for user, system, command in lines}
    tests = [(seconds.get(' '.join(test['command'][2:]), 0), test['duration'], f"{path.stem}: {test['name'].split(' / ')[-1]}")
             for path in results.glob('*.json') for test in map(json.loads, path.read_text().splitlines())]
    print(f'{"costliest tests":<50} {"wall, s":>8} {"processor, s":>12}')
    for processor, wall, name in sorted(tests, reverse=True)[:COSTLIEST]:
        print(f'{name:<50} {wall:8.0f} {processor:12.0f}')


def print_modules(log: pathlib.Path) -> None:
    """A test's name begins with its module's."""
    counts: dict[str, collections.Counter[str]] = collections.defaultdict(collections.Counter)
    for test in map(json.loads, log.read_text().splitlines() if log.exists() else []):
        name = test['name'].split(' / ')[-1]
        outcome = {'OK': 'passed', 'EXPECTEDFAIL': 'passed', 'SKIP': 'skipped'}.get(test['result'], 'failed')
        is_of_module = name.startswith('conformance') or any(word.startswith('--source-file=') for word in test['command'])
        counts[name.split()[0] if is_of_module else name][outcome] += 1
        if outcome == 'failed':
            print(f"failed: {name}\n{test.get('stdout') or ''}{test.get('stderr') or ''}")
    for module, outcomes in sorted(counts.items()):
        print(f"{module}: {', '.join(f'{count} {outcome}' for outcome, count in outcomes.items())}")


def main() -> int:
    if sys.argv[1] == '--modules':
        print_modules(pathlib.Path(sys.argv[2]))
        return 0
    if len(sys.argv) > 2:
        print_costliest(*map(pathlib.Path, sys.argv[1:]))
    passed = failed = skipped = 0
    for path in sorted(pathlib.Path(sys.argv[1]).iterdir()):
        if path.suffix == '.missing':
            print(f'no results from {path.stem}')
            failed += 1
            continue
        if path.suffix == '.unreached':
            count = len(path.read_text().splitlines())
            print(f'not reached: the stage {path.stem} with {count} tests; scripts/test --stage {path.stem} runs it')
            skipped += count
            continue
        for line in path.read_text().splitlines():
            test = json.loads(line)
            name, result = test['name'], test['result']
            if result != 'SKIP':
                for case in SKIPPED_CASE.findall(test.get('stdout') or ''):
                    skipped += 1
                    print(f'skipped: {name}: {case}')
            if result in ('OK', 'EXPECTEDFAIL'):
                passed += 1
            elif result == 'SKIP':
                skipped += 1
                reason = (test.get('stdout') or '').strip().splitlines()
                print(f"skipped: {name}: {reason[-1] if reason else 'no reason given'}")
                if os.geteuid() == 0 and 'dpdk' in name.split(' / ')[0]:
                    print(f'failed: {name}: with root the dpdk suite skips nothing')
                    failed += 1
            else:
                failed += 1
                print(f'failed: {path.stem}: {name}: {result}')
                for stream in ('stdout', 'stderr'):
                    print(excerpt(test.get(stream) or ''), end='')
    print(f'{passed} passed, {failed} failed, {skipped} skipped')
    return 1 if failed or passed == 0 else 0


if __name__ == '__main__':
    sys.exit(main())
