#!/usr/bin/env python3
"""Measures Fulmar on this machine: round trips, streams, recordings, a cluster and a sequencer, each alternating with the bare
device or with a stock Aeron driver under the same client. Leaves results.json and a page, index.html.

With --hosts it measures between two machines, which need the same build and ssh without a password. Rows that need
one machine run on the first. For example:

  scripts/bench --hosts alpha,beta --port pci:0000:3b:00.0"""
from __future__ import annotations

import argparse
import json
import os
import pathlib
import shlex
import statistics
import sys
import time
from typing import Any

sys.dont_write_bytecode = True
import rows as catalogue  # noqa: E402
import wires  # noqa: E402
from hosts import Failed, Host, through_ssh  # noqa: E402
from page import PERCENTILES, duration, page, rate  # noqa: E402
from programs import Figures, Programs  # noqa: E402
from published import publish  # noqa: E402
from rows import Row  # noqa: E402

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
    return {'subject': row.subject, 'name': row.name, 'command': row.command, 'is_latency': row.is_latency,
            'picture': row.picture, 'sides': {name: median_of(figures) for name, figures in found.items()}}


def describe(row: dict[str, Any]) -> str:
    told = []
    for name, figures in row['sides'].items():
        value = duration(figures['rtt_ns']['p50']) + ', 99 %: ' + duration(figures['rtt_ns']['p99']) \
            if row['is_latency'] else rate(figures['rate_msgs_per_s'])
        told.append(f'{name} {value}' + (' (rate not reached)' if figures['is_late'] else ''))
    return '; '.join(told)


def pair(text: str) -> tuple[str, str]:
    first, _, second = text.partition(',')
    if not first or not second or ',' in second:
        raise argparse.ArgumentTypeError(f'{text!r} does not name two; write them as A,B')
    return first, second


def parse() -> argparse.Namespace:
    arguments = argparse.ArgumentParser(prog='scripts/bench', description=__doc__,
                                        formatter_class=argparse.RawDescriptionHelpFormatter)
    arguments.add_argument('--quick', action='store_true', help='fewer rows and shorter runs, within 10 minutes')
    arguments.add_argument('--peer', type=pathlib.Path, metavar='DIR', help='where a stock Aeron was built: its aeronmd')
    arguments.add_argument('--runs', type=int, help='runs of each side; default: 5, or 3 with --quick')
    arguments.add_argument('--seconds', type=float, help='of one run; default: 3, or 1 with --quick')
    arguments.add_argument('--only', default='', metavar='TEXT', help='rows whose subject or name contains this')
    arguments.add_argument('--out', type=pathlib.Path, default=pathlib.Path('bench'), metavar='DIR', help='default: bench')
    arguments.add_argument('--publish', action='store_true', help='also rewrite the tables and pictures of perf/README.md')
    arguments.add_argument('--json', action='store_true', help='print only the result, as JSON')
    two = arguments.add_argument_group('two machines')
    two.add_argument('--hosts', type=pair, metavar='A,B', help='as ssh takes them; A sends, and B answers')
    two.add_argument('--port', action='append', default=[], metavar='DEVICE',
                     help="as for fulmard: once for both, or A's and then B's; without it, only kernel sockets are measured")
    two.add_argument('--addresses', type=pair, metavar='A,B', help='for kernel sockets; default: where ssh reaches each')
    two.add_argument('--top', type=pathlib.Path, default=TOP, metavar='DIR', help='the checkout on both; default: as here')
    two.add_argument('--ssh', type=shlex.split, default=['ssh'], metavar='COMMAND', help='such as "ssh -F config"')
    options = arguments.parse_args()
    options.runs = options.runs if options.runs is not None else (3 if options.quick else 5)
    options.seconds = options.seconds if options.seconds is not None else (1.0 if options.quick else 3.0)
    for is_wrong, why in (
            (options.runs < 1, '--runs: at least 1'),
            (not 0 < options.seconds <= 600, '--seconds: more than 0, and at most 600'),
            (options.publish and (options.only or options.quick), '--publish needs all rows; leave out --only and --quick'),
            (not options.hosts and (options.port or options.addresses), '--port and --addresses need --hosts A,B'),
            (len(options.port) > 2, "--port: give one for both machines, or A's and then B's"),
            (len(options.port) == 1 and wires.address_of(options.port[0]),
             "--port: both machines would have this address; give A's port and then B's")):
        if is_wrong:
            arguments.error(why)
    return options


def rows_of_one_machine(programs: Programs) -> list[Row]:
    loopback = wires.sockets((programs.here, programs.here), ('127.0.0.1', '127.0.0.1'))
    return [*catalogue.relay_rows(programs, loopback), *catalogue.ipc_rows(programs), *catalogue.archive_rows(programs),
            *catalogue.cluster_rows(programs), *catalogue.sequencer_rows(programs), *catalogue.separate_process_rows(programs)]


def rows_here(options: argparse.Namespace) -> list[Row]:
    here = Host(TOP, options.out.resolve())
    programs = Programs(here, options.seconds, options.peer and options.peer.resolve())
    if options.peer:
        programs.stock_driver(here)
    rows = []
    if len(os.sched_getaffinity(0)) > 1:  # two that poll on one core would wait for each other
        rows += catalogue.device_rows(programs, wires.memif(here))
        for device in ('af_packet', 'af_xdp') if wires.can_make_veth() else ():
            rows += catalogue.second_device_rows(programs, wires.veth(here, device))
    return rows + catalogue.socket_rows(programs, wires.sockets((here, here), ('127.0.0.1', '127.0.0.1'))) + \
        rows_of_one_machine(programs)


def rows_between_hosts(options: argparse.Namespace) -> list[Row]:
    first, second = (through_ssh(name, options.ssh, options.top) for name in options.hosts)
    programs = Programs(first, options.seconds, options.peer)
    for host in (first, second) if options.peer else ():
        programs.stock_driver(host)
    addresses = options.addresses or (first.address(), second.address())
    rows = catalogue.device_rows(programs, wires.cards((first, second), (options.port[0], options.port[-1]))) \
        if options.port else []
    return rows + catalogue.socket_rows(programs, wires.sockets((first, second), addresses)) + rows_of_one_machine(programs)


def title(row: Row) -> str:
    return f'{row.subject}: {row.name}'


def measure_all(rows: list[Row], options: argparse.Namespace) -> dict[str, Any]:
    begin = time.monotonic()
    result: dict[str, Any] = {'test': 'bench', 'runs': options.runs, 'hosts': options.hosts, 'env': {}, 'rows': [], 'failed': {}}
    for number, row in enumerate(rows, 1):
        try:
            found = measure(row, options.runs)
        except Failed as why:
            told = result['failed'][title(row)] = str(why)
        else:
            result['rows'].append(found)
            result['env'] = result['env'] or next(iter(found['sides'].values()))['runs'][0].get('env', {})
            told = describe(found)
        if not options.json:
            print(f'{time.monotonic() - begin:5.0f} s  {number}/{len(rows)}  {title(row)}: {told}', flush=True)
    result['pass'] = not result['failed']
    return result


def main() -> int:
    options = parse()
    try:
        options.out.mkdir(parents=True, exist_ok=True)
        rows = rows_between_hosts(options) if options.hosts else rows_here(options)
    except (Failed, OSError) as why:
        print(f'scripts/bench: {why}', file=sys.stderr)
        return 2
    rows = [row for row in rows if options.only in title(row) and (row.is_quick or not options.quick)]
    if not rows:
        print(f'scripts/bench: no row has {options.only!r} in its subject or name', file=sys.stderr)
        return 2
    subjects = list(dict.fromkeys(row.subject for row in rows))
    result = measure_all(sorted(rows, key=lambda row: subjects.index(row.subject)), options)
    (options.out / 'results.json').write_text(json.dumps(result, indent=1) + '\n', encoding='utf-8')
    (options.out / 'index.html').write_text(page(result), encoding='utf-8')
    if options.publish and result['pass']:
        publish(result, TOP / 'perf/README.md')
    elif options.publish:
        print('scripts/bench: perf/README.md is unchanged, because rows have failed; fix them and run it again', file=sys.stderr)
    print(json.dumps(result) if options.json else f'{options.out}/index.html has the curves, {options.out}/results.json each run')
    return 0 if result['pass'] else 1


if __name__ == '__main__':
    sys.exit(main())
