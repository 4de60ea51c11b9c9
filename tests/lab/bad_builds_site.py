"""The site of bad_builds.py: three members, two applications under a supervisor, and a loaded gateway for each."""
import contextlib
import dataclasses
import json
import random
import threading
import time

from harness import FULMAR, Process, await_that, limit, run
from harness.book_rig import SMALL_LOG, Gateway, Replica
from harness.cluster import PATIENT, Cluster
from harness.network import Loopback
from harness.sealing import SEALING

TICK = 0.2  # seconds between two batches of a gateway
BATCH = 10
RESTART_AFTER = 1


@dataclasses.dataclass
class Unit:
    """A replica that the supervisor keeps running."""
    flags: tuple
    build: dict
    process: Replica = None
    ended_at: float = None


class Desk(Gateway):
    """A gateway for one application. It measures how long its requests wait."""

    def __init__(self, place, application):
        self.application, self.name = application, f'{application}-desk'
        super().__init__(place, self.name, '--application', application)
        self.answered = 0  # the last request that has an answer
        self.open = {}  # when each request without an answer or a refusal was sent
        self.longest_wait = 0
        self._lines_read = 1
        self._sending = threading.Lock()

    def post(self, *requests):
        with self._sending:
            self.open.update({len(self.requests) + 1 + at: time.monotonic() for at in range(len(requests))})
            return super().post(*requests)

    def listen(self):
        now = time.monotonic()
        for line in self._lines['stdout'][self._lines_read:]:
            self._lines_read += 1
            kind, sequence, _ = line.split(' ', 2)
            if kind != 'sequenced':
                self.longest_wait = max(self.longest_wait, now - self.open.pop(int(sequence), now))
            if kind == 'answered':
                self.answered = int(sequence)


class Site:
    def __init__(self, stack, directory):
        self.stack = stack
        self.cluster = stack.enter_context(Cluster(Loopback(), directory, settings={
            'services': [], **PATIENT, **SMALL_LOG, 'heartbeat-interval': '200ms',
            'sequencer': {'enabled': True, 'retention': '0', 'away-max': f'{limit(3):.0f}s', 'applications': ['book', 'other']}}))
        self.cluster.start_all()
        self.cluster.leader()
        # Each replica that dies leaves its buffers behind for a while.
        driver = SEALING.driver('gateway', f'{self.cluster.driver_dirs}/clients', '--term-buffer-sparse-file', 'true')
        stack.callback(driver.finish)
        self.place = ['--dir', driver.dir, '--members', self.cluster.ingress()]
        self.export = stack.enter_context(Process([FULMAR, 'sequencer', 'log', '--json', *self.place]))
        self.units = {}
        self.replicas = []  # all that have ever run
        self.restarts = 0
        self._builds = 0
        self._lock = threading.Lock()
        stack.callback(lambda: [replica.kill() for replica in self.replicas])
        self.deploy('ab')
        self.deploy('o', app='other')
        self.await_live('abo')
        self.desk, self.other_desk = self.desks = [stack.enter_context(Desk(self.place, name)) for name in ('book', 'other')]
        for desk in self.desks:
            desk.await_line('open')
        self._ends = threading.Event()
        self._thread = threading.Thread(target=self._run)
        self._thread.start()
        stack.callback(self.end_load)

    def end_load(self):
        self._ends.set()
        self._thread.join()

    def _run(self):
        amounts = random.Random(1)
        while not self._ends.wait(TICK):
            for desk in self.desks:
                desk.listen()
                with contextlib.suppress(BrokenPipeError):  # status() reports a gateway's end.
                    desk.post(*(amounts.randint(1, 99) for _ in range(BATCH)))
            with self._lock:
                self._supervise()

    def _supervise(self):
        for name, unit in self.units.items():
            if unit.process.poll() is not None:
                unit.ended_at = unit.ended_at or time.monotonic()
                if time.monotonic() >= unit.ended_at + RESTART_AFTER:
                    self.restarts += 1
                    self._start(name, unit)

    def _start(self, name, unit):
        unit.process, unit.ended_at = Replica(self.place, name, *unit.flags, **unit.build), None
        self.units[name] = unit
        self.replicas.append(unit.process)

    def remove(self, names):
        with self._lock:
            removed = [self.units.pop(name) for name in names if name in self.units]
        for unit in removed:
            unit.process.finish()

    def deploy(self, names, *flags, **build):
        """Replaces these replicas by a new build. All of them end first, so no state survives in memory."""
        self.remove(names)
        self._builds += 1
        with self._lock:
            for name in names:
                self._start(name, Unit(('--build', f'build-{self._builds}', *flags), build))

    def replicas_of(self, application):
        return [name for name, unit in self.units.items() if unit.build.get('app', 'book') == application]

    def kill(self, pid):
        named = [replica for replica in self.replicas if replica.pid == pid]
        assert named, f'the status names process {pid}, which is no replica'
        named[-1].kill()

    def tool(self, *words):
        return run([FULMAR, *words, '--dir', self.cluster.leader().driver_dir], 90)

    def do(self, *words):
        done = self.tool(*words)
        assert done.returncode == 0, f'{words}: {done.output()}'
        return done.stdout

    def status(self):
        for process in (*self.desks, self.export):
            assert process.poll() is None, f'{process.args} has ended: {process.stderr}'
        return json.loads(self.do('sequencer', 'status', '--json'))

    def await_output(self, names, text):
        await_that(lambda: all(text in self.units[name].process.output() for name in names), f'replicas {names} say {text!r}', 30)

    def await_live(self, names):
        self.await_output(names, 'live at index')

    def await_service(self):
        sent = len(self.desk.requests)
        await_that(lambda: self.desk.answered > sent, 'an answer to a new request', 30, self.desk)

    def purge(self):
        """Afterwards no member has the start of the log, so each replica needs a snapshot."""
        def is_purged():
            self.do('cluster', 'snapshot')
            self.do('sequencer', 'snapshot')
            return all(' purged ' in member.output() for member in self.cluster.members)
        for _ in range(80):  # more than a segment
            self.desk.post('1' + ' ' * 4000)
        self.await_service()
        await_that(is_purged, 'a purge', 60)
