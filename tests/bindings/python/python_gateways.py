"""Both gateways, against one member and one replica."""
import asyncio
import contextlib
import gc
import itertools
import pathlib
import pickle
import queue
import selectors
import signal
import sys
import threading
import time
from concurrent.futures import FIRST_EXCEPTION, ThreadPoolExecutor, as_completed, wait as wait_for_futures
from unittest import mock

import fulmar
from harness import await_that, main, udp_port
from python_rig import MemberTest, python


def nobody():
    return f'0=127.0.0.1:{udp_port()}'


def close_at_once(gateway):
    with contextlib.suppress(fulmar.Error):  # A test may end with a message on its way.
        gateway.close(0)


class Gateways(MemberTest):
    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.start_puppet()
        cls.teller = cls.enterClassContext(fulmar.Gateway(cls.members, 'teller'))

    def setUp(self):
        super().setUp()
        self.name = self.id().rpartition('test_')[2][:40]

    def open(self, **options):
        gateway = fulmar.Gateway(self.members, self.name, **options)
        self.addCleanup(close_at_once, gateway)
        return gateway

    def count(self, name):
        return int(self.teller.call(f'count {name}'.encode()).data)

    def run_async(self, test, **options):
        async def with_gateway():
            async with fulmar.AsyncGateway(self.members, self.name, **options) as gateway:
                return await test(gateway)

        return asyncio.run(with_gateway())

    # ---- blocking

    def test_threads_get_their_own_answers(self):
        def ask(number):
            words = [b'%d.%d' % (number, each) for each in range(500)]
            under_way = [self.teller.request(b'echo ' + word) for word in words]
            self.assertEqual(self.teller.call(bytearray(b'echo %d' % number)).data, b'%d' % number)
            self.assertEqual([pending.result().data for pending in under_way], words)

        with ThreadPoolExecutor(8) as pool:
            list(pool.map(ask, range(16)))
        self.assertEqual(self.teller.open_messages, 0)

    def test_wrong_arguments(self):
        self.assertRaisesRegex(TypeError, 'encode', self.teller.call, 'echo')
        self.assertRaises(TypeError, self.teller.send, b'echo', '5s')
        self.assertRaises(ValueError, self.teller.request, b'echo', -1)
        self.assertRaisesRegex(ValueError, str(self.teller.max_length), self.teller.call, bytes(self.teller.max_length + 1))
        self.assertRaisesRegex(ValueError, 'receives=True', self.teller.receive)
        self.assertRaisesRegex(ValueError, 'receives=True', list, self.teller)
        self.assertRaisesRegex(TypeError, 'name', fulmar.Gateway, self.members)
        self.assertRaises(TypeError, fulmar.Gateway, [self.members], 'name')
        self.assertRaises(ValueError, fulmar.Gateway, 'nonsense', 'name')
        self.assertRaises(ValueError, self.open, bookmark='nonsense')
        self.assertRaisesRegex(ValueError, 'FULMAR_CLUSTER', fulmar.Gateway, 'name')
        longest = bytes(self.teller.max_length - 5)
        self.assertEqual(self.teller.call(b'echo ' + longest).data, longest)

    def test_a_timeout_does_not_withdraw(self):
        pending = self.teller.request(b'mute slow', timeout=5)
        self.assertRaisesRegex(TimeoutError, 'not withdrawn', pending.result, 0)
        with self.assertRaises(fulmar.TimedOutError) as caught:
            pending.result()
        self.assertGreater(caught.exception.index, 0)
        self.assertEqual(self.count('slow'), 1)

    def test_a_newer_gateway_ends_the_older(self):
        older = self.open(receives=True)
        with self.assertLogs('fulmar'):
            self.open()
            with self.assertRaises(fulmar.EndedError) as caught:
                older.receive(30)
        self.assertEqual(caught.exception.reason, 'FENCED')
        self.assertRaises(fulmar.EndedError, older.call, b'echo')

    def test_no_cluster(self):
        with self.assertRaises(ConnectionError) as caught:
            fulmar.Gateway(nobody(), 'name', connect_timeout=0.1)
        self.assertEqual(caught.exception.reason, 'TIMED_OUT')

    def test_reads_selects_what_it_receives(self):
        self.assertRaisesRegex(ValueError, 'write inbox', self.open, reads='all')
        with self.open() as first:
            first.call(b'echo')
        with fulmar.Gateway(self.members, 'herald', application='*') as herald:
            herald.send(b'mute news').result()
        self.teller.call(b'publish 1')
        for options, wanted in (({'receives': True}, [b'mute news', b'0']), ({}, [b'mute news', b'0']),
                                ({'reads': 'inbox'}, []), ({'reads': 'inbox-and-published'}, [b'0']),
                                ({'reads': 'feed'}, [b'mute news', b'0'])):
            with self.subTest(**options), self.open(bookmark=first.bookmark, **options) as gateway:
                end = gateway.send(b'mute end').result().index
                received = itertools.takewhile(lambda message, end=end: message.index < end, gateway)
                self.assertEqual([message.data for message in received if not message.is_own], wanted)

    def test_sharers_report_the_names_that_they_got(self):
        sharers = [self.open(shares_name=True) for _ in range(3)]
        self.assertEqual([each.name for each in sharers], [f'{self.name}-{number}' for number in range(3)])

    def test_a_bookmark_resumes_after_what_was_received(self):
        with self.open(receives=True) as first:
            self.assertRaises(TimeoutError, first.receive, 0)
            self.assertIsNone(first.call(b'publish 4').bookmark)  # It would pass what is published before it.
            sent = first.send(b'echo reply').result()
            seen = [first.receive(), first.receive()]
        self.assertEqual([message.data for message in seen], [b'0', b'1'])
        self.assertEqual(first.bookmark, seen[1].bookmark)
        second = self.open(bookmark=first.bookmark)
        self.assertEqual((second.survived, second.is_history_changed), (seen[1].index, False))
        self.assertGreaterEqual(second.previous, sent.index)
        rest = [second.receive(30) for _ in range(5)]
        self.assertEqual([(message.data, message.is_own) for message in rest],
                         [(b'2', False), (b'3', False), (b'published', False), (b'echo reply', True), (b'reply', False)])
        self.assertEqual(list(second.catch_up()), [])
        # The predecessor has written nothing, so no message marks the end.
        self.open(bookmark=second.bookmark).close()
        third = self.open(bookmark=first.bookmark)
        self.assertEqual([message.data for message in third.catch_up()], [message.data for message in rest])
        self.assertEqual((third.name, repr(third)), (self.name, f"<fulmar.Gateway '{self.name}'>"))
        self.assertRaises(ValueError, list, self.teller.catch_up())
        with self.assertRaisesRegex(fulmar.EndedError, 'only the name that it came from'):
            fulmar.Gateway(self.members, 'a stranger', bookmark=third.bookmark)

    def test_a_callback_runs_once_whenever_it_is_added(self):
        answers = queue.SimpleQueue()
        pending = self.teller.request(b'echo hello')
        with self.assertLogs('fulmar'):
            pending.add_done_callback(lambda _: 1 / 0)
            for _ in 'before the end', 'after it':
                pending.add_done_callback(lambda done: answers.put(done.result().data))
                self.assertEqual(answers.get(timeout=30), b'hello')
        self.assertTrue(answers.empty())

    def in_callback(self, gateway, action):
        """Has the gateway's thread run the action. Returns a queue that gets its result."""
        results = queue.SimpleQueue()
        self.member.send_signal(signal.SIGSTOP)
        try:
            gateway.request(b'echo').add_done_callback(lambda _: results.put(action()))
        finally:
            self.member.send_signal(signal.SIGCONT)
        return results

    def test_callbacks_may_call_and_keep_their_order(self):
        gateway, answers = self.open(), queue.SimpleQueue()

        def request_many():
            for number in range(200):  # They would exceed the stack if one ran inside another.
                gateway.request(b'echo %d' % number, None).add_done_callback(
                    lambda done: answers.put(gateway.call(b'echo ' + done.result().data).data))

        self.in_callback(gateway, request_many)
        self.assertEqual([int(answers.get(timeout=30)) for _ in range(200)], list(range(200)))

    def test_callbacks_of_two_gateways_may_call_each_other(self):
        one, other, both = self.open(), self.open(shares_name=True), threading.Barrier(2)

        def call(gateway):
            both.wait()
            return gateway.call(b'echo across').data

        results = [self.in_callback(one, lambda: call(other)), self.in_callback(other, lambda: call(one))]
        self.assertEqual([each.get(timeout=30) for each in results], [b'across'] * 2)

    def test_a_callback_that_waits_stops_neither_other_threads_nor_a_close(self):
        gateway, is_waiting = self.open(receives=True), threading.Event()
        results = self.in_callback(gateway, lambda: is_waiting.set() or list(gateway))
        self.assertTrue(is_waiting.wait(30))
        self.assertEqual(gateway.request(b'echo beside').result(30).data, b'beside')
        gateway.close(None)
        self.assertEqual(results.get(timeout=30), [])

    def test_an_exit_in_a_callback_does_not_end_the_gateway(self):
        gateway = self.open()
        with self.assertLogs('fulmar') as logged:
            gateway.request(b'mute', 0.5).add_done_callback(lambda _: sys.exit('no answer'))
            self.assertRaises(fulmar.TimedOutError, gateway.request(b'mute', 1).result, 30)
            self.assertEqual(gateway.request(b'echo after').result(30).data, b'after')
        self.assertIn('no answer', ''.join(logged.output))

    def test_a_pending_is_a_future(self):
        gateway = self.open()
        with ThreadPoolExecutor(1) as pool:
            futures = [pool.submit(fulmar.Message, b'0'), *(gateway.request(b'echo %d' % number) for number in range(1, 2000))]
            self.assertEqual(sorted(int(each.result().data) for each in as_completed(futures, 60)), list(range(2000)))

        async def wrapped():
            return await asyncio.wrap_future(gateway.request(b'echo wrapped'))

        self.assertEqual(asyncio.run(wrapped()).data, b'wrapped')
        silent, failing = gateway.request(b'mute', None), gateway.request(b'mute', 0.05)
        self.assertEqual(wait_for_futures([silent, failing], 30, FIRST_EXCEPTION), ({failing}, {silent}))
        self.assertIsInstance(failing.exception(), fulmar.TimedOutError)
        self.assertEqual((silent.running(), silent.cancel(), silent.cancelled(), silent.done()), (True, False, False, False))
        gateway.send(b'mute').result()  # The others are in the order now, so the close has nothing to report.
        gateway.close(0)
        self.assertEqual(wait_for_futures([silent], 30).done, {silent})
        self.assertIn('closed', str(silent.exception()))

    def test_what_is_dropped_warns_and_closes_after_its_messages(self):
        def drop_blocking():
            gateway = fulmar.Gateway(self.members, self.name)
            session, pending = gateway._session, gateway.request(b'sleep 0.2')
            del gateway
            self.assertEqual(pending.result().data, b'slept')
            await_that(lambda: session.is_closed and not session._thread.is_alive(), 'its end')

        async def drop_async():
            web = await fulmar.AsyncGateway(self.members, self.name)
            session, answer = web._session, await web.request(b'sleep 0.2')
            del web
            self.assertEqual((await answer).data, b'slept')
            self.assertTrue(session.is_closed)

        def drop_stream():
            connection = fulmar.Subscription('aeron:ipc', 1)._connection
            self.assertTrue(connection.is_closed)

        for drop in drop_blocking, lambda: asyncio.run(drop_async()), drop_stream:
            with self.subTest(drop), self.assertWarnsRegex(ResourceWarning, 'was never closed'):
                drop()

    def test_a_message_can_be_made_and_pickled(self):
        for message in self.teller.call(b'echo hello'), fulmar.Message(b'hello', index=7, source=3):
            again = pickle.loads(pickle.dumps(message))
            self.assertEqual((repr(again), again.bookmark), (repr(message), message.bookmark))
        self.assertEqual((again.data, again.index, again.source, again.bookmark), (b'hello', 7, 3, None))

    def test_an_answer_that_comes_with_the_cancellation_is_received(self):
        async def ask():
            async with fulmar.AsyncGateway(self.members, self.name, receives=True) as web:
                call = asyncio.create_task(web.call(b'echo late'))
                web._session.sleepers.add(lambda _: web._session.futures or call.cancel())
                with self.assertRaises(asyncio.CancelledError):
                    await call
                self.assertEqual([message async for message in web.catch_up()], [])
                return (await web.receive(30)).data

        self.assertEqual(asyncio.run(ask()), b'late')

    def test_it_receives_what_it_sends_even_after_a_timeout(self):
        gateway = self.open(receives=True)
        gateway.send(b'mute prompt').result()
        self.member.send_signal(signal.SIGSTOP)
        try:
            self.assertRaisesRegex(fulmar.TimedOutError, 'may still enter', gateway.send(b'mute late', timeout=0.5).result)
        finally:
            self.member.send_signal(signal.SIGCONT)
        self.assertEqual([(message.data, message.is_own) for message in (gateway.receive(30), gateway.receive(30))],
                         [(b'mute prompt', True), (b'mute late', True)])

    def test_it_takes_no_more_while_nobody_receives(self):
        gateway = self.open(receives=True)
        gateway._session._backlog = 2
        gateway._session.check_taking = lambda: None  # The flood may arrive before the call.
        self.teller.call(b'publish 50000')
        self.assertRaisesRegex(fulmar.TimedOutError, 'keeps no more', gateway.call, b'echo late', None)
        del gateway._session.check_taking
        await_that(lambda: gateway._session.is_paused, 'it stops polling')
        self.assertLess(len(gateway._session.received), 50000)
        self.assertRaisesRegex(fulmar.RefusedError, 'call receive', gateway.call, b'echo')
        self.assertEqual([int(gateway.receive(30).data) for _ in range(50000)], list(range(50000)))
        self.assertEqual(gateway.receive(30).data, b'late')
        self.assertEqual(gateway.call(b'echo again').data, b'again')

    def test_a_call_behind_a_long_backlog_keeps_it_in_a_file(self):
        gateway, large = self.open(receives=True), [b'mute %02d' % number + b'x' * 100_000 for number in range(20)]
        gateway._session._backlog = 128  # 512 KiB in memory
        for data in large:
            gateway.send(data).result(30)
        self.assertEqual(gateway.call(b'echo late').data, b'late')
        self.assertEqual(sum(isinstance(each, fulmar.Message) for each in gateway._session.received), 6)
        gateway.close()
        for data in large:
            message = gateway.receive(30)
            self.assertEqual((message.data, message.is_own), (data, True))
            self.assertIsNotNone(message.bookmark)
        self.assertIsNone(gateway._session._overflow(), 'the file ends with its last message')

    def test_an_awaited_call_passes_a_long_backlog(self):
        async def test(gateway):
            gateway._session._backlog = 1024
            self.teller.call(b'publish 50000')
            self.assertEqual((await gateway.call(b'echo late')).data, b'late')
            self.assertEqual([int((await gateway.receive(30)).data) for _ in range(50000)], list(range(50000)))

        self.run_async(test, receives=True)

    def test_without_a_file_the_backlog_stays_in_the_cluster(self):
        self.enterContext(mock.patch('tempfile.tempdir', '/no/such/folder'))
        gateway = self.open(receives=True)
        gateway._session._backlog = 8
        self.teller.call(b'publish 50000')
        self.assertRaisesRegex(fulmar.Error, 'call receive', gateway.call, b'echo late')
        self.assertLess(len(gateway._session.received), 50000)
        self.assertEqual([int(gateway.receive(30).data) for _ in range(50000)], list(range(50000)))

    def test_a_slow_reader_holds_little_and_misses_nothing(self):
        gateway = self.open(receives=True)
        self.teller.call(b'publish 50000')
        await_that(lambda: gateway._session.is_paused, 'it stops polling')
        self.assertLess(len(gateway._session.received), 50000)
        self.assertEqual([int(gateway.receive(30).data) for _ in range(50000)], list(range(50000)))

    def test_a_few_long_messages_fill_the_backlog_too(self):
        gateway, large = self.open(receives=True), b'mute ' + b'x' * 100_000
        gateway._session._backlog = 256
        for _ in range(3):
            gateway.send(large).result(30)
        await_that(lambda: gateway._session.is_paused, 'it stops polling')
        self.assertEqual([gateway.receive(30).data for _ in range(3)], [large] * 3)
        await_that(lambda: not gateway._session.is_paused, 'it polls again')

    def test_back_pressure_waits(self):
        gateway, large = self.open(), b'count ' + b'x' * 500_000
        self.member.send_signal(signal.SIGSTOP)
        try:
            for _ in range(130):  # nearly 64 MiB
                gateway.send(large, timeout=60)
            with self.assert_ctrl_c_ends_it():
                while True:
                    gateway.send(large, timeout=60)
            self.assertRaisesRegex(fulmar.RefusedError, 'not taken', gateway.send, large, timeout=0.05)
        finally:
            self.member.send_signal(signal.SIGCONT)
        gateway.send(large, timeout=60).result()

    def test_ctrl_c_ends_each_wait(self):
        gateway = self.open(receives=True)
        for wait in (lambda: fulmar.Gateway(nobody(), 'name', connect_timeout=60), lambda: gateway.call(b'mute', None),
                     gateway.request(b'mute', None).result, gateway.receive, lambda: gateway.close(60)):
            with self.subTest(wait), self.assert_ctrl_c_ends_it():
                wait()

    def test_closing_twice_and_from_another_thread(self):
        gateway = self.open(receives=True)
        with ThreadPoolExecutor(4) as pool:
            call, reading = pool.submit(gateway.call, b'mute', None), pool.submit(list, gateway)
            await_that(lambda: gateway.open_messages, 'the call waits')
            gateway.send(b'mute').result()  # The call is in the order now, so the close has nothing to report.
            list(pool.map(gateway.close, [0, 0]))
            self.assertRaisesRegex(fulmar.TimedOutError, 'closed', call.result)
            self.assertEqual([own.data for own in reading.result()], [b'mute'])
        gateway.close()
        self.assertRaisesRegex(ValueError, 'closed', gateway.call, b'echo')

    def test_a_close_raises_if_a_message_may_be_lost(self):
        gateway = self.open()
        self.member.send_signal(signal.SIGSTOP)
        self.addCleanup(self.member.send_signal, signal.SIGCONT)
        gateway.send(b'mute')
        self.assertRaisesRegex(fulmar.Error, '1 of its requests may not be in the order', gateway.close, 0)

    def test_a_fork(self):
        forked = self.succeed(python('''
            import fulmar, os, sys, unittest
            gateway = fulmar.Gateway(sys.argv[1], "parent", receives=True)
            pending = gateway.request(b"mute", None)
            if os.fork() == 0:
                for use in lambda: gateway.call(b"echo"), gateway.receive, pending.result, lambda: list(gateway):
                    unittest.TestCase().assertRaisesRegex(ValueError, "fork", use)
                gateway.close()
                print(fulmar.Gateway(sys.argv[1], "child").call(b"echo child").data)
                sys.exit()
            assert os.wait()[1] == 0
            print(gateway.call(b"echo parent").data)
            gateway.close(0)
            ''', self.members))
        self.assertEqual(forked.stdout, "b'child'\nb'parent'\n")

    def test_an_exit_with_open_handles_loses_nothing(self):
        with self.assert_nothing_is_left():
            ended = self.succeed(python('''
                import asyncio, fulmar, sys, threading
                async def main():
                    web = await fulmar.AsyncGateway(sys.argv[1], "leaving-web")
                    for _ in range(3000):
                        await web.send(b"mute exit")
                gateway = fulmar.Gateway(sys.argv[1], "leaving", receives=True)
                threading.Thread(target=list, args=[gateway], daemon=True).start()
                asyncio.run(main())
                for _ in range(3000):
                    gateway.send(b"mute exit")
                ''', self.members))
        self.assertEqual((ended.stderr, self.count('exit')), ('', 6000))

    def test_a_worker_that_ends_with_open_handles_loses_nothing(self):
        script = self.write('workers.py', '''
            import fulmar, multiprocessing, sys
            def work(members):
                gateway = fulmar.Gateway(members, "worker", shares_name=True)
                for _ in range(3000):
                    gateway.send(b"mute worker")
            if __name__ == "__main__":
                for method in "fork", "spawn":
                    multiprocessing.get_context(method).Process(target=work, args=sys.argv[1:]).start()
            ''')
        with self.assert_nothing_is_left():
            ended = self.succeed([sys.executable, script, self.members])
        self.assertEqual((ended.stderr, self.count('worker')), ('', 6000))

    def test_an_exit_while_a_thread_opens(self):
        with self.assert_nothing_is_left():
            self.succeed(python('''
                import contextlib, fulmar, sys, threading, time
                def run():
                    with contextlib.suppress(ValueError):
                        fulmar.Gateway(sys.argv[1], "name", connect_timeout=600)
                threading.Thread(target=run, daemon=True).start()
                while threading.active_count() < 3:
                    time.sleep(0.01)
                ''', nobody()), 30)

    def test_nothing_leaks(self):
        async def asynchronously(gateway):
            await asyncio.gather(*[await gateway.request(b'echo a') for _ in range(2000)])

        def used():
            with fulmar.Gateway(self.members, self.name, receives=True) as gateway:
                for _ in range(2000):
                    gateway.request(bytearray(b'echo a'))
                    gateway.send(b'echo b')
                    self.assertRaises(TypeError, gateway.send, 'echo')
                self.assertEqual(len({gateway.receive().bookmark for _ in range(2000)}), 2000)
            del gateway
            self.run_async(asynchronously)
            gc.collect()
            # The driver keeps the files and sockets of closed streams for some seconds.
            own = [entry for entry in pathlib.Path('/proc/self/fd').iterdir() if entry.is_fifo()]
            return sys.getallocatedblocks(), len(own)

        before, after = used(), used()
        self.assertLess(after[0] - before[0], 200)
        self.assertLessEqual(after[1], before[1])

    # ---- asyncio

    def test_async_calls_and_messages(self):
        async def test(web):
            answers = await asyncio.gather(*(web.call(b'echo %d' % number) for number in range(3000)))
            self.assertEqual([int(answer.data) for answer in answers], list(range(3000)))
            with self.assertRaises(TypeError):
                await web.call('echo')
            with self.assertRaises(ValueError):
                await web.send(bytes(web.max_length + 1))
            with self.assertRaises(fulmar.TimedOutError):
                await web.call(b'mute', 0.05)
            with self.assertRaises(TimeoutError):
                await web.receive(0)
            self.teller.call(b'publish 50000')
            while not web._session.is_paused:
                await asyncio.sleep(0.01)
            numbers = []
            async for message in web:
                numbers.append(int(message.data))
                if len(numbers) == 50000:
                    await web.close()
            self.assertEqual(numbers, list(range(50000)))

        self.run_async(test, receives=True)

    def test_async_a_cancelled_call_loses_nothing(self):
        async def test(web):
            call = asyncio.create_task(web.call(b'add cancelled'))
            await asyncio.sleep(0)
            call.cancel()
            self.assertEqual((await web.call(b'add cancelled')).data, b'2')
            self.assertEqual((await web.receive(30)).data, b'1')
            self.assertTrue(call.cancelled())

        self.run_async(test, receives=True)

    def test_async_ctrl_c_ends_each_wait(self):
        async def opening():
            await fulmar.AsyncGateway(nobody(), 'name', connect_timeout=60)

        async def closing(web):
            await web.request(b'mute', None)
            await web.close(60)

        with self.assert_ctrl_c_ends_it():
            asyncio.run(opening())
        for wait in lambda web: web.call(b'mute', None), lambda web: web.receive(), closing:
            with self.subTest(wait), self.assert_ctrl_c_ends_it():
                self.run_async(wait, receives=True)

    def test_async_other_loops(self):
        async def test(web):
            with self.assertRaisesRegex(RuntimeError, 'another event loop'):
                await asyncio.to_thread(asyncio.run, web.call(b'echo'))
            answer = await web.request(b'echo last')
            await asyncio.to_thread(asyncio.run, web.close())
            self.assertEqual(answer.result().data, b'last')
            with self.assertRaisesRegex(ValueError, 'closed'):
                await web.call(b'echo')

        async def left_open():
            web = await fulmar.AsyncGateway(self.members, self.name)
            await web.send(b'mute loop')
            return web

        self.run_async(test)
        asyncio.run(asyncio.run(left_open()).close())
        self.assertEqual(self.count('loop'), 1)
        self.assertRaisesRegex(ValueError, 'not open', asyncio.run, fulmar.AsyncGateway('name').call(b''))

    def test_async_an_idle_gateway_seldom_wakes(self):
        class Selector(selectors.DefaultSelector):
            rounds = sleeps = 0

            def select(self, timeout=None):
                self.rounds += 1
                self.sleeps += timeout != 0
                return super().select(timeout)

        async def idle():
            async with fulmar.AsyncGateway(self.members, self.name) as web:
                await web.call(b'echo')
                selector.rounds = selector.sleeps = 0
                began = time.monotonic()
                await asyncio.sleep(2)
                return [count / (time.monotonic() - began) for count in (selector.sleeps, selector.rounds)]

        selector = Selector()
        with asyncio.Runner(loop_factory=lambda: asyncio.SelectorEventLoop(selector)) as runner:
            wakes, rounds = runner.run(idle())
        print(f'an idle gateway wakes {wakes:.0f} times a second, for {rounds:.0f} rounds of the loop', file=sys.stderr)
        self.assertLessEqual(wakes, 300)
        self.assertLessEqual(rounds, 3 * 300)


if __name__ == '__main__':
    main()
