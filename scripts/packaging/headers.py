#!/usr/bin/env python3
"""Writes the headers that programs outside this checkout include.

In the checkout, lib/ is on the include path, and headers name others as "base/bytes.h". A program may have such a path of its
own. So all that others get is one folder, fulmar/, in which each header names others by where they are from it. What is not
public is in fulmar/detail/, as far as a public header or an example reaches it. The folder fulmar-0/ has the paths by which the
examples name such headers.

usage: headers.py LIB OUT/fulmar OUT/fulmar-0 STAMP DEPFILE
"""
import os
import pathlib
import re
import sys

PUBLIC = 'fulmar'
# The examples use these, which are no more public than the inner modules.
FOR_EXAMPLES = ['base/histogram.h', 'base/prng.h', 'drivers/flags/flags.h', 'drivers/output/output.h',
                'drivers/secret_file/credentials.h', 'drivers/sequencer_runtime/connection_flags.h',
                'drivers/sequencer_runtime/start.h']
INCLUDE = re.compile(r'^(#include )"([^"]+)"', re.M)
# Each source of a project that has Fulmar as a subproject reads the stamp, and is so compiled again when a header has changed.
STAMP = '''#if defined(__cplusplus) && __cplusplus < 202002L
#error "Fulmar's headers need C++20: set 'cpp_std=c++20' in the default_options of your project()"
#endif
'''
# Whatever needs the static libraries includes this header. Their linker's errors would name no cause.
CHECKED = 'fulmar/error.h'
COMPILER_CHECK = '''
#if defined(_GLIBCXX_RELEASE) && _GLIBCXX_RELEASE < 16
#error "Fulmar's C++ libraries need the libstdc++ of GCC 16, and this one is older: build with GCC 16, or use the C library"
#endif
'''


def place(header: str) -> str:
    """Below OUT, for a path below lib/."""
    return header if header.startswith(PUBLIC + '/') else f'{PUBLIC}/detail/{header}'


def source_of(header: str, lib: pathlib.Path) -> pathlib.Path:
    return (lib.parent if header.startswith('drivers/') else lib) / header


def installed_text(header: str, lib: pathlib.Path) -> str:
    def near(match: re.Match) -> str:
        return f'{match[1]}"{os.path.relpath(place(match[2]), os.path.dirname(place(header)))}"'
    text = INCLUDE.sub(near, source_of(header, lib).read_text(encoding='utf-8'))
    return text + COMPILER_CHECK if header == CHECKED else text


def write(path: pathlib.Path, text: str) -> None:
    path.parent.mkdir(parents=True, exist_ok=True)
    path.write_text(text, encoding='utf-8')


def main() -> None:
    lib, out, older, stamp, depfile = map(pathlib.Path, sys.argv[1:])
    folders = [lib / PUBLIC, *(path for path in (lib / PUBLIC).iterdir() if path.is_dir())]
    headers = [header.relative_to(lib).as_posix() for folder in folders for header in folder.glob('*.h')] + FOR_EXAMPLES
    written = set()
    for header in headers:  # The list grows meanwhile.
        included = {match[2] for match in INCLUDE.finditer(source_of(header, lib).read_text(encoding='utf-8'))}
        headers += sorted(included - set(headers))
        write(out.parent / place(header), installed_text(header, lib))
        written.add(out.parent / place(header))
    for header in FOR_EXAMPLES:
        new = os.path.relpath(place(header), os.path.dirname(f'{older.name}/{header}'))
        write(older / header, f'#pragma once\n#include "{new}"\n')
        written.add(older / header)
    for root in (out, older):
        for path in root.rglob('*.h'):
            if path not in written:
                path.unlink()
        os.utime(root)
    stamp.write_text(STAMP, encoding='utf-8')
    # A folder changes when a header is added to it.
    inputs = [*folders, *(source_of(header, lib) for header in headers), pathlib.Path(__file__)]
    depfile.write_text(f'{out}: ' + ' '.join(str(path).replace(' ', '\\ ') for path in inputs) + '\n', encoding='utf-8')


if __name__ == '__main__':
    main()
