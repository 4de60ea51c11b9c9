"""A cluster on this machine: members as processes that can be killed, stopped and cut off, and clients that load it."""
import json
import os
import shutil
import signal
import sys
import tempfile
import time

from harness import FULMAR, SLOW, Process, await_that, run, udp_ports
from harness.config import write_config
from harness.driver_files import Cnc
from harness.sealing import SEALING

NODE = os.environ.get('FULMAR_NODE', 'build/apps/fulmar-node/fulmar-node')
LOAD = os.environ.get('CLUSTER_LOAD', 'build/tests/lab/cluster_load')

# Types of the counters that a member has (lib/cluster_member/member_counters.h).
ROLE, COMMIT, TERM, WRITTEN, DURABLE, REFUSED = 201, 203, 239, 7210, 7211, 7212
LEADS = 2
PORTS_OF_MEMBER = 5  # of a sequencer; others leave one free
# With this, a busy machine does not change the leader. Every test gets it, because Meson sets FULMAR_TEST_SLOW for each.
# A lab that is started by hand has the product's default, unless it asks for this.
PATIENT = {'election-timeout': f'{max(1000, 100 * SLOW):.0f}ms'}
TIMEOUTS = PATIENT if 'FULMAR_TEST_SLOW' in os.environ else {}


class Member:
    """What stays of a member when its process dies: its address, its log, its driver's directory."""

    def __init__(self, number, host, port, directory, driver_directory):
        self.id = number
        self.host = host
        self.port = port
        self.dir = directory
        self.driver_dir = driver_directory
        self.program = NODE
        self.environment = SEALING.environment('member')
        self.process = None
        self.outputs = []  # of the processes before
        self._cnc = None
        self._places = {}

    @property
    def address(self):
        return f'{self.host.address}:{self.port}'

    def start(self, config):
        self._cnc = None
        if self.process is not None:
            self.outputs.append(self.process.stdout + self.process.stderr)
        self.process = Process([self.program, '--config', config], self.environment, netns=self.host.netns)

    def await_ready(self):
        self.process.await_line('ready: member')
        SEALING.watch('member', self.driver_dir)

    def is_up(self):
        return self.process is not None and self.process.poll() is None

    def send_signal(self, number):
        self.process.child.send_signal(number)

    def kill(self):
        """As kill -9; its last counters can still be read."""
        self.counter(TERM)
        self.process.kill()

    def output(self):
        """What all its processes said."""
        return '\n'.join(self.outputs + [self.process.stdout + self.process.stderr if self.process else ''])

    def counter(self, kind):
        """Read where the member writes it, so that asking takes it no time; 0 before it is there."""
        if self._cnc is None or not self._cnc.is_ready:
            try:
                self._cnc = Cnc(self.driver_dir)
            except (OSError, ValueError):
                return 0
            self._places = {}
        # A member that has installed a snapshot begins anew, and its counters are elsewhere.
        if kind not in self._places or not self._cnc.has_counter(self._places[kind], kind):
            self._places = {counter[1]: counter[0] for counter in self._cnc.counters()}
        place = self._places.get(kind)
        return 0 if place is None else self._cnc.i64(self._cnc.values_at + 128 * place)

    def status(self):
        """As its operators see it."""
        answer = run([FULMAR, 'cluster', 'status', '--json', '--dir', self.driver_dir])
        assert answer.returncode == 0, f'member {self.id}: {answer.output()} {self.process.output()}'
        return json.loads(answer.stdout)


class Cluster:
    """Members on the hosts of a network, with their files in `directory`. Ends with everything it made."""

    def __init__(self, network, directory=None, members=3, settings=None):
        self.network = network
        self.settings = {'services': ['kv'], 'log-term-length': '4m', 'segment-length': '16m', **TIMEOUTS, **(settings or {})}
        if SLOW > 1:
            self.settings['heartbeat-interval'] = f'{20 * SLOW:.0f}ms'
        self.keeps = directory is not None
        self.dir = directory or tempfile.mkdtemp(prefix='fulmar-lab-')
        shared = '/dev/shm' if os.access('/dev/shm', os.W_OK) else None
        self.driver_dirs = tempfile.mkdtemp(prefix='fulmar-lab-', dir=shared)
        self.members = []
        self.loads = []
        for number in range(members):
            self.new_member(number)

    def new_member(self, number):
        """Gives a member a host and an empty directory. Configurations that are written from now on name it."""
        host = self.network.host()
        port = udp_ports(PORTS_OF_MEMBER) if host.netns is None else 20000
        directory = os.path.join(self.dir, f'node{number}')
        # Of a run before: its log would be this one's.
        shutil.rmtree(directory, ignore_errors=True)
        self.members.append(Member(number, host, port, directory, os.path.join(self.driver_dirs, str(number))))
        return self.members[-1]

    def start_unchanged(self, member):
        """Starts a member with the configuration of its last start."""
        shutil.rmtree(member.driver_dir, ignore_errors=True)
        member.start(os.path.join(self.dir, f'node{member.id}.toml'))
        member.await_ready()

    def start(self, member, **settings):
        """A member's process, ready. Settings are those of its configuration, for this time."""
        self.begin_start(member, **settings)
        member.await_ready()

    def begin_start(self, member, **settings):
        # A driver that finds what a killed one has left would first watch for two seconds whether that still lives.
        assert not member.is_up(), f'member {member.id} is to start while it still runs'
        shutil.rmtree(member.driver_dir, ignore_errors=True)
        member.start(self.configure(member, **settings))

    def configure(self, member, **settings):
        """Writes a member's configuration, and returns its path."""
        keys = {'id': member.id, 'dir': member.dir, 'driver-dir': member.driver_dir, **self.settings,
                **self.network.settings(member, self.members), **settings}
        return write_config(os.path.join(self.dir, f'node{member.id}.toml'), keys)

    def start_all(self, **settings):
        for member in self.members:
            self.begin_start(member, **settings)
        for member in self.members:
            member.await_ready()

    def leads_now(self, besides=None):
        """Who leads in the highest term; None: nobody does."""
        leaders = [member for member in self.members
                   if member is not besides and member.is_up() and member.counter(ROLE) == LEADS]
        return max(leaders, key=lambda member: member.counter(TERM), default=None)

    def leader(self, besides=None, seconds=15):
        """The same, as soon as somebody does."""
        return await_that(lambda: self.leads_now(besides), 'a leader', seconds)

    def await_caught_up(self, member, seconds=30):
        """Until a member has what was committed when this was called."""
        position = max(other.counter(COMMIT) for other in self.members if other is not member)
        await_that(lambda: member.counter(COMMIT) >= position, f'member {member.id} to catch up with {position}',
                   seconds, member.process)

    def order(self, leader, verb, member):
        """What an operator wants of a member, said to the leader."""
        answer = run([FULMAR, 'cluster', verb, str(member.id), '--dir', leader.driver_dir,
                      *(['--timeout', 20] if verb == 'transfer' else [])])
        assert answer.returncode == 0, answer.output()

    def ingress(self):
        return ','.join(f'{member.id}={self.network.ingress(member)}' for member in self.members)

    def load(self, *args):
        load = Load(self.network.host(), self.ingress(), *args)
        self.loads.append(load)
        return load

    def close(self):
        processes = self.loads + [member.process for member in self.members if member.process]
        for process in processes:
            if process.poll() is None:
                process.child.send_signal(signal.SIGCONT)
                process.child.send_signal(signal.SIGTERM)
        for process in processes:
            process.finish()
        if self.keeps:
            for member in self.members:
                with open(os.path.join(self.dir, f'node{member.id}.log'), 'w') as file:
                    file.write(member.output())
        shutil.rmtree(self.driver_dirs, ignore_errors=True)
        for load in self.loads:
            shutil.rmtree(f'/dev/shm/fulmar-{load.pid}', ignore_errors=True)  # of one that had to be killed
        if not self.keeps:
            shutil.rmtree(self.dir, ignore_errors=True)
        self.network.close()

    def __enter__(self):
        return self

    def __exit__(self, kind, *_):
        if kind is AssertionError:
            for member in self.members:
                last = member.output().splitlines()[-8:]
                print(f'member {member.id} said last:', *last, sep='\n    ', file=sys.stderr)
            for load in self.loads:
                print('its clients said:', *load.stderr.splitlines()[-8:], sep='\n    ', file=sys.stderr)
        self.close()


class Load(Process):
    """Clients that ask at random and remember what they were told."""

    def __init__(self, host, ingress, *args):
        super().__init__([LOAD, '--json', '--every', '0.05', '--ingress', ingress, '--egress', host.address, *args],
                         SEALING.environment('gateway'), netns=host.netns)

    def progress(self):
        """(time in ns, answers to each client), some milliseconds old."""
        lines = self._lines['stdout']
        last = json.loads(lines[-1]) if lines else {}
        return (last['t_ns'], last['answered']) if 't_ns' in last else (0, [0])

    def await_answers(self, more, seconds=30):
        """Until each client was answered that many times from now on."""
        begin = now_ns()
        await_that(lambda: self.progress()[0] >= begin, 'progress', seconds, self)
        _, before = self.progress()

        def look():
            _, now = self.progress()
            return len(now) >= len(before) and all(
                count >= (before[at] if at < len(before) else 0) + more for at, count in enumerate(now))
        await_that(look, f'{more} more answers to each client; {before} before', seconds, self)

    def rate(self, seconds):
        """Answers a second to all clients, over as long as that."""
        begin, before = self.progress()
        await_that(lambda: self.progress()[0] >= begin + seconds * 1e9, 'progress', seconds + 30, self)
        end, after = self.progress()
        return (sum(after) - sum(before)) / ((end - begin) / 1e9)

    def result(self):
        """Ends it; what it found."""
        self.stop(120)
        lines = self.stdout.splitlines()
        assert lines and 'pass' in lines[-1], f'cluster_load: {self.output()[-2000:]}'
        return json.loads(lines[-1])


def now_ns():
    """The clock of histories."""
    return time.monotonic_ns()
