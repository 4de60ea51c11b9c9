"""What is measured, and beside what: each row has sides that take turns, so that both meet the same machine."""
from __future__ import annotations

import dataclasses
import functools
import os
import tempfile
from collections.abc import Callable, Mapping

import disk
import wires
from programs import Figures, Programs

CHANNEL = 'aeron:udp?endpoint=10.99.7.1:40123'
LOOPBACK = 'aeron:udp?endpoint=127.0.0.1:40123'
REPLIES = 'aeron:udp?endpoint=127.0.0.1:40124'
FULMAR = 'Fulmar'
DEVICE = 'the device alone'
PEER = 'stock driver'


@dataclasses.dataclass(frozen=True)
class Row:
    """`is_latency`: round trips are compared, else messages a second."""
    name: str
    command: str
    is_latency: bool
    sides: Mapping[str, Callable[[], Figures]]
    is_quick: bool = True


def _joined_by_memif(programs: Programs, test: str, roles: tuple[str, str], arguments: list[str]) -> Figures:
    """Two processes with a driver each, or with the device alone, over shared memory. The second comes first, and ends with
    the first."""
    with tempfile.TemporaryDirectory(prefix='fulmar-bench-') as folder:
        def end(role: str, side: str, address: int) -> list[str]:
            return [test, f'--role={role}', '--inline', '--port', f'memif:{side}:{folder}/s.sock,ip=10.99.7.{address}/24',
                    '--channel', CHANNEL, *arguments]
        return programs.measure([*end(roles[0], 'client', 2), '--duration', str(programs.seconds)],
                                end(roles[1], 'server', 1))


def _joined_by_veth(programs: Programs, device: str, test: str, roles: tuple[str, str], arguments: list[str]) -> Figures:
    """The same between two network namespaces."""
    with wires.veth_pair() as ends:
        def end(role: str, interface: str, address: int) -> list[str]:
            return [test, f'--role={role}', '--inline', '--port', f'{device}:{interface},ip=10.99.7.{address}/24',
                    '--channel', CHANNEL, *arguments]
        (first, one), (second, other) = ends
        return programs.measure([*end(roles[0], one, 2), '--duration', str(programs.seconds)], end(roles[1], other, 1),
                                (first, second))


def _by_driver(programs: Programs, is_peer: bool, test: str, roles: tuple[str, str] | None, arguments: list[str]) -> Figures:
    """fulmar-perf as the client of a driver in a process of its own."""
    with programs.driver(is_peer) as directory:
        def end(role: str | None) -> list[str]:
            return [test, *([f'--role={role}'] if role else []), '--dir', directory,
                    *(['--channel', LOOPBACK] if test != 'ipc' else []), *arguments]
        length = ['--duration', str(programs.seconds)]
        return programs.measure([*end(None), *length]) if roles is None \
            else programs.measure([*end(roles[0]), *length], end(roles[1]))


def _echo(programs: Programs, size: int, rate: int | None) -> Row:
    length = ['--size', str(size)] + ([] if rate is None else ['--rate', str(rate)])
    at = 'one at a time' if rate is None else f'{rate:,}/s'
    return Row(f'round trip of {size} B over memif, {at}', f'echo {" ".join(length)}', True, {
        FULMAR: functools.partial(_joined_by_memif, programs, 'echo', ('ping', 'pong'), length),
        DEVICE: functools.partial(_joined_by_memif, programs, 'raw', ('ping', 'pong'), length)},
        is_quick=rate is None or size == 32)


def _among_idle(programs: Programs, name: str, pace: list[str]) -> Row:
    arguments = ['--size', '32', *pace]
    idle = [*arguments, '--idle', '1000']
    return Row(f'{name} over memif, beside 1,000 idle streams each way', f'echo {" ".join(idle)}', True, {
        FULMAR: functools.partial(_joined_by_memif, programs, 'echo', ('ping', 'pong'), idle),
        'without them': functools.partial(_joined_by_memif, programs, 'echo', ('ping', 'pong'), arguments)})


def _stream(programs: Programs, size: int) -> Row:
    arguments = ['--size', str(size), '--check', 'header']
    return Row(f'stream of {size} B over memif', f'stream {" ".join(arguments)}', False, {
        FULMAR: functools.partial(_joined_by_memif, programs, 'stream', ('pub', 'sub'), arguments),
        f'{DEVICE}, one copy on each side': functools.partial(
            _joined_by_memif, programs, 'raw', ('pub', 'sub'), [*arguments, '--copy'])})


def _over_veth(programs: Programs, device: str) -> list[Row]:
    def side(test: str, roles: tuple[str, str], arguments: list[str]) -> Callable[[], Figures]:
        return functools.partial(_joined_by_veth, programs, device, test, roles, arguments)
    length, header = ['--size', '32'], ['--size', '1344', '--check', 'header']
    return [
        Row(f'round trip of 32 B over {device}', f'echo {" ".join(length)}', True, {
            FULMAR: side('echo', ('ping', 'pong'), length), DEVICE: side('raw', ('ping', 'pong'), length)}),
        Row(f'stream of 1344 B over {device}', f'stream {" ".join(header)}', False, {
            FULMAR: side('stream', ('pub', 'sub'), header), DEVICE: side('raw', ('pub', 'sub'), header)}, is_quick=False)]


class _Recording:
    """What is recorded of a stream, and what a plain program writes of the same in the same run."""

    def __init__(self, programs: Programs, sync: str) -> None:
        self._programs = programs
        self._arguments = ['archive', '--sync', sync, '--bytes', '256m', '--rounds', '1', '--duration', '0.2']
        self._last: Figures = {}

    def row(self) -> Row:
        return Row(f'recording of 288 B messages, {" ".join(self._arguments[1:3])}', ' '.join(self._arguments), False, {
            FULMAR: self._recorded, 'a plain writer': self._plain}, is_quick='batch' in self._arguments)

    def _recorded(self) -> Figures:
        self._last = self._programs.measure(self._arguments)
        return self._figures(self._last['record_msgs_s'])

    def _plain(self) -> Figures:
        return self._figures(self._last['record_msgs_s'] / self._last['ratio'])

    def _figures(self, messages: float) -> Figures:
        return {'rate_msgs_per_s': messages, 'rate_target': 'max', 'env': self._last['environment']}


def _beside_peer(programs: Programs, name: str, is_latency: bool, test: str, roles: tuple[str, str] | None,
                 arguments: list[str]) -> Row:
    sides = {FULMAR: functools.partial(_by_driver, programs, False, test, roles, arguments)}
    if programs.aeronmd is not None:
        sides[PEER] = functools.partial(_by_driver, programs, True, test, roles, arguments)
    return Row(name, f'{test} {" ".join(arguments)}', is_latency, sides)


def _alone(programs: Programs, name: str, is_latency: bool, arguments: list[str], is_quick: bool = True) -> Row:
    return Row(name, ' '.join(arguments), is_latency, {FULMAR: functools.partial(programs.measure, arguments)}, is_quick)


def _durable_command(programs: Programs) -> Row:
    def command(members: str) -> list[str]:
        return ['cluster', '--members', members, '--memif', '--durability', 'quorum', '--duration', str(programs.seconds)]
    return Row('a durable command over memif, one at a time', ' '.join(command('3')), True, {
        'one member': functools.partial(programs.measure, command('1')),
        'three members on one disk': functools.partial(programs.measure, command('3')),
        'one write and sync of the disk': functools.partial(disk.write_and_sync, programs.out, programs.seconds)})


def all_rows(programs: Programs) -> list[Row]:
    rows = [_echo(programs, 32, None), _echo(programs, 288, None), _echo(programs, 32, 50_000),
            _among_idle(programs, 'round trip', []),
            # At this rate the measured stream rests between two messages, too.
            _among_idle(programs, 'round trip of a first message', ['--rate', '200']),
            *(_stream(programs, size) for size in (32, 288, 1344))]
    rows += [
        _beside_peer(programs, 'round trip of 32 B over kernel sockets', True, 'echo', ('ping', 'pong'),
                     ['--size', '32', '--reply-channel', REPLIES, '--warmup', '1000']),
        _beside_peer(programs, 'stream of 32 B over kernel sockets', False, 'stream', ('pub', 'sub'),
                     ['--size', '32', '--check', 'header']),
        _beside_peer(programs, 'stream of 1344 B over kernel sockets', False, 'stream', ('pub', 'sub'),
                     ['--size', '1344', '--check', 'header'])]
    rows += [
        _beside_peer(programs, 'round trip of 32 B between processes of one machine', True, 'ipc', None, ['--size', '32']),
        _beside_peer(programs, 'stream of 32 B between processes of one machine', False, 'ipc', ('pub', 'sub'),
                     ['--size', '32', '--check', 'header']),
        _beside_peer(programs, 'stream of 1024 B between processes of one machine', False, 'ipc', ('pub', 'sub'),
                     ['--size', '1024', '--check', 'header'])]
    if wires.is_possible():
        rows += _over_veth(programs, 'af_packet') + _over_veth(programs, 'af_xdp')
    rows += [_Recording(programs, sync).row() for sync in ('none', 'batch')]
    rows.append(_durable_command(programs))
    for medium in ('memif', 'udp'):
        by = ['--memif'] if medium == 'memif' else []
        members = ['--members', '3', *by, '--durability', 'memory', '--logs', programs.logs,
                   '--duration', str(programs.seconds)]
        rows += [
            _alone(programs, f'a command to a cluster of three over {medium}, one at a time', True, ['cluster', *members]),
            _alone(programs, f'commands to it over {medium}, 500 in flight', False,
                   ['cluster', *members, '--in-flight', '500']),
            _alone(programs, f'a message through a sequencer and its answer over {medium}, one at a time', True,
                   ['sequencer', *members]),
            _alone(programs, f'messages and answers through it over {medium}, 4,000 in flight', False,
                   ['sequencer', *members, '--in-flight', '4000'])]
    if os.cpu_count() == 1:
        rows = [row for row in rows if DEVICE not in row.sides]  # two that poll would wait for each other
    return rows
