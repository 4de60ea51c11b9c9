"""Streams that always have more to send share a link. Rates and bytes include the packets' headers."""
import contextlib
import os
import socket
import threading
import time

from harness import await_that
from harness.driver_files import Cnc
from harness.sealing import SEALING, SEALING_BYTES
from harness.sites import Sites, bytes_sent, inside

MANY_STREAMS = os.environ.get('MANY_STREAMS', 'build/tests/system/many_streams')
LINK_MBIT = 100
MESSAGE = 1376  # It fills a packet.
FRAME, HEADERS = 1408, 42
TCP_WIRE_PER_BYTE = 1514 / 1448
SUBSCRIBER_POSITION = 4  # a counter's type
SETTLE_S, MEASURE_S = 1, 3
SETTLE_ON_BAD_PATH_S = 3


class Streams:
    """Each sending driver has a near host, and the one receiving driver is far."""

    def __init__(self, sites, port, streams, senders, receiver_settings=()):
        receiver = sites.driver(sites.far.host(), port, 'reader', receiver_settings)
        self.senders = [sites.driver(sites.near.host(), port) for _ in range(senders)]
        self.cnc = Cnc(receiver.dir)
        # Each publisher fills half a term at once, which for dozens of streams would take longer than the measurement.
        channel = f'aeron:udp?endpoint={receiver.host.address}:40000' + ('|term-length=1m' if streams > 20 else '')
        sites.client(receiver, MANY_STREAMS, '--channel', channel, '--subscribe', streams, '--interval', 1).await_line('open')
        for sender in self.senders:
            sites.client(sender, MANY_STREAMS, '--channel', channel, '--publish', streams,
                         '--length', MESSAGE, '--burst', 400, '--interval', 20).await_line('open')
        await_that(lambda: len(self.positions()) == streams * senders, 'an image of each stream', 20, receiver)

    def positions(self):
        return {label: value for _, kind, value, label in self.cnc.counters() if kind == SUBSCRIBER_POSITION}

    def sample(self):
        return time.monotonic(), self.positions(), sum(bytes_sent(sender.host) for sender in self.senders)

    def measure(self):
        begin, before, sent_before = self.sample()
        time.sleep(MEASURE_S)
        end, after, sent = self.sample()
        assert before.keys() == after.keys(), 'a stream lost its image'
        wire_per_byte = (FRAME + HEADERS + (SEALING_BYTES if SEALING.is_on else 0)) / FRAME
        each = [(after[stream] - before[stream]) * wire_per_byte for stream in after]
        assert sum(each), 'all streams stand still'
        return {'mbit': round(sum(each) * 8e-6 / (end - begin), 1), 'sent_per_byte': round((sent - sent_before) / sum(each), 2),
                'slowest_of_mean': round(min(each) * len(each) / sum(each), 2)}


def bottleneck(out, port, streams=1, senders=1, queue_kb=256, delay_ms=0, loss=0):
    with Sites(delay_ms, loss, out) as sites:
        sites.narrow(LINK_MBIT, queue_kb)
        flowing = Streams(sites, port, streams, senders)
        time.sleep(SETTLE_S)
        figures = flowing.measure()
    checks = {'at most 1.3 bytes are sent for each that arrives': figures['sent_per_byte'] <= 1.3,
              'each stream has a fifth of the mean': figures['slowest_of_mean'] >= 0.2}
    if not loss:
        checks['85 % of the link are used'] = figures['mbit'] >= 0.85 * LINK_MBIT
    return figures, checks


class TcpFlow:
    """One connection sends as fast as it can from a near host to a far one."""

    def __init__(self, sites):
        near, far = sites.near.host(), sites.far.host()
        with inside(far):
            server = sites.enter_context(socket.create_server((far.address, 40000)))
        with inside(near):
            self.sender = sites.enter_context(socket.create_connection(server.getsockname(), 60))
        self.receiver = sites.enter_context(server.accept()[0])
        self.sender.setsockopt(socket.IPPROTO_TCP, socket.TCP_CONGESTION, b'cubic')  # Most machines use it.
        self.received = 0
        for end, work in ((self.sender, self._send), (self.receiver, self._receive)):
            thread = threading.Thread(target=work, daemon=True)
            thread.start()
            sites.callback(self._stop, end, thread)

    def _send(self):
        with contextlib.suppress(OSError):
            while True:
                self.sender.sendall(bytes(1 << 16))

    def _receive(self):
        with contextlib.suppress(OSError):
            while data := self.receiver.recv(1 << 16):
                self.received += len(data)

    def mbit_during(self, work):
        begin, before = time.monotonic(), self.received
        work()
        return round((self.received - before) * TCP_WIRE_PER_BYTE * 8e-6 / (time.monotonic() - begin), 1)

    @staticmethod
    def _stop(end, thread):
        with contextlib.suppress(OSError):
            end.shutdown(socket.SHUT_RDWR)
        thread.join()


def beside_tcp(out, queue_kb):
    """A quarter of the link for TCP is an aim, so nothing is checked."""
    with Sites(out=out) as sites:
        sites.narrow(LINK_MBIT, queue_kb)
        tcp = TcpFlow(sites)
        stream = Streams(sites, 'udp', 1, 1)
        time.sleep(SETTLE_S)
        figures = {}
        mbit = tcp.mbit_during(lambda: figures.update(stream.measure()))
    return {**figures, 'tcp_mbit': mbit, 'tcp_has_a_quarter': mbit >= LINK_MBIT / 4}, {}


def bad_path(out, mbit, delay_ms, share_min=0, loss=0, late=0, control='default'):
    """TCP and then a stream each have the path to themselves. `control` is the receiving driver's congestion-control."""
    @contextlib.contextmanager
    def path():
        with Sites(delay_ms, loss, out, late) as sites:
            sites.narrow(mbit, queue_kb=20 * mbit)
            yield sites

    with path() as sites:
        tcp = TcpFlow(sites)
        time.sleep(SETTLE_ON_BAD_PATH_S)
        tcp_mbit = tcp.mbit_during(lambda: time.sleep(MEASURE_S))
    with path() as sites:
        stream = Streams(sites, 'udp', 1, 1, ('--congestion-control', control))
        time.sleep(SETTLE_ON_BAD_PATH_S)
        figures = stream.measure()
    checks = {'the stream has at least four fifths of the rate of TCP': figures['mbit'] >= 0.8 * tcp_mbit,
              'the stream flows': figures['mbit'] > 0}
    if share_min:
        checks[f'{share_min:.0%} of the link are used'] = figures['mbit'] >= share_min * mbit
    return {**figures, 'tcp_mbit': tcp_mbit}, checks
