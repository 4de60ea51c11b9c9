"""A member's directory with the rules and records of level 4 opens whole, and so do those of levels 5 to 7."""
import os
import pathlib
import tarfile

from harness import FULMAR, await_that, main, run
from harness.book_rig import BookTest

SAMPLE = pathlib.Path(__file__).resolve().parents[2] / 'golden/rules/repairs.tar.xz'
INBOX_SAMPLE = SAMPLE.with_name('inbox.tar.xz')
LIMITS_SAMPLE = SAMPLE.with_name('limits.tar.xz')
HALTS_SAMPLE = SAMPLE.with_name('halts.tar.xz')


class Stored(BookTest):
    def test_the_stored_sample(self):
        with tarfile.open(SAMPLE) as sample:
            self.members(fill=sample.extractall)
        self.assertEqual(self.leader.status()['level'], 6)
        self.live('later', version=2)
        self.assertEqual(self.gateway('later').ask('state'), 'position 9 timers 0 drift 0')
        exported = run([FULMAR, 'sequencer', 'log', '--member-dir', self.leader.dir, '--source', 'book']).stdout
        for text in ('skips timer 7', 'keeps its answers', 'parked', 'goes back from version 3 to 2', 'user:'):
            self.assertIn(text, exported)


class StoredInbox(BookTest):
    def send(self, request):
        sent = run([FULMAR, 'send', *self.place(), '--to', 'book', request], 60)
        self.assertEqual(sent.returncode, 0, sent.output())
        return sent.stdout

    def test_the_stored_sample(self):
        with tarfile.open(INBOX_SAMPLE) as sample:
            self.members(fill=sample.extractall)
        self.live('later')
        self.assertEqual((self.send(4), self.leader.status()['level']), ('position 7\n', 6))
        self.assertIn('rises to 5', run([FULMAR, 'cluster', 'log', self.leader.dir]).stdout)


class StoredLimits(BookTest):
    def send(self):
        return run([FULMAR, 'send', *self.place(), '--to', 'book', 1], 60)

    def limit(self, *words):
        return run([FULMAR, 'sequencer', 'limit', *words, '--dir', self.leader.driver_dir])

    def write_sample(self):
        """Is run by name, as tests/golden/README.md says."""
        self.members()
        self.live('a')
        self.assertEqual(self.send().stdout, 'position 1\n')
        self.do('limit', 'send', '--rate', 0)
        self.assertIn('shut this gateway out', self.send().output())
        self.assertEqual(run([FULMAR, 'cluster', 'snapshot', '--dir', self.leader.driver_dir]).returncode, 0)
        await_that(lambda: self.leader.status()['snapshot'] > 0, "the member's snapshot", 30)
        self.do('limit', 'send', '--rate', 50, '--to', 'book')
        self.leader.kill()
        with tarfile.open(LIMITS_SAMPLE, 'w:xz') as sample:
            sample.add(self.leader.dir, os.path.basename(self.leader.dir))

    def test_the_stored_sample(self):
        with tarfile.open(LIMITS_SAMPLE) as sample:
            self.members(fill=sample.extractall)
        self.live('later')
        self.assertEqual(self.send().stdout, 'position 2\n')
        status = run([FULMAR, 'status', '--dir', self.leader.driver_dir])
        self.assertIn("limited 'send' to 50 messages a second", status.stdout)
        self.do('limit', 'send', '--remove', '--to', 'book')
        self.assertIn('shut this gateway out', self.send().output())
        for words, code, text in ((['nobody', '--rate', 1], 1, 'no gateway or tenant'),
                                  (['book', '--rate', 1], 1, 'is an application'),
                                  (['send', '--rate', 1, '--to', 'nothing'], 1, 'no application'),
                                  (['send', '--rate', '1.5'], 2, 'whole number'), (['send'], 2, '--rate or --remove')):
            refused = self.limit(*words)
            self.assertEqual(refused.returncode, code, refused.output())
            self.assertIn(text, refused.stderr)
        self.do('limit', 'send', '--remove')
        self.assertEqual(self.send().stdout, 'position 3\n')
        self.assertIn('send may send no messages', run([FULMAR, 'sequencer', 'log', '--member-dir', self.leader.dir]).stdout)


class StoredHalts(BookTest):
    def halt(self, app):
        replica = self.live(app, app=app)
        self.do('halt', app)
        replica.wait()

    def write_sample(self):
        """Is run by name, as tests/golden/README.md says."""
        self.members()
        self.halt('book')
        self.assertEqual(run([FULMAR, 'cluster', 'snapshot', '--dir', self.leader.driver_dir]).returncode, 0)
        await_that(lambda: self.leader.status()['snapshot'] > 0, "the member's snapshot", 30)
        self.halt('other')
        self.leader.kill()
        with tarfile.open(HALTS_SAMPLE, 'w:xz') as sample:
            sample.add(self.leader.dir, os.path.basename(self.leader.dir))

    def test_the_stored_sample(self):
        with tarfile.open(HALTS_SAMPLE) as sample:
            self.members(fill=sample.extractall)
        self.assertEqual([self.source(app)['halted'] for app in ('book', 'other')], [True, True])
        self.do('continue', 'book')
        self.assertEqual([self.source(app)['halted'] for app in ('book', 'other')], [False, True])
        self.live('later')
        self.assertEqual(self.gateway().ask(1), 'position 1')


if __name__ == '__main__':
    main()
