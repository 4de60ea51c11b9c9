"""echo.cc in Python. Its first lines say what it does. The verb `asyncio` is `gateway` with an AsyncGateway.

These gateways poll by themselves. So they wait for the oldest answer, and then take all that are there."""
import collections
import sys
import time
from collections.abc import Iterator
from typing import Any

import fulmar

REQUEST = bytes(64)


class Echo(fulmar.Application):
    def on_message(self, message: fulmar.Message, turn: fulmar.Turn) -> None:
        turn.reply(message.data)

    def save(self) -> Iterator[bytes]:
        yield REQUEST

    def load(self, record: bytes, version: int) -> None:
        pass

    def state_hash(self) -> int:
        return 0


class Load:
    """What one line of the input asks for."""

    def __init__(self, line: str) -> None:
        self.window, length_ms = map(int, line.split())
        self.pending: collections.deque[Any] = collections.deque()
        self.answered = 0
        self.gaps: list[int] = []
        self.last = time.monotonic_ns()
        self.end = self.last + length_ms * 1_000_000

    def room(self) -> int:
        return self.window - len(self.pending) if self.last < self.end else 0

    def take_answers(self) -> None:
        pending, before = self.pending, len(self.pending)
        while pending and pending[0].done():
            if len(pending.popleft().result().data) != len(REQUEST):
                raise ValueError('a request has got a wrong answer')
        self.answered += before - len(pending)
        self.gaps.append(time.monotonic_ns() - self.last)
        self.last += self.gaps[-1]

    def report(self) -> None:
        print(self.answered, ' '.join(map(str, self.gaps)), flush=True)


def run_gateway(members: str, directory: str) -> None:
    with fulmar.Gateway(members, 'load', application='echo', dir=directory) as gateway:
        print('open', flush=True)
        for load in map(Load, sys.stdin):
            while load.room() or load.pending:
                for _ in range(load.room()):
                    load.pending.append(gateway.request(REQUEST, timeout=60))
                load.pending[0].result()
                load.take_answers()
            load.report()


async def run_async_gateway(members: str, directory: str) -> None:
    async with fulmar.AsyncGateway(members, 'load', application='echo', dir=directory) as gateway:
        print('open', flush=True)
        while line := await asyncio.to_thread(sys.stdin.readline):
            load = Load(line)
            while load.room() or load.pending:
                for _ in range(load.room()):
                    load.pending.append(await gateway.request(REQUEST, timeout=60))
                await load.pending[0]
                load.take_answers()
            load.report()


if __name__ == '__main__':
    match sys.argv[1:]:
        case ['gateway', members, directory]:
            run_gateway(members, directory)
        case ['asyncio', members, directory]:
            import asyncio  # It takes longer than all other imports.
            asyncio.run(run_async_gateway(members, directory))
        case _:
            sys.exit(fulmar.follow('echo', 1, Echo))
