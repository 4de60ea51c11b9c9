#!/usr/bin/env python3
"""Checks that the READMEs list each decision, folder and SBE schema and nothing else, and that each cited decision has a page.

exit status: 0 nothing found, 1 findings
"""
import os
import pathlib
import re
import sys
import tempfile
from collections.abc import Iterator

DECISIONS = 'lib/decisions/README.md'
SCHEMAS = 'lib/README.md'
# The README of each of these lists the folders below it.
MAPPED = ('lib', 'drivers', 'apps', 'tests')
# One row stands for such a folder and all below it.
LISTED_WHOLE = ('apps/examples', 'apps/manual', 'drivers/bindings/c', 'drivers/bindings/java', 'drivers/bindings/python',
                'drivers/bindings/rust', 'tests/bindings', 'tests/fuzz', 'tests/golden', 'tests/install', 'tests/interop',
                'tests/model', 'tests/proof', 'tests/unit')
CITING = ('.ci', '.github', 'pmd_glue', 'perf', 'scripts', *MAPPED)
# Recorded files never change, and this file cites made-up decisions.
NOT_CITING = ('tests/golden/', 'tests/fuzz/corpus/', 'scripts/checks/index.py')

# A page's name, "decisions/0012", "decisions/0012 to 0014" or "decision 12".
CITATION = re.compile(r'(?<=\]\()\d{4}(?=-[\w-]+\.md)|\b[Dd]ecisions?[/ ]\d+(?:(?:,| and| to) \d+)*')
SCHEMA = re.compile(r'\bSchema<\s*"([^"]+)",\s*(\d+)')


def files(root: pathlib.Path, *folders: str) -> Iterator[str]:
    """Yields their paths from the root. Hidden folders and Python's caches do not count."""
    for folder in folders:
        for parent, children, names in os.walk(root / folder):
            children[:] = sorted(child for child in children if not child.startswith(('.', '__pycache__')))
            yield from (pathlib.Path(parent, name).relative_to(root).as_posix() for name in sorted(names))


def text_of(root: pathlib.Path, file: str) -> str:
    return (root / file).read_text(encoding='utf-8', errors='replace')


def decision_pages(root: pathlib.Path) -> list[tuple[int, pathlib.Path]]:
    return [(int(page.name[:4]), page) for page in sorted((root / DECISIONS).parent.glob('[0-9]*.md'))]


def decision_findings(root: pathlib.Path) -> Iterator[str]:
    rows = re.findall(r'^\| (\d+) (\|.*)', text_of(root, DECISIONS), re.M)
    numbers = [int(number) for number, _ in rows]
    yield from (f'{DECISIONS}: {number} has several rows' for number in sorted(set(numbers)) if numbers.count(number) > 1)
    listed = {int(number): cells for number, cells in rows}
    pages = decision_pages(root)
    for number, page in pages:
        heading = page.read_text(encoding='utf-8').partition('\n')[0]
        title = heading.removeprefix(f'# {number}. ')
        cells = f'| [{title}]({page.name}) |'
        found = listed.pop(number, None)
        if title == heading:
            yield f'{page.relative_to(root)}: the first line must begin with "# {number}. "'
        elif found != cells:
            yield f'{DECISIONS}: needs the row "| {number} {cells}"'
    successors = tuple(f'| [{number}]({page.name}) |' for number, page in pages)
    for number, cells in listed.items():
        if not cells.endswith(successors):
            yield f'{DECISIONS}: {number} has no page, so its row must end with a link to its successor'


def citation_findings(root: pathlib.Path) -> Iterator[str]:
    numbers = {number for number, _ in decision_pages(root)}
    for file in (*(page.name for page in root.glob('*.md')), *files(root, *CITING)):
        if file.startswith(NOT_CITING):
            continue
        text = text_of(root, file)
        for citation in CITATION.finditer(text):
            for number in sorted(set(map(int, re.findall(r'\d+', citation[0]))) - numbers):
                line = text.count('\n', 0, citation.start()) + 1
                yield f'{file}:{line}: decision {number} has no page: cite its successor from {DECISIONS}'


def folder_findings(root: pathlib.Path) -> Iterator[str]:
    for top in MAPPED:
        first_cells = re.findall(r'^\| ((?:`[^`]+/`(?:, )?)+) \|', text_of(root, f'{top}/README.md'), re.M)
        listed = {f'{top}/{name}' for cell in first_cells for name in re.findall('`([^`]+)/`', cell)}
        present = {folder.as_posix() for file in files(root, top) for folder in pathlib.PurePath(file).parents[:-2]}
        for folder in sorted(present - listed):
            if not folder.startswith(tuple(f'{whole}/' for whole in LISTED_WHOLE)):
                yield f'{top}/README.md: needs a row for the folder {folder}'
        yield from (f'{top}/README.md: lists the folder {folder}, which does not exist' for folder in sorted(listed - present))


def schema_findings(root: pathlib.Path) -> Iterator[str]:
    declared = set()
    for file in files(root, 'lib', 'drivers', 'apps'):
        if file.endswith(('.h', '.cc')) and not file.startswith('apps/examples/'):
            path = os.path.relpath(file, 'lib')
            declared |= {f'| {number} | `{package}` | [`{path}`]({path}) |'
                         for package, number in SCHEMA.findall(re.sub('//.*', '', text_of(root, file)))}
    listed = set(re.findall(r'^\| \d+ \| `[^|]+` \|[^|]+\|', text_of(root, SCHEMAS), re.M))
    yield from (f'{SCHEMAS}: needs a row that begins with "{row}"' for row in sorted(declared - listed))
    yield from (f'{SCHEMAS}: no schema matches the row "{row}"' for row in sorted(listed - declared))


def findings(root: pathlib.Path) -> list[str]:
    return [*decision_findings(root), *citation_findings(root), *folder_findings(root), *schema_findings(root)]


def findings_in(samples: dict[str, str]) -> list[str]:
    with tempfile.TemporaryDirectory() as directory:
        root = pathlib.Path(directory)
        for name, text in samples.items():
            (root / name).parent.mkdir(parents=True, exist_ok=True)
            (root / name).write_text(text, encoding='utf-8')
        return findings(root)


def self_test() -> bool:
    """A sound tree must have no finding, and each mistake in it exactly one."""
    sound = {
        **{f'{top}/README.md': '' for top in MAPPED},
        SCHEMAS: '| `a/`, `decisions/` | x |\n| 7 | `p` | [`a/a.h`](a/a.h) | x |\n',
        DECISIONS: '| 2 | [B](0002-b.md) |\n| 1 | a | [2](0002-b.md) |\n',
        'lib/decisions/0002-b.md': '# 2. B\n',
        'lib/a/a.h': '/// Schema<"q", 8> (lib/decisions/0002)\nstruct P : sbe::Schema<"p", 7, 1> {};\n',
        'tests/README.md': '| `unit/` | x |\n',
        'tests/unit/a/a.cc': '',
        'tests/__pycache__/a.pyc': '',
    }
    mistakes = [
        ('lib/decisions/0003-c.md', '# 3. C\n', 'needs the row "| 3 '),
        ('lib/decisions/0002-b.md', '# 2. Other\n', 'needs the row "| 2 '),
        ('lib/decisions/0002-b.md', '# B\n', 'the first line'),
        (DECISIONS, sound[DECISIONS] + '| 1 | a | [2](0002-b.md) |\n', 'several rows'),
        (DECISIONS, sound[DECISIONS] + '| 4 | d |\n', '4 has no page'),
        ('perf/a.cc', '\n// lib/decisions/0001\n', 'perf/a.cc:2: decision 1'),
        ('perf/a.cc', '// decisions/0002 to 0005\n', 'decision 5'),
        ('README.md', 'See decision 1.\n', 'decision 1'),
        ('lib/decisions/0002-b.md', '# 2. B\n[a](0001-a.md)\n', 'decision 1'),
        ('lib/a/b/b.h', '', 'folder lib/a/b'),
        ('apps/README.md', '| `gone/` | x |\n', 'does not exist'),
        ('lib/a/b.h', 'struct Q\n    : sbe::Schema<"q", 8, 1> {};\n', '"| 8 | `q` |'),
        ('lib/a/a.h', '', 'no schema matches'),
    ]
    for name, text, words in mistakes:
        found = findings_in(sound | {name: text})
        if len(found) != 1 or words not in found[0]:
            return False
    return not findings_in(sound)


def main() -> int:
    if not self_test():
        print('index: the check does not find its own planted mistakes')
        return 1
    found = findings(pathlib.Path(__file__).resolve().parents[2])
    print('\n'.join(found) if found else 'index: ok')
    return 1 if found else 0


if __name__ == '__main__':
    sys.exit(main())
