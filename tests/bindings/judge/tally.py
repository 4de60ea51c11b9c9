"""tally.cc in Python. Its first lines say what it does. The verb `asyncio` is `gateway` with an AsyncGateway."""
import contextlib
import os
import struct
import sys

import fulmar

DIGEST, MESSAGES, TIMERS, SOURCES, REFUSALS, SKIPS, SWITCHES, HIDDEN, GATEWAYS = range(9)
CELLS = 32
FAULT = os.environ.get('FAULT')
VERSION = int(os.environ.get('VERSION', 2))


def words(*numbers):
    return struct.pack(f'<{len(numbers)}Q', *numbers)


def hash_of(*fields):
    entry = fulmar.RunningHash()
    entry.add(*fields)
    return entry.value


class Tally(fulmar.Application):
    hash_interval = 1024
    oldest_version = 1 if VERSION == 2 else None

    def __init__(self):
        self.active = 0
        self.is_live = False
        self.cells = [0] * CELLS
        self.running = fulmar.RunningHash()
        for cell in range(CELLS):
            self.running.add(cell, 0)

    def on_message(self, message, turn):
        letter = message.data[:1]
        if letter == b'x':
            self.misbehave()
        self.note(MESSAGES, turn, message)
        self.answer(message, turn)
        if letter == b't':
            turn.schedule((1 << 63) + message.index, turn.time_ns + 1_000_000)
            turn.schedule(1, turn.time_ns + 1)
            turn.schedule(1, turn.time_ns + 2)
            turn.cancel(1)
        elif letter == b's':
            turn.send(message.source, words(self.cells[DIGEST]))
            turn.publish(b'')
        elif letter == b'l':
            turn.send(message.source, bytes(turn.max_length + 1))
        elif letter == b'p' and self.is_live:
            print('passed', message.index)

    def on_refused(self, message, turn):
        self.note(REFUSALS, turn, message)

    def on_skipped(self, message, turn):
        self.note(SKIPS, turn, message)
        self.answer(message, turn)

    def on_timer(self, timer, turn):
        self.note(TIMERS, turn)
        self.fold(timer)
        turn.publish(words(self.cells[DIGEST]))

    def on_source(self, source, event, turn):
        self.note(SOURCES, turn)
        self.fold(source.id, event, source.name)

    def on_live(self, index):
        self.is_live = True
        print('on_live', index)

    def on_version(self, version):
        if self.active:
            self.set(SWITCHES, self.cells[SWITCHES] + 1)
            self.fold(self.active, version)
        self.active = version

    def save(self):
        return self.save_older(VERSION)

    def save_older(self, version):
        for cell, value in enumerate(self.cells):
            value = 0 if (FAULT, cell) == ('forgets', DIGEST) else value
            yield words(value, cell) if version == 3 else words(cell, value)

    def load(self, record, version):
        self.set(*struct.unpack('<2Q', record)[::-1 if version == 3 else 1])

    def set(self, cell, value):
        self.running.remove(cell, self.cells[cell])
        self.running.add(cell, value)
        self.cells[cell] = value

    def fold(self, *fields):
        self.set(DIGEST, hash_of(self.cells[DIGEST], *fields))

    def note(self, calls, turn, message=None):
        self.set(calls, self.cells[calls] + 1)
        self.fold(turn.time_ns, turn.max_length, turn.version)
        if message is not None:
            self.fold(message.index, message.time_ns, message.source, message.to, message.sequence, message.cause, message.data)

    def answer(self, message, turn):
        cell = GATEWAYS + message.source
        self.set(cell, self.cells[cell] + 1)
        text = message.data + words(self.cells[cell], *self.cells[:HIDDEN])
        turn.reply(text[:-1] + b'!' if (FAULT, text[:1]) == ('answers', b'x') else text)

    def misbehave(self):
        match FAULT:
            case 'throws':
                raise ValueError('planted in Python')
            case 'crashes':
                os.abort()
            case 'drifts':
                self.set(HIDDEN, 1)
            case 'exhausts':
                bytearray(1 << 60)


class Hashed(Tally):
    def state_hash(self):
        return hash_of(words(*self.cells))

    def running_hash(self):
        return self.running.value


def options(name, members, directory, bookmark=None):
    return (members, name), {'application': 'tally', 'dir': directory, 'receives': True, 'bookmark': bookmark}


def show(requests, answers, others):
    kinds = [f'answers:{request}' for request in requests] + ['earlier' if each.is_own else 'message' for each in others]
    for kind, message in sorted(zip(kinds, answers + others), key=lambda pair: pair[1].index):
        message._has_bookmark = True  # An answer has none if it has overtaken messages, but here those come first.
        print(kind, message.index, message.bookmark, message.data.hex())


def run_gateway(place, keywords):
    with fulmar.Gateway(*place, **keywords) as gateway:
        print('open', gateway.previous)
        while requests := sys.stdin.readline().split():
            pending = [gateway.request(request.encode(), timeout=None) for request in requests]
            print('sent')
            answers, others = [each.result() for each in pending], []
            with contextlib.suppress(TimeoutError):
                while True:
                    others.append(gateway.receive(timeout=0))
            show(requests, answers, others)


async def run_async_gateway(place, keywords):
    async with fulmar.AsyncGateway(*place, **keywords) as gateway:
        print('open', gateway.previous)
        while requests := (await asyncio.to_thread(sys.stdin.readline)).split():
            pending = [await gateway.request(request.encode(), timeout=None) for request in requests]
            print('sent')
            answers, others = await asyncio.gather(*pending), []
            with contextlib.suppress(TimeoutError):
                async with asyncio.timeout(0):
                    async for message in gateway:
                        others.append(message)
            show(requests, answers, others)


if __name__ == '__main__':
    sys.stdout.reconfigure(line_buffering=True, write_through=False)
    match sys.argv[1:]:
        case ['gateway', *rest]:
            run_gateway(*options(*rest))
        case ['asyncio', *rest]:
            import asyncio  # It would double the cost of each replica's start.
            asyncio.run(run_async_gateway(*options(*rest)))
        case _:
            sys.exit(fulmar.follow('tally', VERSION, Tally if 'UNHASHED' in os.environ else Hashed))
