#!/usr/bin/env python3
"""Checks that programs which were built for the committed baseline of fulmar/c.h still work with libfulmar_c.

usage: abi.py LIBRARY        compares the header with the baseline, and the library's symbols with the header
       abi.py --self-test    plants changes in a copy of the header, and expects the right verdict on each
       abi.py --write        makes the header the baseline; do that in each release

The interface may gain functions, constants and enumerators. A struct that begins with `size` may gain members after its old size.
exit status: 0 compatible, 1 findings, 77 a tool is missing
"""
from __future__ import annotations

import pathlib
import re
import subprocess
import sys
import tempfile
from xml.etree import ElementTree

from new_lines import ROOT, Unavailable, need

HEADER = ROOT / 'drivers/bindings/c/fulmar/c.h'
BASELINE = ROOT / 'drivers/bindings/c/libfulmar_c.abi'
SONAME = 'libfulmar_c.so.1'
VERSION_NODE = 'FULMAR_1'
FUNCTIONS_MAX = 53
FUNCTION = re.compile(r'^(?!typedef)\w[\w *]*?\b(fulmar_\w+)\([^;]*\)(?=;)', re.M)
# What to replace in the header, by what, and whether old programs still work then.
PLANTS = {
    'a new function': (r'(?=void fulmar_client_close)', 'void fulmar_planted(void);\n', True),
    'a new enumerator': (r'(?=FULMAR_MESSAGE = 0)', 'FULMAR_PLANTED = 99, ', True),
    'a member at the end': (r'(?=\} fulmar_message;)', 'const char* planted;\n', True),
    'a lost function': (r'void fulmar_client_wake\(.*;', '', False),
    'another parameter': (r'(fulmar_client_wait\(fulmar_client\* client,) int64_t', r'\1 int32_t', False),
    'another parameter of a callback': (r'(\(\*on_live\)\(void\* self,) uint64_t', r'\1 uint32_t', False),
    'a member in the middle': (r'(?=uint64_t cause;)', 'uint64_t planted;\n', False),
    'a member in the padding at the end': (r'(?=\} fulmar_error;)', 'uint8_t planted;\n', False),
    'a member of a struct without a size': (r'(?=\} fulmar_bytes;)', 'size_t planted;\n', False),
    'two members swapped': (r'(uint64_t crashes;)([^;]*)(uint64_t snapshots;)', r'\3\2\1', False),
    'another member, hidden by one at the end': (r'(?s)int32_t source;(.*?)(?=\} fulmar_message;)',
                                                 r'float source;\1 size_t planted;', False),
    'another value in an enum that no function names': (r'FULMAR_NOTICE = 6', 'FULMAR_NOTICE = 99', False),
    'another constant': (r'(?<=define FULMAR_BOOKMARK_TEXT_SIZE )\d+', '999', False),
}


def output_of(*command: str | pathlib.Path) -> str:
    return subprocess.run(command, stdout=subprocess.PIPE, text=True, check=True).stdout


def describe(header: str) -> str:
    """Returns abidw's XML of a C library with the header's declarations.

    The real library has at most line tables, and its types would bring C++ internals along. The compiler has checked its
    definitions against the same header."""
    lines = [header, *(f'{function[0]} {{}}' for function in FUNCTION.finditer(header))]
    # abidiff looks only at the types that an exported symbol leads to.
    lines += [f'void type_{name}({name}* value) {{}}' for name in re.findall(r'^\} (fulmar_\w+);', header, re.M)]
    lines += [f'enum of_{name} {{ is_{name} = {name} }}; void constant_{name}(enum of_{name} value) {{}}'
              for name in re.findall(r'^#define (FULMAR_\w+) ', header, re.M)]
    with tempfile.TemporaryDirectory() as folder:
        subprocess.run(['gcc', '-x', 'c', '-g', '-w', '-shared', '-fPIC', '-nostdlib', '-o', f'{folder}/{SONAME}', '-'],
                       input='\n'.join(lines), text=True, check=True)
        return output_of('abidw', '--no-architecture', '--no-corpus-path', '--no-comp-dir-path', '--no-show-locs',
                         '--no-parameter-names', '--no-write-default-sizes', '--type-id-style', 'hash', f'{folder}/{SONAME}')


def without_growth(description: str, baseline: str) -> str:
    """Cuts each struct that carries its size to its size in the baseline.

    abidiff has a suppression for members at the end, but that also hides every other change of the same struct."""
    sizes = {struct.get('name'): struct.get('size-in-bits', '0') for struct in ElementTree.fromstring(baseline).iter('class-decl')
             if struct.find("data-member[1]/var-decl[@name='size']") is not None}
    corpus = ElementTree.fromstring(description)
    for struct in corpus.iter('class-decl'):
        size = sizes.get(struct.get('name'))
        if size is not None and int(struct.get('size-in-bits', '0')) > int(size):
            struct.set('size-in-bits', size)
            struct[:] = [member for member in struct if int(member.attrib['layout-offset-in-bits']) < int(size)]
    return ElementTree.tostring(corpus, encoding='unicode')


def breaks(header: str) -> str:
    """Returns abidiff's report, or nothing if the header is compatible."""
    with tempfile.NamedTemporaryFile('w', suffix='.abi') as file:
        print(without_growth(describe(header), BASELINE.read_text()), file=file, flush=True)
        done = subprocess.run(['abidiff', '--no-default-suppression', '--no-added-syms', BASELINE, file.name],
                              stdout=subprocess.PIPE, text=True, check=False)
    # The two low bits of its status mean that it could not compare.
    if done.returncode & 3:
        sys.exit(f'abidiff failed with status {done.returncode}: {done.stdout}')
    return done.stdout if done.returncode != 0 else ''


def check(library: str) -> list[str]:
    header = HEADER.read_text()
    findings = []
    if report := breaks(header):
        findings.append(f'{report}fulmar/c.h breaks programs that were built for {BASELINE.name}: add to it, and change nothing')
    declared = {f'{name}@@{VERSION_NODE}' for name in FUNCTION.findall(header)}
    if len(declared) > FUNCTIONS_MAX:
        findings.append(f'fulmar/c.h has {len(declared)} functions, and may have {FUNCTIONS_MAX}: use an option instead')
    exported = set(output_of('nm', '--dynamic', '--defined-only', '--just-symbols', library).split()) - {VERSION_NODE}
    findings += [f'the library lacks {name}' for name in sorted(declared - exported)]
    findings += [f'the library exports {name}, which the header does not declare' for name in sorted(exported - declared)]
    if f'[{SONAME}]' not in output_of('readelf', '--dynamic', library):
        findings.append(f"the library's soname is not {SONAME}")
    print(f'{len(declared)} functions')
    return findings


def self_test() -> list[str]:
    findings = []
    for name, (pattern, replacement, is_compatible) in PLANTS.items():
        header, count = re.subn(pattern, replacement, HEADER.read_text(), count=1)
        report = breaks(header)
        if count == 0:
            findings.append(f'{name}: the header no longer has {pattern}; plant it elsewhere')
        elif is_compatible == bool(report):
            findings.append(f'{name}: ' + (f'was refused:\n{report}' if report else 'was not found'))
    print(f'{len(PLANTS)} planted changes')
    return findings


def main() -> int:
    match sys.argv[1:]:
        case ['--write']:
            need('abidw')
            BASELINE.write_text(describe(HEADER.read_text()))
            return 0
        case [argument] if argument == '--self-test' or not argument.startswith('-'):
            need('abidiff')
            findings = self_test() if argument == '--self-test' else check(argument)
            print('\n'.join(findings) or 'abi: ok')
            return 1 if findings else 0
    print(__doc__)
    return 0 if sys.argv[1:] in (['-h'], ['--help']) else 2


if __name__ == '__main__':
    try:
        sys.exit(main())
    except Unavailable as why:
        print(why)
        sys.exit(77)
