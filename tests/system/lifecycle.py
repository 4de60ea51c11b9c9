"""fulmard starts, says so, ends, and leaves nothing; directories in use, stale, or of another kind."""
import os
import signal

from harness import FULMAR, FULMARD, Driver, SystemTest, await_that, main, run
from harness.driver_files import Cnc


class Lifecycle(SystemTest):
    def test_start_and_sigterm(self):
        driver = self.driver('--port', 'udp')
        self.assertGreater(Cnc(driver.dir).heartbeat_ms(), 0)
        status = driver.fulmar('stat')
        self.assertEqual(status.returncode, 0, status.output())
        self.assertIn(f'pid {driver.pid}', status.stdout)
        self.assertEqual(driver.stop(), 0, driver.output())
        self.assertEqual(driver.stderr, '')
        self.assertIn('ended: signal', driver.stdout)
        # What is left says good-bye, so that clients need not wait for a time-out.
        self.assertEqual(Cnc(driver.dir).heartbeat_ms(), -1)

    def test_clients_elsewhere_open_the_logs_of_a_relative_directory(self):
        driver = self.driver(directory='near', prefix=('env', '-C', self.scratch))
        driver.dir = os.path.join(self.scratch, 'near')
        sub = self.start([FULMAR, 'sub', '--dir', driver.dir, '--channel', 'aeron:ipc', '--count', '1'])
        pub = driver.fulmar('pub', '--channel', 'aeron:ipc', '--message', 'found')
        self.assertEqual(pub.returncode, 0, pub.output())
        self.assertEqual(sub.wait(), 0, sub.output())
        self.assertIn('found', sub.stdout)

    def test_pub_fails_at_an_input_that_it_cannot_read(self):
        driver = self.driver()
        self.start([FULMAR, 'sub', '--dir', driver.dir, '--channel', 'aeron:ipc'])
        for feed, words in ('</', 'after 0 lines: Is a directory'), ('< <(seq 2; head -c 20M /dev/zero)', 'after 2 lines'):
            pub = run(['bash', '-c', f'exec "$@" {feed}', 'bash', FULMAR, 'pub', '--dir', driver.dir, '--channel', 'aeron:ipc'])
            self.assert_refused(pub, 1, words)

    def test_sigint_ends_it_too(self):
        driver = self.driver()
        driver.child.send_signal(signal.SIGINT)
        self.assertEqual(driver.wait(), 0, driver.output())

    def test_delete_on_shutdown_leaves_nothing(self):
        logs = os.path.join(self.scratch, 'logs')
        driver = self.driver('--dir-delete-on-shutdown', 'true', '--log-dir', logs)
        self.start([FULMAR, 'sub', '--dir', driver.dir, '--channel', 'aeron:ipc'])
        await_that(lambda: [c for c in Cnc(driver.dir).counters() if c[1] == 11], 'a client')
        self.assertEqual(driver.stop(), 0, driver.output())
        self.assertEqual(os.listdir(self.scratch), ['logs'])
        self.assertEqual(os.listdir(logs), [], 'a directory that others may share stays, and is empty')

    def test_second_driver_is_refused(self):
        driver = self.driver()
        second = Driver(self.dir, ready=False)
        self.assert_refused(second, 1, self.dir, 'active', '--dir')
        self.assertEqual(driver.fulmar('stat').returncode, 0)
        self.assertIsNone(driver.poll())

    def test_directory_of_something_else_is_left_alone(self):
        os.mkdir(self.dir)
        precious = os.path.join(self.dir, 'precious.txt')
        with open(precious, 'w', encoding='ascii') as file:
            file.write('kept')
        driver = self.driver()
        driver.stop()
        self.assertTrue(os.path.exists(precious))

    def test_a_client_may_end_it_only_when_allowed(self):
        driver = self.driver()
        cnc = Cnc(driver.dir)
        cnc.command(0x0E, bytes(16) + bytes(4))
        await_that(cnc.is_consumed, 'the command is read')
        self.assertEqual(driver.fulmar('stat').returncode, 0)
        self.assertIsNone(driver.poll())
        driver.stop()
        willing = self.driver('--termination-validator', 'allow', directory=self.dir + '2')
        Cnc(willing.dir).command(0x0E, bytes(16) + bytes(4))
        self.assertEqual(willing.wait(), 0, willing.output())
        self.assertIn('a client asked for it', willing.stdout)

    def test_version_and_help(self):
        for program in (FULMARD, FULMAR):
            with self.subTest(program=program):
                version = run([program, '--version'])
                self.assertEqual(version.returncode, 0)
                self.assertRegex(version.stdout, r'^fulmard? \d+\.\d+\.\d+')
                shown = run([program, '--help'])
                self.assertEqual(shown.returncode, 0)
                self.assertEqual(shown.stderr, '')
                self.assertGreater(len(shown.stdout.splitlines()), 5)


if __name__ == '__main__':
    main()
