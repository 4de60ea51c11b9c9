#!/usr/bin/env python3
"""Runs clang-tidy on new lines of C and C++, tests included: new since the commit in scripts/checks/tidy_base.

usage: tidy.py [--all] [BUILD_DIRECTORY]       a configured one; default: build
With --all it reads the whole product instead, without its tests and without a limit of time.
It begins with what was changed last, and starts nothing more after TIDY_SECONDS (200). If files are left then, the check
is skipped, not passed. Run it with more time in that case, and then set tidy_base to the commit that has passed.
exit status: 0 nothing found, 1 findings, 77 files were left out, or a tool or the commit is missing
"""
from __future__ import annotations

import concurrent.futures
import json
import os
import pathlib
import re
import subprocess
import sys
import time

import unity
from new_lines import ROOT, Changes, Unavailable, base_commit, changes, git, need

# This base moves often. Moving lint_base with it would exempt annotated files from mypy.
BASE = pathlib.Path(__file__).with_name('tidy_base')
SECONDS = float(os.environ.get('TIDY_SECONDS', '200'))


def sources_of(command: dict[str, str]) -> list[str]:
    """What a compilation is made of: a build joins sources of a target."""
    source = pathlib.Path(command['directory'], command['file'])
    names = [str(source)]
    if '-unity' in source.name and source.exists():
        names = re.findall(r'^#include\s*[<"](.+?)[">]', source.read_text(encoding='utf-8'), re.M)
    paths = [pathlib.Path(command['directory'], name).resolve() for name in names]
    return [str(path.relative_to(ROOT)) for path in paths if path.is_relative_to(ROOT)]


def compilations(build: pathlib.Path, changed: Changes) -> dict[str, set[str]]:
    """The fewest that have all changed files in them, headers included, and which each has."""
    text = {str(path.relative_to(ROOT)): path.read_text(encoding='utf-8') for folder in unity.FOLDERS
            for path in sorted((ROOT / folder).rglob('*')) if path.suffix in ('.c', '.cc', '.h')}
    headers = unity.Headers(text)
    own: dict[str, set[str]] = {}
    all_of: dict[str, set[str]] = {}
    for command in json.loads((build / 'compile_commands.json').read_text(encoding='utf-8')):
        sources = [source for source in sources_of(command) if source in text]
        own[command['file']] = set(sources) & set(changed)
        all_of[command['file']] = set(sources).union(*(headers.of(source) for source in sources)) & set(changed)
    chosen = {}
    missing = set(changed)
    # Those with changed sources first, as these stand in no other.
    for file in sorted(all_of, key=lambda file: (-len(own[file]), -len(all_of[file]))):
        if all_of[file] & missing:
            chosen[file] = all_of[file]
            missing -= all_of[file]
    if missing:
        print(f'in no compilation of {build.name}, hence not looked at: {", ".join(sorted(missing))}')
    return chosen


def newest_first(files: dict[str, set[str]]) -> list[str]:
    committed = git('log', '--format=', '--name-only', f'{base_commit(BASE)}..HEAD').splitlines()
    age = {file: number for number, file in reversed(list(enumerate(committed, 1)))}
    age.update((file, 0) for file in git('diff', '--name-only', 'HEAD').splitlines())
    return sorted(files, key=lambda file: min(age.get(source, 0) for source in files[file]))


def findings(build: pathlib.Path, file: str, lines: str) -> str:
    # A test is one thread when it reads its environment.
    checks = ['--checks=-concurrency-mt-unsafe'] if file.startswith('tests/') else []
    result = subprocess.run(['clang-tidy', '-p', str(build), '--quiet', '--header-filter=.*', *checks,
                             f'--line-filter={lines}', str(build / file)], capture_output=True, text=True, check=False)
    return result.stdout if result.returncode != 0 else ''


def whole_product() -> Changes:
    files = git('ls-files', 'lib', 'drivers', 'pmd_glue', 'apps').splitlines()
    return {file: [(1, 1_000_000)] for file in files if file.endswith(('.c', '.cc', '.h'))}


def tidy(build: pathlib.Path, reads_all: bool) -> int:
    need('clang-tidy')
    if not (build / 'compile_commands.json').exists():
        raise Unavailable(f'{build} is not configured; run scripts/build')
    changed = whole_product() if reads_all else changes('.c', '.cc', '.h', base=BASE)
    chosen = compilations(build, changed)
    end = time.monotonic() + SECONDS
    late = []

    def run(file: str) -> str:
        if reads_all or time.monotonic() < end:
            lines = [{'name': name, 'lines': changed[name]} for name in chosen[file]]
            return findings(build, file, json.dumps(lines))
        late.append(file)
        return ''

    files = newest_first(chosen)
    with concurrent.futures.ThreadPoolExecutor(len(os.sched_getaffinity(0))) as pool:
        found = [text for text in pool.map(run, files) if text]
    print('\n'.join(found))
    print(f'{len(changed)} files in {len(files)} compilations, {len(late)} of them left out for lack of time: '
          f'{len(found) or "none"} with findings')
    if found:
        print('.clang-tidy says what is checked; // NOLINTNEXTLINE(check): reason exempts a line')
        return 1
    if late:
        raise Unavailable('skipped, because the time ran out: run it again with TIDY_SECONDS=3600')
    return 0


if __name__ == '__main__':
    folders = [word for word in sys.argv[1:] if word != '--all']
    try:
        sys.exit(tidy(pathlib.Path(folders[0] if folders else ROOT / 'build').resolve(), '--all' in sys.argv))
    except Unavailable as why:
        print(why)
        sys.exit(77)
