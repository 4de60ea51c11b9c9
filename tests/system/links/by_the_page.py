"""A peer that knows only the format's page and the `openssl` command speaks with a driver."""
import pathlib
import re
import struct
import unittest

import link_format as link
from harness import frames, main, udp_port
from links_rig import STREAM, LinksTest
from openssl_peer import OpensslPeer

ROOT = pathlib.Path(__file__).resolve().parents[3]
VECTORS = (ROOT / 'tests/golden/links/vectors.txt').read_text()


def frame_type(content):
    return struct.unpack_from('<H', content, 6)[0]


def vectors():
    """Computes them from the inputs that the page names."""
    exported = bytes(i % 256 for i in range(link.EXPORTED_BYTES))
    run, cookie = link.run_id(b'\xaa' * 8, 'teller.gateway.orders'), b'\xcc' * 24
    word = link.MARK | 0x1234567
    key, nonce = link.key_and_nonce(exported, False, link.SENDER, link.RECEIVER, 258)
    signal = word | link.ANSWERS | link.FROM_RECEIVER | link.SIGNAL
    return {
        'run': run,
        'question': bytes(link.Packet(link.QUESTION, number=7)),
        'answer': bytes(link.Packet(link.ANSWER, link.RECEIVER, 7, run, cookie)),
        'piece': bytes(link.Packet(link.TO_SERVER, 0, 7, run, cookie, 2, 1, b'hello!')),
        'greeting': bytes(link.Greeting(link.READY, 0, 0x1234567, 1, run)),
        'key': key,
        'nonce': nonce,
        'datagram': link.seal(exported, False, link.RECEIVER, word, 258, 20000, b'hello!'),
        'signal': link.seal(exported, True, link.SENDER, signal, 258, 20000, bytes([link.CHALLENGE]) + cookie),
    }


class Vectors(unittest.TestCase):
    """The test `secure vectors` compares the C++ code with the same file."""

    def test_the_page_has_them(self):
        self.assertIn(f'```text\n{VECTORS}```', (ROOT / 'apps/manual/reference/link-format.md').read_text())

    def test_the_page_s_rules_give_them(self):
        listed = re.findall(r'^(\w+):([\s0-9a-f]+)$', VECTORS, re.M)
        self.assertEqual({name: bytes.fromhex(digits) for name, digits in listed}, vectors())


class ByThePage(LinksTest):
    def setUp(self):
        super().setUp()
        self.ours = self.linked(self.folder('ours.member.test'))
        self.theirs = self.folder('theirs.gateway.test')

    def assert_ready(self, peer):
        greeting = peer.greet()
        self.assertEqual((greeting.type, greeting.generation), (link.READY, 1))
        self.assertEqual(greeting.run, link.run_id(peer.driver_run[:8], 'ours.member.test'))

    def test_openssl_as_the_client(self):
        port = udp_port()
        subscriber = self.subscriber(self.ours, port)
        peer = OpensslPeer(self, self.theirs, 'theirs.gateway.test', dials=port)
        self.assert_ready(peer)
        self.assertIn(f'ALPN protocol: {link.ALPN}'.encode(), peer.output)

        # An address is heard only after it has returned a cookie.
        peer.send(peer.seal(frames.setup(5, STREAM)))
        challenge = peer.await_opened(lambda word, _: word & link.SIGNAL, 'a challenge')
        self.assertEqual(challenge[0], link.CHALLENGE)
        peer.send(peer.seal(bytes([link.PROOF]) + challenge[1:], link.SIGNAL))
        peer.until(lambda: peer.send(peer.seal(frames.setup(5, STREAM))) or peer.datagrams, 'an answer to a setup')
        status = peer.await_opened(lambda word, content: word & link.ANSWERS and frame_type(content) == frames.SM, 'a status')
        self.assertEqual(struct.unpack_from('<ii', status, 8), (5, STREAM))

        peer.send(peer.seal(frames.data(5, STREAM, 0, 0, b'for another port'), port=port + 1))
        peer.send(peer.seal(frames.data(5, STREAM, 0, 0, b'by the page')))
        subscriber.await_line('by the page')
        self.assertEqual(subscriber.stdout, 'by the page\n')
        self.ours.await_count('refused bad-tag')
        self.ours.await_log('theirs.gateway.test (gateway)', 'is up')
        self.assertNotIn(b'Session Ticket', peer.output)

    def test_a_client_may_close_right_after_its_greeting(self):
        port = udp_port()
        self.subscriber(self.ours, port)
        peer = OpensslPeer(self, self.theirs, 'theirs.gateway.test', dials=port)
        peer.greet_and_close()
        peer.until(lambda: self.ours.count('handshakes') == 1, 'the link is up')
        self.assertEqual(self.ours.count('refused handshake'), 0)

    def test_openssl_as_the_server(self):
        peer = OpensslPeer(self, self.theirs, 'theirs.gateway.test')
        self.publisher(self.ours, peer.port).send('from the driver\n')
        self.assert_ready(peer)
        self.assertEqual(peer.await_opened(lambda word, _: word & link.SIGNAL, 'a proof'), bytes([link.PROOF]) + peer.cookie)

        setup = peer.await_opened(lambda word, content: not word & link.SIGNAL and frame_type(content) == frames.SETUP, 'a setup')
        offset, session, stream, _, term = struct.unpack_from('<5i', setup, 8)
        peer.send(peer.seal(frames.status(session, stream, term, offset)))
        peer.await_opened(lambda _, content: content[32:].startswith(b'from the driver'), 'the message')


if __name__ == '__main__':
    main()
