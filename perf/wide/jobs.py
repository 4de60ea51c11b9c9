"""The jobs of jobs.cc in Python, and these:
  group COUNT   a stream among so many idle ones
  decode FILE   Schema.decode of an order, with this schema
Those that begin with `bare-` are their floors, with Python's own library. jobs.h has the command line."""
import itertools
import json
import os
import selectors
import socket
import sys
from collections.abc import Callable, Iterator
from typing import Any, BinaryIO

import fulmar

JOB, TARGET, MODE, *LENGTHS = sys.argv[1:]
MESSAGES = [b'x' * int(length) for length in LENGTHS]
LENGTH = sum(map(len, MESSAGES))
IS_BULK = MODE == 'bulk'
ORDER: dict[str, Any] = {
    'clOrdId': 8, 'transactTime': 1_800_000_000_000_000_000, 'price': {'mantissa': 1015000}, 'quantity': 100, 'account': 7,
    'symbol': 'ACME', 'side': 'Buy', 'orderType': 'Limit', 'flags': ['PostOnly'],
    'legs': [{'legSymbol': 'ACME', 'legSide': 'Buy', 'legRatio': 1}] * 2}

Run = Callable[[int], int]  # from rounds to bytes


def each(rounds: int) -> Iterator[bytes]:
    return itertools.chain.from_iterable(itertools.repeat(MESSAGES, rounds))


def stream() -> Run:
    group = fulmar.StreamGroup()
    receive = fulmar.Subscription(TARGET, os.getpid(), group=group).receive
    out = fulmar.Publication(TARGET, os.getpid(), group=group)

    def run(rounds: int) -> int:
        got = 0
        for _ in range(rounds if IS_BULK else 0):
            out.offer_many(MESSAGES)
            got += sum(len(receive(60).data) for _ in MESSAGES)
        for message in each(0 if IS_BULK else rounds):
            out.offer(message)
            got += len(receive(60).data)
        return got
    return run


def writing(write: Callable[[bytes], object], write_many: Callable[[list[bytes]], object], flush: Callable[[], object]) -> Run:
    def run(rounds: int) -> int:
        for _ in range(rounds if IS_BULK else 0):
            write_many(MESSAGES)
        for message in each(0 if IS_BULK else rounds):
            write(message)
            flush()
        flush()
        return rounds * LENGTH
    return run


def write() -> Run:
    writer = fulmar.TopicWriter(TARGET)
    return writing(writer.offer, writer.offer_many, writer.flush)


def read() -> Run:
    def run(rounds: int) -> int:
        with fulmar.TopicReader(TARGET) as reader:
            return sum(len(message.data) for message in itertools.islice(reader, rounds * len(MESSAGES)))
    return run


def request() -> Run:
    gateway = fulmar.Gateway(TARGET, 'python', application='echo')
    if not IS_BULK:
        return lambda rounds: sum(len(gateway.call(message, timeout=60).data) for message in each(rounds))
    return lambda rounds: sum(len(answer.result().data) for _ in range(rounds)
                              for answer in [gateway.request(message, timeout=60) for message in MESSAGES])


def group() -> Run:
    streams = fulmar.StreamGroup()
    idle = [fulmar.Subscription('aeron:ipc', number + 1, group=streams) for number in range(int(TARGET))]
    out = fulmar.Publication('aeron:ipc', len(idle), group=streams)
    return lambda rounds: sum(len(streams.receive(60)[1].data) for message in each(rounds) if out.offer(message))


def decode() -> Run:
    schema = fulmar.Schema(TARGET)
    orders = [schema.encode('NewOrder', {**ORDER, 'text': message.decode()}) for message in MESSAGES]
    with open(f'{TARGET}.orders', 'wb') as file:
        file.writelines(orders)
    return lambda rounds: sum(len(schema.decode(order)['text']) for _ in range(rounds) for order in orders)


def bare_decode() -> Run:
    schema = fulmar.Schema(TARGET)
    texts = [json.dumps(schema.decode(schema.encode('NewOrder', {**ORDER, 'text': message.decode()}))) for message in MESSAGES]
    return lambda rounds: sum(len(json.loads(text)['text']) for _ in range(rounds) for text in texts)


def bare_group() -> Run:
    pipes, waiter = [os.pipe() for _ in range(int(TARGET))], selectors.DefaultSelector()
    for source, _ in pipes:
        waiter.register(source, selectors.EVENT_READ)
    return lambda rounds: sum(len(os.read(waiter.select()[0][0].fd, 4096)) for message in each(rounds)
                              if os.write(pipes[-1][1], message))


def get(file: BinaryIO) -> bytes:
    return file.read(int.from_bytes(file.read(8), 'little'))


def framed(messages: list[bytes]) -> bytes:
    return b''.join(len(message).to_bytes(8, 'little') + message for message in messages)


def bare_stream() -> Run:
    """Datagrams, or a buffered socket: TCP or a local one. A step fits the socket's buffers."""
    if TARGET == 'udp':
        own = socket.socket(type=socket.SOCK_DGRAM)
        own.bind(('127.0.0.1', 0))
        own.connect(own.getsockname())
        return lambda rounds: sum(len(own.recv(len(message))) for message in each(rounds) if own.send(message))
    if TARGET == 'tcp':
        server = socket.create_server(('127.0.0.1', 0))
        out, end = socket.create_connection(server.getsockname()), server.accept()[0]
        out.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
    else:
        out, end = socket.socketpair()
    file = end.makefile('rb')
    steps = [MESSAGES] if IS_BULK else [[message] for message in MESSAGES]
    return lambda rounds: sum(len(get(file)) for _ in range(rounds) for step in steps if out.send(framed(step)) for _ in step)


def bare_write() -> Run:
    file = open(TARGET, 'wb')

    def flush() -> None:
        file.flush()
        os.fdatasync(file)
    return writing(lambda message: file.write(framed([message])), lambda messages: file.write(framed(messages)), flush)


def bare_read() -> Run:
    def run(rounds: int) -> int:
        with open(TARGET, 'rb') as file:
            return sum(len(get(file)) for _ in each(rounds))
    return run


if __name__ == '__main__':
    job: Run = globals()[JOB.replace('-', '_')]()
    for line in sys.stdin:
        print(job(int(line)), flush=True)
