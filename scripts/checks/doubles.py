#!/usr/bin/env python3
"""Checks that no installed library or program contains a test double.

usage: doubles.py BUILD_DIRECTORY LIBRARY...        each library is one double
"""
import pathlib
import subprocess
import sys

from test_targets import introspect

# `fulmar-perf raw` measures a device without any protocol, through the queue of frames.
ALLOWED = {('fulmar-perf', 'libfulmar_frame_queue.a')}
BINARY_KINDS = {'executable', 'shared library', 'shared module', 'static library'}


def functions_in(file: pathlib.Path, kinds: str) -> set[str]:
    """Returns the symbols for which nm prints one of these letters."""
    listing = subprocess.run(['nm', '--defined-only', '--no-sort', file], check=True, stdout=subprocess.PIPE, text=True).stdout
    symbols = (line.split() for line in listing.splitlines())
    return {words[2] for words in symbols if len(words) == 3 and words[1] in kinds}


def main() -> int:
    if len(sys.argv) < 3:
        sys.exit(__doc__)
    # Inline functions are weak symbols, which a double shares with the product.
    doubles = {library.name: functions_in(library, 'T') for library in map(pathlib.Path, sys.argv[2:])}
    installed = [pathlib.Path(file) for target in introspect(sys.argv[1], '--targets')
                 if target['installed'] and target['type'] in BINARY_KINDS for file in target['filename']]
    faults = [f'nm finds no function in {double}' for double, functions in doubles.items() if not functions]
    for file in installed:
        # A shared library makes the functions that it does not export local.
        present = functions_in(file, 'Tt')
        if not present:
            faults.append(f'nm finds no function in {file}')
        faults += [f'{file.name} is installed, and has {min(present & functions)} of {double}: link that only where it is used'
                   for double, functions in doubles.items() if present & functions and (file.name, double) not in ALLOWED]
    print('\n'.join(faults) or f'doubles: none in {len(installed)} installed files')
    return 1 if faults else 0


if __name__ == '__main__':
    sys.exit(main())
