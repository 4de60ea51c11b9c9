"""The same programs, written in the short form, on each kind of driver."""
import os

from harness import SystemTest, await_that, main, run, udp_port
from harness.archive_rig import ARCHIVE
from harness.bypass_rig import CPUS, PEER, PUBLISHER, SUBSCRIBER, assert_one_thread_on

QUOTES = ''.join(f'quote {number}: ACME at {1000 + number}\n' for number in range(1, 6))


class Transports(SystemTest):
    def ends_of_memif(self):
        return [['--fulmar-port', f'memif:{role}:{self.scratch}/link'] for role in ('server', 'client')]

    def deliver(self, host, reading, writing):
        channel = f'aeron:udp?endpoint={host}:{udp_port()}|term-length=64k'
        subscriber = self.start([SUBSCRIBER, channel, *reading])
        publisher = run([PUBLISHER, channel, *writing], 60)
        self.assertEqual((publisher.returncode, publisher.stderr), (0, ''))
        subscriber.await_line('quote 5')
        self.assertEqual(subscriber.stdout, QUOTES)
        return subscriber

    def test_on_sockets_of_their_own(self):
        self.assertTrue(os.path.exists(f'/dev/shm/fulmar-{self.deliver("localhost", [], []).pid}'))

    def test_attached_to_a_driver_until_that_ends(self):
        driver = self.driver()
        subscriber = self.deliver('localhost', ['--dir', driver.dir], ['--dir', driver.dir])
        self.assertFalse(os.path.exists(f'/dev/shm/fulmar-{subscriber.pid}'))
        driver.stop()
        self.assertEqual(subscriber.wait(), 1)

    def test_a_mistyped_flag_is_a_warning(self):
        subscriber = self.deliver('localhost', ['--fulmar-prot=udp'], [])
        self.assertRegex(subscriber.stderr, '^fulmar: --fulmar-prot is ignored.* --fulmar-port')

    def test_a_publisher_fails_beside_an_archive_that_starts_after_it(self):
        user = {'USER': f'late-{os.getpid()}'}
        channel = f'aeron:udp?endpoint=localhost:{udp_port()}|term-length=64k'
        subscriber = self.start([SUBSCRIBER, channel], env=user)
        publisher = self.start([PUBLISHER, channel, '1000'], env=user)
        subscriber.await_line('quote 1:')
        driver = self.driver('--dir-delete-on-shutdown', 'true', directory=f'/dev/shm/aeron-{user["USER"]}')
        archive = self.start([ARCHIVE, '--attach', driver.dir, '--archive-dir', f'{self.scratch}/archive', '--topic', 't'])
        self.assertEqual(publisher.wait(), 1)
        self.assertIn(f'an archive has started on the driver in {driver.dir}', publisher.stderr)
        self.assertEqual((archive.stop(), driver.stop(), subscriber.stderr), (0, 0, ''), driver.output() + archive.output())

    def test_on_memif_with_a_core(self):
        server, client = self.ends_of_memif()
        subscriber = self.deliver('10.77.0.2', [*server, '--fulmar-cpu', CPUS[-1]], client)
        if len(CPUS) > 1:
            assert_one_thread_on(subscriber, CPUS[-1])

    def test_a_handler_sends_long_messages_and_waits_for_room(self):
        server, client = self.ends_of_memif()
        self.start([PEER, 'echo', *server])
        asked = run([PEER, 'ask', 'hello', 'long', 'flood', *client], 120)
        self.assertEqual(asked.stdout, 'hello came back\nlong came back\nflood came back\n', asked.stderr)

    def test_one_call_sends_many_windows_and_stops_at_a_long_message(self):
        server, client = self.ends_of_memif()
        self.start([PEER, 'echo', *server])
        sent = run([PEER, 'burst', *client], 120)
        self.assertEqual((sent.returncode, sent.stdout), (0, '20000 sent, 20000 came back\n'), sent.stderr)
        self.assertIn('is too long', sent.stderr)

    def test_a_handler_blocks_for_longer_than_every_timeout(self):
        server, client = self.ends_of_memif()
        echo = self.start([PEER, 'echo', *server])
        asked = run([PEER, 'ask', 'hello', 'sleep', 'again', *client], 120)
        self.assertRegex(asked.stdout, 'hello came back\nsleep .*\nagain came back\n', asked.stderr + echo.stderr)
        self.assertIn('broke off before its end, so messages may be missing', asked.stderr)
        self.assertIn('did not poll its driver', echo.stderr)

    def test_a_signal_ends_it_in_good_order(self):
        subscriber = self.deliver('localhost', [], [])
        self.assertEqual((subscriber.stop(), subscriber.stderr), (0, ''))
        self.assertFalse(os.path.exists(f'/dev/shm/fulmar-{subscriber.pid}'))

    def test_it_says_why_nothing_is_sent(self):
        refused = run([PUBLISHER, 'aeron:udp?endpoint=10.77.0.2:40123|term-length=64k', *self.ends_of_memif()[1]], 60)
        self.assertRegex(refused.stderr, 'memif:client.* has no link.*\n.* has no subscriber')

    def test_it_refuses_a_plain_driver_if_it_is_to_seal(self):
        refused = run([PUBLISHER, '--dir', self.driver().dir], env={'FULMAR_SECURE_DIR': self.scratch})
        self.assert_refused(refused, 1, 'is to use sealed links')

    def test_a_port_in_use_is_one_line(self):
        server = self.ends_of_memif()[0]
        self.start([SUBSCRIBER, *server])
        await_that(lambda: os.path.exists(f'{self.scratch}/link'), 'the first one listens')
        self.assert_refused(run([SUBSCRIBER, *server]), 1, 'link')


if __name__ == '__main__':
    main()
