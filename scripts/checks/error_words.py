#!/usr/bin/env python3
"""Finds code of the product that searches or compares the text of an error.

An error's words are for people, and may change. A program decides by a code or a cause (lib/decisions/0136). The check knows an
error's text by its name, such as `message` or `refusal`, and follows it into the variables that it initializes.

exit status: 0 nothing found, 1 findings
"""
import pathlib
import re
import sys
import tempfile
from collections.abc import Iterator

# Each of these files is the only one that reads a text whose form is released, or is not ours.
DECODERS = {
    'lib/sequencer/leader/control/operator_wire.cc': "operators' commands, outcomes and questions",
    'lib/cluster/session_details.h': "the detail of Aeron's SessionEvent",
    'lib/sequencer/order/abandoned.h': "an application's lack of memory",
    'lib/config/toml_keys.cc': 'the errors of the TOML parser',
}
# These files shorten an error for its reader, and decide nothing by it.
EDITORS = {
    'apps/fulmar/status/redaction.cc': 'removes what a report may not reveal',
    'lib/agent/resource.cc': "removes a file's name",
}
PRODUCT = ('lib', 'drivers', 'pmd_glue', 'apps', 'perf')

COMMENT_OR_LITERAL = re.compile(r'''//[^\n]*|/\*.*?\*/|(?<!\w)'(?:[^'\\\n]|\\.)+'|"(?:[^"\\\n]|\\.)*"''', re.S)
NAME = r'(?:\w*_)?(?:message|error|refusal|failure|why|reason|detail|obstacles?)_?'
FIELD = r'data<"\w*(?:[Rr]efusal|[Rr]eason|[Dd]etail|[Ff]ailure|Obstacles|why\w*|errorMessage)">'
TEXT = rf'(?:\b{NAME}|\bwhat(?=\(\))|\b(?:fault|failure|result)\.text|{FIELD})(?:\(\))?'
# A message is also what a stream carries, so only these are surely texts.
SURE_TEXT = rf'(?:(?:\.|->)(?:message|refusal|what\(\))|{FIELD}\(\))'
ALIAS = re.compile(rf'\b(?:auto|string|string_view)&?\s+(\w+)\s*(?:=|\(|\{{)(?:[^;(]|\(\))*?{SURE_TEXT}\s*[;)}}]')
METHOD = r'(?:r?find(?:_\w+_of)?|starts_with|ends_with|contains|compare)'
FUNCTION = r'(?:strstr|strn?cmp|regex_search|regex_match|search)'
# A literal that is not empty, or a constant that is not a value of an enum.
WORDS = r'(?:"[^"]|(?:[a-z_]+::)*k[A-Z]\w*\b(?!::))'
PYTHON_TEXT = r'(?:str\((?:e|error|failure)\)|\w+\.message\b)'
OTHER_LANGUAGES = {
    '.py': re.compile(rf'\bin\s+{PYTHON_TEXT}|{PYTHON_TEXT}\.(?:startswith|endswith|find)\('),
    '.java': re.compile(r'getMessage\(\)\s*\.(?:contains|startsWith|endsWith|equals|indexOf|matches)\('),
}


def cpp_searches(source: str) -> Iterator[int]:
    """Yields the offset of each search."""
    def blank(token: re.Match[str]) -> str:
        # A name in quotes may be that of a field.
        is_kept = token[0].startswith("'") or re.fullmatch(r'"\w*"', token[0])
        return token[0] if is_kept else re.sub(r'[^\n"]' if token[0].startswith('"') else r'[^\n]', ' ', token[0])

    code = COMMENT_OR_LITERAL.sub(blank, source)
    text = '|'.join([TEXT, *(rf'\b{alias}\b' for alias in set(ALIAS.findall(code)))])
    search = (rf'(?:{text})\)?\s*(?:\.|->)\s*{METHOD}\(|(?:{text})\s*[!=]=\s*{WORDS}'
              rf'|\b{FUNCTION}\([^,;]*?(?:{text})(?:\.c_str\(\))?,')
    yield from (found.start() for found in re.finditer(search, code))


def violations(root: pathlib.Path, exempt: set[str]) -> Iterator[str]:
    unused = set(exempt)
    for path in sorted(path for folder in PRODUCT for path in (root / folder).rglob('*')):
        if path.suffix not in ('.h', '.c', '.cc', *OTHER_LANGUAGES) or path.stem.endswith('_test'):
            continue
        relative = path.relative_to(root).as_posix()
        source = path.read_text(errors='replace')
        other = OTHER_LANGUAGES.get(path.suffix)
        for offset in (found.start() for found in other.finditer(source)) if other else cpp_searches(source):
            unused.discard(relative)
            if relative not in exempt:
                line = source.count('\n', 0, offset) + 1
                yield f"{relative}:{line}: searches an error's text; give the error a cause, and decide by that"
    for relative in sorted(unused):
        yield f"{relative}: searches no error's text any more; remove it from scripts/checks/error_words.py"


def self_test() -> bool:
    planted = [
        'if (done.error().message.starts_with("no member")) {}',
        'return why.ends_with(kNobodyJoined);',
        'return answer->data<"refusal">().find(word) != npos;',
        'return status.error().message == "in place";',
        'return detail == session_detail::kTimeout;',
        'const std::string way = plan ? "" : plan.error().message; return way != ways::kInPlace;',
        'return std::strstr(thrown.what(), "memory") != nullptr;',
    ]
    sound = [
        '// error.message.find("a comment")',
        'print("error.message.find(a literal)");',
        'return reason == EndReason::kTimedOut && refusal != "" && failures.contains(label);',
    ]
    with tempfile.TemporaryDirectory() as directory:
        root = pathlib.Path(directory)
        (root / 'lib').mkdir()
        (root / 'lib/a.cc').write_text('\n'.join(planted + sound))
        (root / 'lib/decoder.cc').write_text(planted[0])
        (root / 'lib/b.py').write_text("if 'full' in str(error): pass\n")
        (root / 'lib/c.java').write_text('return e.getMessage().contains("full");\n')
        found = [each.partition(': ')[0] for each in violations(root, {'lib/decoder.cc', 'lib/gone.cc'})]
    return found == [*(f'lib/a.cc:{line + 1}' for line in range(len(planted))), 'lib/b.py:1', 'lib/c.java:1', 'lib/gone.cc']


def main() -> int:
    if not self_test():
        print('error words: the check does not find its own planted violations')
        return 1
    found = list(violations(pathlib.Path(__file__).resolve().parents[2], {*DECODERS, *EDITORS}))
    print('\n'.join(found) if found else 'error words: ok')
    return 1 if found else 0


if __name__ == '__main__':
    sys.exit(main())
