"""The status server bounds what a reader can make it do, and its probes answer whatever other readers do."""
import contextlib
import email.utils
import os
import pathlib
import re
import select
import socket
import time
import urllib.request

from harness import SystemTest, await_that, limit, main

OPEN_MAX = 64
REQUEST_SECONDS = 5


class HttpLimits(SystemTest):
    def setUp(self):
        super().setUp()
        token = f'{self.scratch}/token'
        with open(os.open(token, os.O_CREAT | os.O_WRONLY, 0o600), 'w', encoding='ascii') as file:
            file.write('secret')
        self.daemon = self.driver('--http', '0', '--http-token-file', token)
        self.port = int(re.search(r':(\d+)/', self.daemon.await_line('http://'))[1])

    def connect(self):
        connection = socket.create_connection(('127.0.0.1', self.port), limit(10))
        self.addCleanup(connection.close)
        return connection

    def ask(self, request):
        """Returns the status and the body."""
        connection = self.connect()
        connection.sendall(request)
        answer = b''
        with contextlib.suppress(ConnectionResetError):
            while data := connection.recv(1 << 16):
                answer += data
        head, _, body = answer.partition(b'\r\n\r\n')
        return int(head.split()[1]), body

    def peak_kb(self):
        return int(re.search(r'VmHWM:\s*(\d+)', pathlib.Path(f'/proc/{self.daemon.pid}/status').read_text('ascii'))[1])

    def test_idle_connections_are_bounded_and_delay_no_probe(self):
        idle = [self.connect() for _ in range(3 * OPEN_MAX)]
        began = time.monotonic()
        self.assertEqual(self.ask(b'GET /healthz HTTP/1.1\r\nHost: a\r\n\r\n'), (200, b'alive\n'))
        self.assertEqual(self.ask(b'GET /readyz?verbose HTTP/1.0\n\n'), (200, b'ready\n'))
        self.assertLess(time.monotonic() - began, limit(2))
        closed = select.select(idle, [], [], 0)[0]
        self.assertLessEqual(len(idle) - len(closed), OPEN_MAX)

    def test_a_long_request_is_refused_and_not_kept(self):
        self.assertEqual(self.ask(b'GET / HTTP/1.1\r\nHost: a\r\nCookie: ' + b'a' * 15_000 + b'\r\n\r\n')[0], 200)
        self.assertEqual(self.ask(b'GET / HTTP/1.1\r\nHost: a\r\nCookie: ' + b'a' * 17_000 + b'\r\n\r\n')[0], 431)
        before = self.peak_kb()
        with self.assertRaises(ConnectionError):
            self.connect().sendall(b'GET /metrics HTTP/1.1\r\nHost: a\r\nCookie: ' + b'a' * (64 << 20))
        self.assertLess(self.peak_kb() - before, 8000)

    def test_a_request_that_trickles_in_is_ended(self):
        slow = self.connect()
        slow.sendall(b'GET /metrics HTTP/1.1\r\nHost: a\r\nCookie: ')

        def is_closed():
            slow.sendall(b'a')
            return select.select([slow], [], [], 0.2)[0]
        with contextlib.suppress(ConnectionError):
            await_that(is_closed, 'the end of the connection', REQUEST_SECONDS + 5)

    def test_each_kind_of_request_gets_its_status(self):
        token = b'authorization:  bearer secret \r\n'
        for request, status in ((b'GET /metrics HTTP/1.1\r\nHost: a\r\n', 401),
                                (b'GET /metrics HTTP/1.1\r\nHost: a\r\n' + token, 200),
                                (b'GET /metrics HTTP/1.1\r\nHost: a\r\nAuthorization: Basic secret\r\n', 401),
                                (b'GET /none HTTP/1.1\r\nHost: a\r\n' + token, 404),
                                (b'POST /healthz HTTP/1.1\r\nHost: a\r\n', 405),
                                (b'hello\r\n', 400), (b'\r\n', 400)):
            with self.subTest(request):
                self.assertEqual(self.ask(request + b'\r\n')[0], status)
        self.assertEqual(self.ask(b'HEAD /metrics HTTP/1.1\r\nHost: a\r\n' + token + b'\r\n'), (200, b''))

    def test_the_rules_of_the_standard(self):
        for request, status in (('GET http://a:1/healthz?b HTTP/1.1\nHost: a', 200), ('GET http://a HTTP/1.0', 200),
                                ('\nGET /healthz HTTP/1.1\nhost:a', 200), ('GET /healthz HTTP/1.1', 400),
                                ('GET /healthz HTTP/1.0\nHost: a\nHost: a', 400), ('GET /healthz HTTP/1.0\nAccept : a', 400),
                                ('GET /healthz HTTP/1.0\nAccept: a\n b: c', 400), ('GET /healthz HTTP/1.0\nAccept', 400)):
            with self.subTest(request):
                self.assertEqual(self.ask(f'{request}\n\n'.replace('\n', '\r\n').encode())[0], status)
        with urllib.request.urlopen(f'http://127.0.0.1:{self.port}/healthz', timeout=limit(10)) as answer:
            self.assertAlmostEqual(email.utils.parsedate_to_datetime(answer.headers['Date']).timestamp(), time.time(), delta=60)


if __name__ == '__main__':
    main()
