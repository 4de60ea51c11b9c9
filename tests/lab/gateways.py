#!/usr/bin/env python3
"""What many gateways cost. Ten are busy on one thread, and the others are idle on three. Each thread has a driver.

The lab fails if the bytes that the members send for an ordered message, apart from what they send at rest, differ by more than a
tenth between the numbers of gateways. With the most gateways, a follower must show the leader's view promptly. The lab then
kills the leader under load. One election must follow, every gateway must be served afterwards, and every request must end once.
One more gateway is an idle Requester with a driver of its own."""
import contextlib
import json
import os
import pathlib
import subprocess
import tempfile
import time

import lab
from harness import FULMAR, Process, await_that, limit, run as run_program
from harness.cluster import COMMIT, PATIENT, Cluster
from harness.driver_files import Cnc
from harness.network import Loopback
from harness.sealing import SEALING
from languages import own_memory, programs
from parties import seconds_of

CROWD = os.environ.get('GATEWAY_CROWD', 'build/tests/lab/gateway_crowd')
BUSY = 10
IDLE_THREADS = 3
BURST, FLOOD_BURST = 16, 1000
BYTES_SENT = 0  # a system counter
PORT_TX_PACKETS = 7103  # lib/layout/port_counters.h
SPREAD_MAX = 0.1
# New streams send early heartbeats, and the members keep a visitor for four seconds.
SETTLING_SECONDS = 5
VIEWS = 30
# A status measures its rate for 0.25 s. An answer that is lost between the members costs 0.5 s more.
VIEW_SECONDS_MAX = 0.7


class Crowd(Process):
    """The gateways of one thread. gateway_crowd.cc describes the commands."""

    def __init__(self, members, driver, name):
        super().__init__([CROWD, members, driver.dir, name], stdin=subprocess.PIPE)
        self.commands = 0

    def begin(self, verb, number):
        self.commands += 1
        self.send(f'{verb} {number}\n')

    def counts(self):
        """Waits for the answer to the last command."""
        await_that(lambda: self.stdout.count('\n') == self.commands, 'the gateways', 120, self)
        return json.loads(self.stdout.splitlines()[-1])

    def do(self, verb, number):
        self.begin(verb, number)
        return self.counts()


def shared_memory(directory):
    """The bytes that a driver's files take."""
    total = 0
    for path in pathlib.Path(directory).rglob('*'):
        with contextlib.suppress(FileNotFoundError):
            total += path.stat().st_blocks * 512
    return total


def rates(read, seconds):
    """How much each value of read() grows in a second."""
    before, begin = read(), time.monotonic()
    time.sleep(seconds)
    after, length = read(), time.monotonic() - begin
    return [(last - first) / length for first, last in zip(before, after)]


class Site:
    def __init__(self, stack, run):
        def start(process):
            stack.callback(process.finish)
            return process

        def driver(name, *settings):
            return start(SEALING.driver('gateway', f'{directory}/{name}', *settings, small=False))
        self.seconds = run.options.seconds
        self.cluster = stack.enter_context(Cluster(Loopback(), run.out))
        self.cluster.settings = {'sequencer': {'enabled': True}, **PATIENT}
        self.cluster.start_all()
        self.leader = self.cluster.leader()
        members = self.cluster.ingress()
        directory = stack.enter_context(tempfile.TemporaryDirectory(prefix='fulmar-lab-', dir='/dev/shm'))
        drivers = [driver(number, '--term-buffer-sparse-file', 'true') for number in range(1 + IDLE_THREADS)]
        start(Process([*programs()['cpp'], '--members', members, '--dir', drivers[0].dir])).await_line('live at index', 60)
        self.busy = start(Crowd(members, drivers[0], 'busy'))
        self.idle = [start(Crowd(members, each, f'idle{number}')) for number, each in enumerate(drivers[1:])]
        self.lone_driver = driver('lone')
        self.lone = start(Process([CROWD, members, self.lone_driver.dir, 'lone', 'lone']))
        self.lone.await_line('open', 60)
        self.busy.do('open', BUSY)

    def bytes_sent(self):
        return sum(Cnc(member.driver_dir).system(BYTES_SENT) for member in self.cluster.members)

    def measure_lone(self, megabytes):
        """Its shared memory is read after so much log."""
        self.busy.do('load', FLOOD_BURST)
        await_that(lambda: self.leader.counter(COMMIT) >= megabytes * 1e6, f'{megabytes} MB of log', 300, self.busy)
        self.busy.do('ask', 0)

        def read():
            sent = sum(value for _, kind, value, _ in Cnc(self.lone_driver.dir).counters() if kind == PORT_TX_PACKETS)
            return sent, seconds_of(self.lone) + seconds_of(self.lone_driver)
        datagrams, processor = rates(read, self.seconds)
        return {'datagrams_per_second': round(datagrams, 1), 'cpu_ms_per_second': round(processor * 1e3, 1),
                'shared_bytes': shared_memory(self.lone_driver.dir), 'log_bytes': self.leader.counter(COMMIT)}

    def open(self, gateways):
        """Returns the seconds that it took."""
        begin = time.monotonic()
        for number, crowd in enumerate(self.idle):
            crowd.begin('open', (gateways - BUSY + number) // IDLE_THREADS)
        for crowd in self.idle:
            crowd.counts()
        return time.monotonic() - begin

    def measure(self, gateways):
        opening = self.open(gateways)
        time.sleep(SETTLING_SECONDS)
        at_rest, processor = rates(lambda: (self.bytes_sent(), seconds_of(self.leader.process)), self.seconds)
        before, begin = self.bytes_sent(), time.monotonic()
        answered = self.busy.do('load', BURST)['answered']
        time.sleep(self.seconds)
        answered = self.busy.do('ask', 0)['answered'] - answered
        sent = self.bytes_sent() - before - at_rest * (time.monotonic() - begin)
        assert self.cluster.leads_now() is self.leader, 'the leader has changed during the measurement'
        assert answered > 0, 'no request was answered'
        return {'gateways': gateways, 'opening_seconds': round(opening, 1), 'messages': 2 * answered,
                'bytes_per_message': round(sent / (2 * answered), 1), 'bytes_per_second_at_rest': round(at_rest),
                'leader': {'cpu_us_per_second': round(processor * 1e6), 'own_bytes': own_memory(self.leader.process),
                           'shared_bytes': shared_memory(self.leader.driver_dir)}}

    def view_through_follower(self, gateways):
        """Returns the seconds that the slowest of many statuses took. Each has 8 KiB of the leader's for every 80 gateways."""
        follower = next(member for member in self.cluster.members if member is not self.leader)
        shown = [json.loads(run_program([FULMAR, 'status', '--json', '--dir', follower.driver_dir]).stdout) for _ in range(VIEWS)]
        for each in shown:
            assert each['view']['is_leaders'] and len(each['gateways']) >= gateways, each['view']
        return round(max(each['view']['age_s'] for each in shown), 2)

    def kill_leader(self):
        """Returns the counts of all gateways, after each has had a request ended by the new leader."""
        sent = self.busy.do('load', BURST)['sent']
        await_that(lambda: self.busy.do('load', BURST)['sent'] > sent, 'requests', 30, self.busy)
        term = self.leader.status()['term']
        self.leader.kill()
        killed = time.monotonic()
        self.cluster.leader(besides=self.leader)
        elected = time.monotonic()
        crowds = [self.busy, *self.idle]
        for crowd in crowds:
            crowd.begin('ask', 1)
        for crowd in crowds:
            crowd.counts()
        served = time.monotonic()
        # Answers come in order, so a repeated one would precede these.
        counts = [crowd.do('ask', 1) for crowd in crowds]
        assert self.lone.poll() is None, self.lone.output()
        return {'election_seconds': round(elected - killed, 2), 'all_served_seconds': round(served - elected, 2),
                'elections': self.cluster.leader(besides=self.leader).status()['term'] - term,
                **{key: sum(each[key] for each in counts) for key in counts[0]}}


def play(run):
    with contextlib.ExitStack() as stack:
        site = Site(stack, run)
        lone = site.measure_lone(run.options.megabytes)
        run.say(f'an idle gateway with its own driver: {lone}')
        rows = []
        for gateways in run.options.gateways:
            rows.append(site.measure(gateways))
            run.say(rows[-1])
        slowest_view = site.view_through_follower(run.options.gateways[-1])
        failover = site.kill_leader()
    first, last = rows[0], rows[-1]
    added = last['gateways'] - first['gateways']
    costs = [row['bytes_per_message'] for row in rows]
    spread = max(costs) / min(costs) - 1
    faults = [why for why, is_so in (
        (f'the bytes for a message differ by {spread:.0%}', spread > SPREAD_MAX),
        (f"a follower took {slowest_view} s for the leader's view", slowest_view > limit(VIEW_SECONDS_MAX)),
        (f'the kill caused {failover["elections"]} elections', failover['elections'] != 1),
        (f'{failover["wrong"]} messages were repeated, changed or for another gateway', failover['wrong'] > 0)) if is_so]
    return {'test': 'gateways', 'pass': not faults, 'rows': rows, 'spread': round(spread, 3),
            'leader_per_idle_gateway': {key: round((value - first['leader'][key]) / added)
                                        for key, value in last['leader'].items()},
            'lone_gateway': lone, 'slowest_view_seconds': slowest_view,
            'failover': failover, **({'why': '; '.join(faults)} if faults else {})}


def numbers(text):
    found = sorted({int(word) for word in text.split(',')})
    if len(found) < 2 or found[0] < BUSY:
        raise ValueError(text)
    return found


if __name__ == '__main__':
    arguments = lab.parser(__doc__)
    arguments.add_argument('--gateways', type=numbers, default='10,100,1000', metavar='N,N...',
                           help=f'at least two numbers, from {BUSY} on (default: %(default)s)')
    arguments.add_argument('--seconds', type=float, default=4, help='of each measurement (default: %(default)s)')
    arguments.add_argument('--megabytes', type=int, default=200,
                           help="of log before the lone gateway's memory is read (default: %(default)s)")
    lab.main(arguments, play)
