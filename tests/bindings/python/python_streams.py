"""Streams, and the client of a cluster's service."""
import os
import signal
import time
from concurrent.futures import ThreadPoolExecutor

import fulmar
from harness import await_that, main, udp_port
from python_rig import MemberTest, PythonTest, python


class Streams(PythonTest):
    def setUp(self):
        super().setUp()
        self.channel = f'aeron:udp?endpoint=127.0.0.1:{udp_port()}|term-length=1m'

    def test_whole_messages_arrive_in_order_under_back_pressure(self):
        messages = [b'%d' % number * (number % 50 * 100) for number in range(1000)]
        with (fulmar.Subscription(self.channel, 7) as subscription, fulmar.Publication(self.channel, 7) as publication,
              ThreadPoolExecutor(1) as pool):
            positions = pool.submit(list, map(publication.offer, messages))
            received = [subscription.receive(30) for _ in messages]
        self.assertEqual([message.data for message in received], messages)
        self.assertEqual(received[-1].index, positions.result()[-1])

    def test_errors_and_waits(self):
        self.assertRaises(ValueError, fulmar.Publication, 'nonsense', 7)
        with fulmar.Publication(self.channel, 7) as publication, fulmar.Subscription('aeron:ipc', 8) as subscription:
            self.assertRaisesRegex(TimeoutError, 'subscriber', publication.offer, b'', 0.05)
            self.assertRaises(TimeoutError, subscription.receive, 0.05)
            self.assertRaises(TypeError, publication.offer, 'text')
            self.assertRaises(ValueError, publication.offer, bytes(1 << 20))
            for wait in lambda: publication.offer(b'', None), subscription.receive:
                with self.assert_ctrl_c_ends_it():
                    wait()
            with ThreadPoolExecutor(2) as pool:
                offer, reading = pool.submit(publication.offer, b'', None), pool.submit(list, subscription)
                publication.close()
                subscription.close()
                self.assertRaisesRegex(ValueError, 'closed', offer.result)
                self.assertEqual(reading.result(), [])

    def test_an_exit_with_an_open_publication_loses_nothing(self):
        with self.assert_nothing_is_left(), fulmar.Subscription(self.channel, 7) as subscription:
            self.succeed(python('''
                import fulmar, sys
                publication = fulmar.Publication(sys.argv[1], 7)
                for number in range(100):
                    publication.offer(b"%d" % number)
                ''', self.channel))
            self.assertEqual([int(subscription.receive(30).data) for _ in range(100)], list(range(100)))

    def test_an_exit_reports_what_no_subscriber_has_taken(self):
        with fulmar.Subscription(self.channel + '|rcv-wnd=16k', 7):
            publisher = self.succeed(python('''
                import fulmar, sys
                publication = fulmar.Publication(sys.argv[1], 7)
                for number in range(200):
                    publication.offer(bytes(1000))
                ''', self.channel))
        self.assertIn('bytes that no receiver has confirmed', publisher.stderr)

    def test_a_publisher_warns_of_a_driver_that_starts_after_it(self):
        user = f'late-{os.getpid()}'
        with fulmar.Subscription(self.channel, 7) as subscription:
            publisher = self.start(python('''
                import fulmar, sys, time
                publication = fulmar.Publication(sys.argv[1], 7)
                while True:
                    publication.offer(b"quote")
                    time.sleep(0.05)
                ''', self.channel), env={'USER': user})
            subscription.receive(30)
            driver = self.driver('--dir-delete-on-shutdown', 'true', directory=f'/dev/shm/aeron-{user}')
            await_that(lambda: f'a driver has started in {driver.dir}' in publisher.stderr, 'the warning')
            self.assertEqual(driver.stop(), 0)

    def test_a_subscriber_says_why_it_refuses_a_sender(self):
        with fulmar.Publication(self.channel + '|mtu=8k', 7):
            subscriber = self.succeed(python('''
                import contextlib, fulmar, sys
                with contextlib.suppress(TimeoutError):
                    fulmar.Subscription(sys.argv[1], 7).receive(2)
                ''', self.channel + '|rcv-wnd=4k'))
        self.assertIn("lower the sender's mtu", subscriber.stderr)


class Service(MemberTest):
    SETTINGS = {'services': ['echo']}

    def test_commands_and_questions(self):
        with fulmar.Cluster(self.members) as cluster:
            under_way = [cluster.request(b'%d' % number) for number in range(20000)]
            self.assertEqual(cluster.call(b'command').data, b'command')
            self.assertEqual(cluster.read(b'question').data, b'question')
            self.assertEqual([int(pending.result().data) for pending in under_way], list(range(20000)))
            self.assertRaises(TypeError, cluster.call, 'text')
            self.assertRaises(ValueError, cluster.call, bytes(1 << 20))
        self.assertRaises(ValueError, cluster.call, b'')

    def test_a_close_does_not_wait_for_a_member_that_hangs(self):
        cluster = fulmar.Cluster(self.members)
        cluster.call(b'command')
        self.member.send_signal(signal.SIGSTOP)
        self.addCleanup(self.member.send_signal, signal.SIGCONT)
        cluster.request(b'unanswered')
        began = time.monotonic()
        cluster.close(0)
        self.assertLess(time.monotonic() - began, 4.9, 'a drain gives up after 5 s')


if __name__ == '__main__':
    main()
