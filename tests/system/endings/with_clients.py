"""Each daemon is stopped while clients are connected that have sent it messages of several fragments, and must end with
status 0. scripts/test also runs this with daemons that have the address sanitizer."""
import json
import os
import signal
import subprocess
import sys
import unittest

from harness import FULMAR, REPORTS, Process, await_that, main, run, udp_port
from harness.archive_rig import ArchiveTest
from harness.cluster import Cluster
from harness.driver_files import Cnc
from harness.network import Loopback

LONG = 'x' * 7000  # five frames
SUBSCRIBER_POSITION = 4  # the counter's type
ARCHIVE_CONTROL, INGRESS = 10, 101  # stream ids
SETTINGS = {'log-term-length': '64k', 'segment-length': '64k', 'snapshot-interval': '0', 'idle': 'sleep',
            'heartbeat-interval': '100ms'}


class WithClients(ArchiveTest):
    def setUp(self):
        super().setUp()
        self.clients = self.driver(directory=f'{self.dir}-clients')

    def send_long(self, daemon_dir, channel, stream):
        """Connects a client that sends one long message and stays. Returns when the daemon has read the message."""
        def readers():
            return {index for index, kind, position, label in Cnc(daemon_dir).counters()
                    if kind == SUBSCRIBER_POSITION and f' {stream} aeron:' in label and position > len(LONG)}
        before = readers()
        own_dir = daemon_dir if channel == 'aeron:ipc' else self.clients.dir
        client = self.start([FULMAR, 'pub', '--dir', own_dir, '--channel', channel, '--stream', stream, '--timeout', 60],
                            stdin=subprocess.PIPE)
        client.send(f'{LONG}\n')
        await_that(lambda: readers() - before, f'a long message is read from {channel}', 60, client)

    def send_long_to(self, member):
        self.send_long(member.driver_dir, f'aeron:udp?endpoint={member.address}', INGRESS)

    def assert_ends(self, daemon):
        self.assertIsNone(daemon.poll(), daemon.output())
        self.assertEqual(daemon.stop(60), 0, daemon.output())

    def cluster(self, members, **settings):
        cluster = Cluster(Loopback(), members=members, settings={**SETTINGS, **settings})
        self.addCleanup(cluster.close)
        cluster.start_all()
        cluster.leader(seconds=60)
        return cluster

    def put(self, cluster, key):
        client = run([FULMAR, 'cluster', 'put', key, LONG, '--dir', self.clients.dir, '--members', cluster.ingress(),
                      '--timeout', 60], 90)
        self.assertEqual(client.returncode, 0, client.output())

    def test_driver(self):
        driver = self.driver()
        for channel in ('aeron:ipc', f'aeron:udp?endpoint=localhost:{udp_port()}'):
            self.start([FULMAR, 'sub', '--dir', driver.dir, '--channel', channel, '--stream', 1001])
            self.send_long(driver.dir, channel, 1001)
        self.assert_ends(driver)
        self.assertFalse(os.path.exists(f'{driver.dir}/bells'), 'no pipe blocks a program that copies the directory')

    def test_driver_delivers_what_it_has_accepted_or_fails(self):
        channel = f'aeron:udp?endpoint=localhost:{udp_port()}|term-length=1m'
        for stream, is_read in (1, True), (2, False):
            driver = self.driver(directory=f'{self.dir}-{stream}')
            reader = self.start([FULMAR, 'sub', '--dir', self.clients.dir, '--channel', channel + '|rcv-wnd=16k',
                                 '--stream', stream])
            writer = self.start([FULMAR, 'pub', '--dir', driver.dir, '--channel', channel, '--stream', stream],
                                stdin=subprocess.PIPE)
            writer.send('first\n')
            reader.await_line('first')
            reader.child.send_signal(signal.SIGSTOP)
            writer.send(f'{LONG}\n' * 30 + 'last\n')
            writer.child.stdin.close()
            self.assertEqual(writer.wait(), 0, writer.output())
            driver.child.send_signal(signal.SIGTERM)
            if is_read:
                reader.child.send_signal(signal.SIGCONT)
                reader.await_line('last')
            self.assertEqual(driver.wait(60), 0 if is_read else 1, driver.output())
            self.assertEqual('no receiver has confirmed' in driver.stderr, not is_read)

    def test_archive(self):
        archive = self.archive()
        self.verb('record', 'aeron:ipc', 1001, '--detach')
        self.send_long(self.dir, 'aeron:ipc', 1001)
        self.send_long(self.dir, archive.channel, ARCHIVE_CONTROL)
        self.assert_ends(archive)

    def test_member_of_a_cluster(self):
        cluster = self.cluster(1)
        member = cluster.members[0]
        self.put(cluster, 'key')
        self.send_long_to(member)
        self.send_long(member.driver_dir, 'aeron:ipc', INGRESS)
        self.assert_ends(member.process)

    def test_member_of_a_sequencer(self):
        cluster = self.cluster(1, services=[], sequencer={'enabled': True})
        member = cluster.members[0]
        self.send_long_to(member)
        self.assert_ends(member.process)

    def test_member_that_installs_a_snapshot(self):
        cluster = self.cluster(3)
        self.put(cluster, 'first')
        late = next(member for member in cluster.members if member is not cluster.leader())
        others = [member for member in cluster.members if member is not late]
        self.assert_ends(late.process)
        for number in range(12):  # more than a segment
            self.put(cluster, f'key{number}')
        asked = run([FULMAR, 'cluster', 'snapshot', '--dir', cluster.leader().driver_dir], 60)
        self.assertEqual(asked.returncode, 0, asked.output())
        await_that(lambda: all(member.status()['log_begin'] > 0 for member in others), 'the others purge their logs', 60)
        for member in others:
            self.assert_ends(member.process)

        # The late member gets its client before anybody can send it a snapshot.
        cluster.start(late)
        self.send_long_to(late)
        for member in others:
            cluster.start(member)
        cluster.leader(seconds=60)
        cluster.await_caught_up(late, 60)

        def has_installed():
            status = run([FULMAR, 'cluster', 'status', '--json', '--dir', late.driver_dir])
            return status.returncode == 0 and json.loads(status.stdout)['log_begin'] > 0
        await_that(has_installed, 'the late member installs the snapshot', 60, late.process)
        self.send_long_to(late)
        for member in cluster.members:
            self.assert_ends(member.process)


class Harness(unittest.TestCase):
    """The harness notices a crash even if the test does not look at the exit status."""

    def report_after_stop(self, at_sigterm):
        program = (f'import os, resource, signal; resource.setrlimit(resource.RLIMIT_CORE, (0, 0)); '
                   f'signal.signal(signal.SIGTERM, {at_sigterm}); print("ready", flush=True); signal.pause()')
        with Process([sys.executable, '-c', program]) as process:
            process.await_line('ready')
            process.stop()
        return REPORTS.take()

    def test_a_signal_that_the_test_did_not_send_is_reported(self):
        self.assertIn('died of SIGSEGV', self.report_after_stop('lambda *_: os.kill(os.getpid(), signal.SIGSEGV)'))

    def test_the_signal_that_the_test_sent_is_not(self):
        self.assertEqual(self.report_after_stop('signal.SIG_DFL'), '')


if __name__ == '__main__':
    main()
