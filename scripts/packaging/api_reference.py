#!/usr/bin/env python3
"""Makes the API reference from the public C++ and C headers with Doxygen, or checks their comments.

Doxygen reads copies of the headers, whose lines keep their numbers. In the copies, the first comment describes the file, and
a tag such as `errors:` begins a paragraph. They lack private parts, and what follows a comment that begins with `Internal:`.
Inner names in public declarations are spelled out or left out.
"""
from __future__ import annotations

import argparse
import os
import pathlib
import re
import shutil
import subprocess
import sys
import tempfile
from collections.abc import Iterator
from xml.etree import ElementTree

HERE = pathlib.Path(__file__).resolve().parent
ROOT = HERE.parents[1]
C_HEADER = 'fulmar/c.h'
TAG = re.compile(r'(?:(?<=///)|(?<=[.)`])) +(bounds|errors|owner|shapes|source|threads|units):(?= |$)', re.M)
# Doxygen turns these into links if they name something, and silently leaves them as text otherwise.
MENTION = re.compile(r'\bfulmar/[\w/]+\.h\b|\bfulmar_\w+\(\)|\bFULMAR_[A-Z_]+\(\)|(?<![\w:])(?:fulmar::|[A-Z]\w+::)[\w:]*\w')
# The language says what these do.
SELF_EVIDENT = re.compile(r'^~|^operator==|=\s*(delete|default)$')
HIDDEN = re.compile('|'.join([
    # Such a comment covers the declarations up to the next comment or empty line.
    r'^(?P<a> *)/// Internal:.*\n(?:(?P=a)///.*\n)*(?:(?P=a)(?!///|\}  // namespace)\S.*\n|\n*(?P=a) .*\n)*',
    r'^(?P<b> *)  (?:private:|protected:  // Internal:.*)\n(?:(?P=b)    .*\n|(?P=b)  private:\n|\n)*',
    r'^namespace (?P<c>detail|rule|port|connecting|\w+_client) \{\n(?s:.*?)^\}  // namespace (?P=c)\n',
    r'^ *(?:template <.*>\n *)?(?:class|struct) \w+;\n', r'^#include .*\n']), re.M)
# What the reference shows for the inner names in public declarations.
SHOWN_AS = {r'\bterm::Buffers\b': 'std::span<const std::span<const std::byte>>',
            r'\bdetail::ArgumentOf<.*>(?=& value)': 'auto',
            r'\bdetail::Progress<M>': 'unspecified',
            r' : detail::FieldBase<.*>(?= \{)': '',
            r'^(inline constexpr .*) = detail::.*;': r'\1;'}


def public_headers() -> dict[str, str]:
    """Returns the text of each, by its path in an installation."""
    paths = {path.relative_to(ROOT / 'lib').as_posix(): path for path in sorted(ROOT.glob('lib/fulmar/**/*.h'))}
    paths[C_HEADER] = ROOT / 'drivers/bindings/c' / C_HEADER
    paths['fulmar/detail/client/publication_base.h'] = ROOT / 'lib/client/publication_base.h'  # Publications inherit from it.
    return {name: path.read_text(encoding='utf-8') for name, path in paths.items()}


def from_c(text: str) -> str:
    """Turns C's comments into those of the C++ headers. A comment that begins with dashes heads a section."""
    def translated(found: re.Match[str]) -> str:
        code, body = found[1], re.sub(r'\n *\*', '\n///', found[2].rstrip())
        body = re.sub(r'^///   (?=\S)(\S+)', r'/// - `\1`:', body, flags=re.M)  # an option
        body = re.sub(r'^/// {6,}(?=[a-z])', '///   ', body, flags=re.M) if '- `' in body else body
        body = re.sub(r'^/// ([A-Z]\w+)\. +(?=[A-Z])', r'/// @par \1^^', body, flags=re.M) if found.start() == 0 else body
        if body.startswith(' NOLINT'):
            return ''
        if body.startswith(' ---- '):
            title, rest = re.split(r'(?:[:,.] |$)', body[6:], maxsplit=1)
            return f'/** @}} */ /** @name {title[0].upper()}{title[1:]}^^{rest[:1].upper()}{rest[1:].replace("///", "")} @{{ */'
        return f'{code}///{"<" if code.strip() else ""}{body}'
    text = re.sub(r'^([^\n]*?)/\*(.*?)\*/', translated, text, flags=re.M | re.S)
    text = re.sub(r'#ifndef (\w+)\n#define \1', '#pragma once\n', text).removesuffix('#endif\n')
    return text.replace('/** @} */ ', '', 1) + '/** @} */\n'


def for_doxygen(name: str, text: str) -> str:
    def translated(found: re.Match[str]) -> str:
        line = TAG.sub(lambda tag: f' ^^^^@par {tag[1].capitalize()}^^', found[0])
        return line if line.startswith('///     ') else re.sub(r'`[^`]*`|(?<!///)[<>#%&]|--(?=\w)', escaped, line)

    def escaped(found: re.Match[str]) -> str:
        return found[0] if found[0].startswith('`') else '\\' + found[0]
    text = from_c(text) if name == C_HEADER else HIDDEN.sub(lambda found: '\n' * found[0].count('\n'), text)
    for inner, shown in SHOWN_AS.items():
        text = re.sub(inner, shown, text, flags=re.M)
    text = re.sub(r'///.*', translated, re.sub(r' +\(drivers/\w+\)$', '', text, flags=re.M))
    # The first comment is outside the namespace, so its links need whole names.
    head, _, rest = text.partition('#pragma once')
    scope = 'fulmar::sbe::' if '/sbe/' in name else 'fulmar::'
    head = re.sub(r'^///     .*|`[^`]*`|(?<![\w:])(?=[A-Z]\w+::)', lambda found: found[0] or scope, head, flags=re.M)
    return f'{head}/// @file{rest}'.replace('^^', ' \\ilinebr ')


def run_doxygen(folder: pathlib.Path, headers: dict[str, str]) -> list[str]:
    """Leaves html/ and xml/ in the folder, and returns Doxygen's warnings."""
    for name, text in headers.items():
        (folder / name).parent.mkdir(parents=True, exist_ok=True)
        (folder / name).write_text(for_doxygen(name, text), encoding='utf-8')
    shutil.copy(HERE / 'api.dox', folder)
    release = re.findall(r"version: '([\d.]+)'", (ROOT / 'meson.build').read_text())[0]
    done = subprocess.run(['doxygen', HERE / 'Doxyfile'], cwd=folder, env={**os.environ, 'FULMAR_RELEASE': release},
                          capture_output=True, text=True, check=False)
    if done.returncode != 0:
        sys.exit(f'api_reference.py: doxygen failed: {done.stderr.strip()[-2000:]}')
    return done.stderr.replace(f'{folder}/', '').splitlines()


def unlinked_text(element: ElementTree.Element) -> Iterator[str]:
    if element.tag not in ('ref', 'verbatim', 'programlisting', 'computeroutput'):
        yield element.text or ''
        for child in element:
            yield from unlinked_text(child)
            yield child.tail or ''


def comment_faults(item: ElementTree.Element, place: str, own_names: str) -> Iterator[str]:
    name = item.findtext('name') or item.findtext('compoundname') or ''
    comment = [*item.findall('briefdescription'), *item.findall('detaileddescription')]
    is_evident = SELF_EVIDENT.search(name + item.findtext('argsstring', ''))
    if not is_evident and not any(''.join(part.itertext()).strip() for part in comment):
        yield f'{place}: {name} is public and has no comment; describe it, or begin its comment with "Internal:"'
    for mention in MENTION.findall(' '.join(text for part in comment for text in unlinked_text(part))):
        if mention.removesuffix('()') not in (name, own_names):
            yield f'{place}: the comment of {name} refers to {mention}, which the reference does not have; correct the name'


def faults_of_names(xml: pathlib.Path) -> Iterator[str]:
    for file in sorted(xml.glob('*.xml')):
        for compound in ElementTree.parse(file).iterfind('compounddef'):
            if compound.get('kind') == 'dir' or compound.findtext('compoundname') == 'api.dox':
                continue
            for item in [compound, *compound.iter('memberdef')]:
                where = item.find('location')
                if where is not None and item.get('prot') != 'private' and item.get('kind') != 'friend':
                    for part in [item, *item.iterfind('enumvalue')]:
                        yield from comment_faults(part, f'{where.get("file")}:{where.get("line", 1)}',
                                                  compound.findtext('compoundname', ''))


def faults_of_pages(html: pathlib.Path) -> Iterator[str]:
    pages = {page.name: page.read_text(encoding='utf-8') for page in html.glob('*.html')}
    anchors = {name: {'', *re.findall(r'\b(?:id|name)="([^"]+)"', text)} for name, text in pages.items()}
    for name, text in pages.items():
        for inner in re.findall(r'\b(?:detail|term)::\w+', text):
            yield f'{name}: a public declaration shows {inner}; use a public name, or add it to SHOWN_AS in api_reference.py'
        for target, anchor in set(re.findall(r'\b(?:href|src)="([^"#:]*)(?:#([^"]*))?"', text)):
            if not (html / target).exists() or anchor not in anchors.get(target or name, {''}):
                yield f'{name}: the link to {target}#{anchor} leads nowhere; correct the comment that has it'


def faults_of(headers: dict[str, str]) -> list[str]:
    with tempfile.TemporaryDirectory(prefix='fulmar-api-') as name:
        folder = pathlib.Path(name).resolve()
        return sorted({*run_doxygen(folder, headers), *faults_of_names(folder / 'xml'), *faults_of_pages(folder / 'html')})


def finds_planted_faults() -> bool:
    found = '\n'.join(faults_of({
        'fulmar/a.h': '/// See fulmar/gone.h.\n#pragma once\n\n/// See Kept::lost().\nstruct Kept {\n'
                      '    /// Internal: no.\n    int hidden;\n\n    int bare;\n\n  private:\n    int hidden_too;\n};\n'
                      '/// See [that](absent.html).\nenum class Kind { kBare };\n',
        C_HEADER: '/* C. */\n#ifndef C\n#define C\n\n/* ---- all */\n\nint fulmar_bare(void);\n#endif\n'}))
    planted = ('fulmar/gone.h', 'Kept::lost', 'a.h:9: bare', 'absent.html', 'kBare', 'c.h:7: fulmar_bare')
    return all(fault in found for fault in planted) and 'hidden' not in found


def write_reference(to: pathlib.Path) -> None:
    with tempfile.TemporaryDirectory(prefix='fulmar-api-') as name:
        run_doxygen(pathlib.Path(name), public_headers())
        shutil.copytree(pathlib.Path(name, 'html'), to, dirs_exist_ok=True)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    choice = parser.add_mutually_exclusive_group(required=True)
    choice.add_argument('folder', nargs='?', type=pathlib.Path, help='where to write the pages; index.html is the first')
    choice.add_argument('--check', action='store_true', help='fail if a public name has no comment, or a link is broken')
    arguments = parser.parse_args()
    if not shutil.which('doxygen'):
        print('api_reference.py: doxygen is missing; scripts/setup --docs installs it', file=sys.stderr)
        sys.exit(77 if arguments.check else 1)
    if arguments.folder:
        write_reference(arguments.folder)
    elif not finds_planted_faults():
        sys.exit('api_reference.py: the check misses its own planted faults; adapt it to this version of Doxygen')
    elif faults := faults_of(public_headers()):
        sys.exit('\n'.join(faults))


if __name__ == '__main__':
    main()
