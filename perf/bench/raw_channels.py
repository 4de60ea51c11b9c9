"""Rows that compare a raw channel with Aeron's protocol, the bare device and a kernel socket."""
from __future__ import annotations

from collections.abc import Sequence

from programs import Figures, Programs
from rows import DEVICE, ECHO, MIXED, STREAM, Ratio, Row, Side, inline, perf
from wires import Wire

SUBJECT = 'raw channels'
RAW, AERON, SOCKET = 'a raw channel', "Aeron's protocol", 'a kernel socket'
KEYS = '|raw=true'
CHANNEL = '--channel', f"'aeron:udp?endpoint=HOST:PORT{KEYS}'"


def _with_loss(side: Side) -> Side:
    def run() -> Figures:
        found = side()
        return {**found, 'lost_percent': 100 * found['lost'] / (found['lost'] + found['messages'])}
    return run


def rows(programs: Programs, wire: Wire, sockets: Wire) -> list[Row]:
    """`sockets` is the kernel's path between the same two ends."""
    def sides(test: str, roles: tuple[str, str], arguments: Sequence[str], of_device: Sequence[str]) -> dict[str, Side]:
        return {RAW: inline(programs, wire, test, roles, arguments, keys=KEYS),
                AERON: inline(programs, wire, test, roles, arguments),
                DEVICE: inline(programs, wire, 'raw', roles, of_device, keys=KEYS),
                SOCKET: inline(programs, sockets, 'raw', roles, arguments, keys=KEYS)}

    def ratios(figure: str, *others: str) -> list[Ratio]:
        return [Ratio(f'raw to {other}', RAW, other, figure) for other in others]

    def stream(size: str, mean: str) -> Row:
        """The bare device sends frames of one length."""
        arguments = ['--size', size, '--check', 'header']
        found = sides('stream', STREAM, arguments, ['--size', mean, '--copy'])
        return Row(SUBJECT, f'a stream of {size} B over {wire.name}', perf('stream', *arguments, *CHANNEL), False,
                   {name: _with_loss(side) for name, side in found.items()}, is_quick=False,
                   ratios=ratios('rate', DEVICE, SOCKET))

    small = ['--size', '64']
    return [Row(SUBJECT, f'a round trip of 64 B over {wire.name}', perf('echo', *small, *CHANNEL), True,
                sides('echo', ECHO, small, small), is_quick=False, ratios=ratios('p50', AERON)),
            stream('64', '64'), stream(MIXED, '288')]
