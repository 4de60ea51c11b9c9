"""Paths, secrets and values as people write them, and what a killed member leaves behind."""
import codecs
import contextlib
import fcntl
import os
import shutil
import struct

from harness import FULMAR, await_that, main, run
from harness.driver_files import RawClient
from lone_member import LoneMemberTest

ADD_COUNTER, ON_ERROR = 0x09, 0x0F01


class AsTyped(LoneMemberTest):
    def test_secrets_with_a_hash_a_byte_order_mark_and_a_group(self):
        line = codecs.BOM_UTF8 + b'desk k7#Vq2-x9 # the desk\r\n'
        member = self.member(key_file=self.write('key', codecs.BOM_UTF8 + b'5a' * 32, 0o440),
                             credentials_file=self.write('credentials', line))
        clients = self.driver('--term-buffer-sparse-file', 'true')

        def put(login):
            return run([FULMAR, 'cluster', 'put', 'a', 'b', '--dir', clients.dir, '--members', f'0={self.address}',
                        '--credentials-file', self.write('login', login)]).returncode
        self.assertEqual(put(line), 0)
        self.assertEqual(member.stderr, '')
        self.assertEqual(put(b'desk k7\n'), 1)
        await_that(lambda: "refused a wrong secret of 'desk'" in member.stderr, 'the reason', process=member)

    def test_doubtful_values_start_with_a_warning_each(self):
        member = self.member(id=None, key_file=self.write('key', b'0' * 64),
                             credentials_file=self.write('credentials', b'# nobody yet\n'))
        self.assertEqual(member.stop(), 0)
        for words in ('id is missing', 'all zeros', 'nobody can log in'):
            self.assertRegex(member.stderr, f'fulmar-node: warning: .*{words}')
        self.assertIn('members: no key', member.stdout)

    def test_a_log_mtu_that_the_driver_refuses_is_not_stored(self):
        refused = run(self.member_command(log_mtu=8192, driver_settings='so-sndbuf=4k'))
        self.assertEqual(refused.returncode, 1, refused.output())
        self.assertIn('log-mtu = 8192 does not work here', refused.stderr)
        self.member(log_mtu=4096)

    def in_scratch(self, command):
        return ['env', '-C', self.scratch, f'HOME={self.scratch}/home', os.path.abspath(command[0]), *command[1:]]

    def test_a_tilde_is_the_home_directory(self):
        member = self.start(self.in_scratch(self.member_command(dir='~/data', driver_dir='~/driver')))
        member.await_line('leads', 60)
        self.assertIn('member.vote', os.listdir(f'{self.scratch}/home/data'))
        self.assertNotIn('~', os.listdir(self.scratch))
        self.assertEqual(run(self.in_scratch([FULMAR, 'stat', '--dir=~/driver'])).returncode, 0)
        self.assertEqual(run(self.in_scratch([FULMAR, 'stat']), env={'FULMAR_DIR': '~/driver'}).returncode, 0)

    def test_data_in_a_folder_named_tilde_is_still_used(self):
        os.makedirs(f'{self.scratch}/~/data')
        shown = run(self.in_scratch([*self.member_command(dir='~/data'), '--print-config']))
        self.assertIn('dir = ~/data ', shown.stdout)
        self.assert_one_line(shown, 'warning', './~/data in the working directory')

    def test_a_start_removes_the_directories_of_killed_members(self):
        def killed_member():
            member = self.member(driver_dir=None)
            directory = f'/dev/shm/fulmar-{member.pid}'
            self.addCleanup(shutil.rmtree, directory, ignore_errors=True)
            member.kill()
            return directory
        first = killed_member()
        # A user's directory has such a name, and a driver in another container holds the lock of one.
        chosen, locked = f'/dev/shm/fulmar-{2**31 - 1 - os.getpid()}', f'{first}-1'
        with contextlib.ExitStack() as stack:
            for directory in (chosen, locked):
                stack.callback(shutil.rmtree, directory, ignore_errors=True)
                os.mkdir(directory)
            lock = os.open(locked, os.O_RDONLY)
            stack.callback(os.close, lock)
            fcntl.flock(lock, fcntl.LOCK_EX)
            for directory in (chosen, locked):
                for name in ('cnc.dat', 'history.dat'):
                    os.link(f'{first}/{name}', f'{directory}/{name}')
            killed_member()
            self.assertEqual([os.path.exists(each) for each in (first, chosen, locked)], [False, True, True])

    def test_control_characters_of_a_client_reach_no_terminal(self):
        driver = self.driver('--event-log', 'all')
        text = '\x1b[2J\u009b2J\x07'.encode()
        client = RawClient(driver.dir)

        def command(kind, number, tail):
            client.cnc.command(kind, struct.pack('<qqi', client.id, client.cnc.next_correlation_id(), number) + tail)
        channel = b'aeron:' + text
        command(ADD_COUNTER, 1001, struct.pack('<ii', 0, len(text)) + text)
        command(RawClient.ADD_PUBLICATION, 7, struct.pack('<i', len(channel)) + channel)
        client.cnc.await_event(ON_ERROR)
        outputs = [driver.fulmar(verb).stdout for verb in ('errors', 'history', 'stat')]
        driver.stop()
        for output in [*outputs, driver.stdout]:
            self.assertIn('[2J', output)
            self.assertNotRegex(output, '[\x07\x1b\u009b]')


if __name__ == '__main__':
    main()
