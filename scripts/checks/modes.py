#!/usr/bin/env python3
"""Finds product code that would make a file or a folder for other users. drivers/files/own_files.h has the closed forms."""
import re
import sys

from new_lines import ROOT, git

OPEN = re.compile(r'\bcreate_director(y|ies)\(|(O_CREAT|mkdir|mkfifo|chmod|mode_t).*\b0[0-7][0-7][1-7]\b')
# A project's sources are the user's own. A deploy names the readers of each file that it installs.
PUBLIC = ('apps/fulmar/start/new.cc', 'apps/fulmar/site/machine/')


def main() -> int:
    files = [file for file in git('ls-files', 'lib', 'drivers', 'apps', 'pmd_glue').splitlines()
             if file.endswith(('.cc', '.h')) and not file.startswith(PUBLIC)]
    found = [f'{file}:{number}: other users could open this: use drivers/files/own_files.h' for file in files
             for number, line in enumerate((ROOT / file).read_text().splitlines(), 1) if OPEN.search(line.partition('//')[0])]
    print(*found, sep='\n', end='\n' if found else '')
    return 1 if found else 0


if __name__ == '__main__':
    sys.exit(main())
