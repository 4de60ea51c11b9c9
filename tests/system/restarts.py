"""A program that was killed is started again at once; one that lives is left alone, also by another container."""
import os
import subprocess
import threading
import time
import unittest

from harness import FULMAR, IS_ROOT, Driver, SystemTest, await_that, main, udp_port, udp_ports
from harness.config import write_config
from harness.driver_files import Cnc

ARCHIVE = os.environ['FULMAR_ARCHIVE']
NODE = os.environ['FULMAR_NODE']
OTHER_PIDS = ['unshare', '--pid', '--fork', '--kill-child', '--mount-proc']


class Restarts(SystemTest):
    def assert_back_within(self, seconds, start):
        """Far above what it takes, and far below the ten seconds after which a heartbeat counts as old."""
        began = time.monotonic()
        program = start()
        self.assertLess(time.monotonic() - began, seconds)
        return program

    def test_a_killed_driver_is_back_within_seconds(self):
        self.driver().kill()
        driver = self.assert_back_within(8, self.driver)
        self.assertEqual(Cnc(self.dir).i64(40), driver.pid)

    def test_a_client_of_a_killed_driver_hears_of_its_end(self):
        driver = self.driver()
        subscriber = self.start([FULMAR, 'sub', '--dir', self.dir, '--channel', 'aeron:ipc'])
        await_that(lambda: [c for c in Cnc(self.dir).counters() if c[1] == 11], 'the driver knows the client')
        driver.kill()
        self.driver()
        self.assertNotEqual(subscriber.wait(8), 0)
        self.assertRegex(subscriber.stderr, 'shut down|has died')

    def archive(self):
        archive = self.start([ARCHIVE, '--dir', self.dir, '--archive-dir', f'{self.scratch}/archive', '--control-channel',
                              f'aeron:udp?endpoint=localhost:{udp_port()}', '--replication-channel',
                              'aeron:udp?endpoint=localhost:0', '--driver', 'term-buffer-length=256k', '--driver',
                              'ipc-term-buffer-length=256k'])
        archive.await_line('ready in')
        return archive

    def test_a_killed_archive_is_back_within_seconds(self):
        self.archive().kill()
        self.assert_back_within(9, self.archive)

    def test_a_killed_member_is_back_within_seconds(self):
        config = write_config(f'{self.scratch}/node.toml', {
            'id': 0, 'dir': f'{self.scratch}/node', 'services': ['kv'], 'driver-dir': self.dir, 'log-term-length': '256k',
            'members': {0: f'127.0.0.1:{udp_ports(4)}'}})

        def member():
            node = self.start([NODE, '--config', config])
            node.await_line('ready: ', 30)
            return node
        member().kill()
        self.assert_back_within(9, member)

    def test_one_of_two_starts_wins(self):
        self.driver().kill()
        both = [self.driver(ready=False) for _ in range(2)]
        winner = await_that(lambda: next((one for one in both if 'ready in' in one.stdout), None), 'one is ready')
        loser = both[1 - both.index(winner)]
        self.assert_refused(loser, 1, self.dir, 'active')
        self.assertIsNone(winner.poll())
        self.assertEqual(Cnc(self.dir).i64(40), winner.pid)

    @unittest.skipUnless(IS_ROOT, 'a pid namespace takes root')
    def test_a_live_driver_is_left_alone_by_another_container(self):
        if subprocess.run([*OTHER_PIDS, 'true'], capture_output=True, check=False).returncode != 0:
            self.skipTest('no pid namespaces here')
        first = self.driver()
        second = self.driver(ready=False, prefix=OTHER_PIDS)
        self.assert_refused(second, 1, self.dir, 'active')
        self.assertIsNone(first.poll())

    def test_a_driver_that_holds_no_lock_is_known_by_its_heartbeat(self):
        """As Aeron's driver and our first ones; its process id is of another container."""
        self.driver().kill()
        cnc = Cnc(self.dir)
        cnc.put('q', 40, 2 ** 22 + 1)
        ended = threading.Event()
        beating = threading.Thread(target=self.beat, args=(cnc, ended))
        beating.start()
        try:
            for arguments in ((), ('--dir-delete-on-start', 'true')):
                with self.subTest(arguments=arguments):
                    self.assert_refused(Driver(self.dir, *arguments, ready=False), 1, self.dir, 'active')
                    self.assertTrue(os.path.exists(os.path.join(self.dir, 'cnc.dat')))
        finally:
            ended.set()
            beating.join()
        self.driver()

    @staticmethod
    def beat(cnc, ended):
        while not ended.wait(1):
            cnc.put('q', cnc.ring_at + cnc.ring_capacity + 640, int(time.time() * 1000))

    def test_a_start_says_what_it_waits_for(self):
        self.driver().kill()
        driver = self.driver()
        self.assertIn(f'waiting to see whether the driver of {self.dir} still lives', driver.stdout)


if __name__ == '__main__':
    main()
