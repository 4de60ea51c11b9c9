"""A replica under a supervisor needs no flags for a halt, a retirement or a new version."""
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

    def test_a_restart_undoes_neither_a_halt_nor_a_retirement(self):
        folder = ['--snapshots', os.path.join(self.scratch, 'a')]
        halted = self.live('a', *folder), self.live('b', '--halt-status', 3)
        self.do('halt', 'counter')
        self.assertEqual([each.wait() for each in halted], [1, 3])
        successor = self.replica('a', *folder)
        self.await_words(successor, 'fulmar sequencer continue counter')
        self.assertTrue(self.source('counter')['halted'])

        self.do('continue', 'counter')
        successor.await_line('live at index', 30)
        self.assertFalse(self.source('counter')['halted'])
        self.do('retire', 'counter', '--give-up')
        self.await_words(successor, 'does nothing until it is stopped')
        self.clients.stop()
        self.assertIsNone(successor.child.poll())
        self.assertEqual(successor.stop(), 0)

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
