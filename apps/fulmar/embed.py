#!/usr/bin/env python3
"""Writes the C++ source of apps/fulmar/embedded.h.

usage: embed.py OUT FILE...
"""
import keyword
import pathlib
import sys

SOURCE = '''#include <algorithm>

#include "apps/fulmar/embedded.h"

std::span<const fulmar::cli::EmbeddedFile> fulmar::cli::embedded_files() {
    static constexpr EmbeddedFile kFiles[] = {
%s    };
    return kFiles;
}

std::string_view fulmar::cli::embedded(std::string_view name) {
    const auto found = std::ranges::find(embedded_files(), name, &EmbeddedFile::name);
    return found == embedded_files().end() ? "" : found->text;
}

bool fulmar::cli::is_taken_in_python(std::string_view name) {
    static constexpr std::string_view kTaken[] = {%s};
    return std::ranges::count(kTaken, name) > 0;
}
'''
FILE = '''        {"%s", "%s", R"form(%s)form"},
'''


def row_of(file: pathlib.Path) -> str:
    """The name of a Cargo project's source includes its folders in that project."""
    folder = next(parent for parent in file.parents if parent.name not in ('src', 'bin'))
    return FILE % (folder.name, file.relative_to(folder), file.read_text(encoding='utf-8'))


def main() -> None:
    table = ''.join(row_of(pathlib.Path(name)) for name in sys.argv[2:])
    taken = sorted({*keyword.kwlist, *getattr(sys, 'stdlib_module_names', ())})
    pathlib.Path(sys.argv[1]).write_text(SOURCE % (table, ', '.join(f'"{name}"' for name in taken)), encoding='utf-8')


if __name__ == '__main__':
    main()
