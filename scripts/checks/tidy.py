#!/usr/bin/env python3
"""Runs clang-tidy on new lines of C and C++, tests included: new since the commit in scripts/checks/tidy_base.

usage: tidy.py [--all] [--most=N] [BUILD_DIRECTORY]       a configured one; default: build
It also compiles each changed source alone, because a unity build hides missing includes, and users build without one.
With --all it reads the whole product instead, without its tests, and compiles nothing alone.
With --most it stops after N compilations, and the next run goes on from there.
It remembers each clean file in ~/.cache/fulmar/tidy, and reads only compilations that have other files.
A machine without that cache reads all that is new. So set tidy_base to a commit that has passed, whenever a feature is done.
exit status: 0 nothing found, 1 findings, 77 a tool or the commit is missing
"""
from __future__ import annotations

import concurrent.futures
import hashlib
import json
import os
import pathlib
import re
import shlex
import subprocess
import sys

import unity
from new_lines import ROOT, Changes, Unavailable, changes, git, need

# This base moves often. Moving lint_base with it would exempt annotated files from mypy.
BASE = pathlib.Path(__file__).with_name('tidy_base')
CACHE = pathlib.Path(os.environ.get('XDG_CACHE_HOME') or pathlib.Path.home() / '.cache', 'fulmar/tidy')
TIDY = 'clang-tidy-22'
# A test is one thread when it reads its environment.
TEST_CHECKS = '--checks=-concurrency-mt-unsafe'


def sources_of(command: dict[str, str]) -> list[str]:
    """What a compilation is made of: a build joins sources of a target."""
    source = pathlib.Path(command['directory'], command['file'])
    names = [str(source)]
    if '-unity' in source.name and source.exists():
        names = re.findall(r'^#include\s*[<"](.+?)[">]', source.read_text(encoding='utf-8'), re.M)
    paths = [pathlib.Path(command['directory'], name).resolve() for name in names]
    return [str(path.relative_to(ROOT)) for path in paths if path.is_relative_to(ROOT)]


def compilations(build: pathlib.Path, changed: Changes) -> dict[str, set[str]]:
    """The fewest that have all changed files in them, headers included, and which each is read for."""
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
    # Those with changed sources come first, as these stand in no other. Among them the product's do, which have more checks.
    for file in sorted(all_of, key=lambda file: (not own[file], file.startswith('tests/'), -len(own[file]), -len(all_of[file]))):
        if all_of[file] & missing:
            chosen[file] = all_of[file] & missing
            missing -= all_of[file]
    if missing:
        print(f'in no compilation of {build.name}, hence not looked at: {", ".join(sorted(missing))}')
    return chosen


def marks_of(changed: Changes) -> dict[str, pathlib.Path]:
    """By source, the file that exists if these checks have found nothing in these lines of this content."""
    # The version's further lines name the machine's processor.
    version = re.findall(r'.*version.*', subprocess.check_output([TIDY, '--version'], text=True))
    checks = (version, (ROOT / '.clang-tidy').read_bytes(), TEST_CHECKS)
    return {file: CACHE / hashlib.sha256(repr((checks, file, lines, (ROOT / file).read_bytes())).encode()).hexdigest()
            for file, lines in changed.items()}


def read(build: pathlib.Path, unit: str, changed: Changes) -> tuple[str, set[str]]:
    """Returns the findings in one compilation, and the files that have none."""
    lines = json.dumps([{'name': name, 'lines': ranges} for name, ranges in changed.items()])
    # clang would take the libstdc++ of Debian's GCC.
    gcc = pathlib.Path(subprocess.check_output(['g++', '-print-libgcc-file-name'], text=True).strip()).resolve().parent
    result = subprocess.run([TIDY, '-p', str(build), '--quiet', '--header-filter=.*', f'--line-filter={lines}',
                             f'--extra-arg=--gcc-install-dir={gcc}',
                             *([TEST_CHECKS] if unit.startswith('tests/') else []), str(build / unit)],
                            capture_output=True, text=True, check=False)
    if result.returncode == 0:
        return '', set(changed)
    named = {file for file in changed if f'{file}:' in result.stdout}
    if result.returncode < 0 or not named or '[clang-diagnostic-error]' in result.stdout:
        return f'{result.stdout}{result.stderr}clang-tidy has not read all of {unit}', set()
    return result.stdout, set(changed) - named


def errors_alone(build: pathlib.Path, unit: str, files: set[str]) -> dict[str, str]:
    """Returns the compiler's errors for each of these files that compiles only as a part of its unit."""
    commands = json.loads((build / 'compile_commands.json').read_text(encoding='utf-8'))
    command = next(command for command in commands if command['file'] == unit)
    words = shlex.split(command['command'])
    # The first source of a unit has none before it.
    results = {source: subprocess.run([*words[:words.index('-MD')], '-fsyntax-only', '-fdiagnostics-color=never', ROOT / source],
                                      cwd=build, capture_output=True, text=True, check=False)
               for source in sources_of(command)[1:] if source in files}
    return {source: result.stderr for source, result in results.items() if result.returncode != 0}


def whole_product() -> Changes:
    files = git('ls-files', 'lib', 'drivers', 'pmd_glue', 'apps').splitlines()
    return {file: [(1, 1_000_000)] for file in files if file.endswith(('.c', '.cc', '.h'))}


def tidy(build: pathlib.Path, reads_all: bool, most: int | None) -> int:
    need(TIDY)
    if not (build / 'compile_commands.json').exists():
        raise Unavailable(f'{build} is not configured; run scripts/build')
    changed = whole_product() if reads_all else changes('.c', '.cc', '.h', base=BASE)
    # A release's samples stay as they are.
    changed = {file: lines for file, lines in changed.items() if not file.startswith('tests/golden/')}
    marks = marks_of(changed)
    unread = {file: lines for file, lines in changed.items() if not marks[file].exists()}
    chosen = dict(list(compilations(build, unread).items())[:most]) if unread else {}
    CACHE.mkdir(parents=True, exist_ok=True)

    def has_findings(number: int, unit: str) -> bool:
        lines = {file: unread[file] for file in sorted(chosen[unit])}
        findings, clean = read(build, unit, lines)
        if not reads_all:
            for source, errors in errors_alone(build, unit, clean).items():
                findings += f'{errors}{source} does not compile alone: include what it uses\n'
                clean.remove(source)
        for file, mark in marks_of(lines).items():
            # A file may have been edited meanwhile.
            if file in clean and mark == marks[file]:
                mark.touch()
        print(f'[{number}/{len(chosen)}] {unit}\n{findings}'.strip(), flush=True)
        return bool(findings)

    with concurrent.futures.ThreadPoolExecutor(len(os.sched_getaffinity(0))) as pool:
        found = sum(pool.map(has_findings, range(1, len(chosen) + 1), chosen))
    print(f'{len(changed) - len(unread)} of {len(changed)} files were known to be clean; '
          f'{len(chosen)} compilations were read, {found or "none"} with findings')
    if found:
        print('.clang-tidy says what is checked; // NOLINTNEXTLINE(check): reason exempts a line')
    return 1 if found else 0


if __name__ == '__main__':
    folders = [word for word in sys.argv[1:] if not word.startswith('--')]
    limit = next((int(word.partition('=')[2]) for word in sys.argv if word.startswith('--most=')), None)
    try:
        sys.exit(tidy(pathlib.Path(folders[0] if folders else ROOT / 'build').resolve(), '--all' in sys.argv, limit))
    except Unavailable as why:
        print(why)
        sys.exit(77)
