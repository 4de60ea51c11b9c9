"""With a cluster file a replica needs no flags for a halt or for a new version, and released command lines stay as they are."""
import os
import pathlib

from harness import FULMAR, await_that, main, run
from harness.config import write_config
from harness.sequencer_rig import PEER, SequencerTest


class Supervised(SequencerTest):
    def setUp(self):
        super().setUp()
        self.members(idle='sleep')
        self.file = pathlib.Path(self.scratch, 'cluster.toml')
        write_config(self.file, {'name': 'test', 'driver-dir': self.clients.dir, 'members': {0: self.leader.address}})

    def replica(self, name, *args, versions='1,1'):
        return self.start([PEER, 'build', versions, '--cluster', self.file, '--replica', name, *args])

    def live(self, name, *args, **options):
        replica = self.replica(name, *args, **options)
        replica.await_line('live at index', 30)
        return replica

    def do(self, *words):
        done = run([FULMAR, 'sequencer', *words, '--dir', self.leader.driver_dir, '--timeout', 60], 90)
        self.assertEqual(done.returncode, 0, done.output())

    def await_words(self, process, words):
        await_that(lambda: words in process.stderr, words, 30, process)

    def test_a_halted_replica_gives_its_supervisor_nothing_to_restart(self):
        folder = ['--snapshots', os.path.join(self.scratch, 'a')]
        staying, ending = self.live('a', *folder), self.live('b', '--halt-status', 3)
        released = self.peer('count', '--replica', 'c')
        released.await_line('live at index', 30)
        self.do('halt', 'counter')
        self.assertEqual((ending.wait(), released.wait()), (3, 1))
        self.await_words(staying, 'does nothing until it is stopped')
        self.assertTrue(self.source('counter')['halted'])

        # It has let go of its folder and its name.
        successor = self.live('a', *folder)
        self.assertFalse(self.source('counter')['halted'])
        self.do('retire', 'counter', '--give-up')
        self.await_words(successor, 'does nothing until it is stopped')
        self.clients.stop()
        for replica in (staying, successor):
            self.assertIsNone(replica.child.poll())
            self.assertEqual(replica.stop(), 0)

    def test_a_new_version_number_waits_before_the_first_switch_too(self):
        self.live('a')
        self.live('beside', '--no-await-switch', versions='2,2').stop()
        self.live('canary', '--canary', versions='2,2').stop()
        new = self.replica('b', versions='2,2')
        self.await_words(new, 'waits for `fulmar sequencer switch counter --to 2')
        self.do('switch', 'counter', '--to', 2)
        new.await_line('live at index', 30)


if __name__ == '__main__':
    main()
