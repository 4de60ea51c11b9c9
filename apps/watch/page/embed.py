#!/usr/bin/env python3
"""Joins the live page's files into one document, and writes the C++ source that returns it.

The document's security policy allows only the style and the script that are put into it here.

usage: embed.py OUT HTML CSS SCRIPT...
"""
import base64
import hashlib
import pathlib
import sys

SOURCE = '''#include "apps/watch/watch_page.h"

std::string_view fulmar::watch::watch_page() {
    return R"page(%s)page";
}
'''


def digest(text: str) -> str:
    return 'sha256-' + base64.b64encode(hashlib.sha256(text.encode()).digest()).decode()


def main() -> None:
    page, style, *scripts = (pathlib.Path(name).read_text(encoding='utf-8') for name in sys.argv[2:])
    for mark, text in {'STYLE': style, 'SCRIPT': '\n'.join(["'use strict';", *scripts])}.items():
        page = page.replace(f'@{mark}_DIGEST@', digest(text)).replace(f'@{mark}@', text)
    pathlib.Path(sys.argv[1]).write_text(SOURCE % page, encoding='utf-8')


if __name__ == '__main__':
    main()
