"""Peers that get no link. Both ends say why, and nothing is sent or taken in the clear."""
import socket
import ssl

import link_format as link
from cryptography import x509
from cryptography.hazmat.primitives.asymmetric.utils import decode_dss_signature, encode_dss_signature
from harness import await_that, frames, limit, main, udp_port
from harness.certificates import ROLES, Authority, replace
from links_rig import LAST_REFUSAL, STREAM, LinksTest, fingerprint
from openssl_peer import OpensslPeer

DENIED, NO_ROLE = 'it is denied', 'its name has no role'
FOREIGN, EXPIRED = 'its certificate is from another authority', 'its certificate has expired or is not valid yet'
DAY = 24 * 3600
P256_ORDER = 0xffffffff00000000ffffffffffffffffbce6faada7179e84f3b9cac2fc632551


def twin_of(pem):
    """The signature (r, s) is as valid as (r, n - s). Returns the certificate with that one, which has another fingerprint."""
    certificate, der = x509.load_pem_x509_certificate(pem), ssl.PEM_cert_to_DER_cert(pem.decode())
    r, s = decode_dss_signature(certificate.signature)
    signature = encode_dss_signature(r, P256_ORDER - s)
    body = der[4:-len(certificate.signature) - 2] + bytes([len(signature) + 1, 0]) + signature
    return ssl.DER_cert_to_PEM_cert(der[:2] + len(body).to_bytes(2, 'big') + body).encode()


class Drivers(LinksTest):
    def assert_refuses(self, judge, peer, reason, words, judge_dials=False):
        """The refused end is `peer`. A publisher offers a message, which must not arrive."""
        name = peer.folder.name
        before = judge.count(f'refused {reason}')
        source, target = (judge, peer) if judge_dials else (peer, judge)
        stream = self.stream(source, target)
        stream.offer()
        judge.await_count(f'refused {reason}', before + 1)
        judge.await_log(f'refused {name} at 127.0.0.1:', words)
        peer.await_count('refused by-peer')
        peer.await_log('127.0.0.1:', f'has refused this driver: {words}')
        await_that(lambda: words in peer.shown(LAST_REFUSAL)[1], 'the last refusal')
        for driver in (judge, peer):
            self.assertEqual([driver.count(label) for label in ('up', 'handshakes', 'plain packets')], [0, 0, 0])
        self.assertEqual(stream.received(), [])
        stream.end()
        peer.finish()

    def test_certificates_and_names(self):
        other = Authority(self.root, 'other')
        for judge_dials in (False, True):
            end = 'server' if judge_dials else 'client'
            stolen = self.folder(f'stolen-{end}.gateway.test')
            roles = f'{ROLES}deny denied-{end}.gateway.test\ndeny sha256:{fingerprint(stolen)}\n'
            judge = self.linked(self.folder(f'judge-of-{end}.member.test', roles=roles))
            for folder, reason, words in (
                    (self.folder(f'foreign-{end}.gateway.test', other, authorities=[other, self.authority]), 'foreign', FOREIGN),
                    (self.folder(f'denied-{end}.gateway.test'), 'denied', DENIED),
                    (stolen, 'denied', DENIED),
                    (self.folder(f'{end}.guest.test', roles=ROLES + 'member *.guest.test\n'), 'no-role', NO_ROLE)):
                with self.subTest(folder.name):
                    self.assert_refuses(judge, self.linked(folder), reason, words, judge_dials=judge_dials)
            judge.finish()

    def test_a_wrong_clock(self):
        """The judge's clock is past the peer's one day, or before all certificates."""
        for seconds, judge_dials in ((2 * DAY, False), (2 * DAY, True), (-DAY, False), (-DAY, True)):
            with self.subTest(seconds=seconds, judge_dials=judge_dials):
                clock = self.clock()
                judge = self.linked(self.folder(f'judge{seconds}{judge_dials:d}.member.test'), env=clock.env)
                peer = self.linked(self.folder(f'peer{seconds}{judge_dials:d}.gateway.test', days=1))
                clock.shift(seconds)
                self.assert_refuses(judge, peer, 'expired', EXPIRED, judge_dials=judge_dials)
                judge.finish()

    def test_plain_peers(self):
        secure = self.linked(self.folder('judge.member.test'))
        for reason, words in (('plain', 'its packets are not sealed'), ('peer-is-plain', 'it has no sealed links')):
            with self.subTest(reason):
                plain = self.linked(None)
                stream = self.stream(plain, secure) if reason == 'plain' else self.stream(secure, plain)
                stream.offer()
                secure.await_count(f'refused {reason}')
                secure.await_log('refused 127.0.0.1:', words)
                plain.await_log('has refused this driver', 'it takes only sealed packets')
                self.assertIn('it takes only sealed packets', plain.shown(LAST_REFUSAL)[1])
                self.assertEqual((stream.received(), secure.count('plain packets')), ([], 0))
                stream.end()
                plain.finish()

    def test_no_answer_makes_a_driver_fall_back(self):
        secure = self.linked(self.folder('judge.member.test'))
        udp = self.keep(socket.socket(socket.AF_INET, socket.SOCK_DGRAM))
        udp.bind(('127.0.0.1', 0))
        udp.settimeout(limit(20))
        self.publisher(secure, udp.getsockname()[1]).send('a secret\n')
        for _ in range(10):
            datagram, source = udp.recvfrom(1 << 16)
            self.assertTrue(link.is_link_packet(datagram), datagram)
            for reply in (link.Packet(link.NO_LINKS, number=link.Packet.read(datagram).number), link.Packet(link.LINKS_ONLY),
                          frames.status(0, STREAM)):
                udp.sendto(bytes(reply), source)
        secure.await_count('refused plain')
        self.assertEqual(secure.count('plain packets'), 0)


class OtherTls(LinksTest):
    """No driver would show these, so `openssl` does."""

    def special(self, name, *extensions):
        folder = self.folder(name)
        for file, content in zip(('key.pem', 'certificate.pem'), self.authority.issue(name, extensions)):
            replace(folder / file, content)
        return folder

    def test_certificates_versions_and_protocol_names(self):
        judge, port = self.linked(self.folder('judge.member.test')), udp_port()
        self.subscriber(judge, port)
        good = self.folder('good.gateway.test')
        two = self.special('two.gateway.test', 'subjectAltName=DNS:two.gateway.test,DNS:two.member.test')
        none = self.special('none.gateway.test', 'subjectAltName=IP:127.0.0.1')
        pattern = self.special('any.gateway.test', 'subjectAltName=DNS:*.gateway.test')
        for_mail = self.special('mail.gateway.test', 'subjectAltName=DNS:mail.gateway.test', 'extendedKeyUsage=emailProtection')
        cases = [  # the folder, how openssl runs, the driver's reason, and the alert
            (good, {'has_certificate': False}, 'no-certificate', b'certificate required'),
            (self.folder('old.gateway.test', days=-1), {}, 'expired', b'certificate expired'),
            (two, {}, 'bad-certificate', b'certificate'),
            (none, {}, 'bad-certificate', b'certificate'),
            (pattern, {}, 'bad-certificate', b'certificate'),
            (for_mail, {}, 'bad-certificate', b'certificate'),
            (good, {'version': '-tls1_2'}, 'handshake', b'protocol version'),
            (good, {'alpn': 'fulmar-link/2'}, 'handshake', b'no application protocol'),
            (good, {'alpn': None}, 'handshake', None)]
        for folder, options, reason, alert in cases:
            with self.subTest(folder.name, **options):
                before = judge.count(f'refused {reason}')
                peer = OpensslPeer(self, folder, folder.name, dials=port, **options)
                peer.until(lambda: judge.count(f'refused {reason}') > before, reason)
                if alert:
                    peer.await_output(rb'alert [\w ]*' + alert)
        for folder, options, reason in ((two, {}, 'bad-certificate'), (good, {'alpn': None}, 'handshake'),
                                        (good, {'version': '-tls1_2'}, 'by-peer')):
            with self.subTest(folder.name, is_server=True, **options):
                before = judge.count(f'refused {reason}')
                peer = OpensslPeer(self, folder, folder.name, **options)
                publisher = self.publisher(judge, peer.port)
                peer.until(lambda: judge.count(f'refused {reason}') > before, reason)
                self.assertEqual(peer.datagrams, [])
                publisher.kill()
        for words in ('it has no certificate', 'its certificate is not usable', 'the handshake has failed'):
            judge.await_log('refused ', words)
        self.assertEqual(judge.count('handshakes'), 0)

    def test_a_client_whose_tls_succeeds_is_refused_inside_it(self):
        stolen, fallen = self.folder('stolen.gateway.test'), Authority(self.root, 'fallen', self.authority)
        roles = f'{ROLES}deny sha256:{fingerprint(stolen)} sha256:{fingerprint(fallen.folder)}\n'
        replace(stolen / 'certificate.pem', twin_of((stolen / 'certificate.pem').read_bytes()))
        self.assertNotIn(fingerprint(stolen), roles)
        judge, port = self.linked(self.folder('judge.member.test', roles=roles)), udp_port()
        self.subscriber(judge, port)
        denied, wrong_handshake = 6, 11
        for folder, claims, reason in ((stolen, stolen.name, denied),
                                       (self.folder('below.gateway.test', fallen), 'below.gateway.test', denied),
                                       (self.folder('low.reader.test'), 'high.member.test', wrong_handshake)):
            with self.subTest(folder.name):
                greeting = OpensslPeer(self, folder, claims, dials=port).greet()
                self.assertEqual(greeting, link.Greeting(link.REFUSED, reason, run=bytes(16)))
        self.assertEqual(judge.count('handshakes'), 0)


if __name__ == '__main__':
    main()
