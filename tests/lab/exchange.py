#!/usr/bin/env python3
"""An exchange on a sequencer, two matching engines and two gateways under load, of which an engine, a gateway, the leader
and another member die in turn and come back. Every order that is accepted is executed once, nothing is published twice,
and both engines always have the same state."""
import contextlib
import json
import os
import shutil
import tempfile
import time

import lab
from eager import EagerReplicas
from harness import FULMAR, Process, await_that, limit
from harness.cluster import Cluster
from harness.network import Loopback
from harness.sealing import SEALING

PROGRAMS = os.environ.get('EXCHANGE_PROGRAMS', 'build/apps/examples/exchange')
KINDS = ('engine', 'gateway', 'leader', 'member')
ENGINES = ('a', 'b')
GATEWAYS = ('north', 'south')


class Exchange:
    """The programs around the members, on a media driver of their own."""

    def __init__(self, cluster, directory, out, rate, seed, has_eager=False):
        self.cluster = cluster
        self.directory = directory
        self.out = out
        self.rate = rate
        self.seed = seed
        self.processes = {}
        self.gateways = 0
        self.files = {}  # of each gateway's name, what the newest was told
        engine = f'{PROGRAMS}/exchange_engine'
        self.eager = EagerReplicas(cluster, lambda *flags: Process([engine, *flags])) if has_eager else None
        self.driver = SEALING.driver('gateway', f'{directory}/driver', small=False)

    def start(self, program, *args):
        return Process([f'{PROGRAMS}/exchange_{program}', '--dir', f'{self.directory}/driver', '--members',
                        self.cluster.ingress(), *map(str, args)])

    def start_engine(self, name):
        self.processes[name] = self.start('engine', '--replica', name, '--snapshots', f'{self.directory}/{name}',
                                          '--snapshot-interval', 2)

    def await_engine(self, name):
        self.processes[name].await_line('live at index', 60)

    def start_gateway(self, name):
        self.gateways += 1
        self.files[name] = f'{self.out}/{name}.{self.gateways}'
        self.processes[name] = self.start('load', '--name', name, '--rate', self.rate, '--count', 10**9, '--seed',
                                          self.seed + self.gateways, '--out', self.files[name],
                                          '--patience', round(limit(30)))

    def told(self, name):
        """How much the newest gateway of this name has heard. units: bytes"""
        path = self.files[name]
        return os.path.getsize(path) if os.path.exists(path) else 0

    def heard(self, name):
        """Index of the newest message that it has heard."""
        with open(self.files[name], 'rb') as file:
            file.seek(max(0, self.told(name) - 1000))
            return int(file.read().rpartition(b'\n')[0].splitlines()[-1].split()[0])

    def await_answers(self, name):
        before = self.told(name)
        await_that(lambda: self.told(name) > before, f'gateway {name} is answered', 30, self.processes[name])

    def close(self):
        if self.eager:
            self.eager.close()
        for process in [*self.processes.values(), self.driver]:
            process.finish()


def watch(exchange, seconds, besides):
    """Over the next seconds: the longest time in which some gateway heard nothing, and when there was a leader who is not
    `besides`. units: ms"""
    begin = time.monotonic()
    last = {name: (exchange.told(name), begin) for name in GATEWAYS}
    longest, led = 0, None
    while time.monotonic() < begin + seconds:
        if led is None and exchange.cluster.leads_now(besides):
            led = time.monotonic() - begin
        for name in GATEWAYS:
            size, since = last[name]
            now = time.monotonic()
            longest = max(longest, now - since)
            if exchange.told(name) != size:
                last[name] = (exchange.told(name), now)
        time.sleep(0.001)
    return round(longest * 1000, 1), round((led or seconds) * 1000, 1)


class Judge:
    """Reads the order from its beginning, as it is written to a file."""

    def __init__(self, path):
        self.file = open(path, encoding='utf-8')
        self.rest = ''       # of a line that is not there as a whole
        self.index = 0
        self.sequences = {}  # of each writer, the last
        self.states = {}
        self.orders = {}     # who sent it
        self.open = set()    # those that nobody has answered
        self.quiet = 0       # ticks since the last message
        self.duplicated = 0
        self.diverged = 0
        self.why = []

    def read(self):
        """What has come since."""
        lines = (self.rest + self.file.read()).split('\n')
        self.rest = lines.pop()
        for line in lines:
            self.take(json.loads(line))

    def take(self, event):
        if event['index'] != self.index + 1:
            self.why.append(f'index {event["index"]} follows {self.index}')
        self.index = event['index']
        if event['event'] == 'message':
            self.take_message(event)
        elif event['event'] == 'tick':
            self.quiet += 1
        elif event['event'] == 'diverged':
            self.diverged += 1
        elif event['event'] == 'state':
            self.diverged += self.states.setdefault((event['at'], event.get('function')), event['hash']) != event['hash']

    def take_message(self, event):
        self.quiet = 0
        writer = (event['from'], event['epoch'])
        last = self.sequences.get(writer, 0)
        if event['sequence'] != last + 1:
            self.duplicated += event['sequence'] <= last
            self.why.append(f'{writer}: message {event["sequence"]} follows {last}')
        self.sequences[writer] = event['sequence']
        if event['from'] in GATEWAYS:
            self.orders[event['index']] = event['from']
            self.open.add(event['index'])
        elif event['to'] == self.orders.get(event['cause']):
            self.open.discard(event['cause'])

    def has_read(self, index):
        self.read()
        return self.index >= index

    def await_index(self, index, reader):
        """Waits for as long as the reader makes progress."""
        while self.index < index:
            await_that(lambda more=self.index + 1: self.has_read(more), f'the order is read until {index}', 60, reader)

    def is_done(self):
        """Every order is answered, and nobody says anything any more."""
        self.read()
        return not self.open and self.quiet >= 2

    def text(self):
        return '; '.join([f'{len(self.open)} orders not answered, {self.duplicated} messages twice, '
                          f'{self.diverged} differences', *self.why[:5]])


def play_rounds(run_, exchange, cluster, judged):
    """What became of each."""
    rounds = []
    kinds = run_.options.faults.split(',')
    assert set(kinds) <= set(KINDS), f'--faults {run_.options.faults}: there are {", ".join(KINDS)}'
    for number in range(1, run_.options.rounds + 1):
        kind = kinds[(number - 1) % len(kinds)]
        turn = (number - 1) // len(kinds)
        if exchange.eager:
            exchange.eager.revive()
        leader = cluster.leader()
        killed_ns = time.time_ns()
        if kind == 'engine':
            name = ENGINES[turn % len(ENGINES)]
            exchange.processes[name].kill()
        elif kind == 'gateway':
            name = GATEWAYS[turn % len(GATEWAYS)]
            exchange.processes[name].kill()
            exchange.start_gateway(name)
        else:
            victim = leader if kind == 'leader' else next(each for each in cluster.members if each is not leader)
            name = f'member {victim.id}'
            victim.kill()
        quiet, led = watch(exchange, 2, leader if kind == 'leader' else None)
        if kind == 'engine':
            exchange.start_engine(name)
            exchange.await_engine(name)
        elif kind != 'gateway':
            cluster.start(victim)
            cluster.await_caught_up(victim)
        for gateway in GATEWAYS:
            exchange.await_answers(gateway)
        # Members remove old log also before we have read it.
        judged.await_index(max(exchange.heard(gateway) for gateway in GATEWAYS), exchange.processes['reader'])
        rounds.append({'round': number, 'killed': kind, 'name': name, 'killed_ns': killed_ns, 'silence_ms': quiet,
                       **({'election_ms': led} if kind == 'leader' else {})})
        run_.write('rounds.jsonl', rounds)
        run_.say(f'round {number}: {kind} ({name}) killed; the longest silence was {quiet:.0f} ms'
                 + (f', the next leader came after {led:.0f} ms' if kind == 'leader' else ''))
    return rounds


def finish(exchange):
    """Ends the gateways in order; what they measured."""
    results = []
    for name in GATEWAYS:
        exchange.processes[name].stop(60)
        text = exchange.processes[name].stdout
        results.append(json.loads(text[text.index('{'):]))
    return results


def play(run_):
    directory = tempfile.mkdtemp(prefix='fulmar-exchange-', dir='/dev/shm' if os.access('/dev/shm', os.W_OK) else None)
    # Short files, so that older log is removed while this runs.
    kept = {'log-max': str(2 * run_.options.log_kept)} if run_.options.log_kept else {}
    settings = {'services': [], 'sequencer': {'enabled': True, **kept}, 'snapshot-interval': str(run_.options.log_kept),
                'log-term-length': '1m', 'segment-length': '1m'}
    try:
        with Cluster(Loopback(), run_.out, settings=settings) as cluster:
            cluster.start_all()
            cluster.leader()
            exchange = Exchange(cluster, directory, run_.out or directory, run_.options.rate, run_.options.seed,
                                run_.options.eager)
            try:
                return judge(run_, exchange, cluster)
            finally:
                exchange.close()
    finally:
        shutil.rmtree(directory, ignore_errors=True)


def judge(run_, exchange, cluster):
    log = os.path.join(run_.out or exchange.directory, 'order.jsonl')
    reader = Process(['sh', '-c', 'exec "$@" >"$0"', log, FULMAR, 'sequencer', 'log', '--json', '--dir',
                      f'{exchange.directory}/driver', '--members', cluster.ingress()])
    exchange.processes['reader'] = reader
    for name in ENGINES:
        exchange.start_engine(name)
    for name in ENGINES:
        exchange.await_engine(name)
    for name in GATEWAYS:
        exchange.start_gateway(name)
    for name in GATEWAYS:
        exchange.await_answers(name)
    run_.say('three members, two engines and two gateways are at work')
    judged = Judge(log)
    begin = time.monotonic()
    rounds = play_rounds(run_, exchange, cluster, judged)
    seconds = time.monotonic() - begin
    results = finish(exchange)
    judged.await_index(max(exchange.heard(gateway) for gateway in GATEWAYS), reader)
    with contextlib.suppress(AssertionError):  # the judge says what is left
        await_that(judged.is_done, 'all orders are answered', 60, reader)
    begins = [member.status()['log_begin'] for member in cluster.members]
    passed = not (judged.why or judged.open or judged.duplicated or judged.diverged)

    def of_rounds(key, kind):
        return lab.quantiles([round_[key] for round_ in rounds if round_['killed'] == kind])
    return {'test': 'exchange', 'pass': passed, 'rounds': run_.options.rounds, 'orders': len(judged.orders),
            'lost': len(judged.open), 'duplicated': judged.duplicated, 'diverged': judged.diverged,
            'rate': round(len(judged.orders) / seconds), 'failover_ms': of_rounds('silence_ms', 'leader'),
            'election_ms': of_rounds('election_ms', 'leader'),
            'silence_ms_of': {kind: of_rounds('silence_ms', kind) for kind in KINDS},
            'rtt_ns': results[0]['rtt_ns'], 'log_begin': min(begins), **({} if passed else {'why': judged.text()})}


if __name__ == '__main__':
    arguments = lab.parser(__doc__, rounds=20)
    arguments.add_argument('--rate', type=int, default=2000, help='orders a second, of each gateway')
    arguments.add_argument('--faults', default=','.join(KINDS), help='who dies, in turn (default: %(default)s)')
    arguments.add_argument('--eager', action='store_true', help='an eager engine also runs beside each member')
    arguments.add_argument('--log-kept', type=int, default=8 << 20,
                           help='bytes of log after which members remove older log; with 0 they keep all of it')
    lab.main(arguments, play)
