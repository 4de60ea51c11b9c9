#!/usr/bin/env python3
"""Checks that a replica of the example exchange compares a large state in as many instructions as a small one.

The engine is the second version, which is a pipeline. Each open order has a timer. The same comparison by state_hash
must be far longer, or the count has missed it.

usage: comparison.py COMPARISON_CALLS
  COMPARISON_CALLS   the program: perf/instructions/comparison_calls of a build
exit status: 0 within the tolerance, 1 beyond it, 77 valgrind is missing
"""
import shutil
import sys

from count import callgrind

TOLERANCE = 0.10
ORDERS = (1_000, 100_000)
# The functions measured_NAME, and what they are called here.
WAYS = {'index': 'at the interval', 'time': 'by time', 'snapshot': 'after a kept snapshot'}


def main() -> int:
    if len(sys.argv) != 2:
        sys.exit(__doc__)
    if shutil.which('valgrind') is None:
        print('valgrind is not installed; run scripts/setup')
        return 77
    runs = [callgrind('*::measured_*', [sys.argv[1], str(orders)]) for orders in ORDERS]
    (_, few), (_, many) = runs
    print(f'instructions of a comparison with {ORDERS[0]:,} and {ORDERS[1]:,} open orders')
    for way, name in WAYS.items():
        print(f'  {name:<24} {few[way]:>9} {many[way]:>9}')
    print(f'  {"by state_hash":<24} {few["full"]:>9}')
    if any(abs(many[way] - few[way]) > few[way] * TOLERANCE for way in WAYS):
        print(f'they differ by more than {TOLERANCE:.0%}. Find what grows with callgrind_annotate.')
        return 1
    if any(compared != len(WAYS) for compared, _ in runs) or few['full'] < 10 * few['index']:
        print('a comparison was left out, or was not counted')
        return 1
    return 0


if __name__ == '__main__':
    sys.exit(main())
