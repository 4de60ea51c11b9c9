"""Compares the highest rate of three of our members with that of three stock members, at an equal sync level.

The same stock client loads both over loopback. The clusters take turns, and their logs are in the build directory.
"""
import json
import statistics
import sys
import tempfile

from bench import ARGUMENTS, Bench, need
from cluster import INGRESS, OurMember, StockMember, start_members
from harness import Process
from multi import java_program

RUNS = 5
RATIO_MIN = 2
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


def compare(figures, durability, sync_level):
    ours, stock = [], []
    for run in range(1, RUNS + 1):
        ours.append(highest_rate(OurMember, durability))
        stock.append(highest_rate(StockMember, stock_settings(sync_level)))
        print(f'run {run} of {RUNS}: ours {ours[-1]}/s, stock {stock[-1]}/s', file=sys.stderr, flush=True)
    ratio = statistics.median(ours) / statistics.median(stock)
    figures.update({'ours': f'{statistics.median(ours)}/s', 'stock': f'{statistics.median(stock)}/s',
                    'ratio': round(ratio, 2)})
    need(ratio >= RATIO_MIN, f'our members answer only {ratio:.2f} times as many commands as stock members')


CHECKS = {
    'cluster rates without syncs': lambda _, figures: compare(figures, 'memory', 0),
    'cluster rates with syncs': lambda _, figures: compare(figures, 'quorum', 1),
}
