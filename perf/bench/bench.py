#!/usr/bin/env python3
"""Measures Fulmar on this machine: round trips, streams, recordings, a cluster and a sequencer, each alternating with the bare
device or with a stock Aeron driver under the same client. Clusters also alternate with Aeron Cluster, given --java, and with
NATS JetStream, if nats-server and libnats-dev are installed. Leaves results.json and a page, index.html.

`--only wide` times each feature through each interface beside a floor, and prints the worst cell first.

With --hosts it measures between two machines, which need the same build and ssh without a password. Rows that need
one machine run on the first. For example:

  scripts/bench --hosts alpha,beta --port pci:0000:3b:00.0"""
from __future__ import annotations

import argparse
import dataclasses
import json
import os
import pathlib
import random
import re
import shlex
import statistics
import sys
import time
from typing import Any

sys.dont_write_bytecode = True
import own_core  # noqa: E402
import peers  # noqa: E402
import raw_channels  # noqa: E402
import rows as catalogue  # noqa: E402
import sealed  # noqa: E402
import wide  # noqa: E402
import wires  # noqa: E402
from hosts import Failed, Host, through_ssh  # noqa: E402
from page import LOADS, PERCENTILES, duration, page, rate, remarks  # noqa: E402
from programs import Figures, Programs  # noqa: E402
from published import markdown, publish, publish_text  # noqa: E402
from rows import Ratio, Row  # noqa: E402

TOP = pathlib.Path(__file__).resolve().parents[2]
RATE_REACHED = 0.95
RUNS = 5
# A ratio may differ by this factor from that of its sides' medians. Otherwise a row gets more runs, and then shows a range.
AGREEMENT = 1.15
MORE_RUNS = 2
MATRIX_RUNS = 3


def median_of(runs: list[Figures]) -> Figures:
    """Of each figure by itself. The longest pause is that of all runs."""
    middle: Figures = {'rate_msgs_per_s': statistics.median(run['rate_msgs_per_s'] for run in runs)}
    if all('rtt_ns' in run for run in runs):
        middle['rtt_ns'] = {name: statistics.median(run['rtt_ns'][name] for run in runs) for name in PERCENTILES}
    if 'longest_pause_ns' in runs[0]:
        middle['longest_pause_ns'] = max(run['longest_pause_ns'] for run in runs)
    middle.update({name: statistics.median(run[name] for run in runs) for name in LOADS if name in runs[0]})
    wanted = runs[0]['rate_target']
    middle['is_late'] = wanted != 'max' and middle['rate_msgs_per_s'] < RATE_REACHED * wanted
    middle['runs'] = runs
    return middle


def compare(ratio: Ratio, found: dict[str, list[Figures]]) -> dict[str, Any]:
    """The value is the median of the ratios in each turn."""
    def of(run: Figures) -> float:
        return float({**run, **run.get('rtt_ns', {}), 'rate': run['rate_msgs_per_s']}[ratio.figure])
    side, other = ([of(run) for run in found[name]] for name in (ratio.side, ratio.other))
    turns = [one / another for one, another in zip(side, other)]
    value = statistics.median(turns)
    agrees = 1 / AGREEMENT <= value * statistics.median(other) / statistics.median(side) <= AGREEMENT
    return {**dataclasses.asdict(ratio), 'value': value, **({} if agrees else {'range': [min(turns), max(turns)]})}


def ratios_of(row: Row) -> list[Ratio]:
    """Without ratios of its own, a row compares Fulmar with its floor or its peer."""
    other = list(row.sides)[-1]
    if row.ratios or catalogue.FULMAR not in row.sides or other == catalogue.FULMAR:
        return list(row.ratios)
    return [Ratio(f'Fulmar to {other.split(",")[0]}', catalogue.FULMAR, other, 'p50' if row.is_latency else 'rate')]


def measure(row: Row, runs: int, host: Host, more_runs: int = 0) -> dict[str, Any]:
    found: dict[str, list[Figures]] = {name: [] for name in row.sides}
    before = host.ticks()
    for turns in range(1, runs + more_runs + 1):
        for name, side in row.sides.items():
            found[name].append(side())
        ratios = [compare(ratio, found) for ratio in ratios_of(row)]
        if turns >= runs and not any('range' in ratio for ratio in ratios):
            break
    stolen, worked = (now - then for now, then in zip(host.ticks(), before))
    if earlier := [run['ticks'] for side in found.values() for run in side if 'ticks' in run]:  # They ran for another row.
        stolen, worked = map(sum, zip(*earlier))
    return {'subject': row.subject, 'name': row.name, 'command': row.command, 'is_latency': row.is_latency,
            'picture': row.picture, 'sides': {name: median_of(figures) for name, figures in found.items()},
            'ratios': ratios, 'runs': turns, 'stolen_percent': 100 * stolen / max(worked, 1)}


def describe(row: dict[str, Any]) -> str:
    told = []
    for name, figures in row['sides'].items():
        values = [rate(figures['rate_msgs_per_s'])] if 'longest_pause_ns' in figures or not row['is_latency'] else []
        values += [f'{PERCENTILES[at]:g} %: {duration(figures["rtt_ns"][at])}' for at in ('p50', 'p99', 'p999')
                   if row['is_latency']]
        told.append(f'{name} {", ".join(values)}' + (' (rate not reached)' if figures['is_late'] else ''))
    return '; '.join(told + remarks(row))


def pattern(text: str) -> re.Pattern[str]:
    try:
        return re.compile(text)
    except re.error as why:
        raise argparse.ArgumentTypeError(f'{text!r} is no regular expression: {why}') from None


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
    arguments.add_argument('--java', metavar='CLASSPATH', help='the jars of a stock Aeron and of HdrHistogram, as absolute paths')
    arguments.add_argument('--runs', type=int, help='runs of each side; default: 3 with --quick, and else 5 for most rows')
    arguments.add_argument('--seconds', type=float, help='of one run; default: 3, or 1 with --quick')
    arguments.add_argument('--only', action='append', default=[], type=pattern, metavar='REGEX',
                           help='rows whose "subject: name" contains this; give it several times for more rows')
    arguments.add_argument('--seed', type=int, default=random.randrange(10**6), help="of the matrix; default: a new one")
    arguments.add_argument('--list', action='store_true', help='name the rows, and measure nothing')
    arguments.add_argument('--out', type=pathlib.Path, default=pathlib.Path('bench'), metavar='DIR', help='default: bench')
    arguments.add_argument('--publish', action='store_true', help='also rewrite the measured rows in perf/README.md')
    arguments.add_argument('--markdown', action='store_true', help='also print the measured rows as a table')
    arguments.add_argument('--json', action='store_true', help='print only the result, as JSON')
    two = arguments.add_argument_group('two machines')
    two.add_argument('--hosts', type=pair, metavar='A,B', help='as ssh takes them; A sends, and B answers')
    two.add_argument('--port', action='append', default=[], metavar='DEVICE',
                     help="as for fulmard: once for both, or A's and then B's; without it, only kernel sockets are measured")
    two.add_argument('--addresses', type=pair, metavar='A,B', help='for kernel sockets; default: where ssh reaches each')
    two.add_argument('--top', type=pathlib.Path, default=TOP, metavar='DIR', help='the checkout on both; default: as here')
    two.add_argument('--ssh', type=shlex.split, default=['ssh'], metavar='COMMAND', help='such as "ssh -F config"')
    options = arguments.parse_args()
    options.runs = 3 if options.runs is None and options.quick else options.runs
    options.seconds = options.seconds if options.seconds is not None else (1.0 if options.quick else 3.0)
    for is_wrong, why in (
            (options.runs is not None and options.runs < 1, '--runs: at least 1'),
            (not 0 < options.seconds <= 600, '--seconds: more than 0, and at most 600'),
            (options.publish and options.quick, '--publish needs whole runs; leave out --quick, and choose rows with --only'),
            (options.markdown and options.json, '--json prints only JSON; leave out --markdown'),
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
            *catalogue.cluster_rows(programs), *catalogue.sequencer_rows(programs), *catalogue.separate_process_rows(programs),
            *catalogue.language_rows(programs), *catalogue.full_book_rows(programs), *sealed.sequencer_rows(programs),
            catalogue.five_process_row(programs)]


def socket_rows(programs: Programs, wire: wires.Wire, hosts: tuple[Host, Host]) -> list[Row]:
    return catalogue.socket_rows(programs, wire) + sealed.link_rows(programs, wire, hosts, sealed.SOCKETS_P99_MAX)


def rows_here(options: argparse.Namespace) -> tuple[Programs, list[Row]]:
    here = Host(TOP, options.out.resolve())
    programs = Programs(here, options.seconds, options.peer and options.peer.resolve())
    if options.peer:
        programs.stock_driver(here)
    loopback = wires.sockets((here, here), ('127.0.0.1', '127.0.0.1'))
    rows = []
    if len(os.sched_getaffinity(0)) > 1:  # two that poll on one core would wait for each other
        rows += catalogue.device_rows(programs, wires.memif(here), wires.memif(here, is_as_card=True))
        rows += raw_channels.rows(programs, wires.memif(here), loopback)
        if wires.can_make_veth():
            rows += catalogue.second_device_rows(programs, wires.veth(here, 'af_xdp'))
            rows += raw_channels.rows(programs, wires.veth(here, 'af_xdp'), wires.veth(here, 'udp'))
        rows += sealed.link_rows(programs, wires.memif(here), (here, here))
        rows += own_core.rows(programs)
    return programs, rows + socket_rows(programs, loopback, (here, here)) + rows_of_one_machine(programs)


def rows_between_hosts(options: argparse.Namespace) -> tuple[Programs, list[Row]]:
    first, second = (through_ssh(name, options.ssh, options.top) for name in options.hosts)
    programs = Programs(first, options.seconds, options.peer)
    for host in (first, second) if options.peer else ():
        programs.stock_driver(host)
    addresses = options.addresses or (first.address(), second.address())
    hosts, rows = (first, second), []
    if options.port:
        cards = wires.cards(hosts, (options.port[0], options.port[-1]))
        rows = catalogue.device_rows(programs, cards) + sealed.link_rows(programs, cards, hosts)
        rows += raw_channels.rows(programs, cards, wires.sockets(hosts, addresses))
    return programs, rows + socket_rows(programs, wires.sockets(hosts, addresses), hosts) + rows_of_one_machine(programs)


def title(row: Row) -> str:
    return f'{row.subject}: {row.name}'


def measure_all(rows: list[Row], host: Host, env: dict[str, str], options: argparse.Namespace) -> dict[str, Any]:
    begin = time.monotonic()
    result: dict[str, Any] = {'test': 'bench', 'runs': options.runs or RUNS, 'seconds': options.seconds, 'hosts': options.hosts,
                              'env': env, 'rows': [], 'failed': {}}
    for number, row in enumerate(rows, 1):
        try:
            found = measure(row, options.runs or row.runs or RUNS, host, 0 if options.quick else MORE_RUNS)
        except Failed as why:
            told = result['failed'][title(row)] = str(why)
        else:
            result['rows'].append(found)
            if options.publish:
                publish(found, result, TOP / 'perf/README.md')
            told = describe(found)
        if not options.json:
            print(f'{time.monotonic() - begin:5.0f} s  {number}/{len(rows)}  {title(row)}: {told}', flush=True)
    result['pass'] = not result['failed']
    return result


def measure_matrix(matrix: wide.Matrix, features: list[str], result: dict[str, Any], options: argparse.Namespace) -> None:
    cells: list[wide.Cell] = []
    for feature in features:
        if not options.json:
            print(f'{wide.SUBJECT}: {feature}, with --seed {options.seed}', flush=True)
        try:
            cells += matrix.features()[feature](feature)
        except Failed as why:
            result['failed'][f'{wide.SUBJECT}: {feature}'] = str(why)
            result['pass'] = False
            print(f'scripts/bench: {why}', file=sys.stderr)
    result.update(seed=options.seed, cells=[dataclasses.asdict(cell) for cell in cells])
    if not options.json:
        print(wide.report(cells))
    if options.publish and {cell.feature for cell in cells} == set(matrix.features()):
        publish_text(wide.SUBJECT, wide.table(cells), options.runs or MATRIX_RUNS, result, TOP / 'perf/README.md')


def main() -> int:
    options = parse()
    try:
        options.out.mkdir(parents=True, exist_ok=True)
        programs, rows = rows_between_hosts(options) if options.hosts else rows_here(options)
        env = {} if options.list else programs.environment()
    except (Failed, OSError) as why:
        print(f'scripts/bench: {why}', file=sys.stderr)
        return 2
    rows += peers.topic_rows(programs) + peers.rows(programs, options.java)
    subjects = list(dict.fromkeys(row.subject for row in rows))
    rows = sorted((row for row in rows if row.is_quick or not options.quick), key=lambda row: subjects.index(row.subject))
    matrix = wide.Matrix(programs.here, options.seed, options.seconds / 10, options.runs or MATRIX_RUNS)
    has_matrix = not options.hosts and (options.only or not options.quick)
    features = {f'{wide.SUBJECT}: {name}': name for name in matrix.features() if has_matrix}
    titles = [*map(title, rows), *features]
    for only in options.only:
        if not any(map(only.search, titles)):
            print(f'scripts/bench: no row has {only.pattern!r} in its subject or name; --list names them', file=sys.stderr)
            return 2
    titles = [each for each in titles if not options.only or any(only.search(each) for only in options.only)]
    if options.list:
        print(json.dumps(titles) if options.json else '\n'.join(titles))
        return 0
    result = measure_all([row for row in rows if title(row) in titles], programs.here, env, options)
    if chosen := [features[each] for each in titles if each in features]:
        measure_matrix(matrix, chosen, result, options)
    (options.out / 'results.json').write_text(json.dumps(result, indent=1) + '\n', encoding='utf-8')
    (options.out / 'index.html').write_text(page(result), encoding='utf-8')
    if options.publish and not result['pass']:
        print('scripts/bench: the rows that failed are unchanged in perf/README.md; fix them, and repeat them with --only',
              file=sys.stderr)
    if options.markdown:
        print(f'\n{markdown(result["rows"])}')
    print(json.dumps(result) if options.json else f'{options.out}/index.html has the curves, {options.out}/results.json each run')
    return 0 if result['pass'] else 1


if __name__ == '__main__':
    sys.exit(main())
