#!/usr/bin/env python3
"""Checks new lines of scripts: new since the commit in scripts/checks/lint_base.

The checks of imports and of the bindings read whole files.

usage: lint.py shell|python|imports|types|package|java|rust
  shell    shellcheck on changed lines of shell scripts
  python   flake8 on changed lines of Python
  imports  no Python file edits sys.path, and tests/system, tests/lab and tests/harness share code only through the harness
  types    mypy on new Python files outside tests, all of whose functions are annotated
  package  mypy --strict and flake8 on the Python package, with its stubs
  java     javac -Xlint:all -Werror on the binding, its examples and its tests
  rust     rustfmt and rustc's warnings on all Rust, and clippy on the packages of Cargo if it is installed
exit status: 0 nothing found, 1 findings, 77 a tool or the commit is missing
"""
from __future__ import annotations

import itertools
import os
import pathlib
import re
import shlex
import shutil
import subprocess
import sys
import tempfile

from new_lines import ROOT, Changes, Unavailable, base_commit, changes, git, is_changed, need

LINE_LENGTH = 130
PYTHON_PACKAGE = 'drivers/bindings/python/fulmar'
JAVA_LIBRARY = 'drivers/bindings/java/'
PATH_EDIT = re.compile(r'\bsys\.path(\.(append|extend|insert|pop|remove)\b|(\[.*?\])? *\+?=[^=])|\bsite\.addsitedir\b')
FOLDER_IMPORT = re.compile(r'^ *(from (system|lab)\.|from system |import system\b|import lab\.)')


def scripts_of(program: str, suffix: str) -> Changes:
    """Those that a program runs; most have no suffix."""
    tracked = git('ls-files', '--cached', '--others', '--exclude-standard', 'scripts', '.ci', 'perf').splitlines()
    changed = changes(suffix, *(file for file in tracked if not pathlib.PurePath(file).suffix))
    return {file: parts for file, parts in changed.items()
            if file.endswith(suffix) or (ROOT / file).read_bytes().startswith(f'#!/usr/bin/env {program}'.encode())}


def judge(changed: Changes, *tool: str) -> int:
    """Runs a tool whose findings begin with FILE:LINE: on changed files, and counts what lies on changed lines."""
    need(tool[0])
    if not changed:
        return 0
    command = [*tool, *sorted(changed)]
    found = 0
    for line in subprocess.run(command, cwd=ROOT, capture_output=True, text=True, check=False).stdout.splitlines():
        file, number = line.split(':')[:2]
        if is_changed(changed, file, int(number)):
            print(line)
            found += 1
    if found:
        print(f'see them again with: {shlex.join(command)}')
    return 1 if found else 0


def shell() -> int:
    return judge(scripts_of('bash', '.sh'), 'shellcheck', '--format=gcc', '--severity=style')


def python() -> int:
    return judge(scripts_of('python3', '.py'), 'flake8', f'--max-line-length={LINE_LENGTH}')


def run(*command: str) -> int:
    need(command[0])
    if subprocess.run(command, cwd=ROOT, check=False).returncode == 0:
        return 0
    print(f'see them again with: {shlex.join(command)}')
    return 1


def files(pattern: str) -> list[str]:
    return git('ls-files', '--cached', '--others', '--exclude-standard', pattern).splitlines()


def import_findings(file: str, text: str) -> list[str]:
    found = []
    for number, line in enumerate(text.splitlines(), 1):
        if PATH_EDIT.search(line):
            found.append(f'{file}:{number}: it edits sys.path: move shared code to tests/harness, or set PYTHONPATH')
        if file.startswith(('tests/harness/', 'tests/lab/', 'tests/system/')) and FOLDER_IMPORT.search(line):
            found.append(f'{file}:{number}: it imports another folder of tests: move the shared code to tests/harness')
    return found


def finds_planted_imports() -> bool:
    edits = [f'sys.path{edit}' for edit in ('.insert(0, a)', '.append(a)', '[:0] = [a]', ' += [a]')]
    wrong = [*edits, 'from system.nat import a', 'from lab.vm import a']
    right = ['a = sys.path[0]', 'assert sys.path == a', 'import lab', 'from harness.cluster import a']
    return [line for line in wrong + right if import_findings('tests/lab/a.py', line)] == wrong


def imports() -> int:
    if not finds_planted_imports():
        print('imports: the check does not find its own planted lines')
        return 1
    # The package's test bench starts a child, and hands it the path of the user's program.
    scripts = [file for file in files('*') if not file.startswith(PYTHON_PACKAGE) and (ROOT / file).is_file()
               and (file.endswith('.py') or os.access(ROOT / file, os.X_OK))]
    found = [line for file in scripts for line in import_findings(file, (ROOT / file).read_text('utf-8', 'replace'))]
    print('\n'.join(found) or 'imports: ok')
    return 1 if found else 0


def types() -> int:
    need('mypy')
    old = set(git('ls-tree', '-r', '--name-only', base_commit()).splitlines())
    new = [file for file in scripts_of('python3', '.py') if file not in old and not file.startswith(('tests/', PYTHON_PACKAGE))]
    # Folder by folder, since two programs may have the same name.
    folders = itertools.groupby(sorted(new, key=os.path.dirname), key=os.path.dirname)
    return max((run('mypy', '--disallow-untyped-defs', '--ignore-missing-imports', '--follow-imports=silent',
                    '--scripts-are-modules', '--cache-dir=/dev/null', '--no-error-summary', *each)
                for _, each in folders), default=0)


def package() -> int:
    flake8 = ('flake8', f'--max-line-length={LINE_LENGTH}')
    # Stubs are written without blank lines, and with a body on the line of its name.
    return (run('mypy', '--strict', '--cache-dir=/dev/null', '--no-error-summary', PYTHON_PACKAGE) | run(*flake8, PYTHON_PACKAGE)
            | run(*flake8, '--extend-ignore=E30,E701', *files(f'{PYTHON_PACKAGE}/*.pyi')))


def java() -> int:
    # These two folders have code for Aeron, which needs its jars. tests/interop compiles it.
    sources = [file for file in files('*.java') if not file.startswith(('tests/interop/', 'apps/manual/'))]
    library = [file for file in sources if file.startswith(JAVA_LIBRARY)]
    with tempfile.TemporaryDirectory() as classes, tempfile.TemporaryDirectory() as others:
        javac = ('javac', '-J-XX:TieredStopAtLevel=1', '-Xlint:all', '-Werror', '--release', '17', '-encoding', 'UTF-8')
        status = run(*javac, '-d', classes, *library)
        # Folder by folder: two programs may have the same name.
        for folder in sorted({pathlib.PurePath(file).parent for file in sources if file not in library}):
            status |= run(*javac, '-cp', classes, '-d', others,
                          *(file for file in sources if pathlib.PurePath(file).parent == folder))
    return status


def cargo(packages: list[pathlib.PurePath]) -> int:
    """Works on a copy, because Cargo writes beside the sources. It links nothing, so it needs no C library."""
    need('cargo')
    commands = [['fmt', '--check']]
    if shutil.which('cargo-clippy'):
        commands.append(['clippy', '--quiet', '--offline', '--all-targets', '--', '--deny=warnings'])
    status = 0
    with tempfile.TemporaryDirectory() as copy:
        for package in packages:
            shutil.copytree(ROOT / package, copy / package, ignore=shutil.ignore_patterns('target', 'Cargo.lock'))
        pathlib.Path(copy, 'fulmar-c.pc').write_text(f'libdir={copy}\nName: fulmar-c\nDescription: none\nVersion: 99\n')
        pathlib.Path(copy, 'libfulmar_c.so.1').touch()
        env = {**os.environ, 'PKG_CONFIG_PATH': copy, 'CARGO_TARGET_DIR': f'{copy}/target'}
        for package in packages:
            for command in commands:
                if subprocess.run(['cargo', *command], cwd=copy / package, env=env, check=False).returncode != 0:
                    print(f'see them again in {package} with: cargo {shlex.join(command)}')
                    status = 1
    return status


def rust() -> int:
    packages = [pathlib.PurePath(file).parent for file in files('*/Cargo.toml')]
    of_cargo = tuple(f'{package}/{part}' for package in packages for part in ('build.rs', 'src/', 'tests/'))
    sources = [file for file in files('*.rs') if not file.startswith(of_cargo)]
    status = run('rustfmt', '--check', '--edition=2021', f'--config=max_width={LINE_LENGTH},use_small_heuristics=Default',
                 *sources)
    with tempfile.TemporaryDirectory() as out:
        for file in sources:
            # A file without main() is a module, which its program brings along.
            if 'fn main(' in (ROOT / file).read_text(encoding='utf-8'):
                status |= run('rustc', '--edition=2021', '--deny=warnings', '--emit=metadata', '--out-dir', out, file)
    return status or cargo(packages)


def main() -> int:
    checks = {'shell': shell, 'python': python, 'imports': imports, 'types': types, 'package': package, 'java': java,
              'rust': rust}
    arguments = sys.argv[1:]
    if not arguments or arguments[0] in ('-h', '--help'):
        print(__doc__)
        return 0
    if arguments[0] not in checks or len(arguments) > 1:
        print(f'lint.py: unknown check {shlex.join(arguments)}; see lint.py --help', file=sys.stderr)
        return 2
    try:
        return checks[arguments[0]]()
    except Unavailable as why:
        print(why)
        return 77


if __name__ == '__main__':
    sys.exit(main())
