"""The installation that `scripts/lab year` puts through a long life: three members, a backup, applications and gateways under a
supervisor. Everything here is done by the commands of the manual."""
import contextlib
import glob
import json
import os
import secrets
import shutil
import threading
import time

from harness import FULMAR, Process, await_that, run
from harness.cluster import PATIENT, Cluster
from harness.network import Loopback
from harness.sealing import SEALING

APPLICATION = os.environ.get('YEAR_APPLICATION', 'build/tests/lab/year_application')
GATEWAY = os.environ.get('YEAR_GATEWAY', 'build/tests/lab/year_gateway')
RESTART_STATUS = 75
SEGMENT = 256 << 10
SECRET = 'a-long-secret'


class Service:
    """A program that the supervisor starts again when it ends with RESTART_STATUS. Any other end but 0 is a failure."""

    def __init__(self, args, ready, folder=None):
        self.args, self.ready, self.folder = args, ready, folder
        self.process = None
        self.restarts = 0
        self._lock = threading.Lock()

    def start(self):
        with self._lock:
            assert self.process is None
            self.process = Process(self.args)

    def kill(self):
        with self._lock:
            if self.process is not None:
                self.process.kill()
            self.process = None

    def supervise(self):
        with self._lock:
            status = None if self.process is None else self.process.poll()
            if status == RESTART_STATUS:
                self.restarts += 1
                self.process = Process(self.args)
            elif status:
                raise AssertionError(f'{self.args[:3]} ended with {status}: {self.process.output()[-1500:]}')

    def has_ended(self):
        process = self.process
        return process is None or process.poll() == 0

    def is_ready(self):
        process = self.process
        return process is not None and process.poll() is None and self.ready in process.stdout

    def last_words(self):
        return f'{self.args[:5]}: {self.process.output()[-700:] if self.process else "stopped"}'


class Site:
    """It ends with everything that it has started."""

    def __init__(self, stack, directory, shared_memory, log_max):
        self.dir = directory
        self.log_max = log_max
        self.services = {}
        self.backups = []
        self.failure = None
        self.purges = 0
        self.longest_log = 0
        self._log_begin = 0
        self._secret_file('members.key', secrets.token_hex(32))
        login = self._secret_file('clients', f'year {SECRET}')
        self.cluster = stack.enter_context(Cluster(Loopback(), directory, settings={
            'services': [], 'key-file': f'{directory}/members.key', 'credentials-file': login, 'admins': ['year'],
            'log-term-length': SEGMENT, 'segment-length': SEGMENT, 'idle': 'sleep', **PATIENT,
            'heartbeat-interval': '50ms', 'sequencer': {'enabled': True, 'log-max': log_max}}))
        self.driver = self._start_driver(stack, 'gateway', shared_memory)
        self.backup_driver = self._start_driver(stack, 'reader', shared_memory) if SEALING.is_on else self.driver
        self.access = ['--members', self.cluster.ingress(), '--credentials-file', login]
        self._is_over = threading.Event()
        self._watcher = threading.Thread(target=self._watch)
        self._watcher.start()
        stack.callback(self._close)

    @staticmethod
    def _start_driver(stack, role, shared_memory):
        driver = SEALING.driver(role, f'{shared_memory}/{role}', '--term-buffer-sparse-file', 'true')
        stack.callback(driver.finish)
        return driver

    def _secret_file(self, name, line):
        path = f'{self.dir}/{name}'
        with open(path, 'w', encoding='ascii', opener=lambda at, flags: os.open(at, flags, 0o600)) as file:
            file.write(line + '\n')
        return path

    def _close(self):
        self._is_over.set()
        self._watcher.join()
        for service in self.services.values():
            service.kill()

    def _watch(self):
        while not self._is_over.wait(0.1):
            try:
                for service in list(self.services.values()):
                    service.supervise()
                self._measure_logs()
            except AssertionError as error:
                self.failure = self.failure or error

    def _measure_logs(self):
        for member in self.cluster.members:
            bases = [int(path.rpartition('-')[2].removesuffix('.rec')) for path in glob.glob(f'{member.dir}/*.rec')]
            self.longest_log = max(self.longest_log, len(bases) * SEGMENT)
            assert len(bases) * SEGMENT <= 2 * self.log_max + 2 * SEGMENT, f'member {member.id} has {len(bases)} segments'
            if bases and min(bases) > self._log_begin:
                self._log_begin = min(bases)
                self.purges += 1

    def wait(self, condition, what, seconds=90):
        """Like await_that, but a failure of any service ends the wait. It looks less often, since most conditions run a tool."""
        def look():
            if self.failure:
                raise self.failure
            return condition() or time.sleep(0.1)
        try:
            return await_that(look, what, seconds)
        except AssertionError as error:
            self.failure = self.failure or error
            raise

    def live_for(self, seconds):
        end = time.monotonic() + seconds
        self.wait(lambda: time.monotonic() >= end, 'the end of a quiet time', seconds + 10)

    def await_ready(self, *names):
        for name in names:
            self.wait(self.services[name].is_ready, f'{name} to work')

    # ---- the operator

    def ask(self, *words):
        """Runs a command at the leader. Returns its JSON, or nothing if it failed, as it may during an election."""
        leader = self.cluster.leads_now()
        command = leader and run([FULMAR, *words, '--json', '--dir', leader.driver_dir], 60)
        return json.loads(command.stdout.splitlines()[-1]) if command and command.returncode == 0 else None

    def operate(self, *words):
        return self.wait(lambda: self.ask(*words), f'`fulmar {" ".join(map(str, words))}` to succeed')

    def take_in(self, member):
        """The command is repeated until the member has its vote. One that has timed out may have worked, and is then
        refused. One that was taken is lost if its leader is."""
        def has_vote():
            self.ask('cluster', 'replace', member.id)
            own, leaders = member.status(), self.ask('cluster', 'status') or {}
            return own['commit'] > 0 and own['standing'] == 'voter' and leaders.get('failures_bearable') == 1
        self.wait(has_vote, f'the vote of member {member.id}')

    def change_member(self, vote, verb, number, *words):
        """Repeats the command until the member has that vote. None stands for one that is not in the membership."""
        def is_done():
            self.ask('cluster', verb, number, *words)
            status = self.ask('cluster', 'status')
            return status and status['serving'] and {each['id']: each['voter'] for each in status['members']}.get(number) is vote
        self.wait(is_done, f'`fulmar cluster {verb} {number}` to take effect')

    def await_full_strength(self):
        self.wait(lambda: (self.ask('cluster', 'status') or {}).get('failures_bearable') == 1, 'three voters')

    # ---- what runs

    def add(self, name, service):
        self.services[name] = service
        service.start()

    def add_replica(self, application, replica, every, *flags, has_folder=False):
        name = f'{application}/{replica}'
        folder = f'{self.dir}/{application}-{replica}' if has_folder else None
        args = [APPLICATION, application, every, '--replica', replica, '--halt-status', 0, *flags, '--dir', self.driver.dir,
                *self.access]
        self.add(name, Service(args + (['--snapshots', folder] if folder else []), 'live at index', folder))
        return name

    def replicas(self):
        return [name for name in list(self.services) if '/' in name]

    def add_gateway(self, number, rate, length):
        args = [GATEWAY, number, rate, length, self.journal(number), self.driver.dir, self.cluster.ingress(), f'year:{SECRET}']
        self.add(f'gateway-{number}', Service(args, 'resumed'))

    def gateways(self):
        return [name for name in list(self.services) if name.startswith('gateway-')]

    def journal(self, gateway):
        return f'{self.dir}/gateway-{gateway}.journal'

    def begin_backup(self):
        """Each history has a directory of its own."""
        self.backups.append(f'{self.dir}/backup-{len(self.backups)}')
        self.add('backup', Service([FULMAR, 'backup', 'run', self.backups[-1], '--piece-interval', 0.5,
                                    '--dir', self.backup_driver.dir, *self.access], ''))

    def await_backup(self):
        """Waits until the backup has all that is committed now. Returns the order's index before the call."""
        index = self.operate('sequencer', 'status')['index']
        end = self.operate('cluster', 'status')['commit']
        self.wait(lambda: any(backup['position'] >= end for backup in (self.ask('cluster', 'status') or {}).get('backups', [])),
                  f'the backup to reach position {end}')
        return index

    def lose_disk(self, member):
        member.kill()
        shutil.rmtree(member.dir)

    def describe(self):
        with contextlib.suppress(AssertionError):
            yield json.dumps(self.ask('sequencer', 'status'))[:3000]
        yield from (service.last_words() for service in self.services.values())
