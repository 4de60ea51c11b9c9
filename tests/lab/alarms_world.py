"""The processes and disks on which the lab `alarms` brings about one trouble."""
import collections
import contextlib
import json
import os
import shutil
import subprocess
import tempfile
import time
from unittest import mock

from alarms_recorder import fetch
from harness import FULMAR, Driver, Process, limit, run, udp_port
from harness.cluster import Cluster

ARCHIVE = os.environ.get('FULMAR_ARCHIVE', 'build/bin/fulmar-archive')
PEER = os.environ.get('SEQUENCER_PEER', 'build/tests/system/sequencer_peer')
CLOCK_SHIFT = os.path.abspath(os.environ.get('CLOCK_SHIFT', 'build/tests/system/clock_shift.so'))

ELECTION_TIMEOUT = 1
AWAY_MAX = 1
MEMBER_SETTINGS = {'services': [], 'idle': 'sleep', 'election-timeout': f'{ELECTION_TIMEOUT}s', 'log-term-length': '1m',
                   'segment-length': '1m', 'snapshot-interval': '64m', 'sequencer': {'enabled': True, 'away-max': f'{AWAY_MAX}s'}}

# Where an operator finds a daemon: its driver's directory for `fulmar top`, and the address of its pages.
Daemon = collections.namedtuple('Daemon', 'driver_dir http')


class World(contextlib.ExitStack):
    """Each trouble starts the parts that it needs. All of them end with the world."""

    def __init__(self, network):
        super().__init__()
        self.network = network
        self.scratch = tempfile.mkdtemp(prefix='fulmar-alarms-', dir='/dev/shm')
        self.callback(shutil.rmtree, self.scratch, ignore_errors=True)
        self.daemons = {}
        self.backups = []
        self.has_own_clocks = False
        self.cluster = self.leader = self.followers = self.replica = None

    def daemon(self, name, driver_dir=None):
        """A daemon keeps its address when it starts again."""
        if name not in self.daemons:
            self.daemons[name] = Daemon(driver_dir or f'{self.scratch}/{name}', f'127.0.0.1:{udp_port()}')
        return self.daemons[name]

    def targets(self):
        return [daemon.http for daemon in self.daemons.values()] + self.backups

    def await_no_problems(self, seconds):
        """Asks all daemons, and not only the one that is watched."""
        end = time.monotonic() + limit(seconds)
        while problems := [problem for daemon in self.daemons.values() for problem in problems_of(daemon)]:
            assert time.monotonic() < end, f'all should be well, but: {problems}'
            time.sleep(0.5)

    def start(self, args, **options):
        process = Process(args, **options)
        self.callback(process.finish)
        return process

    def start_driver(self, serves=True):
        daemon = self.daemon('clients')
        driver = Driver(daemon.driver_dir, '--shared-idle-strategy', 'sleep', *(['--http', daemon.http] if serves else []))
        self.callback(driver.finish)
        return driver

    def start_archive(self, directory):
        daemon = self.daemon('archive')
        self.start([ARCHIVE, '--dir', daemon.driver_dir, '--archive-dir', directory, '--http', daemon.http,
                    '--control-channel', f'aeron:udp?endpoint=127.0.0.1:{udp_port()}']).await_line('ready in')
        return daemon

    def small_disk(self):
        """Returns a directory with a gigabyte of room."""
        directory = tempfile.mkdtemp(dir=self.scratch)
        subprocess.run(['mount', '-t', 'tmpfs', '-o', 'size=1g', 'tmpfs', directory], check=True)
        self.callback(subprocess.run, ['umount', '--lazy', directory], check=False)
        return directory

    @staticmethod
    def leave_room(disk, megabytes):
        size = shutil.disk_usage(disk).used + (megabytes << 20)
        subprocess.run(['mount', '-o', f'remount,size={size}', disk], check=True)

    @contextlib.contextmanager
    def closed_ports(self, ports):
        """The lab's own network namespace drops the packets to these UDP ports."""
        rule = f'udp dport {{ {", ".join(map(str, ports))} }} drop'
        table = f'table ip closed {{ chain arriving {{ type filter hook input priority 0; {rule}; }}; }}'
        subprocess.run(['nft', table], check=True)
        try:
            yield
        finally:
            subprocess.run(['nft', 'delete table ip closed'], check=True)

    def set_clock(self, member_id, seconds_ahead):
        """A member has a clock of its own if this was called before it started."""
        self.has_own_clocks = True
        with open(f'{self.scratch}/clock', 'w', encoding='ascii') as file:
            file.write(str(seconds_ahead))
        os.replace(file.name, f'{self.scratch}/clock{member_id}')

    def start_cluster(self, first_disk=None, log_max=None):
        """Starts three members of a sequencer, and returns the leader's daemon."""
        sequencer = {**MEMBER_SETTINGS['sequencer'], **({'log-max': log_max} if log_max else {})}
        self.cluster = self.enter_context(Cluster(self.network, settings={**MEMBER_SETTINGS, 'sequencer': sequencer}))
        if first_disk:
            self.cluster.members[0].dir = f'{first_disk}/member'
        self.start_members(*self.cluster.members)
        self.leader = self.cluster.leader(seconds=30)
        return self.let_lead(self.leader)

    def let_lead(self, member):
        if member is not self.leader:
            self.command('cluster', 'transfer', member.id)
        self.leader = self.cluster.leader()
        self.followers = [each for each in self.cluster.members if each is not self.leader]
        return self.daemon_of(self.leader)

    def daemon_of(self, member):
        return self.daemon(f'member{member.id}', member.driver_dir)

    def start_members(self, *members):
        for member in members:
            clock = {'LD_PRELOAD': CLOCK_SHIFT, 'CLOCK_SHIFT_FILE': f'{self.scratch}/clock{member.id}'}
            with mock.patch.dict(os.environ, clock if self.has_own_clocks else {}):
                self.cluster.begin_start(member, http=self.daemon_of(member).http)
        for member in members:
            member.await_ready()

    def start_service(self, **options):
        """Starts a sequencer whose application has answered a gateway, and returns the leader's daemon."""
        leader = self.start_cluster(**options)
        self.start_driver()
        self.replica = self.start_replica('a')
        self.ask(20)
        return leader

    def ask(self, count):
        gateway = self.peer('ask', '--name', 'desk', '--count', count)
        assert gateway.wait(60) == 0, gateway.output()

    def start_backup(self, directory):
        """A backup has metrics, but neither a page nor a row in `fulmar top`."""
        self.backups.append(f'127.0.0.1:{udp_port()}')
        backup = self.start([FULMAR, 'backup', 'run', directory, '--name', 'nightly', '--piece-interval', 1,
                             '--http', self.backups[-1], '--dir', self.daemon('clients').driver_dir,
                             '--members', self.cluster.ingress()])
        backup.await_line('following', 30)
        return backup

    def order_status(self):
        return json.loads(self.command('sequencer', 'status', '--json'))

    def fill_until_held(self, name, share):
        """Adds to the log until this holder has such a share of the limit."""
        def held():
            retention = self.order_status()['retention']
            return max(each['bytes'] for each in retention['holders'] if each['name'] == name) / retention['limit_bytes']
        for _ in range(100):
            if held() >= share:
                return
            self.ask(5000)
        raise AssertionError(f'{name} holds only {held():.2f} of the limit')

    def peer(self, role, *args):
        return self.start([PEER, role, '--dir', self.daemon('clients').driver_dir, '--members', self.cluster.ingress(), *args])

    def start_replica(self, name):
        replica = self.peer('count', '--replica', name)
        replica.await_line('live at index', 30)
        return replica

    def command(self, *words):
        """Runs a command of `fulmar` on the leader's machine."""
        done = run([FULMAR, *words, '--dir', self.cluster.leader().driver_dir])
        assert done.returncode == 0, f'{words}: {done.output()}'
        return done.stdout


def problems_of(daemon):
    text = fetch(daemon.http, '/api/overview', limit(5))
    if text is None:
        return [f'{daemon} does not answer']
    return [row for rows in json.loads(text).values() if isinstance(rows, list)
            for row in rows if row['severity'] in ('warning', 'critical')]
