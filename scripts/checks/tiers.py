#!/usr/bin/env python3
"""Says which tests belong to a tier, and in which lane scripts/test runs each. tests/README.md explains both.

usage: tiers.py BUILD_DIRECTORY                   checks that each test is in a tier, and that few run alone
       tiers.py BUILD_DIRECTORY TIER targets      prints what ninja must build for the tier, or for a LANE that follows
       tiers.py BUILD_DIRECTORY TIER LANE         prints the names of the tier's tests in this lane
"""
from __future__ import annotations

import collections
import sys
from typing import Any

from test_targets import introspect, suites_of, targets_of

Test = dict[str, Any]

# Each tier includes those before it.
TIERS = ('quick', 'all', 'full')
QUICK_SUITES = {'unit', 'conformance', 'sim-shipped'}
QUICK_TESTS = {
    'release stored', 'release stored sequencer', 'release stored versions', 'system sequencer stored', 'system history stored',
    'system streams', 'system memif', 'system archive client', 'system cluster failover', 'system sequencer',
    'system history restore', 'lint tiers'}
OTHER_SUITES = {'dpdk', 'fuzz-corpus', 'lint', 'model', 'perf', 'proof', 'release', 'scenario', 'sim', 'system'}
WAITING_SUITES = {'release', 'system'}
CLOCKLESS_SUITES = {'model', 'proof', 'scenario', 'sim'}
LANES = ('sources', 'transport', 'alone', 'waiting', 'clockless', 'computing')
ALONE_MAX = 35


def tier_of(test: Test) -> str | None:
    suites = suites_of(test)
    if 'long' in suites:
        return 'full'
    if suites & QUICK_SUITES or test['name'] in QUICK_TESTS:
        return 'quick'
    return 'all' if suites & OTHER_SUITES else None


def lane_of(test: Test, tier: str = 'all') -> str:
    first = 'transport' if tier == 'quick' else 'sources'
    if first in suites_of(test):
        return first
    if not test['is_parallel']:
        return 'alone'
    if suites_of(test) & WAITING_SUITES:
        return 'waiting'
    return 'clockless' if suites_of(test) & CLOCKLESS_SUITES else 'computing'


def tests_of(tier: str, tests: list[Test]) -> list[Test]:
    return [test for test in tests if tier_of(test) in TIERS[:TIERS.index(tier) + 1]]


def check(tests: list[Test]) -> int:
    names = collections.Counter(test['name'] for test in tests)
    faults = [f"'{test['name']}' is in no tier: give it a suite that scripts/checks/tiers.py names"
              for test in tests if tier_of(test) is None]
    faults += [f"the quick tier names '{name}', which is no test: correct QUICK_TESTS" for name in QUICK_TESTS - set(names)]
    faults += [f"{count} tests are named '{name}': rename one" for name, count in names.items() if count > 1]
    # A patient test runs alone only on a machine without namespaces.
    alone = [test['name'] for test in tests_of('all', tests) if lane_of(test) == 'alone' and 'patient' not in suites_of(test)]
    if len(alone) > ALONE_MAX:
        faults.append(f"more than {ALONE_MAX} tests run alone: let one of these run side by side: {', '.join(alone)}")
    print(*(f'{tier}: {len(tests_of(tier, tests))} tests' for tier in TIERS), f'alone: {len(alone)} tests', *faults, sep='\n')
    return 1 if faults else 0


def main() -> int:
    match sys.argv[1:]:
        case [build] if not build.startswith('-'):
            return check(introspect(build, '--tests'))
        case [build, tier, 'targets', *lanes] if tier in TIERS:
            tests = tests_of(tier, introspect(build, '--tests'))
            lines = targets_of(build, [test for test in tests if lane_of(test, tier) in (lanes or LANES)])
        case [build, tier, lane] if tier in TIERS and lane in LANES:
            lines = [test['name'] for test in tests_of(tier, introspect(build, '--tests')) if lane_of(test, tier) == lane]
        case _:
            sys.exit(__doc__)
    print('\n'.join(lines))
    return 0


if __name__ == '__main__':
    sys.exit(main())
