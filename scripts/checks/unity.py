#!/usr/bin/env python3
"""Finds names that would mean something else when several sources are compiled as one.

A name in an unnamed namespace hides one of the same name from a header in every source that the build puts after it
(scripts/build joins the sources of a target). The compiler accepts that in silence, so nobody else would notice.

Meson up to 1.0 looks for one joined source too many in a library that another takes in whole, when the number of its sources is a
multiple of how many are joined. The build then names a missing object and not the cause.

usage: unity.py [BUILD_DIRECTORY]        exit status 1 with one line per finding
"""
import collections
import json
import os
import pathlib
import re
import subprocess
import sys

ROOT = pathlib.Path(__file__).resolve().parent.parent.parent
FOLDERS = ['lib', 'drivers', 'pmd_glue', 'apps', 'perf', 'tests']
# The format keeps what a namespace declares at the begin of a line.
DECLARATIONS = [
    re.compile(r'^(?:inline |static )*constexpr [^=({;]*?\b(\w+)(?:\[\w*\])?\s*(?:=|\{|\()', re.M),
    re.compile(r'^(?:inline |const )+[^=({;]*?\b(\w+)\s*(?:=|\{)', re.M),
    re.compile(r'^(?:template <[^\n]*>\n)?(?:struct|class|enum class|enum|union|concept) (\w+)', re.M),
    re.compile(r'^using (\w+) =', re.M),
    re.compile(r'^namespace (\w+) =', re.M),
    re.compile(r'^(?:\[\[nodiscard\]\] )?(?:inline |static |constexpr )*(?!using|namespace|return|template|typedef|friend)'
               r'[A-Za-z_][\w:<>,*& ]*?[ *&](\w+)\(', re.M),
]
COMMENT_OR_TEXT = re.compile(r'//[^\n]*|/\*.*?\*/|"(?:\\.|[^"\\\n])*"', re.S)


def declared(text: str) -> set[str]:
    return {name for pattern in DECLARATIONS for name in pattern.findall(text)}


def hidden_part(text: str) -> str:
    """What the file's unnamed namespaces hold."""
    parts = re.findall(r'^namespace \{\n(.*?)^\}  // namespace$', text, re.S | re.M)
    return COMMENT_OR_TEXT.sub(' ', '\n'.join(parts))


def own_namespace(text: str) -> str | None:
    """The namespace outside Fulmar's that holds all of a file. Its names hide nothing in other namespaces."""
    whole = re.search(r'\A(?:(?:#|//).*\n|\n)*namespace (?!fulmar)(\w+) \{\n(?s:.*)^\}  // namespace \1\n\Z', text, re.M)
    return whole[1] if whole else None


class Headers:
    """What each source includes, at any depth."""

    def __init__(self, raw: dict[str, str]):
        self.direct = {}
        for file, text in raw.items():
            near = str(pathlib.PurePath(file).parent)
            names = re.findall(r'^#include "(.+?)"', text, re.M)
            places = [[f'lib/{name}', name, f'{near}/{name}'] for name in names]
            self.direct[file] = {place for options in places for place in options if place in raw}

    def of(self, file: str) -> set[str]:
        seen, ahead = set(), [file]
        while ahead:
            for header in self.direct[ahead.pop()] - seen:
                seen.add(header)
                ahead.append(header)
        return seen


def current_build() -> pathlib.Path:
    for command in (['scripts/build', '--configure'], ['ninja', '-C', 'build', 'build.ninja']):
        subprocess.run(command, cwd=ROOT, stdout=subprocess.DEVNULL, check=True)
    return ROOT / 'build'


def sources_of_targets(build: pathlib.Path) -> list[list[str]]:
    """Each target's sources in the order in which they are joined, whether or not this build joins them."""
    targets = collections.defaultdict(list)
    for unit in json.loads((build / 'compile_commands.json').read_text()):
        files = [unit['file']]
        if re.search(r'-unity\d+\.cpp$', unit['file']):
            files = re.findall(r'#include ?[<"](.+)[>"]', (build / unit['file']).read_text())
        targets[os.path.dirname(unit['output'])] += [os.path.relpath((build / file).resolve(), ROOT) for file in files]
    return list(targets.values())


def libraries_of_odd_size() -> list[str]:
    size = int(re.findall(r'-Dunity_size=(\d+)', (ROOT / 'scripts/build').read_text())[0])
    taken_in = re.findall(r'(?:link_whole:|_libs =) \[(.*?)\]', (ROOT / 'scripts/packaging/meson.build').read_text(), re.S)
    whole = set(re.findall(r'\b(\w+)_lib\b', ' '.join(taken_in)))
    found = []
    for file in sorted(ROOT.glob('*/**/meson.build')):
        text = file.read_text()
        for name in re.findall(r"^(\w+)_lib = static_library\(", text, re.M):
            sources = len(re.findall(r"'[\w/]+\.cc'", text))
            if name in whole and sources % size == 0:
                found.append(f'{file.relative_to(ROOT)}: {sources} sources are a multiple of {size}: split or join one')
    return found


def main() -> int:
    raw = {str(path.relative_to(ROOT)): path.read_text() for folder in FOLDERS
           for path in sorted((ROOT / folder).rglob('*')) if path.suffix in ('.cc', '.h')}
    texts = {file: COMMENT_OR_TEXT.sub(' ', text) for file, text in raw.items()}
    in_headers = collections.defaultdict(set)
    for file, text in texts.items():
        if file.endswith('.h'):
            for name in declared(text):
                in_headers[name].add(file)
    build = pathlib.Path(sys.argv[1]) if len(sys.argv) > 1 else current_build()
    targets = sorted({tuple(file for file in files if file in raw) for files in sources_of_targets(build)})
    headers = Headers(raw)
    includes = {file: headers.of(file) for files in targets for file in files}
    clashes = []
    for sources in targets:
        for place, file in enumerate(sources):
            for name in sorted(declared(hidden_part(raw[file])) & in_headers.keys()):
                # Not a member, and not named in full.
                use = re.compile(r'(?<![\w.:>])' + name + r'\b')
                scope = own_namespace(raw[file])
                for other in (later for later in sources[place + 1:] if scope in (None, own_namespace(raw[later]))):
                    known = in_headers[name] & includes[other]
                    if known and use.search(texts[other]) and name not in declared(hidden_part(raw[other])):
                        clashes.append(f'{file}: {name} would hide that of {min(known)} in {other}; '
                                       'give it a name of its own')
    findings = clashes + libraries_of_odd_size()
    for finding in findings:
        print(finding)
    return 1 if findings else 0


if __name__ == '__main__':
    sys.exit(main())
