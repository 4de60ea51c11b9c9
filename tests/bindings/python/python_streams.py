"""Streams, and the client of a cluster's service."""
import asyncio
import contextlib
import datetime
import os
import pathlib
import re
import signal
import socket
import threading
import time
from concurrent.futures import ThreadPoolExecutor

import fulmar
from harness import FULMAR, await_that, main, run, udp_port
from harness.archive_rig import ARCHIVE, ArchiveTest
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

    def test_offer_many_writes_all_or_says_how_many(self):
        messages = [b'%d' % number * (number % 50 * 100) for number in range(1000)]
        with (fulmar.Subscription(self.channel, 7) as subscription, fulmar.Publication(self.channel, 7) as publication,
              ThreadPoolExecutor(1) as pool):
            offered = pool.submit(publication.offer_many, messages)
            self.assertEqual([subscription.receive(30).data for _ in messages], messages)
            offered.result()
            self.assertRaises(TypeError, publication.offer_many, iter(messages))
            for wrong, kind in (('text', TypeError), (bytes(1 << 20), ValueError)):
                with self.assertRaises(kind) as raised:
                    publication.offer_many([b'a', bytearray(b'b'), wrong, b'c'])
                self.assertEqual(raised.exception.written, 2)
            with self.assertRaises(TimeoutError) as raised:
                publication.offer_many([bytes(1000)] * 5000, timeout=0.3)
            received = [subscription.receive(30).data for _ in range(4 + raised.exception.written)]
            publication.offer(b'last')
            self.assertEqual(received[:5] + [subscription.receive(30).data], [b'a', b'b', b'a', b'b', bytes(1000), b'last'])

    def test_a_raw_server_answers_each_sender(self):
        self.driver('--port', 'udp', '--allow-raw')
        port = udp_port()
        with (fulmar.Subscription(f'aeron:udp?endpoint=127.0.0.1:{port}|raw=true', 1, dir=self.dir) as requests,
              fulmar.Publication(f'aeron:udp?interface=127.0.0.1:{port}|raw=true', 1, dir=self.dir) as answers,
              socket.socket(socket.AF_INET, socket.SOCK_DGRAM) as caller):
            caller.settimeout(30)
            caller.sendto(b'ping', ('127.0.0.1', port))
            request = requests.receive(30)
            self.assertEqual(request.reserved_value, 0x7F000001 << 16 | caller.getsockname()[1])
            answers.offer(b'pong', reserved_value=request.reserved_value)
            self.assertEqual(caller.recvfrom(100), (b'pong', ('127.0.0.1', port)))

    def test_200_groups_share_a_port_number(self):
        self.driver('--port', 'udp')
        port, groups = udp_port(), [f'239.54.12.{number}' for number in range(200)]
        with fulmar.StreamGroup(dir=self.dir) as together, socket.socket(socket.AF_INET, socket.SOCK_DGRAM) as feed:
            joined = {fulmar.Subscription(f'aeron:udp?endpoint={group}:{port}|interface=127.0.0.1|raw=true|term-length=64k', 1,
                                          group=together): group.encode() for group in groups}
            feed.setsockopt(socket.IPPROTO_IP, socket.IP_MULTICAST_IF, socket.inet_aton('127.0.0.1'))
            for group in groups:
                feed.sendto(group.encode(), (group, port))
            got = [together.receive(30) for _ in groups]
            self.assertEqual({stream: message.data for stream, message in got}, joined)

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

    def test_a_close_raises_what_no_subscriber_has_taken(self):
        with fulmar.Subscription(self.channel + '|rcv-wnd=16k', 7):
            self.succeed(python('''
                import fulmar, sys, unittest
                with unittest.TestCase().assertRaisesRegex(fulmar.Error, "no receiver has confirmed"):
                    with fulmar.Publication(sys.argv[1], 7) as publication:
                        for number in range(200):
                            publication.offer(bytes(1000))
                ''', self.channel))

    def test_an_exit_reports_what_no_subscriber_has_taken(self):
        with fulmar.Subscription(self.channel + '|rcv-wnd=16k', 7):
            publisher = self.succeed(python('''
                import fulmar, sys
                publication = fulmar.Publication(sys.argv[1], 7)
                for number in range(200):
                    publication.offer(bytes(1000))
                ''', self.channel))
        self.assertIn('bytes that no receiver has confirmed', publisher.stderr)

    def test_a_publisher_fails_beside_an_archive_that_starts_after_it(self):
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
            archive = self.start([ARCHIVE, '--attach', driver.dir, '--archive-dir', f'{self.scratch}/archive', '--topic', 't'])
            self.assertEqual(publisher.wait(), 1)
            self.assertIn(f'an archive has started on the driver in {driver.dir}', publisher.stderr)
            self.assertEqual((archive.stop(), driver.stop()), (0, 0))

    def test_a_subscriber_says_why_it_refuses_a_sender(self):
        with fulmar.Publication(self.channel + '|mtu=8k', 7):
            subscriber = self.succeed(python('''
                import contextlib, fulmar, sys
                with contextlib.suppress(TimeoutError):
                    fulmar.Subscription(sys.argv[1], 7).receive(2)
                ''', self.channel + '|rcv-wnd=4k'))
        self.assertIn("lower the sender's mtu", subscriber.stderr)


class Topics(ArchiveTest):
    def test_a_reader_goes_on_from_its_cursor_or_a_time(self):
        self.archive('archive', None, '--topic', 't')
        changes = []
        with fulmar.TopicWriter('t', dir=self.dir) as writer:
            for number in range(10):
                position = writer.offer(b'%d' % number * 2000)
            self.assertEqual(writer.flush(), position)
        between = datetime.datetime.now(datetime.UTC)
        with fulmar.TopicWriter('t', dir=self.dir) as writer:
            writer.offer(b'last')
            writer.flush()
        cursor = ''
        for number in range(10):
            with fulmar.TopicReader('t', cursor, dir=self.dir) as reader:
                self.assertEqual(reader.receive(30).data, b'%d' % number * 2000)
                cursor = reader.cursor
        for start in cursor, between:
            with fulmar.TopicReader('t', start, on_publisher=changes.append, dir=self.dir) as reader:
                self.assertEqual(reader.receive(30).data, b'last')
                self.assertTrue(changes[-1].has_come)
        self.assertRaisesRegex(fulmar.Error, "no topic 'u'", fulmar.TopicReader, 'u', dir=self.dir)

    def test_a_reader_in_a_group_has_its_cursor_after_a_timeout_and_a_close(self):
        self.archive('archive', None, '--topic', 't')
        with fulmar.StreamGroup(dir=self.dir) as group, fulmar.TopicWriter('t', group=group) as writer:
            reader = fulmar.TopicReader('t', group=group)
            writer.offer(b'first')
            self.assertEqual(group.receive(30)[1].data, b'first')
            self.assertRaises(TimeoutError, group.receive, 0)
            cursor = reader.cursor
            reader.close()
            self.assertEqual(reader.cursor, cursor)
            writer.offer(b'second')
            fulmar.TopicReader('t', cursor, group=group)
            self.assertEqual(group.receive(30)[1].data, b'second')

    def test_an_overrun_without_a_handler_raises_once(self):
        self.driver('--port', 'udp')
        address = '127.0.0.1', udp_port()
        channel = f'aeron:udp?endpoint={address[0]}:{address[1]}|raw=true|term-length=64k'
        subscription = self.enterContext(fulmar.Subscription(channel, 1, dir=self.dir))
        feed = self.enterContext(socket.socket(socket.AF_INET, socket.SOCK_DGRAM))
        for _ in range(70):
            feed.sendto(bytes(992), address)
        await_that(lambda: 'raw_overrun' in run([FULMAR, 'top', '--once', '--json', '--dir', self.dir]).stdout, 'the overrun')
        with self.assertRaisesRegex(fulmar.Error, '6 datagrams'):
            while subscription.receive(30):
                pass
        feed.sendto(b'last', address)
        self.assertEqual(subscription.receive(30).data, b'last')

    def test_no_cursor_of_a_raw_topic_skips_an_overrun(self):
        self.driver('--port', 'udp')
        address, table = ('127.0.0.1', udp_port()), pathlib.Path(self.scratch, 'archive.toml')
        table.write_text(f'[topics.t]\nchannel = "aeron:udp?endpoint={address[0]}:{address[1]}|raw=true|term-length=64k"\n')
        archive = self.start([ARCHIVE, '--attach', self.dir, '--archive-dir', f'{self.scratch}/archive', '--config', table])
        archive.await_line('ready in')
        feed = self.enterContext(socket.socket(socket.AF_INET, socket.SOCK_DGRAM))
        await_that(lambda: self.lines('list', '--topics')[0]['is_recorded'], 'the subscription')
        archive.child.send_signal(signal.SIGSTOP)
        for _ in range(70):
            feed.sendto(bytes(992), address)
        await_that(lambda: 'raw_overrun' in run([FULMAR, 'top', '--once', '--json', '--dir', self.dir]).stdout, 'the overrun')
        archive.child.send_signal(signal.SIGCONT)
        await_that(lambda: '6 datagrams' in run([FULMAR, 'archive', 'replay', '--dir', self.dir, '--topic', 't']).stderr,
                   'the recorded gap')
        self.assertIn('has lost 6 datagrams', self.verb('replay', '0', status=1).stderr)
        feed.sendto(b'last', address)
        cursor, told = '', []
        while b'last' not in told:
            with fulmar.TopicReader('t', cursor, on_gap=lambda gap: told.append(gap.datagrams), dir=self.dir) as reader:
                for _ in range(1 if len(told) >= 60 else 30):
                    message = reader.receive(30)
                    told.append(message.data)
                cursor = reader.cursor
        self.assertEqual(told, [bytes(992)] * 64 + [6, b'last'])
        told = []
        with self.assertRaises(fulmar.EndedError) as ended, fulmar.TopicReader('t', dir=self.dir) as reader:
            told.extend(reader)
        self.assertEqual(len(told), 64)
        with fulmar.TopicReader('t', re.findall(r't2-\S+', str(ended.exception))[0], dir=self.dir) as reader:
            self.assertEqual(reader.receive(30).data, b'last')

    def test_a_close_stores_what_is_left_or_fails(self):
        self.driver('--port', 'udp')
        archive = self.start([ARCHIVE, '--attach', self.dir, '--archive-dir', f'{self.scratch}/archive', '--topic', 't'])
        archive.await_line('ready in')
        with fulmar.TopicWriter('t', dir=self.dir) as writer:
            for _ in range(1000):
                writer.offer(b'trade')
        writer = fulmar.TopicWriter('t', dir=self.dir)
        writer.offer(b'trade')
        writer.flush()
        self.assertEqual(self.verb('replay', '--topic', 't').stdout, 'trade\n' * 1001)
        archive.child.send_signal(signal.SIGSTOP)
        self.addCleanup(archive.child.send_signal, signal.SIGCONT)
        await_that(lambda: 'T (stopped)' in pathlib.Path(f'/proc/{archive.pid}/status').read_text(), 'the archive stops')
        writer.offer(b'left')
        self.assertRaisesRegex(fulmar.Error, 'last 64 bytes may be lost', writer.close)
        writer.close()

    def test_a_seldom_writer_is_never_refused_and_is_no_problem(self):
        self.archive('archive', None, '--topic', 't')
        with fulmar.TopicWriter('t', dir=self.dir) as writer:
            for _ in range(3):
                writer.offer(b'tick', 0)
                time.sleep(1.7)
            self.assertIn('No problems', run([FULMAR, 'top', '--once', '--dir', self.dir]).stdout)
            self.assertGreater(writer.flush(), 0)

    def test_idle_writers_leave_the_history(self):
        table = pathlib.Path(self.scratch, 'archive.toml')
        table.write_text('[topics.t]\nkeep-bytes = "8m"\n')
        self.archive('archive', None, '--config', table)
        self.assertEqual(run([FULMAR, 'pub', '--dir', self.dir, '--topic', 't', '--message', 'first']).returncode, 0)
        with fulmar.StreamGroup(dir=self.dir) as group:
            for writer in [fulmar.TopicWriter('t', group=group) for _ in range(6)]:
                writer.offer(b'later')
                writer.flush()
            self.assertEqual(self.verb('replay', '--topic', 't').stdout, 'first\n' + 'later\n' * 6)

    def test_a_forked_child_does_not_hide_a_death(self):
        self.driver('--port', 'udp')
        parent = self.start(python('''
            import fulmar, os, sys, time
            subscription = fulmar.Subscription("aeron:ipc", 7, dir=sys.argv[1])
            if os.fork() == 0:
                os.closerange(0, 3)
                time.sleep(6)
                os._exit(0)
            print("forked", flush=True)
            time.sleep(60)
            ''', self.dir))
        parent.await_line('forked')
        with fulmar.Publication('aeron:ipc', 7, dir=self.dir) as publication:
            publication.offer(b'')
            parent.kill()
            await_that(lambda: 'sub-pos' not in run([FULMAR, 'stat', '--dir', self.dir]).stdout, 'the death is noticed', 4)

    def test_one_thread_waits_for_many_streams(self):
        self.driver('--port', 'udp')
        channel = 'aeron:ipc?term-length=64k'
        with fulmar.StreamGroup(dir=self.dir) as group:
            fulmar.Subscription(channel, 100, group=group)
            threads = len(os.listdir('/proc/self/task'))
            ids = {fulmar.Subscription(channel, number, group=group): number for number in range(1, 51)}
            publications = [fulmar.Publication(channel, number, group=group) for number in ids.values()]
            await_that(lambda: len(os.listdir('/proc/self/task')) <= threads, 'the threads that have opened them end')
            for number, publication in enumerate(publications, 1):
                publication.offer(b'%d' % number)
            got = [group.receive(30) for _ in ids]
            self.assertEqual({stream: int(message.data) for stream, message in got}, ids)

            threading.Timer(0.1, self.publish, [7, 1, 1]).start()
            stream, message = asyncio.run(asyncio.wait_for(group.receive_async(), 30))
            self.assertEqual((ids[stream], message.data), (7, b'1'))

    def test_a_gap_goes_to_its_handler_or_is_a_warning(self):
        self.driver('--port', 'udp', '--image-liveness-timeout', '1s')
        far = self.driver('--port', 'udp', directory=self.dir + '-far')
        channel, gaps = f'aeron:udp?endpoint=127.0.0.1:{udp_port()}|term-length=64k', []
        with (fulmar.Subscription(channel, 7, dir=self.dir, on_gap=gaps.append) as handled,
              fulmar.Subscription(channel, 7, dir=self.dir) as unhandled,
              fulmar.Publication(channel, 7, dir=far.dir) as publication):
            position = publication.offer(b'first')
            self.assertEqual([each.receive(30).data for each in (handled, unhandled)], [b'first'] * 2)
            far.kill()
            with self.assertLogs('fulmar', 'WARNING') as logged:
                def is_told():
                    for each in handled, unhandled:
                        self.assertRaises(TimeoutError, each.receive, 0.05)
                    return gaps and logged.output
                await_that(is_told, 'the gap', 30)
        self.assertEqual([(gap.cause, gap.position) for gap in gaps], [('BROKEN_OFF', position)])
        self.assertEqual([record.getMessage() for record in logged.records], [gaps[0].text])


class LeftBehind(ArchiveTest):
    def tagged_feed(self):
        """Returns the channel, and a subscriber without the tag that has taken one message."""
        control = f'aeron:udp?control=127.0.0.1:{udp_port()}|control-mode=dynamic'
        far = self.driver('--port', 'udp', directory=self.dir + '-far')
        self.gaps = []
        slow = self.enterContext(fulmar.Subscription(control + '|endpoint=127.0.0.1:0', 7, dir=far.dir, on_gap=self.gaps.append))
        self.verb('record', control + '|gtag=7', '7', '--detach')
        publication = self.enterContext(fulmar.Publication(control + '|fc=tagged,g:7|ssc=true|term-length=64k', 7, dir=self.dir))
        await_that(lambda: publication.offer(b'first') and self.take(slow), 'the subscriber joins')
        return publication, slow

    @staticmethod
    def take(subscription):
        with contextlib.suppress(TimeoutError):
            return subscription.receive(0.05).data

    def test_an_untagged_subscriber_stops_no_recorded_feed_and_is_soon_back(self):
        self.archive()
        publication, slow = self.tagged_feed()
        for _ in range(1000):
            publication.offer(bytes(1000), 4)

        def is_back():
            publication.offer(b'last')
            return b'last' in iter(lambda: self.take(slow), None)
        await_that(is_back, 'the subscriber is back', 5)
        self.assertEqual([gap.cause for gap in self.gaps], ['BROKEN_OFF'])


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
        self.assertRaisesRegex(fulmar.Error, '1 of its commands may not be applied', cluster.close, 0)
        self.assertLess(time.monotonic() - began, 4.9, 'a drain gives up after 5 s')


if __name__ == '__main__':
    main()
