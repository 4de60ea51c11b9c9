#!/usr/bin/env python3
"""Writes the C++ source that returns files by their names.

usage: embed.py OUT FILE...
"""
import pathlib
import sys

SOURCE = '''#include "apps/fulmar/embedded.h"

std::string_view fulmar::cli::embedded(std::string_view name) {
%s    return {};
}
'''
CASE = '''    if (name == "%s") {
        return R"form(%s)form";
    }
'''


def main() -> None:
    files = [pathlib.Path(name) for name in sys.argv[2:]]
    cases = ''.join(CASE % (file.name, file.read_text(encoding='utf-8')) for file in files)
    pathlib.Path(sys.argv[1]).write_text(SOURCE % cases, encoding='utf-8')


if __name__ == '__main__':
    main()
