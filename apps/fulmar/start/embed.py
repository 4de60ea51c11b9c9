#!/usr/bin/env python3
"""Writes the C++ source that has the files of a new project.

usage: embed.py OUT FILE...
"""
import pathlib
import sys

SOURCE = '''#include "apps/fulmar/start/project_files.h"

std::vector<fulmar::cli::ProjectFile> fulmar::cli::project_files() {
    return {
%s    };
}
'''


def main() -> None:
    files = [pathlib.Path(name) for name in sys.argv[2:]]
    rows = [f'        {{"{file.name}", R"file({file.read_text(encoding="utf-8")})file"}},\n' for file in files]
    pathlib.Path(sys.argv[1]).write_text(SOURCE % ''.join(rows), encoding='utf-8')


if __name__ == '__main__':
    main()
