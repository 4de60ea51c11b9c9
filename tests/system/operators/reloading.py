"""SIGHUP gives running daemons other logins, roles and keys, and ends none of them."""
import json
import os
import signal

from harness import FULMAR, await_that, main, run, udp_port
from harness.archive_rig import ARCHIVE, SMALL
from harness.cluster import REFUSED, TERM
from harness.config import write_secret
from harness.sequencer_rig import SequencerTest

LOGINS = 'operator secret\ntrader secret\n'


def hang_up(process, answer='reloaded clients'):
    """Returns when the process has printed `answer` once more."""
    before = (process.stdout + process.stderr).count(answer)
    process.child.send_signal(signal.SIGHUP)
    await_that(lambda: (process.stdout + process.stderr).count(answer) > before, answer, 30, process)


class Reloading(SequencerTest):
    def write(self, name, text):
        return write_secret(os.path.join(self.scratch, name), text)

    def as_(self, name):
        return ['--credentials-file', self.login(name)]

    def troubles(self, driver_dir):
        return run([FULMAR, 'top', '--once', '--json', '--dir', driver_dir]).stdout

    def test_a_member_takes_new_logins_roles_and_applications(self):
        self.members_with_operator(sequencer={'enabled': True, 'applications': ['other']})
        self.assert_refused(self.control('status', *self.as_('second')), 1, 'not accepted')
        self.assert_refused(self.halt('nobody', *self.as_('trader')), 1, 'only the `admins`')

        self.write('credentials', LOGINS + 'second secret\n')
        self.cluster.configure(self.leader, admins=['trader'], idle='sleep', **{'backup-clients': ['second']},
                               sequencer={'enabled': True, 'applications': ['other', 'counter']})
        hang_up(self.leader.process)
        self.assertIn('these changed settings need a restart: idle\n', self.leader.process.stdout)
        self.peer('count', *self.as_('second'))
        self.assertEqual(self.peer('ask', '--count', 10, *self.as_('trader')).wait(), 0)
        backup = run([FULMAR, 'backup', 'run', f'{self.scratch}/saved', '--once', '--dir', self.clients.dir,
                      '--members', self.cluster.ingress(), *self.as_('second')])
        self.assertEqual(backup.returncode, 0, backup.output())
        self.assert_refused(self.halt('counter', *self.as_('operator')), 1, 'only the `admins`')
        self.assert_done(self.halt('counter', *self.as_('trader')))

    def test_a_removed_login_loses_its_session_and_its_ticket(self):
        self.members_with_operator(**{'backup-clients': ['trader']})
        replica = self.peer('count', *self.as_('operator'))
        gateway = self.peer('ask', '--count', 0, '--window', 1, *self.as_('trader'))
        backup = self.start([FULMAR, 'backup', 'run', f'{self.scratch}/saved', '--dir', self.clients.dir,
                             '--members', self.cluster.ingress(), '--piece-interval', 0.1, *self.as_('trader')])
        await_that(lambda: (self.source('counter') or {}).get('sequence'), 'answers', 30, gateway)
        await_that(lambda: os.path.exists(f'{self.scratch}/saved') and any(
            name.endswith('.piece') for name in os.listdir(f'{self.scratch}/saved')), 'a piece', 30, backup)
        for process in (backup, self.clients):
            process.child.send_signal(signal.SIGHUP)

        self.write('credentials', 'operator secret\n')
        self.cluster.configure(self.leader, **{'backup-clients': []})
        hang_up(self.leader.process)
        self.assertEqual(gateway.wait(), 1, gateway.output())
        self.assertRegex(gateway.stderr, 'its login is no longer in|not accepted')
        await_that(lambda: 'not accepted' in backup.stdout + backup.stderr, "the backup's refusal", 30)
        self.assertEqual(self.peer('ask', '--name', 'next', '--count', 10, '--gateways', 2, *self.as_('operator')).wait(), 0)
        self.assertEqual((replica.poll(), self.clients.poll()), (None, None))

    def test_a_bad_file_changes_nothing_and_raises_an_alarm(self):
        key = self.write('key', '1' * 64)
        self.members_with_operator(**{'key-file': key})
        config = f'{self.cluster.dir}/node0.toml'
        with open(config, encoding='ascii') as file:
            settings = file.read()
        without_logins = ''.join(line for line in settings.splitlines(True) if not line.startswith(('admins', 'cred')))
        sound = {'credentials': LOGINS, 'key': '1' * 64, config: settings}
        for name, text, words in (('credentials', '', 'names no client'), ('credentials', 'lonely\n', 'line 1'),
                                  ('credentials', 'second secret\n', "no line accepts the admin 'operator'"),
                                  ('key', 'abc', '64 hexadecimal digits'), (config, 'admins = [', 'node0.toml'),
                                  (config, without_logins, 'only by a restart'),
                                  (config, settings.replace('key-file', '# key-file'), 'key-file can be removed only')):
            with self.subTest(words):
                self.write('credentials', LOGINS + 'second secret\n')
                self.write(name, text)
                hang_up(self.leader.process, 'nothing is reloaded')
                self.assertIn(words, self.leader.process.stderr.splitlines()[-1])
                self.write(name, sound[name])
        self.assert_refused(self.control('status', *self.as_('second')), 1, 'not accepted')
        self.assert_done(self.control('status', *self.as_('trader')))
        self.assertIn('reload_failed', json.dumps(self.leader.status()))
        hang_up(self.leader.process)
        self.assertNotIn('reload_failed', json.dumps(self.leader.status()))

    def test_the_key_changes_under_load_without_an_election(self):
        old, new = '1' * 64, '2' * 64
        key = self.write('key', old)
        self.members(3, **{'key-file': key, 'election-timeout': '3s'})
        members = self.cluster.members
        self.peer('count')
        gateway = self.peer('ask', '--count', 0, '--window', 2)

        def await_answers():
            before = (self.source('counter') or {}).get('sequence', 0)
            await_that(lambda: (self.source('counter') or {}).get('sequence', 0) > before + 20, 'answers', 30, gateway)
            await_that(lambda: not any(member.status()['differences'] for member in members), 'all sessions', 30)

        await_answers()
        before = [(member.counter(TERM), member.counter(REFUSED)) for member in members]
        for keys in ((old, new), (new, old), (new,)):
            self.write('key', '\n'.join(keys))
            for member in members:
                hang_up(member.process)
                await_answers()
        self.assertEqual([(member.counter(TERM), member.counter(REFUSED)) for member in members], before)
        self.assertEqual(gateway.stop(), 0, gateway.output())  # It has checked each answer.

        follower = next(member for member in members if member is not self.leader)
        self.write('key', old)
        hang_up(follower.process)
        await_that(lambda: 'the same key' in str(follower.status()['differences']), 'the end of the former key', 30)

    def test_an_archive_takes_new_logins(self):
        logins = self.write('credentials', LOGINS)
        driver_dir = f'{self.scratch}/archive-driver'
        archive = self.start([ARCHIVE, '--dir', driver_dir, '--archive-dir', f'{self.scratch}/archive', *SMALL,
                              '--control-channel', f'aeron:udp?endpoint=localhost:{udp_port()}', '--credentials-file', logins])
        archive.await_line('ready in')

        def verb(name, *args):
            return self.start([FULMAR, 'archive', *args, '--dir', driver_dir, *self.as_(name)])

        recorder = verb('trader', 'record', 'aeron:ipc', 1001)
        self.start([FULMAR, 'pub', '--dir', driver_dir, '--channel', 'aeron:ipc', '--message', 'kept'])
        await_that(lambda: 'aeron:ipc' in run([FULMAR, 'archive', 'list', '--dir', driver_dir, *self.as_('trader')]).stdout,
                   'a recording', 30, recorder)
        self.write('credentials', '')
        hang_up(archive, 'nothing is reloaded')
        self.assertEqual(verb('trader', 'list').wait(), 0)
        self.assertIn('reload_failed', self.troubles(driver_dir))

        self.write('credentials', 'second secret\n')
        hang_up(archive, 'reloaded the logins')
        self.assertEqual((verb('second', 'list').wait(), verb('trader', 'list').wait()), (0, 1))
        await_that(lambda: 'its login was removed' in archive.stderr, "the end of the recorder's session", 30, archive)
        self.assertNotIn('reload_failed', self.troubles(driver_dir))


if __name__ == '__main__':
    main()
