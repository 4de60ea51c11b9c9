#!/usr/bin/env python3
"""Says which tests belong to a stage of tests/stages.toml, and in which lane scripts/test runs each.

usage: stages.py check BUILD                        checks that each test is in a stage, each stage in a part, and few run alone
       stages.py list                               prints each stage, its tier and its recorded seconds
       stages.py circle COMMIT                      prints the later stages and their seconds, from the one that COMMIT chooses
       stages.py tests BUILD KIND LANE STAGE...     prints the names of these stages' tests
       stages.py targets BUILD KIND LANE STAGE...   prints what ninja must build for them
KIND is a key of a stage: release, asan or tsan. Or it is `whole`, for all release tests that the address sanitizer can run.
LANE may be `any`.
"""
from __future__ import annotations

import collections
import fnmatch
import pathlib
import re
import sys
import tomllib
from typing import Any

from test_targets import introspect, suites_of, targets_of

Test = dict[str, Any]
Stages = dict[str, dict[str, Any]]

TABLE = pathlib.Path(__file__).resolve().parents[2] / 'tests/stages.toml'
PARTS = pathlib.Path(__file__).with_name('parts.txt')
KINDS = ('release', 'asan', 'tsan')
# Each test of these suites must be in a stage of that kind.
OWED_SUITES = {'asan': {'sanitized', 'fuzz-corpus'}, 'tsan': {'threads'}}
WHOLE_SUITES = {'unit', 'conformance', 'dpdk', 'system'}
LAYERS = ('transport', 'driver', 'archive', 'cores', 'clients', 'member', 'tools')
WAITING_SUITES = {'release', 'system'}
CLOCKLESS_SUITES = {'model', 'proof', 'scenario', 'sim'}
ALONE_MAX = 37


def matches(pattern: str, test: Test) -> bool:
    if pattern.startswith('suite:'):
        return set(pattern.removeprefix('suite:').split('+')) <= suites_of(test)
    return fnmatch.fnmatchcase(test['name'], pattern)


def place_of(stages: Stages, kind: str, test: Test) -> tuple[str, str] | None:
    """Returns the first stage that takes the test, and its pattern that does."""
    for name, stage in stages.items():
        if (stage['tier'] == 'full') == ('long' in suites_of(test)):
            for pattern in stage.get(kind, []):
                if matches(pattern, test):
                    return name, pattern
    return None


def lane_of(test: Test, stage: str = '') -> str:
    suites = suites_of(test)
    if own := suites & {'sources', *(LAYERS if stage == 'quick' else ())}:
        return own.pop()
    if not test['is_parallel']:
        return 'alone'
    if suites & WAITING_SUITES:
        return 'waiting'
    return 'clockless' if suites & CLOCKLESS_SUITES else 'computing'


def chosen(stages: Stages, tests: list[Test], kind: str, lane: str, names: list[str]) -> list[Test]:
    if kind == 'whole':
        kind, tests = 'release', [test for test in tests if suites_of(test) & WHOLE_SUITES]
    return [test for test in tests
            if (place := place_of(stages, kind, test)) and place[0] in names and lane in ('any', lane_of(test, place[0]))]


def circle(stages: Stages, commit: str) -> list[str]:
    later = [name for name, stage in stages.items() if stage['tier'] == 'later']
    first = int(commit, 16) % len(later)
    return later[first:] + later[:first]


def faults_of(stages: Stages, tests: list[Test], parts: str, is_complete: bool = True) -> list[str]:
    """A build without Python, Java or Rust is not complete, and some patterns then find no test."""
    in_parts = ' '.join(re.findall(r'^[^#\n]*--stage (.*)', parts, re.M)).split()
    faults = [f'the stage {name} is in no part: add it to scripts/checks/parts.txt' for name in stages if name not in in_parts]
    faults += [f'the stage {name} needs a known tier, and a later one its seconds: see the head of tests/stages.toml'
               for name, stage in stages.items()
               if stage['tier'] not in ('quick', 'first', 'later', 'full') or (stage['tier'] == 'later') != ('seconds' in stage)]
    for kind in KINDS:
        owed = [test for test in tests if kind == 'release' or suites_of(test) & OWED_SUITES[kind]]
        faults += [f"'{test['name']}' is in no stage: add it to a list `{kind}` in tests/stages.toml"
                   for test in owed if place_of(stages, kind, test) is None]
        taking = {place_of(stages, kind, test) for test in tests}
        faults += [f"'{pattern}' takes no test for the stage {name}: correct it in tests/stages.toml"
                   for name, stage in stages.items() for pattern in stage.get(kind, [])
                   if is_complete and (name, pattern) not in taking]
    names = collections.Counter(test['name'] for test in tests)
    faults += [f"{count} tests are named '{name}': rename one" for name, count in names.items() if count > 1]
    # A patient test runs alone only on a machine without namespaces.
    alone = [test['name'] for test in tests if lane_of(test) == 'alone' and not suites_of(test) & {'long', 'patient'}]
    if len(alone) > ALONE_MAX:
        faults.append(f"more than {ALONE_MAX} tests run alone: let one of these run side by side: {', '.join(alone)}")
    return faults


def main() -> int:
    stages = tomllib.loads(TABLE.read_text(encoding='utf-8'))
    match sys.argv[1:]:
        case ['check', build]:
            tests = introspect(build, '--tests')
            is_complete = {'bindings on hosts', 'system rust'} <= {test['name'] for test in tests}
            faults = faults_of(stages, tests, PARTS.read_text(encoding='utf-8'), is_complete)
            print('\n'.join(faults) or 'each test is in a stage')
            return 1 if faults else 0
        case ['list']:
            lines = [f"{name:<24} {stage['tier']:<6} {stage.get('seconds', ''):>5}" for name, stage in stages.items()]
        case ['circle', commit]:
            lines = [f"{name} {stages[name]['seconds']}" for name in circle(stages, commit)]
        case ['tests' | 'targets' as what, build, kind, lane, *names] if kind in (*KINDS, 'whole'):
            if unknown := set(names) - set(stages):
                sys.exit(f"there is no stage '{min(unknown)}'; scripts/test --list names them")
            tests = chosen(stages, introspect(build, '--tests'), kind, lane, names)
            lines = [test['name'] for test in tests] if what == 'tests' else targets_of(build, tests)
            if what == 'targets' and kind == 'release':
                lines += [target for name in names for target in stages[name].get('builds', [])]
        case _:
            sys.exit(__doc__)
    sys.stdout.writelines(f'{line}\n' for line in lines)
    return 0


if __name__ == '__main__':
    sys.exit(main())
