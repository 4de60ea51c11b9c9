"""Replicas begin from the members' snapshots, from their folders, or empty where the log says."""
import glob
import json
import os
import re
import signal

from harness import FULMAR, SystemTest, await_that, main, run
from harness.cluster import Cluster
from harness.network import Loopback

PEER = os.environ['STATE_PEER']
RESTART_STATUS = 75


def damage(path):
    with open(path, 'r+b') as file:
        file.seek(os.path.getsize(path) // 2)
        file.write(b'damaged')


class Replicas(SystemTest):
    def member(self, sequencer=None, **settings):
        # A test stops a standby for a while.
        self.clients = self.driver('--client-liveness-timeout', '300s', '--publication-unblock-timeout', '400s')
        self.cluster = Cluster(Loopback(), members=1, settings={
            'services': [], 'idle': 'sleep', 'log-term-length': '256k', 'segment-length': '256k',
            'sequencer': {'enabled': True, **(sequencer or {})}, **settings})
        self.addCleanup(self.cluster.close)
        self.cluster.start_all()
        self.leader = self.cluster.leader()
        self.folder = os.path.join(self.scratch, 'snapshots')

    def peer(self, *args):
        return self.start([PEER, *args, '--dir', self.dir, '--members', self.cluster.ingress()])

    def live(self, *args):
        process = self.peer(*args)
        process.await_line('live', 30)
        return process

    def replica(self, *args, size=1):
        return self.live('replica', 'tally', size, '--replica', 'a', *args)

    def unregistered_observer(self):
        """It has no claim, so a purge that is still due may end it. It is then started again."""
        for _ in range(3):
            process = self.peer('observe', '--names', 'x', '--registers', 0, '--oldest', 1)
            await_that(lambda: 'live' in process.stdout or process.child.poll() is not None, 'the observer is live or ends', 30)
            if 'live' in process.stdout:
                return process
            self.assertEqual(process.wait(), 1, process.output())
            self.assertIn('no member has the log from position', process.stderr)
        self.fail('the log is purged again and again')

    def send(self, count=1, length=8):
        """Returns how many messages the application has had."""
        sender = self.peer('send', '--count', count, '--length', length)
        self.assertEqual(sender.wait(), 0, sender.output())
        result = json.loads(sender.stdout.splitlines()[-1])
        self.assertEqual(result['answered'], count, result)
        return result['last']

    def command(self, *args):
        done = run([FULMAR, *args, '--dir', self.leader.driver_dir])
        self.assertEqual(done.returncode, 0, done.output())

    def kept(self):
        """The member's files of applications' snapshots, by index."""
        paths = glob.glob(f'{self.leader.dir}/**/application-*.snapshot', recursive=True)
        return {int(re.search(r'(\d+)\.snapshot$', path)[1]): path for path in paths}

    def snapshot(self, name='tally'):
        self.command('sequencer', 'snapshot', name)
        return max(self.kept())

    def stored(self):
        return sorted(glob.glob(f'{self.folder}/snapshot-*[0-9a-f]'))

    def purge(self, beyond):
        for _ in range(40):
            self.send(1000, 1000)
            if self.leader.status()['log_begin'] > beyond:
                return
        self.fail(f'nothing is purged: {self.leader.output()}')

    def test_state_outlives_all_replicas_and_the_log(self):
        # Gateways wait at the limit while the leader asks the stopped standby for a snapshot.
        self.member({'log-max': '1m', 'away-max': '60s'})
        replica = self.replica(size=0)
        standby = self.live('replica', 'tally', 0, '--replica', 'b', '--standby')
        standby.child.send_signal(signal.SIGSTOP)
        self.purge(beyond=512 << 10)
        standby.child.send_signal(signal.SIGCONT)
        self.assertEqual(standby.wait(), RESTART_STATUS, standby.output())
        count = self.send()
        replica.kill()
        self.assertIn('from member 0', self.replica(size=0).await_line('began with'))
        self.assertEqual(self.send(), count + 1)

        # Applications that join late are told only what follows their first index, at every start.
        self.assertIn('an empty state', self.live('replica', 'late', 0, '--standby', '--start', 'now').await_line('began'))
        self.send(3)
        self.assert_refused(self.peer('replica', 'new', 0), 1, 'would miss the messages up to index', '--start now')
        self.assert_refused(self.peer('observe', '--names', 'x', '--registers', 0), 1, 'would miss the messages up to index')
        observer = self.live('observe', '--names', 'late,oldest', '--oldest', 1)
        self.assertRegex(observer.stdout, r'^late 3 .*\noldest [1-9]\d+ an empty state')
        self.assertIn('an empty state after index', self.unregistered_observer().stdout)

    def test_a_damaged_or_withdrawn_snapshot_gives_way_to_the_one_before(self):
        self.member()
        replica = self.replica('--snapshots', self.folder)
        self.assert_refused(self.peer('replica', 'other', 0, '--snapshots', self.folder), 1, 'another replica keeps')
        indexes = []
        for _ in range(3):
            self.send(5)
            indexes.append(self.snapshot())
        self.send(5)
        self.assertEqual(replica.stop(), 0)
        self.assert_refused(self.peer('replica', 'other', 0, '--snapshots', self.folder), 1, 'belongs to another program')

        damage(self.stored()[-1])
        replica = self.replica('--snapshots', self.folder)
        self.assertIn(f'index {indexes[2]} in its folder', replica.await_line('began with'))
        self.assert_one_line(replica, 'is not used', 'damaged')
        self.command('sequencer', 'snapshot', 'tally', '--drop', indexes[2])
        replica.kill()
        damage(self.kept()[indexes[1]])
        replica = self.replica('--snapshots', self.folder)
        self.assertIn('has withdrawn', replica.stderr)
        self.assertIn('the copy of member 0 is damaged', replica.stderr)
        self.assertEqual(self.send(), 21)

    def test_a_stub_fails_one_snapshot_and_a_retired_name_begins_empty(self):
        self.member()
        replica = self.replica(size='stub')
        self.send(5)
        failed = run([FULMAR, 'sequencer', 'snapshot', 'tally', '--dir', self.leader.driver_dir])
        self.assertIn('stubs', failed.stderr)
        self.assertEqual((failed.returncode, self.kept(), self.send()), (1, {}, 6))
        replica.kill()
        replica = self.replica('--snapshots', self.folder)
        self.snapshot()
        replica.kill()
        replica = self.replica('--from-start', '--halt-status', 3)
        standby = self.live('replica', 'tally', 1, '--replica', 'b', '--standby', '--halt-status', 4)
        self.assertEqual(self.send(), 7)
        self.assertNotIn('began with', replica.stdout)
        self.command('sequencer', 'retire', 'tally', '--give-up')
        self.assertEqual((replica.wait(), standby.wait()), (3, 4))
        self.assertIn('has retired it', standby.stderr)
        self.assertIn('has retired it', replica.stderr)
        replica = self.replica('--snapshots', self.folder)
        self.assertIn('before the application was retired', replica.stderr)
        self.assertEqual(self.send(), 1)

    def test_a_follower_in_a_loop_of_its_own_checks_its_snapshots(self):
        self.member()
        self.replica()
        self.live('observe', '--names', 'one,forgetful')
        self.send(5)
        self.command('sequencer', 'snapshot', 'one')
        failed = run([FULMAR, 'sequencer', 'snapshot', 'forgetful', '--dir', self.leader.driver_dir])
        self.assertIn('forgets a part of the state', failed.stderr)


if __name__ == '__main__':
    main()
