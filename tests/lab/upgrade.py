#!/usr/bin/env python3
"""The exchange switches to its second version and back under load, in place and by hand-over, while replicas and leaders die
inside the switches. No order is lost, refused or answered twice, and each answer is of the version that was active at its cause.
Then a hand-over's pause is measured for states of two sizes, beside the time until the members keep one snapshot."""
import collections
import contextlib
import json
import os
import random
import re
import struct
import tempfile
import time

import lab
from exchange import GATEWAYS, Exchange, Judge, finish
from harness import FULMAR, Process, await_that, run
from harness.cluster import PATIENT, Cluster
from harness.network import Loopback

PEER = os.environ.get('SEQUENCER_PEER', 'build/tests/system/sequencer_peer')
SETTINGS = {'services': [], **PATIENT, 'sequencer': {'enabled': True, 'away-max': '60s'}}
RESTART = 75
NEW_ORDER, ACCEPTED, REJECTED, TRADE, POSITION = 1, 3, 4, 7, 21
IN_PLACE, HAND_OVER = 'in place', 'by hand-over'
BUILDS = {IN_PLACE: {'engine_both': (1, 2)}, HAND_OVER: {'engine': (1,), 'engine_v2': (2,)}}
KILLS = ('nobody', 'outgoing', 'incoming', 'leader')


class VersionJudge(Judge):
    """Version 2 publishes an account's position before it answers its order, unless that is 0. Version 1 never does."""

    def __init__(self, path):
        super().__init__(path)
        self.switches = collections.deque()  # that no output has passed yet
        self.version = 1
        self.positions = collections.Counter()
        self.accounts = {}
        self.published = {}
        self.counts = collections.Counter()

    def take(self, event):
        super().take(event)
        self.counts['refused'] += event['event'] == 'refused'
        if event['event'] != 'message':
            text = json.dumps(event)
            self.counts['cancelled'] += text.count('has cancelled the hand-over')
            for version, index in re.findall(r'(?:in place|has handed over) from version \d to (\d) after index (\d+)', text):
                self.switches.append((int(index), int(version)))
                self.counts['switches'] += 1

    def take_message(self, event):
        super().take_message(event)
        message = bytes.fromhex(event['hex'])
        kind, cause = message[2], event['cause'] or 0
        while self.switches and self.switches[0][0] < cause:
            self.version = self.switches.popleft()[1]
            self.positions.clear()
        if kind == NEW_ORDER:
            self.accounts[event['index']] = struct.unpack_from('<I4xH', message, 20)
        elif kind == POSITION:
            self.published[cause] = struct.unpack_from('<q', message, 8)[0]
        elif kind == TRADE and self.version == 2:
            quantity, buyer, seller, instrument = struct.unpack_from('<IIIH', message, 16)
            self.positions[buyer, instrument] += quantity
            self.positions[seller, instrument] -= quantity
        elif kind in (ACCEPTED, REJECTED) and cause in self.accounts:
            self.counts[f'orders_of_version_{self.version}'] += 1
            if self.published.pop(cause, 0) != self.positions[self.accounts.pop(cause)]:
                self.why.append(f'index {cause} is not answered by version {self.version}')


class Engines:
    """Starts each replica again that has ended, as a supervisor does."""

    def __init__(self, exchange):
        self.exchange = exchange
        self.replicas = {}  # program and versions by name
        self.way = None

    def start(self, name):
        self.exchange.processes[name] = self.exchange.start(self.replicas[name][0], '--replica', name, '--await-switch')

    def wait(self, condition, what):
        def supervise():
            for name in self.replicas:
                process = self.exchange.processes[name]
                if process.poll() is not None:
                    assert process.returncode in (RESTART, -9), process.output()
                    process.finish()
                    self.start(name)
            return condition()
        await_that(supervise, what, 60)

    def of(self, version):
        return [self.exchange.processes[name] for name, (_, versions) in self.replicas.items() if version in versions]

    def await_live(self, version):
        self.wait(lambda: all('live at index' in each.stdout for each in self.of(version)), f'version {version} is live')

    def roll_out(self, way):
        if way == self.way:
            return
        former, self.way = self.replicas, way
        self.replicas = {f'{program}-{name}': (program, versions) for program, versions in BUILDS[way].items() for name in 'ab'}
        for name in self.replicas:
            self.start(name)
        self.await_live(1)
        for name in former:
            self.exchange.processes.pop(name).stop()


def switch_command(member, application, version):
    return [FULMAR, 'sequencer', 'switch', application, '--to', version, '--json', '--timeout', 50, '--dir', member.driver_dir]


def switch(engines, version, victim, delay):
    """Returns the seconds that the command took."""
    cluster = engines.exchange.cluster
    leader = cluster.leader()
    words = switch_command(next((each for each in cluster.members if each is not leader), leader), 'engine', version)
    engines.wait(lambda: f'"{engines.way}"' in run([*words, '--dry-run']).stdout, f'a switch {engines.way} is possible')
    begin = time.monotonic()
    with Process(words) as command:
        time.sleep(delay)
        for process in {'outgoing': engines.of(3 - version), 'incoming': engines.of(version), 'leader': [leader]}.get(victim, []):
            process.kill()
        engines.wait(lambda: command.poll() is not None, 'the switch')
        seconds = time.monotonic() - begin
        if command.returncode != 0:
            assert victim != 'nobody' and command.stderr.count('\n') == 1, command.output()
            engines.wait(lambda: run(words, 60).returncode == 0, 'the repeated switch')
    if victim == 'leader':
        cluster.start(leader)
        cluster.await_caught_up(leader)
    engines.await_live(version)
    return seconds


def play_switches(run_, exchange, rounds):
    log = f'{exchange.out}/order.jsonl'
    reader = exchange.processes['reader'] = Process([
        'sh', '-c', 'exec "$@" >"$0"', log, FULMAR, 'sequencer', 'log', '--json',
        '--dir', f'{exchange.directory}/driver', '--members', exchange.cluster.ingress()])
    engines, draws = Engines(exchange), random.Random(run_.options.seed)
    engines.roll_out(IN_PLACE)
    for name in GATEWAYS:
        exchange.start_gateway(name)
    judged, kills, usual = VersionJudge(log), collections.Counter(), {}

    def await_orders(version):
        key = f'orders_of_version_{version}'
        wanted = judged.counts[key] + 100
        engines.wait(lambda: judged.read() or judged.counts[key] >= wanted, f'answers of version {version}')

    await_orders(1)
    for number in range(1, rounds + 1):
        for way in (IN_PLACE, HAND_OVER) if number % 2 else (HAND_OVER, IN_PLACE):
            engines.roll_out(way)
            for version in (2, 1):
                # The first switch of each way shows how long one takes.
                victim = draws.choice(KILLS[1:3] if run_.options.short else KILLS) if way in usual else 'nobody'
                seconds = switch(engines, version, victim, draws.uniform(0, usual.get(way, 0)))
                usual.setdefault(way, seconds)
                kills[victim] += 1
                await_orders(version)
                run_.say(f'round {number}: to version {version} {way} in {seconds:.2f} s; killed: {victim}')
    results = finish(exchange)
    await_that(judged.is_done, 'all orders are answered', 60, reader)
    assert not (judged.why or judged.duplicated or judged.diverged or judged.counts['refused']), judged.text()
    assert judged.counts['switches'] == 4 * rounds, judged.counts
    return {'orders': len(judged.orders), **judged.counts, 'kills': kills,
            **{key: sum(result[key] for result in results) for key in ('duplicated', 'contradictions')}, 'lost': len(judged.open)}


def measure_pause(exchange, megabytes):
    """Returns the longest time between two messages of a gateway that always has one question open, and the time of one snapshot.
    units: ms"""
    where = ['--dir', f'{exchange.directory}/driver', '--members', exchange.cluster.ingress()]
    told = f'{exchange.directory}/told'
    leader = exchange.cluster.leader()
    with contextlib.ExitStack() as stack:
        def start(*args):
            return stack.enter_context(Process([PEER, *args, *where]))
        start('build', f'1,1,{megabytes}', '--start', 'now').await_line('live at index', 60)
        new = start('build', f'2,2,{megabytes}', '--await-switch')
        gateway = start('ask', '--count', 0, '--window', 1, '--told', told)
        gateway.await_line('answered', 60)
        done = run(switch_command(leader, 'counter', 2), 60)
        assert HAND_OVER in done.stdout, done.output()
        new.await_line('live at index', 60)
        begin = time.monotonic()
        asked = run([FULMAR, 'sequencer', 'snapshot', 'counter', '--dir', leader.driver_dir, '--timeout', 60], 90)
        snapshot_ms = round((time.monotonic() - begin) * 1e3, 1)
        assert asked.returncode == 0, asked.output()
        assert gateway.stop() == 0 and json.loads(gateway.stdout.split()[-1])['wrong'] == 0, gateway.output()
    run([FULMAR, 'sequencer', 'retire', 'counter', '--give-up', '--dir', leader.driver_dir])
    with open(told, encoding='ascii') as file:
        answers = [int(line.split()[1]) for line in file if ' v' in line]
    return round(max(later - earlier for earlier, later in zip(answers, answers[1:])) / 1e6, 1), snapshot_ms


def play(run_):
    is_short = run_.options.short
    with contextlib.ExitStack() as stack:
        directory = stack.enter_context(tempfile.TemporaryDirectory(prefix='fulmar-upgrade-', dir='/dev/shm'))
        cluster = stack.enter_context(Cluster(Loopback(), run_.out, members=1 if is_short else 3, settings=SETTINGS))
        cluster.start_all()
        cluster.leader()
        exchange = Exchange(cluster, directory, run_.out or directory, run_.options.rate, run_.options.seed)
        stack.callback(exchange.close)
        figures = play_switches(run_, exchange, 1 if is_short else run_.options.rounds)
        exchange.processes.pop('reader').finish()
        run([FULMAR, 'sequencer', 'retire', 'engine', '--give-up', '--dir', cluster.leader().driver_dir])
        times = {f'{size} MB': measure_pause(exchange, size) for size in ((1,) if is_short else (1, 100))}
    assert not figures['duplicated'] and not figures['contradictions'], figures
    return {'test': 'upgrade', 'pass': True, **figures, 'hand_over_pause_ms': {size: each[0] for size, each in times.items()},
            'snapshot_ms': {size: each[1] for size, each in times.items()}}


if __name__ == '__main__':
    arguments = lab.parser(__doc__, rounds=20)
    arguments.add_argument('--rate', type=int, default=200, help='orders a second, of each gateway')
    arguments.add_argument('--short', action='store_true', help='one member, one round, and only the small state')
    lab.main(arguments, play)
