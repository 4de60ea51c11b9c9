"""Somebody sets the wall clock while drivers, clients, archives and members run, or before one starts."""
import os
import time
import unittest

from harness import FULMAR, SystemTest, await_that, main, run, udp_port, udp_ports
from harness.config import write_config
from harness.driver_files import Cnc

SHIFT = os.environ.get('CLOCK_SHIFT', '')
ARCHIVE = os.environ['FULMAR_ARCHIVE']
NODE = os.environ['FULMAR_NODE']
MINUTE, HOUR = 60, 3600


@unittest.skipIf(float(os.environ.get('FULMAR_TEST_SLOW', '1')) > 1, 'a sanitizer wants to be preloaded first')
class ClockSteps(SystemTest):
    def setUp(self):
        super().setUp()
        self.shift_file = os.path.join(self.scratch, 'shift')
        self.env = {'LD_PRELOAD': SHIFT, 'CLOCK_SHIFT_FILE': self.shift_file}

    def set_clock(self, seconds):
        with open(self.shift_file + '.new', 'w', encoding='ascii') as file:
            file.write(str(seconds))
        os.rename(self.shift_file + '.new', self.shift_file)

    def await_beats(self, seconds, directory=None):
        """The driver has beaten several times by the clock as it was set."""
        cnc = Cnc(directory or self.dir)
        await_that(lambda: abs(cnc.heartbeat_ms() / 1000 - time.time() - seconds) < 30, 'its timer reads the clock')
        for _ in range(3):
            last = cnc.heartbeat_ms()
            await_that(lambda: cnc.heartbeat_ms() != last, 'the driver beats')
        self.assertAlmostEqual(cnc.heartbeat_ms() / 1000, time.time() + seconds, delta=30)

    def test_a_driver_and_its_clients_live_through_steps(self):
        driver = self.driver(env=self.env)
        subscriber = self.start([FULMAR, 'sub', '--dir', self.dir, '--channel', 'aeron:ipc', '--count', '1'], env=self.env)
        await_that(lambda: [c for c in Cnc(self.dir).counters() if c[1] == 11], 'the driver knows the client')
        for seconds in (MINUTE, -HOUR, HOUR):
            self.set_clock(seconds)
            self.await_beats(seconds)
            self.assertIsNone(driver.poll(), driver.output())
            self.assertIsNone(subscriber.poll(), subscriber.output())
        sent = run([FULMAR, 'pub', '--dir', self.dir, '--channel', 'aeron:ipc', '--message', 'still here'], env=self.env)
        self.assertEqual(sent.returncode, 0, sent.output())
        self.assertEqual(subscriber.wait(), 0, subscriber.output())
        self.assertIn('still here', subscriber.stdout)

    def test_a_driver_starts_after_the_clock_was_set_back(self):
        self.driver(env=self.env).kill()
        self.set_clock(-HOUR)
        began = time.monotonic()
        self.driver(env=self.env)
        self.assertLess(time.monotonic() - began, 10)

    def test_a_live_driver_keeps_its_directory_when_the_clock_was_set_forward(self):
        first = self.driver(env=self.env)
        self.set_clock(HOUR)
        second = self.driver(env=self.env, ready=False)
        self.assert_refused(second, 1, self.dir, 'active')
        self.assertIsNone(first.poll())

    def test_a_member_serves_through_steps(self):
        config = write_config(f'{self.scratch}/node.toml', {
            'id': 0, 'dir': f'{self.scratch}/node', 'services': ['kv'], 'driver-dir': self.dir, 'log-term-length': '256k',
            'members': {0: f'127.0.0.1:{udp_ports(4)}'}})
        node = self.start([NODE, '--config', config], env=self.env)
        node.await_line('ready: ', 30)
        for seconds in (MINUTE, -HOUR):
            self.set_clock(seconds)
            self.await_beats(seconds)
            status = run([FULMAR, 'cluster', 'status', '--dir', self.dir], env=self.env)
            self.assertEqual(status.returncode, 0, f'{status.output()} {node.output()}')

    def test_an_archive_records_through_steps(self):
        archive = self.start([ARCHIVE, '--dir', self.dir, '--archive-dir', f'{self.scratch}/archive', '--control-channel',
                              f'aeron:udp?endpoint=localhost:{udp_port()}', '--replication-channel',
                              'aeron:udp?endpoint=localhost:0', '--driver', 'term-buffer-length=256k', '--driver',
                              'ipc-term-buffer-length=256k'], env=self.env)
        archive.await_line('ready in')
        for seconds in (MINUTE, -HOUR):
            self.set_clock(seconds)
            self.await_beats(seconds)
            asked = run([FULMAR, 'archive', 'list', '--dir', self.dir], env=self.env)
            self.assertEqual(asked.returncode, 0, f'{asked.output()} {archive.output()}')


if __name__ == '__main__':
    main()
