"""With a secure-dir the status server serves TLS, within the limits of plain HTTP."""
import contextlib
import re
import select
import socket
import ssl
import time

from harness import FULMAR, SystemTest, await_that, limit, main, udp_port
from harness.certificates import Authority, replace

NAME = 'm0.member.test'
OPEN_MAX = 64


def answer_to(connection, request):
    """Returns the status and the body. TLS must end in order."""
    connection.sendall(request)
    answer = b''
    with contextlib.suppress(ConnectionResetError):
        while data := connection.recv(1 << 16):
            answer += data
    head, _, body = answer.partition(b'\r\n\r\n')
    return int(head.split()[1]), body.decode()


def request_for(path, token=None, more='', host='a'):
    last = f'Authorization: Bearer {token}' if token else 'A: b'
    return f'GET {path} HTTP/1.1\r\nHost: {host}\r\n{more}{last}\r\n\r\n'.encode()


class Https(SystemTest):
    def setUp(self):
        super().setUp()
        root = Authority(self.scratch)
        self.authority = Authority(self.scratch, 'intermediate', root)
        self.folder = self.renew()
        replace(self.folder / 'token', b'secret\n')
        self.context = ssl.create_default_context(cafile=root.certificate)
        self.context.set_alpn_protocols(['h2', 'http/1.1'])
        self.port = None

    def renew(self):
        return self.authority.write_folder(f'{self.scratch}/secure', NAME, addresses=['127.0.0.1'])

    def serve(self, *options, address='0.0.0.0:0'):
        daemon = self.driver('--secure-dir', self.folder, '--http', address, *options)
        self.port = int(re.search(r':(\d+)/', daemon.await_line('https://'))[1])
        return daemon

    def connect(self):
        return self.enterContext(socket.create_connection(('127.0.0.1', self.port), limit(10)))

    def tls(self):
        secured = self.context.wrap_socket(self.connect(), server_hostname='127.0.0.1', suppress_ragged_eofs=False)
        return self.enterContext(secured)

    def get(self, path, token=None, more=''):
        return answer_to(self.tls(), request_for(path, token, more))

    def plain(self, path, token=None, host='localhost:1'):
        return answer_to(self.connect(), request_for(path, token, host=host))

    def test_off_loopback_only_the_probes_need_no_token(self):
        self.serve()
        self.assertEqual(self.tls().version(), 'TLSv1.3')
        self.assertEqual([self.get(path)[0] for path in ('/healthz', '/readyz', '/', '/metrics', '/api/overview')],
                         [200, 200, 200, 401, 401])
        self.assertEqual(self.get('/metrics', 'wrong')[0], 401)
        self.assertIn('fulmar_up 1', self.get('/metrics', 'secret')[1])
        self.assertIn('</script>', self.get('/')[1])
        for path in ('/healthz', '/metrics'):
            self.assertEqual(self.plain(path, 'secret'), (400, 'This port serves only TLS. Use https://.\n'))
        self.context.maximum_version = ssl.TLSVersion.TLSv1_2
        with self.assertRaisesRegex(ssl.SSLError, 'PROTOCOL_VERSION'):
            self.tls()

    def test_loopback_needs_a_token_only_if_the_setting_names_one(self):
        daemon = self.serve(address='0')
        self.assertEqual(self.get('/metrics')[0], 200)
        daemon.stop()
        replace(self.folder / 'other', b'other')
        self.serve('--http-token-file', self.folder / 'other', '--secure', 'send', address='0')
        self.assertEqual([ask('/metrics', token)[0] for ask in (self.get, self.plain) for token in ('secret', 'other')],
                         [401, 200] * 2)

    def test_a_foreign_name_for_loopback_gets_only_the_probes(self):
        self.serve('--secure', 'send', address='0')
        self.assertEqual([self.plain(path, host='other.test')[0] for path in ('/metrics', '/healthz')], [403, 200])
        self.assertEqual(self.plain('/metrics')[0], 200)

    def test_the_first_rounds_serve_both(self):
        for mode in ('accept', 'send'):
            daemon = self.serve('--secure', mode)
            self.assertEqual([ask('/metrics', token)[0] for ask in (self.get, self.plain) for token in (None, 'secret')],
                             [401, 200] * 2)
            daemon.stop()

    def test_without_sealed_links_the_pages_need_a_token_too(self):
        paths = ('/healthz', '/readyz', '/', '/metrics', '/api/overview')
        for options, status in ([], 401), (['--http-token-file', self.folder / 'token'], 200):
            daemon = self.driver('--http', '0.0.0.0:0', *options)
            self.port = int(re.search(r':(\d+)/', daemon.await_line('http://'))[1])
            self.assertEqual([self.plain(path)[0] for path in paths], [200, 200, 200, 401, 401])
            self.assertIn('"The page needs a token"', self.plain('/metrics')[1])
            self.assertEqual(self.plain('/statusz'), (503, 'Send the token to read the reason.\n'))
            self.assertEqual(self.plain('/metrics', 'secret')[0], status)
            daemon.stop()
            self.assertEqual('only the probes answer' in daemon.stderr, not options)

    def test_changed_files_are_read_again_and_bad_ones_change_nothing(self):
        (self.folder / 'token').unlink()
        daemon = self.serve()
        await_that(lambda: f'only the probes answer: there is no file {self.folder}/token' in daemon.stderr, 'a warning')
        self.assertEqual(self.get('/healthz')[0], 200)
        self.assertEqual(self.get('/metrics'), (401, 'This server has no token yet. Write the file `token` in its secure-dir.\n'))
        first = self.tls().getpeercert(True)
        self.renew()
        replace(self.folder / 'token', b'\xef\xbb\xbfnew\r\n')
        await_that(lambda: self.get('/metrics', 'new')[0] == 200, 'the token')
        second = await_that(lambda: (shown := self.tls().getpeercert(True)) != first and shown, 'the certificate')
        replace(self.folder / 'key.pem', self.authority.key.read_bytes())
        replace(self.folder / 'token', b'two words')
        await_that(lambda: 'the former token stays in force' in daemon.stderr, 'a warning')
        self.assertEqual((self.tls().getpeercert(True), self.get('/metrics', 'new')[0]), (second, 200))

    def test_bad_handshakes_are_bounded_and_delay_no_probe(self):
        self.serve()
        hello = ssl.MemoryBIO()
        with self.assertRaises(ssl.SSLWantReadError):
            self.context.wrap_bio(ssl.MemoryBIO(), hello, server_hostname=NAME).do_handshake()
        hello = hello.read()
        stalled = [self.connect() for _ in range(2 * OPEN_MAX)]
        for connection, sent in zip(stalled, [hello, hello[:1], hello[:40], hello[:5] + bytes(len(hello))] * OPEN_MAX):
            with contextlib.suppress(ConnectionError):
                connection.sendall(sent)
        began = time.monotonic()
        self.assertEqual(self.get('/healthz'), (200, 'alive\n'))
        self.assertLess(time.monotonic() - began, limit(4))
        self.assertEqual(self.get('/', more=f'Cookie: {"a" * 15_000}\r\n')[0], 200)
        self.assertEqual(self.get('/', more=f'Cookie: {"a" * 17_000}\r\n')[0], 431)
        ends = select.poll()
        for connection in stalled:
            ends.register(connection, select.POLLRDHUP)
        await_that(lambda: len(ends.poll(0)) == len(stalled), 'the end of all stalled connections', 10)

    def test_the_tool_follows_its_driver(self):
        self.port = udp_port()
        tool = self.start([FULMAR, 'metrics', '--dir', self.dir, '--http', self.port])
        tool.await_line('http://')
        self.driver('--secure-dir', self.folder)
        tool.await_line('https://')
        self.assertEqual((self.get('/metrics')[0], self.plain('/metrics')[0]), (200, 400))

    def test_the_tool_needs_the_key_only_when_links_are_required(self):
        for mode in ('send', 'require'):
            self.port = udp_port()
            driver = self.driver('--secure-dir', self.renew(), '--secure', mode, directory=f'{self.scratch}/{mode}')
            (self.folder / 'key.pem').unlink()
            tool = self.start([FULMAR, 'metrics', '--dir', driver.dir, '--http', self.port])
            if mode == 'send':
                tool.await_line('http://')
                self.assertEqual(self.plain('/metrics')[0], 200)
                tool.stop()
            else:
                self.assertEqual(tool.wait(30), 1)
            self.assertIn('in the clear' if mode == 'send' else 'cannot serve TLS', tool.stderr)


if __name__ == '__main__':
    main()
