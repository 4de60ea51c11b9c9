#!/usr/bin/env python3
"""The exchange as its page starts it: three members, a driver, an engine and a gateway, each a process with default
settings. Measures the round trips of orders, and what the six take of a processor while no order comes. The same run
measures the floor: a ring of as many processes as an order wakes in series, which block on UDP sockets, and two of
which sync a block at `quorum`."""
import contextlib
import glob
import json
import os
import subprocess
import tempfile
import time

import lab
from harness import Process, run
from harness.cluster import Cluster
from harness.machine_load import MachineLoad
from harness.network import Loopback
from harness.sealing import SEALING

PROGRAMS = os.environ.get('EXCHANGE_PROGRAMS', 'build/apps/examples/exchange')
BARE_CHAIN = os.environ.get('BARE_CHAIN', 'build/tests/lab/bare_chain')
# Driver, leader, follower, leader, driver and the reader: once for the order, and once for its answer.
HOPS = 12
SYNCS = {'memory': 0, 'quorum': 2}


class Exchange(contextlib.ExitStack):
    """The members, the driver and the engine. `settings` are the members'."""

    def __init__(self, durability, out=None, **settings):
        super().__init__()
        with contextlib.ExitStack() as stack:
            self.cluster = stack.enter_context(Cluster(Loopback(), out))
            self.cluster.settings = {'durability': durability, 'sequencer': {'enabled': True}, **settings}
            self.cluster.start_all()
            self.cluster.leader()
            directory = stack.enter_context(tempfile.TemporaryDirectory(prefix='fulmar-lab-', dir='/dev/shm'))
            self.driver = SEALING.driver('gateway', f'{directory}/driver', '--term-buffer-sparse-file', 'true', small=False)
            stack.callback(self.driver.finish)
            self.engine = self.start('engine')
            stack.callback(self.engine.finish)
            self.engine.await_line('live at index', 60)
            self.push(stack.pop_all())

    def start(self, program, *args, **options):
        return Process([f'{PROGRAMS}/exchange_{program}', '--dir', self.driver.dir, '--members', self.cluster.ingress(),
                        *args], **options)

    def processes(self):
        return {**{f'member {member.id}': member.process for member in self.cluster.members},
                'driver': self.driver, 'engine': self.engine}

    def terms(self):
        return [member.status()['term'] for member in self.cluster.members]


def spent(process):
    """Processor time in ns, and how often its threads were given a processor."""
    time_ns = runs = 0
    for path in glob.glob(f'/proc/{process.pid}/task/*/schedstat'):
        with contextlib.suppress(FileNotFoundError, ProcessLookupError), open(path) as file:
            on_processor, _, slices = map(int, file.read().split())
            time_ns, runs = time_ns + on_processor, runs + slices
    return time_ns, runs


def measure_idle(exchange, seconds):
    """The sixth process is a gateway that waits for its input."""
    with exchange.start('gateway', stdin=subprocess.PIPE) as gateway:
        gateway.send('sell 1 FULM 1.00\n')
        gateway.await_line('accepted')
        processes = {**exchange.processes(), 'gateway': gateway}
        before, begin = {name: spent(process) for name, process in processes.items()}, time.monotonic()
        time.sleep(seconds)
        after, took = {name: spent(process) for name, process in processes.items()}, time.monotonic() - begin
        gateway.stop()
    percent = {name: round((after[name][0] - before[name][0]) / took / 1e7, 1) for name in processes}
    return {'percent_of_core': round(sum(percent.values()), 1), 'percent_of': percent,
            'wake_ups_per_s': {name: round((after[name][1] - before[name][1]) / took) for name in processes}}


def bare(directory, seconds, *args):
    chain = run([BARE_CHAIN, '--dir', directory, *args], seconds + 60)
    assert chain.returncode == 0, chain.output()
    return json.loads(chain.stdout)['rtt_ns']


def measure_orders(exchange, durability, rate, seconds):
    count, before = max(1, round(rate * seconds)), MachineLoad()
    with exchange.start('load', '--name', f'load{rate}', '--rate', rate, '--count', count) as load:
        assert load.wait(seconds + 60) == 0, load.output()
    orders = json.loads(load.stdout)['rtt_ns']
    return {'durability': durability, 'rate': rate, 'count': count, 'rtt_ns': orders, **MachineLoad().since(before, count)}


def text_of(times):
    return ', '.join(f'{name} {value / 1000:.0f}' for name, value in times.items()) + ' us'


def play(run_):
    options = run_.options
    rows, idle, elections = [], {}, 0
    with tempfile.TemporaryDirectory(prefix='fulmar-lab-', dir=run_.out) as disk:
        for durability in options.durability or SYNCS:
            with Exchange(durability, run_.out) as exchange:
                term = max(exchange.terms())
                idle[durability] = measure_idle(exchange, options.idle_seconds)
                run_.say(f'{durability}, idle: {idle[durability]["percent_of_core"]} % of a core')
                measured = [measure_orders(exchange, durability, rate, options.seconds) for rate in options.rates]
                elections += max(exchange.terms()) - term
            # The exchange has ended, so that the floor has the machine to itself.
            for row in measured:
                row['chain_ns'] = bare(disk, options.seconds, '--hops', HOPS, '--syncs', SYNCS[durability],
                                       '--rate', row['rate'], '--count', row['count'])
                row['ratio'] = {key: round(row['rtt_ns'][key] / row['chain_ns'][key], 2) for key in ('p50', 'p99')}
                run_.say(f'{durability}, {row["rate"]} orders/s: {text_of(row["rtt_ns"])}')
                run_.say(f'    the bare chain: {text_of(row["chain_ns"])}')
            rows += measured
        sync = bare(disk, 60, '--only-sync', '--count', 500)
        run_.say(f'a bare write and sync: {text_of(sync)}')
    return {'test': 'separate-processes', 'pass': True, 'hops': HOPS, 'rows': rows, 'idle': idle, 'sync_ns': sync,
            'elections': elections}


def rates(text):
    values = [int(rate) for rate in text.split(',')]
    if min(values) < 1:
        raise ValueError(text)
    return values


if __name__ == '__main__':
    arguments = lab.parser(__doc__)
    arguments.add_argument('--durability', action='append', choices=list(SYNCS), help='only this one (default: both)')
    arguments.add_argument('--rates', type=rates, default='200,4000', help='orders a second (default: %(default)s)')
    arguments.add_argument('--seconds', type=float, default=10, help='of orders at each rate (default: %(default)s)')
    arguments.add_argument('--idle-seconds', type=float, default=3, help='without orders (default: %(default)s)')
    lab.main(arguments, play)
