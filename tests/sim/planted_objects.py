"""The simulator has every planted bug and every assertion of its own, and what is shipped has no planted bug."""
import argparse
import pathlib
import subprocess
import sys

ROOT = pathlib.Path(__file__).resolve().parents[2]


def has_plants(file):
    return b'planted_bug' in subprocess.run(['nm', file], capture_output=True, check=True).stdout


def findings(options):
    if not has_plants(options.simulator):
        yield f'{options.simulator} has no planted bugs'
    for file in options.shipped:
        if has_plants(file):
            yield f'{file} is shipped, but has planted bugs'
    for path in sorted(ROOT.glob('lib/**/*')):
        if path.suffix not in ('.cc', '.h') or '#include "base/plant.h"' not in path.read_text(encoding='utf-8'):
            continue
        file = path.relative_to(ROOT)
        if path.suffix == '.h':
            yield f'{file} includes base/plant.h, so the linker could choose an unplanted copy of its functions: use a .cc file'
        elif path not in options.sources:
            yield f'{file} includes base/plant.h, but its object is the shipped one: list its library in tests/sim/meson.build'


def main():
    arguments = argparse.ArgumentParser(description=__doc__)
    arguments.add_argument('--simulator', required=True)
    arguments.add_argument('--sources', nargs='+', required=True, type=lambda name: pathlib.Path(name).resolve(),
                           help='those that the simulator compiles again')
    arguments.add_argument('--shipped', nargs='+', required=True, help='programs and libraries')
    sys.exit('\n'.join(findings(arguments.parse_args())) or 0)


if __name__ == '__main__':
    main()
