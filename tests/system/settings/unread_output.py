"""Daemons whose standard output and standard error are a pipe that is full or closed."""
import fcntl
import os
import subprocess

from harness import FULMAR, FULMARD, SMALL, await_that, limit, main, run, udp_port
from lone_member import ARCHIVE, LoneMemberTest


class UnreadOutput(LoneMemberTest):
    def full_pipe(self):
        reading, writing = os.pipe()
        self.addCleanup(os.close, reading)
        os.write(writing, b'.' * fcntl.fcntl(writing, fcntl.F_GETPIPE_SZ))
        return writing

    def closed_pipe(self):
        reading, writing = os.pipe()
        os.close(reading)
        return writing

    def start_into(self, pipe, command, stderr=subprocess.STDOUT):
        environment = {key: value for key, value in os.environ.items() if not key.startswith(('AERON_', 'FULMAR_'))}
        daemon = subprocess.Popen(command, stdin=subprocess.DEVNULL, stdout=pipe, stderr=stderr, env=environment)
        os.close(pipe)
        self.addCleanup(daemon.wait)
        self.addCleanup(daemon.kill)
        return daemon

    def assert_works_and_ends(self, daemon, directory):
        """The daemon's driver answers a client, and a signal ends the daemon in order."""
        await_that(lambda: 'heartbeat' in run([FULMAR, 'stat', '--dir', directory]).stdout, 'the driver', 60)
        self.assert_refused(run([FULMAR, 'sub', '--dir', directory, '--channel', 'aeron:ipc?mtu=none']), 1, 'mtu')
        daemon.terminate()
        self.assertEqual(daemon.wait(limit(30)), 0)

    def test_a_member_is_elected(self):
        for make_pipe in (self.full_pipe, self.closed_pipe):
            with self.subTest(make_pipe.__name__):
                directory = f'{self.scratch}/{make_pipe.__name__}'
                member = self.start_into(make_pipe(), self.member_command(id=None, driver_dir=directory, may_found=True))
                await_that(lambda: 'leader is member 0' in run([FULMAR, 'cluster', 'status', '--dir', directory]).stdout,
                           'a leader', 60)
                self.assert_works_and_ends(member, directory)

    def test_a_driver_answers(self):
        driver = self.start_into(self.full_pipe(), [FULMARD, '--dir', self.dir, *SMALL, '--event-log', 'all'])
        self.assert_works_and_ends(driver, self.dir)

    def test_an_archive_answers(self):
        archive = self.start_into(self.full_pipe(), [
            ARCHIVE, '--archive-dir', f'{self.scratch}/archive', '--dir', self.dir, '--driver', 'counters-buffer-length=1m',
            '--control-channel', f'aeron:udp?endpoint=127.0.0.1:{udp_port()}'])
        self.assert_works_and_ends(archive, self.dir)

    def test_standard_error_gets_the_number_of_dropped_lines(self):
        with open(f'{self.scratch}/errors', 'w+', encoding='utf-8') as errors:
            driver = self.start_into(self.full_pipe(), [FULMARD, '--dir', self.dir, *SMALL], stderr=errors)
            self.assert_works_and_ends(driver, self.dir)
            errors.seek(0)
            self.assertRegex(errors.read(), r'fulmard: warning: [1-9]\d* lines were dropped, because standard output')


if __name__ == '__main__':
    main()
