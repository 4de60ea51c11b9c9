"""Shared memory as small as containers get it, and what happens when it is full."""
import os
import socket
import struct
import subprocess
import tempfile
import threading

from harness import FULMAR, IS_ROOT, SystemTest, await_that, main, run, udp_port
from harness.driver_files import RawClient

ADD_COUNTER, COUNTER_READY, ERROR = 9, 0x0F08, 0x0F01


class SmallMemory(SystemTest):
    def setUp(self):
        super().setUp()
        if not IS_ROOT:
            self.skipTest('mounting takes root')
        mounted = subprocess.run(['mount', '-t', 'tmpfs', '-o', 'size=64m', 'fulmar', self.scratch], capture_output=True,
                                 check=False)
        if mounted.returncode != 0:
            self.skipTest('no mounts here')
        self.addCleanup(subprocess.run, ['umount', '--lazy', self.scratch], check=True)

    def taken(self):
        facts = os.statvfs(self.scratch)
        return (facts.f_blocks - facts.f_bavail) * facts.f_frsize >> 20

    def fill(self):
        """Until the last page is taken."""
        path = os.path.join(self.scratch, 'filler')
        with open(path, 'ab', buffering=0) as file:
            try:
                while True:
                    file.write(bytes(4096))
            except OSError:
                return path

    def deliver(self, channel):
        subscriber = self.start([FULMAR, 'sub', '--dir', self.dir, '--channel', channel, '--count', '1'])
        sent = run([FULMAR, 'pub', '--dir', self.dir, '--channel', channel, '--message', 'it fits', '--timeout', '10'])
        self.assertEqual(sent.returncode, 0, sent.output())
        self.assertEqual(subscriber.wait(), 0, subscriber.output())
        self.assertIn('it fits', subscriber.stdout)

    def test_streams_by_default_fit_beside_an_idle_driver(self):
        driver = self.driver(small=False)
        self.assertLess(self.taken(), 16)
        self.assertEqual(sum('term-buffer-length' in line for line in driver.stdout.splitlines()), 1, driver.stdout)
        self.deliver(f'aeron:udp?endpoint=127.0.0.1:{udp_port()}')
        self.deliver('aeron:ipc')

    def test_a_member_whose_log_will_not_fit_says_so_from_its_start(self):
        disk = self.enterContext(tempfile.TemporaryDirectory())
        for term_length, verdict in ('16m', 'once the log has filled what there is'), ('1m', 'No problems'):
            member = self.start([os.environ['FULMAR_NODE'], '--id', 0, '--dir', f'{disk}/{term_length}', '--driver-dir', self.dir,
                                 '--members', f'0=127.0.0.1:{udp_port()}', '--log-term-length', term_length])
            member.await_line('leads')
            await_that(lambda: verdict in run([FULMAR, 'status', '--dir', self.dir]).stdout, verdict)
            member.stop()

    def test_full_memory_refuses_a_new_raw_subscription_and_keeps_an_open_one(self):
        driver = self.driver(small=False)
        port = udp_port()
        sub = [FULMAR, 'sub', '--dir', self.dir, '--channel', f'aeron:udp?endpoint=127.0.0.1:{port}|raw=true']
        reader = self.start(sub)
        feed = self.enterContext(socket.socket(socket.AF_INET, socket.SOCK_DGRAM))
        await_that(lambda: feed.sendto(b'first', ('127.0.0.1', port)) and 'first' in reader.stdout, 'a datagram', 30, reader)
        self.fill()
        refused = run(sub)
        self.assertEqual(refused.returncode, 1, refused.output())
        self.assertIn('term-length', refused.stderr)
        for _ in range(2000):
            feed.sendto(bytes(8000), ('127.0.0.1', port))
        await_that(lambda: feed.sendto(b'last', ('127.0.0.1', port)) and 'last' in reader.stdout, 'a datagram', 30, reader)
        self.assertEqual(driver.stop(), 0, driver.output())

    def test_full_memory_refuses_a_counter_and_ends_nobody(self):
        driver = self.driver(small=False)
        client = RawClient(self.dir)
        client.keepalive()
        filler = self.fill()

        def add_counter():
            correlation = client.cnc.next_correlation_id()
            client.cnc.command(ADD_COUNTER, struct.pack('<qqiii', client.id, correlation, 1101, 0, 4) + b'mine')

            def answer():
                event = client.cnc.next_event()
                return event if event and struct.unpack_from('<q', event[1])[0] == correlation else None
            return await_that(answer, 'an answer')[0]
        answers = []
        while ERROR not in answers:
            answers.append(add_counter())
            self.assertLess(len(answers), 1000)
        self.assertIn(COUNTER_READY, answers)
        self.assertEqual(driver.fulmar('stat').returncode, 0, 'a reader of all counters lives, too')
        self.assertIsNone(driver.poll(), driver.output())
        os.unlink(filler)
        self.assertEqual(add_counter(), COUNTER_READY)
        self.assertEqual(driver.stop(), 0, driver.output())

    def test_a_sparse_log_may_be_longer_than_the_free_space(self):
        subprocess.run(['mount', '-o', 'remount,size=300m', self.scratch], check=True)
        self.driver()
        self.deliver('aeron:ipc?sparse=true|term-length=256m')

    def test_sparse_logs_wait_for_memory_and_end_nobody(self):
        """Whoever touched a page that the file system cannot give would end by SIGBUS: a client, or the driver."""
        driver = self.driver('--term-buffer-sparse-file', 'true', '--term-buffer-length', '4m',
                             '--ipc-term-buffer-length', '4m', small=False)
        lines = 8000
        for stream, channel in enumerate((f'aeron:udp?endpoint=127.0.0.1:{udp_port()}', 'aeron:ipc')):
            common = ['--dir', self.dir, '--channel', channel, '--stream', str(stream)]
            subscriber = self.start([FULMAR, 'sub', *common, '--count', str(lines)])
            publisher = self.start([FULMAR, 'pub', *common], stdin=subprocess.PIPE)
            publisher.send('first\n')
            subscriber.await_line('first')
            filler = self.fill()
            sender = threading.Thread(target=publisher.send, args=((1000 * 'x' + '\n') * (lines - 1),))
            sender.start()
            await_that(lambda: driver.fulmar('errors').stdout.count('gets no more pages') > stream, 'an error that says so')
            self.assertIsNone(driver.poll(), driver.output())
            os.unlink(filler)
            self.assertEqual(subscriber.wait(), 0, subscriber.output())
            sender.join()
            publisher.child.stdin.close()
            self.assertEqual(publisher.wait(), 0, publisher.output())
        self.assertEqual(driver.stop(), 0, driver.output())

    def test_full_memory_refuses_a_driver_in_one_line(self):
        self.fill()
        self.assert_refused(self.driver(small=False, ready=False), 1, self.dir, 'bytes are needed')


if __name__ == '__main__':
    main()
