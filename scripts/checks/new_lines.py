"""What the working tree has that the commit in scripts/checks/lint_base has not: checks judge that alone, so that files
older than a check are left as they are."""
from __future__ import annotations

import pathlib
import re
import shutil
import subprocess

ROOT = pathlib.Path(__file__).resolve().parent.parent.parent
BASE = pathlib.Path(__file__).with_name('lint_base')
# By file, the first and last line of each range.
Changes = dict[str, list[tuple[int, int]]]


class Unavailable(Exception):
    """The check cannot run here; says how it can."""


def git(*arguments: str) -> str:
    answer = subprocess.run(['git', '-C', str(ROOT), *arguments], capture_output=True, text=True, check=False)
    if answer.returncode != 0:
        raise Unavailable(f'git {arguments[0]}: {answer.stderr.strip()}; this needs a clone with its history')
    return answer.stdout


def need(tool: str) -> None:
    if shutil.which(tool) is None:
        raise Unavailable(f'{tool} is missing; run scripts/setup --checks')


def base_commit(base: pathlib.Path = BASE) -> str:
    commit = base.read_text(encoding='ascii').strip()
    if subprocess.run(['git', '-C', str(ROOT), 'cat-file', '-e', f'{commit}^{{commit}}'],
                      capture_output=True, check=False).returncode != 0:
        raise Unavailable(f'this clone lacks commit {commit[:12]}, from which on lines are new; '
                          'run git fetch --unshallow')
    return commit


def changes(*suffixes: str, base: pathlib.Path = BASE) -> Changes:
    """Of files whose names end so."""
    changed: Changes = {}
    patterns = [f'*{suffix}' for suffix in suffixes]
    file = ''
    for line in git('diff', '--unified=0', '--no-color', '--no-ext-diff', '--find-renames', '--diff-filter=d',
                    base_commit(base), '--', *patterns).splitlines():
        if line.startswith('+++ b/'):
            file = line[len('+++ b/'):]
        elif hunk := re.match(r'@@ -\S+ \+(\d+)(?:,(\d+))? @@', line):
            first, count = int(hunk[1]), int(hunk[2] or 1)
            if count > 0:
                changed.setdefault(file, []).append((first, first + count - 1))
    for file in git('ls-files', '--others', '--exclude-standard', '--', *patterns).splitlines():
        changed[file] = [(1, 1_000_000)]
    return changed


def is_changed(changed: Changes, file: str, line: int) -> bool:
    return any(first <= line <= last for first, last in changed.get(file, []))
