"""Damaged datagrams and unfinished handshakes are counted, take bounded memory, and disturb no other link."""
import itertools
import select
import socket
import ssl
import threading

import link_format as link
from harness import SLOW, await_that, limit, main, udp_port
from links_rig import LinksTest, Stream

RETRANSMITS_SENT = 11  # a system counter
GROWTH_MAX = 16 << 20


class Relay(threading.Thread):
    """Forwards a port from 127.0.0.2 to 127.0.0.1. send(datagram, onward, back) decides what becomes of each sealed datagram."""

    def __init__(self, port):
        super().__init__(daemon=True)
        self.target, self.source = ('127.0.0.1', port), None
        self.front, self.rear = (socket.socket(socket.AF_INET, socket.SOCK_DGRAM) for _ in range(2))
        self.front.bind(('127.0.0.2', port))
        self.send = lambda datagram, onward, back: onward(datagram)
        self.seen = []
        self._ends = threading.Event()

    def __enter__(self):
        self.start()
        return self

    def __exit__(self, *_):
        self._ends.set()
        self.join()
        self.front.close()
        self.rear.close()

    def change_port(self):
        """Goes on from another port, as NAT does when it has forgotten a mapping."""
        old, self.rear = self.rear, socket.socket(socket.AF_INET, socket.SOCK_DGRAM)
        return old

    def run(self):
        ways = [lambda datagram: self.rear.sendto(datagram, self.target),
                lambda datagram: self.front.sendto(datagram, self.source)]
        while not self._ends.is_set():
            for ready in select.select([self.front, self.rear], [], [], 0.1)[0]:
                datagram, address = ready.recvfrom(1 << 16)
                self.source = address if ready is self.front else self.source
                onward, back = ways if ready is self.front else reversed(ways)
                self.seen.append(datagram)
                onward(datagram) if link.is_link_packet(datagram) else self.send(datagram, onward, back)


def client_hello():
    context, outgoing = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT), ssl.MemoryBIO()
    context.check_hostname = False
    context.set_alpn_protocols([link.ALPN])
    try:
        context.wrap_bio(ssl.MemoryBIO(), outgoing).do_handshake()
    except ssl.SSLWantReadError:
        return outgoing.read()


class BadDatagrams(LinksTest):
    def setUp(self):
        super().setUp()
        self.port = udp_port()
        self.ours = self.linked(self.folder('ours.member.test'))
        self.witness_driver = self.linked(self.folder('witness.gateway.test'))
        self.reader = self.subscriber(self.ours, self.port)
        self.witness = self.stream_from(self.witness_driver)
        self.memory = self.private_memory()

    def tearDown(self):
        self.witness.check()
        self.assertEqual((self.witness_driver.count('handshakes'), self.witness_driver.cnc.system(RETRANSMITS_SENT)), (1, 0))
        self.assert_bounded_memory()

    def assert_bounded_memory(self):
        growth = self.private_memory() - self.memory
        print(f'{growth >> 10} KiB more memory, after {len(self.witness.sent)} messages on the other link')
        if SLOW == 1:  # A sanitizer keeps what was freed.
            self.assertLess(growth, GROWTH_MAX)

    def private_memory(self):
        with open(f'/proc/{self.ours.pid}/status', encoding='ascii') as status:
            return next(int(line.split()[1]) << 10 for line in status if line.startswith('RssAnon'))

    def stream_from(self, driver, host='127.0.0.1'):
        stream = Stream(self.publisher(driver, self.port, host), self.reader, self.port)
        stream.check()
        return stream

    def stranger(self):
        udp = self.keep(socket.socket(socket.AF_INET, socket.SOCK_DGRAM))
        udp.bind(('127.0.0.3', 0))
        udp.connect(('127.0.0.1', self.port))
        udp.settimeout(limit(1))
        return udp

    def ask(self, udp):
        """Returns a cookie. The driver has then read all earlier datagrams, so its socket never overflows."""
        def answer():
            udp.send(bytes(link.Packet(link.QUESTION, number=number)))
            try:
                while (packet := link.Packet.read(udp.recv(1 << 16)))[:3] != (link.ANSWER, link.RECEIVER, number):
                    pass
            except TimeoutError:
                return None
            return packet.cookie
        number = len(self.witness.sent)
        self.witness.offer()
        return await_that(answer, 'an answer')

    def test_a_network_that_damages(self):
        steps = itertools.count()

        def changed(datagram, onward, back):
            """The copy comes first, so a window that it moved would refuse the original."""
            copy = bytearray(datagram)
            step = next(steps)
            copy[step % len(copy)] ^= 0x80 >> step % 7
            onward(copy)
            onward(datagram)

        def cut(datagram, onward, back):
            for length in (4 + next(steps) % 21, len(datagram) - 1, len(datagram)):
                onward(datagram[:length])

        def repeated(datagram, onward, back):
            onward(datagram)
            onward(datagram)

        def reflected(datagram, onward, back):
            back(datagram)
            onward(datagram)

        relay = self.keep(Relay(self.port))
        theirs = self.linked(self.folder('theirs.gateway.test'))
        stream = self.stream_from(theirs, '127.0.0.2')
        for damage, labels in ((changed, ['refused bad-tag']), (cut, ['refused malformed', 'refused bad-tag']),
                               (repeated, ['refused repeated']), (reflected, ['refused unknown-key'])):
            with self.subTest(damage.__name__):
                counts = {(driver, label): driver.count(label) for driver in (self.ours, theirs) for label in labels}
                relay.send = damage
                for _ in range(100 if damage is changed else 25):
                    self.witness.offer()
                    stream.check()
                for (driver, label), before in counts.items():
                    driver.await_count(label, before + 1)
        self.assertEqual(theirs.count('handshakes'), 1)
        self.assertFalse([datagram for datagram in relay.seen if link.is_plain(datagram) or b'message' in datagram])

        with self.subTest('all of it again, from another address'):
            udp, before = self.stranger(), self.ours.count('refused repeated')
            recorded = list(relay.seen)
            for start in range(0, len(recorded), 20):
                for datagram in recorded[start:start + 20]:
                    udp.send(datagram)
                self.ask(udp)
            self.ours.await_count('refused repeated', before + len(stream.sent))
            stream.check()

    def test_a_peer_whose_address_changes(self):
        relay = self.keep(Relay(self.port))
        theirs = self.linked(self.folder('theirs.gateway.test'))
        stream = self.stream_from(theirs, '127.0.0.2')
        self.keep(relay.change_port())
        stream.check(5000)  # more than a window, so status messages must find the new port
        self.ours.await_count('refused wrong-address')
        self.assertEqual(theirs.count('handshakes'), 1)

    def test_handshakes_that_stop_halfway(self):
        udp, hello, run = self.stranger(), client_hello(), link.run_id(bytes(8), 'nobody.gateway.test')
        count = 2000

        def given_up():
            return self.ours.count('refused busy') + self.ours.count('refused abandoned')
        for start in range(0, count, 20):
            cookie = self.ask(udp)
            for number in range(start, start + 20):
                data = hello if number % 4 == 0 else hello[:-1]
                udp.send(bytes(link.Packet(link.TO_SERVER, 0, number, run, cookie, data=data[:link.PIECE_DATA_MAX])))
            await_that(lambda: given_up() >= start - 500, 'the driver keeps up')
        await_that(lambda: given_up() >= count - 64, 'at most 64 stay open')
        self.assert_bounded_memory()
        self.stream_from(self.linked(self.folder('theirs.gateway.test')))
        await_that(lambda: given_up() >= count, 'all are forgotten')

        with self.subTest('without a cookie'):
            before = self.ours.count('refused wrong-address')
            self.stranger().send(bytes(link.Packet(link.TO_SERVER, 0, count, run, self.ask(udp), data=hello[:100])))
            self.ours.await_count('refused wrong-address', before + 1)

    def test_handshakes_that_crawl_keep_nobody_out(self):
        udp, hello, run = self.stranger(), client_hello(), link.run_id(bytes(8), 'nobody.gateway.test')
        indexes = itertools.count()

        def crawl():
            index = next(indexes)
            for start in range(0, 64, 32):
                cookie = self.ask(udp)
                for number in range(start, start + 32):
                    udp.send(bytes(link.Packet(link.TO_SERVER, 0, number, run, cookie, index, data=slow[index:index + 1])))
        slow = hello[:3] + b'\x3f\xff' + bytes(0x3fff)  # a record that never ends
        source, target = (self.linked(self.folder(name)) for name in ('source.gateway.test', 'target.reader.test'))
        crawl()
        streams = Stream(self.publisher(source, self.port), self.reader, self.port), self.stream(self.ours, target)
        for stream in streams:
            stream.offer()
        await_that(lambda: crawl() or all(stream.received() for stream in streams), 'new links in both directions')
        self.ours.await_count('refused abandoned')
        self.assertEqual(self.ours.count('refused busy'), 0)


if __name__ == '__main__':
    main()
