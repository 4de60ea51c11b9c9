#!/usr/bin/env python3
"""Measures the highest rate of three of our members and of three stock members, at an equal sync level, in ten minutes.
The rates are figures for perf/README.md, and no ratio counts as a failure.

The same stock client loads both over loopback. The clusters take turns, and their logs are in the build directory.
"""
import json
import statistics
import sys
import tempfile

sys.dont_write_bytecode = True
from bench import ARGUMENTS, Bench, Failed, Skipped, need  # noqa: E402
from cluster import INGRESS, OurMember, StockMember, start_members  # noqa: E402
from harness import Process  # noqa: E402
from multi import java_program  # noqa: E402

RUNS = 5
# Our durability, and Aeron's sync level.
LEVELS = {'without syncs': ('memory', 0), 'with syncs': ('quorum', 1)}
SIZE = 32
# The client measures the second half of its messages, so the first half warms the virtual machines up.
MESSAGES = 2_000_000
IN_FLIGHT = (4096, 32768)


def stock_settings(sync_level):
    """A stock member shares its threads as ours does, and has the pages of its logs ahead of time."""
    return {'aeron.threading.mode': 'SHARED', 'aeron.archive.threading.mode': 'SHARED',
            'aeron.term.buffer.sparse.file': 'false', 'aeron.archive.file.sync.level': sync_level,
            'aeron.archive.catalog.file.sync.level': sync_level, 'aeron.cluster.file.sync.level': sync_level}


def highest_rate(kind, options):
    with tempfile.TemporaryDirectory(dir=ARGUMENTS.build) as logs, Bench() as bench:
        program = java_program(bench, 'ClusterEcho')
        members = start_members(bench, kind, logs, options)
        driver = bench.fulmard('--port', 'udp', '-Daeron.threading.mode=SHARED')
        rates = []
        for in_flight in IN_FLIGHT:
            client = bench.started(Process(
                program(driver, INGRESS, 'aeron:udp?endpoint=localhost:0', MESSAGES, SIZE, in_flight)))
            need(client.wait(300) == 0,
                 f'{kind.__name__}: {client.output()}; the members: {[each.output()[-500:] for each in members]}')
            rates.append(json.loads(client.stdout.splitlines()[-1])['msgs_per_s'])
        return max(rates)


def compare(durability, sync_level):
    ours, stock = [], []
    for run in range(1, RUNS + 1):
        ours.append(highest_rate(OurMember, durability))
        stock.append(highest_rate(StockMember, stock_settings(sync_level)))
        print(f'run {run} of {RUNS}: ours {ours[-1]}/s, stock {stock[-1]}/s', file=sys.stderr, flush=True)
    return statistics.median(ours), statistics.median(stock)


def main():
    names = [name for name in LEVELS if ARGUMENTS.only in name]
    need(names, f'--only takes a part of {" or ".join(map(repr, LEVELS))}')
    for name in names:
        ours, stock = compare(*LEVELS[name])
        print(json.dumps({'name': name, 'ours': ours, 'stock': stock, 'ratio': round(ours / stock, 2)}) if ARGUMENTS.json
              else f'{name}: ours {ours}/s, stock {stock}/s, which is {ours / stock:.2f} to 1', flush=True)


if __name__ == '__main__':
    try:
        main()
    except (Failed, Skipped) as why:
        sys.exit(f'tests/interop/cluster_rates.py: {why}')
