#!/usr/bin/env python3
"""Writes the headers that programs outside this checkout include.

In the checkout, lib/ is on the include path, and headers name others as "base/bytes.h". A program may have such a path of its
own. So all that others get is one folder, fulmar/, in which each header names others by where they are from it. What is not
public is in fulmar/detail/. The folder fulmar-0/ has the paths that version 0.1.0 had, and each file there includes the one that
took its place.

usage: headers.py LIB OUT/fulmar OUT/fulmar-0 STAMP DEPFILE
"""
import os
import pathlib
import re
import sys

PUBLIC = 'fulmar'
# Public headers need a part of these; the release installed them whole.
INNER = ['base', 'ring', 'wire', 'layout', 'port', 'observe', 'term', 'wake', 'config', 'client']
# The examples read their command lines with these, which are no more public than the inner modules.
FOR_EXAMPLES = ['drivers/client_runtime/own_flags.h', 'drivers/cluster_file/cluster_file.h', 'drivers/client_runtime/sealing.h',
                'drivers/flags/flags.h', 'drivers/output/output.h', 'drivers/secret_file/credentials.h',
                'drivers/sequencer_runtime/connection_flags.h', 'drivers/sequencer_runtime/start.h']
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
    return (lib.parent if header in FOR_EXAMPLES else lib) / header


def installed_text(header: str, lib: pathlib.Path) -> str:
    def near(match: re.Match) -> str:
        if match[2].split('/')[0] not in [PUBLIC, *INNER] and match[2] not in FOR_EXAMPLES:
            sys.exit(f'{header}: includes {match[2]}, which is not installed; see INNER in {__file__}')
        return f'{match[1]}"{os.path.relpath(place(match[2]), os.path.dirname(place(header)))}"'
    text = INCLUDE.sub(near, source_of(header, lib).read_text(encoding='utf-8'))
    return text + COMPILER_CHECK if header == CHECKED else text


def write(path: pathlib.Path, text: str) -> None:
    path.parent.mkdir(parents=True, exist_ok=True)
    path.write_text(text, encoding='utf-8')


def main() -> None:
    lib, out, older, stamp, depfile = map(pathlib.Path, sys.argv[1:])
    modules = [lib / module for module in [PUBLIC, *INNER]]
    folders = [*modules, *(path for module in modules for path in module.iterdir() if path.is_dir())]
    headers = [header.relative_to(lib).as_posix() for folder in folders for header in folder.glob('*.h')] + FOR_EXAMPLES
    written = set()
    for header in headers:
        write(out.parent / place(header), installed_text(header, lib))
        new = os.path.relpath(place(header), os.path.dirname(f'{older.name}/{header}'))
        write(older / header, f'#pragma once\n#include "{new}"\n')
        written |= {out.parent / place(header), older / header}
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
