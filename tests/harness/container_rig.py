"""Members whose service runs in a container: the stand-in of tests/container, or Aeron's own with the same service."""
import contextlib
import os
import pathlib
import shutil

from harness import FULMAR, Process, await_that, json_lines, run
from harness.cluster import Cluster
from harness.network import Loopback
from harness.sealing import SEALING


def said(process):
    """Returns its last line, and fails if that names a fault."""
    last = (json_lines(process.stdout) or [{}])[-1]
    assert not last.get('fault') and last.get('is_sound', True), f'{process.args}: {last}'
    return last


class ContainerCluster(Cluster):
    """`command(role, driver's directory, *arguments)` returns the words that start a container or a caller."""

    def __init__(self, command, members=3, ballast=0, **settings):
        super().__init__(Loopback(), members=members, settings={
            'services': ['aeron'], 'log-term-length': '128k', 'segment-length': '128k', 'serve-backups': True, **settings})
        self.command, self.ballast = command, ballast
        self.containers = {}
        self.caller = None
        self._others = contextlib.ExitStack()
        self.driver = self._others.enter_context(SEALING.driver('gateway', f'{self.driver_dirs}/caller', '--port', 'udp'))

    def close(self):
        self._others.close()
        super().close()

    def folder(self, member):
        folder = pathlib.Path(self.dir, f'container{member.id}')
        folder.mkdir(exist_ok=True)
        return folder

    def start_container(self, member):
        # Aeron's container would take the mark file of a killed one for alive.
        shutil.rmtree(self.folder(member) / 'marks', ignore_errors=True)
        words = self.command('container', member.driver_dir, self.folder(member), self.ballast)
        self.containers[member] = self._others.enter_context(Process(words))
        return self.containers[member]

    def start_pairs(self, *members, **settings):
        for member in members or self.members:
            self.start(member, **settings)
            self.start_container(member)

    def kill_pairs(self, *members):
        for member in members or self.members:
            member.kill()
            self.containers[member].kill()
            said(self.containers[member])

    def await_answers(self, more=50, seconds=40):
        if self.caller is None or self.caller.poll() is not None:
            self.caller = self._others.enter_context(Process(self.command('caller', self.driver.dir, self.ingress())))
        wanted = said(self.caller).get('answered', 0) + more
        await_that(lambda: said(self.caller).get('answered', 0) >= wanted, f'{more} more answers', seconds, self.caller)

    def await_whole(self):
        for member in self.members:
            await_that(lambda: member.status()['failures_bearable'] == len(self.members) // 2, 'all containers', 40)

    def fulmar(self, member, *words):
        return run([FULMAR, *words, '--dir', member.driver_dir], 90)

    def snapshot(self):
        leader = self.leader()
        before = leader.status()['commit']
        taken = self.fulmar(leader, 'cluster', 'snapshot', '--wait')
        assert taken.returncode == 0 and leader.status()['snapshot'] > before, taken.output()
        for member in self.members:
            await_that(lambda: not member.is_up() or member.status()['snapshot'] > before, 'the snapshot', 60)

    def settle(self):
        """Stops the caller. Returns the state when all containers have it, and no timer or message is owed."""
        if self.caller is not None:
            self.caller.kill()

        def agreed():
            first, *others = (said(self.containers[member]) for member in self.members)
            is_settled = first.get('requests') and first['timers'] == 0 and first['messages'] == first['requests']
            return is_settled and all(each == first for each in others) and first
        return await_that(agreed, 'equal states', 60)

    def leave_behind(self, member):
        """Kills a member, and has the others purge the log that it lacks. Returns a position beyond its own."""
        self.kill_pairs(member)
        end = self.leader().status()['log_end']

        def is_purged():
            self.await_answers(300)
            self.snapshot()
            return all(other.status()['log_begin'] > end for other in self.members if other is not member)
        await_that(is_purged, 'a purge', 120)
        return end

    def install(self, member):
        end = self.leave_behind(member)
        self.start(member)
        await_that(lambda: member.status()['snapshot'] > end, 'the installed snapshot', 60)
        self.start_container(member)

    def restore(self):
        """Replaces all directories with those of a backup, in which the caller has a session."""
        saved = os.path.join(self.dir, 'saved')
        copied = run([FULMAR, 'backup', 'run', saved, '--once', '--members', self.ingress()], 90,
                     env=SEALING.environment('operator'))
        assert copied.returncode == 0, copied.output()
        self.kill_pairs()
        self.caller.kill()
        for member in self.members:
            shutil.rmtree(member.dir)
        self.restore_from(saved)
        self.start_pairs()

    def restore_from(self, saved):
        restored = run([FULMAR, 'backup', 'restore', saved, '--to', 'end',
                        *(f'--member={member.id}={member.dir}' for member in self.members)], 90)
        assert restored.returncode == 0, restored.output()
        assert 'services = ["aeron"], time-unit = "ms"' in restored.stdout, restored.output()

    def live_through(self, rounds):
        """Killed leaders, transfers, an install, a restart of all, and a restore. Returns the last state."""
        self.start_pairs()
        self.await_answers()
        for _ in range(rounds):
            self.await_whole()
            killed = self.leader()
            self.kill_pairs(killed)
            self.await_answers()
            self.start_pairs(killed)
            self.await_whole()
            self.order(self.leader(), 'transfer', killed)
            self.await_answers()
        self.install(self.members[self.leader().id - 1])
        self.await_whole()
        self.kill_pairs()
        self.start_pairs()
        self.await_answers()
        requests = self.settle()['requests']
        assert requests >= said(self.caller)['answered'], 'an answered request is lost'
        self.await_answers()
        self.restore()
        await_that(lambda: (state := self.settle())['requests'] > requests and state['sessions'] == 0,
                   'the end of the restored sessions')
        self.await_answers()
        return self.settle()
