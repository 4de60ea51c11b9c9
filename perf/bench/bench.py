#!/usr/bin/env python3
"""Measures Fulmar on this machine: round trips, streams, recordings, a cluster and a sequencer, each alternating with the bare
device or with a stock Aeron driver under the same client. Leaves results.json and a page, index.html."""
from __future__ import annotations

import argparse
import json
import pathlib
import statistics
import sys
import time
from typing import Any

from page import PERCENTILES, duration, page, rate
from programs import Failed, Figures, Programs
from rows import Row, all_rows

TOP = pathlib.Path(__file__).resolve().parents[2]
RATE_REACHED = 0.95


def median_of(runs: list[Figures]) -> Figures:
    """Of each figure by itself."""
    middle: Figures = {'rate_msgs_per_s': statistics.median(run['rate_msgs_per_s'] for run in runs)}
    if all('rtt_ns' in run for run in runs):
        middle['rtt_ns'] = {name: statistics.median(run['rtt_ns'][name] for run in runs) for name in PERCENTILES}
    wanted = runs[0]['rate_target']
    middle['is_late'] = wanted != 'max' and middle['rate_msgs_per_s'] < RATE_REACHED * wanted
    middle['runs'] = runs
    return middle


def measure(row: Row, runs: int) -> dict[str, Any]:
    found: dict[str, list[Figures]] = {name: [] for name in row.sides}
    for _ in range(runs):
        for name, side in row.sides.items():
            found[name].append(side())
    return {'name': row.name, 'command': row.command, 'is_latency': row.is_latency,
            'sides': {name: median_of(figures) for name, figures in found.items()}}


def describe(row: dict[str, Any]) -> str:
    told = []
    for name, figures in row['sides'].items():
        value = duration(figures['rtt_ns']['p50']) + ', 99 %: ' + duration(figures['rtt_ns']['p99']) \
            if row['is_latency'] else rate(figures['rate_msgs_per_s'])
        told.append(f'{name} {value}' + (' (rate not reached)' if figures['is_late'] else ''))
    return f'{row["name"]}: ' + '; '.join(told)


def parse() -> argparse.Namespace:
    arguments = argparse.ArgumentParser(prog='scripts/bench', description=__doc__)
    arguments.add_argument('--quick', action='store_true', help='fewer rows and shorter runs, within 10 minutes')
    arguments.add_argument('--peer', type=pathlib.Path, metavar='DIR', help='where a stock Aeron was built: its aeronmd')
    arguments.add_argument('--runs', type=int, help='runs of each side; default: 5, or 3 with --quick')
    arguments.add_argument('--only', default='', metavar='TEXT', help='rows whose name contains this')
    arguments.add_argument('--out', type=pathlib.Path, default=pathlib.Path('bench'), metavar='DIR', help='default: bench')
    arguments.add_argument('--json', action='store_true', help='print only the result, as JSON')
    options = arguments.parse_args()
    options.runs = options.runs if options.runs is not None else (3 if options.quick else 5)
    if options.runs < 1:
        arguments.error('--runs: at least 1')
    return options


def main() -> int:
    options = parse()
    begin = time.monotonic()
    options.out.mkdir(parents=True, exist_ok=True)
    try:
        programs = Programs(TOP / 'build', options.peer, 1.0 if options.quick else 3.0, options.out.resolve())
    except Failed as why:
        print(f'scripts/bench: --peer: {why}', file=sys.stderr)
        return 2
    rows = [row for row in all_rows(programs) if options.only in row.name and (row.is_quick or not options.quick)]
    if not rows:
        print(f'scripts/bench: no row has {options.only!r} in its name', file=sys.stderr)
        return 2
    result: dict[str, Any] = {'test': 'bench', 'runs': options.runs, 'env': {}, 'rows': [], 'failed': {}}
    for number, row in enumerate(rows, 1):
        try:
            found = measure(row, options.runs)
        except Failed as why:
            result['failed'][row.name] = str(why)
            told = f'{row.name}: {why}'
        else:
            result['rows'].append(found)
            result['env'] = next(iter(found['sides'].values()))['runs'][0]['env']
            told = describe(found)
        if not options.json:
            print(f'{time.monotonic() - begin:5.0f} s  {number}/{len(rows)}  {told}', flush=True)
    result['pass'] = not result['failed']
    (options.out / 'results.json').write_text(json.dumps(result, indent=1) + '\n', encoding='utf-8')
    (options.out / 'index.html').write_text(page(result), encoding='utf-8')
    if options.json:
        print(json.dumps(result))
    else:
        print(f'{options.out}/index.html has the curves, {options.out}/results.json each run')
    return 0 if result['pass'] else 1


if __name__ == '__main__':
    sys.exit(main())
