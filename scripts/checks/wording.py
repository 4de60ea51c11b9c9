#!/usr/bin/env python3
"""Finds a few words that are always wrong in pages and in the texts that users read.

It reads Markdown pages, the string literals of programs and scripts, alert rules and the live page. It reads neither comments
nor the messages of assertions.
"""
import ast
import pathlib
import re
import sys
import tempfile
from collections.abc import Iterator

# "Behind" is right for something that lags, so only uses that mean "after" are listed.
WRONG = {
    r'mend(?:s|ed|ing)?': '"fix" or "repair"',
    r'anew': '"again"',
    r'vouch(?:es|ed|ing)?': '"verify", "authenticate" or "cover"',
    r'under\s+(?:a|the)\s+code': '"with a MAC"',
    r'(?<!\bis\s)(?<!\bare\s)(?<!\blag\s)(?<!\blags\s)(?<!\bfalls\s)(?<!\bfar\s)behind\s+(?:it|its\s+own|index|position|term)':
        '"after"',
}
# What the README and the manual's written pages avoid (lib/decisions/0107).
MANUAL = {
    r'the\s+tests\s+(?:run|check|try)|run\s+by\s+the\s+tests': 'an HTML comment',
    r'alarms?': '"trouble" or "alert"',
}
ONLY_IN_UPGRADING = {
    r'(?=[0-9a-f]*[a-f])(?=[0-9a-f]*\d)[0-9a-f]{7,40}': 'what the user sees, and no commit,',
    r'levels?|(?:older|earlier)\s+(?:releases?|members?|programs?|tools?|Fulmar)': 'a step in CHANGELOG.md',
}
PRODUCT = ('lib', 'drivers', 'pmd_glue', 'apps', 'perf', 'scripts')
LITERAL = r'"(?:[^"\\\n]|\\.)*"'
# Adjacent literals are one text.
CPP_TOKEN = re.compile(rf'''//[^\n]*|/\*.*?\*/|(?<!\w)'(?:[^'\\\n]|\\.)+'|\w*ASSERT\((?:{LITERAL}|[^";])*;'''
                       rf'|(?P<text>(?:{LITERAL}\s*)+)', re.S)
COMMENT_LINE = re.compile(r'^[ \t]*(?:#|//).*', re.M)

Texts = Iterator[tuple[int, str]]  # each with the number of its first line


def cpp_texts(source: str) -> Texts:
    for token in CPP_TOKEN.finditer(source):
        if token['text']:
            text = ''.join(literal[1:-1] for literal in re.findall(LITERAL, token['text']))
            yield source.count('\n', 0, token.start()) + 1, text.replace('\\n', ' ')


def python_texts(source: str) -> Texts:
    for node in ast.walk(ast.parse(source)):
        if isinstance(node, ast.Constant) and isinstance(node.value, str):
            yield node.lineno, node.value


def texts_of(path: pathlib.Path) -> Texts:
    source = path.read_text(errors='replace')
    if path.suffix == '.md':
        yield 1, source
    elif path.suffix in ('.h', '.c', '.cc', '.java', '.rs'):
        yield from cpp_texts(source)
    elif path.suffix in ('.py', '.pyi') or source.startswith('#!/usr/bin/env python3'):
        yield from python_texts(source)
    elif path.suffix in ('.html', '.js', '.json', '.yml') or source.startswith('#!'):
        yield 1, COMMENT_LINE.sub('', source)


def files_of(root: pathlib.Path) -> list[pathlib.Path]:
    files = list(root.glob('*.md'))
    files += (path for folder in ('.github', 'tests') for path in (root / folder).rglob('*.md'))
    files += (path for folder in PRODUCT for path in (root / folder).rglob('*') if path.is_file())
    return sorted(path for path in files if path != pathlib.Path(__file__).resolve())


def rules_for(root: pathlib.Path, path: pathlib.Path) -> dict[str, str]:
    is_manual = path == root / 'README.md' or (path.suffix == '.md' and root / 'apps/manual' in path.parents)
    if not is_manual or path.read_text().startswith('<!-- scripts/packaging/reference.py'):
        return WRONG
    return WRONG | MANUAL | ({} if path.name == 'upgrading.md' else ONLY_IN_UPGRADING)


def findings(root: pathlib.Path) -> Iterator[str]:
    for path in files_of(root):
        for first_line, text in texts_of(path):
            for pattern, better in rules_for(root, path).items():
                for word in re.finditer(rf'\b{pattern}\b', text, re.I):
                    line = first_line + text.count('\n', 0, word.start())
                    yield f'{path.relative_to(root)}:{line}: write {better} instead of "{" ".join(word[0].split())}"'


def self_test() -> bool:
    samples = {
        'README.md': 'We recommend a replica that is behind it.\nSent under a\ncode.\n',
        'lib/a.cc': '// mend\nFULMAR_ASSERT(a, "a; mend");\nchar quote = \'"\'; int anew;\nfail("the log behind "\n"it");\n',
        'scripts/b': '#!/usr/bin/env python3\n# mend\nprint(f"{1} begins anew")\n',
        'scripts/c.yml': '# mend\nsummary: Nothing vouches for it.\n',
        'tests/d.cc': 'check("mend");\n',
        'tests/e.md': 'Mended at level 2 by 579fdcf.\n',
        'apps/manual/f.md': 'It defaced 1000000 bytes.\nThe tests run it\nsince 579fdcf\nat level 2.\n',
        'apps/manual/upgrading.md': 'At level 2 of 579fdcf,\nan alarm comes.\n',
    }
    with tempfile.TemporaryDirectory() as directory:
        root = pathlib.Path(directory)
        for name, text in samples.items():
            (root / name).parent.mkdir(parents=True, exist_ok=True)
            (root / name).write_text(text)
        found = [finding.split(': ')[0] for finding in findings(root)]
    return found == ['README.md:2', 'apps/manual/f.md:2', 'apps/manual/f.md:3', 'apps/manual/f.md:4',
                     'apps/manual/upgrading.md:2', 'lib/a.cc:4', 'scripts/b:3', 'scripts/c.yml:2', 'tests/e.md:1']


def main() -> int:
    if not self_test():
        print('wording: the check does not find its own planted words')
        return 1
    found = list(findings(pathlib.Path(__file__).resolve().parents[2]))
    print('\n'.join(found) if found else 'wording: ok')
    return 1 if found else 0


if __name__ == '__main__':
    sys.exit(main())
