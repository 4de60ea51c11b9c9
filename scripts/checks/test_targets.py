#!/usr/bin/env python3
"""Prints the ninja targets that the tests of the given suites run, so that a build makes only those.

usage: test_targets.py BUILD_DIRECTORY SUITE...
"""
import json
import os
import sys


def introspect(build: str, what: str):
    """Returns what `meson introspect` would print, without the second that it takes to start."""
    with open(f"{build}/meson-info/intro-{what.removeprefix('--')}.json", encoding='utf-8') as file:
        return json.load(file)


def suites_of(test: dict) -> set[str]:
    return {suite.split(':')[-1] for suite in test['suite']}


def targets_of(build: str, tests: list[dict]) -> list[str]:
    known = introspect(build, '--targets')
    files = {target['id']: target['filename'] for target in known}
    programs = set()
    # A test that is given the build directory installs it.
    if any('FULMAR_BUILD' in test['env'] for test in tests):
        programs.update(file for target in known if target['installed'] for file in target['filename'])
    for test in tests:
        programs.add(test['cmd'][0])
        # What a script starts, or a test's other end.
        programs.update(file for depend in test['depends'] for file in files[depend])
    targets = {os.path.relpath(program, build) for program in programs}
    return sorted(target for target in targets if not target.startswith('..'))


def main() -> int:
    build, suites = os.path.abspath(sys.argv[1]), set(sys.argv[2:])
    print('\n'.join(targets_of(build, [test for test in introspect(build, '--tests') if suites & suites_of(test)])))
    return 0


if __name__ == '__main__':
    sys.exit(main())
