"""What is measured, and beside what: each row has sides that take turns, so that both meet the same machine."""
from __future__ import annotations

import contextlib
import dataclasses
import functools
import json
from collections.abc import Callable, Mapping, Sequence

from hosts import Failed
from programs import Figures, Programs
from wires import Wire, with_fault

REQUESTS, REPLIES = 40123, 40124
ECHO, STREAM = ('ping', 'pong'), ('pub', 'sub')
FULMAR = 'Fulmar'
DEVICE = 'the device alone'
PEER = 'stock driver'
MIXED = '144-431'  # lengths with a mean of 288

Side = Callable[[], Figures]


@dataclasses.dataclass(frozen=True)
class Ratio:
    """Of one side's figure to another's in the same turn. `figure` is a percentile, 'rate', or a key of page.LOADS."""
    name: str
    side: str
    other: str
    figure: str
    limit: float | None = None


@dataclasses.dataclass(frozen=True)
class Row:
    """`is_latency`: round trips are compared, else messages a second. `picture` names the file that gets its curves. `runs` is
    for a row that needs another number of them than the others."""
    subject: str
    name: str
    command: str
    is_latency: bool
    sides: Mapping[str, Side]
    is_quick: bool = True
    picture: str | None = None
    ratios: Sequence[Ratio] = ()
    runs: int | None = None


def perf(*arguments: str) -> str:
    return ' '.join(['fulmar-perf', *arguments])


def of_one_run(run: Callable[[], tuple[Figures, Figures]]) -> tuple[Side, Side]:
    """Two sides of a program that measures its own floor."""
    floors: list[Figures] = []

    def first() -> Figures:
        figures, floor = run()
        floors.append(floor)
        return figures
    return first, floors.pop


# ---- two ends on a wire


def _channel(address: str, port: int) -> str:
    return f'aeron:udp?endpoint={address}:{port}'


def inline(programs: Programs, wire: Wire, test: str, roles: tuple[str, str], arguments: Sequence[str],
           own: tuple[Sequence[str], Sequence[str]] = ((), ()), keys: str = '') -> Side:
    """Two processes, each with its driver inside or with the device alone. `own` are further arguments of each.
    `keys` end both channels."""
    def run() -> Figures:
        with wire.ends() as (first, other):
            both = ['--inline', '--channel', _channel(other.address, REQUESTS) + keys, *arguments]
            if first.port == 'udp':
                both += ['--reply-channel', _channel(first.address, REPLIES) + keys]
            return programs.measure(
                [test, f'--role={roles[0]}', '--port', first.port, *both, *own[0], '--duration', str(programs.seconds)],
                [test, f'--role={roles[1]}', '--port', other.port, *both, *own[1]], (first.host, other.host))
    return run


def _attached(programs: Programs, wire: Wire, is_peer: bool, test: str, roles: tuple[str, str],
              arguments: Sequence[str]) -> Figures:
    """Two clients of a driver in a process of its own. Each machine has one driver."""
    with contextlib.ExitStack() as stack:
        first, other = stack.enter_context(wire.ends())
        drivers = {host: stack.enter_context(programs.driver(host, is_peer)) for host in {first.host, other.host}}
        both = ['--channel', _channel(other.address, REQUESTS), *arguments]
        if roles == ECHO:
            both += ['--reply-channel', _channel(first.address, REPLIES)]
        figures = programs.measure(
            [test, f'--role={roles[0]}', '--dir', drivers[first.host], *both, '--duration', str(programs.seconds)],
            [test, f'--role={roles[1]}', '--dir', drivers[other.host], *both], (first.host, other.host))
    return figures


def _echo(programs: Programs, wire: Wire, size: int, rate: int | None = None, picture: str | None = None,
          as_card: Wire | None = None) -> Row:
    arguments = ['--size', str(size), *([] if rate is None else ['--rate', str(rate)])]
    sides = {FULMAR: inline(programs, wire, 'echo', ECHO, arguments),
             **({f'{FULMAR}, as on a NIC': inline(programs, as_card, 'echo', ECHO, arguments)} if as_card else {}),
             DEVICE: inline(programs, wire, 'raw', ECHO, arguments)}
    return Row('round trips', f'{size} B over {wire.name}' + ('' if rate is None else f', {rate:,}/s'),
               perf('echo', *arguments), True, sides, picture=picture)


def _among_idle(programs: Programs, wire: Wire) -> Row:
    arguments = ['--size', '32']
    idle = [*arguments, '--idle', '1000']
    return Row('round trips', f'a busy stream of 32 B over {wire.name}', perf('echo', *idle), True, {
        'beside 1,000 idle streams each way': inline(programs, wire, 'echo', ECHO, idle),
        'without them': inline(programs, wire, 'echo', ECHO, arguments)})


def _stream(programs: Programs, wire: Wire, size: int, is_quick: bool = True) -> Row:
    arguments = ['--size', str(size), '--check', 'header']
    return Row('streams', f'{size} B over {wire.name}', perf('stream', *arguments), False, {
        FULMAR: inline(programs, wire, 'stream', STREAM, arguments),
        f'{DEVICE}, one copy on each side': inline(programs, wire, 'raw', STREAM, [*arguments, '--copy'])}, is_quick)


def _lossy_stream(programs: Programs, wire: Wire) -> Row:
    arguments = ['--size', '288', '--check', 'header']
    return Row('streams', f'288 B over {wire.name}, with loss', perf('stream', *arguments), False, {
        '1 % lost each way': inline(programs, with_fault(wire, 'loss:0.01'), 'stream', STREAM, arguments),
        'none lost': inline(programs, wire, 'stream', STREAM, arguments)}, is_quick=False)


def device_rows(programs: Programs, wire: Wire, as_card: Wire | None = None) -> list[Row]:
    """`as_card` is the same wire without the shortcuts that no card gets."""
    return [_echo(programs, wire, 32, picture='round-trip', as_card=as_card),
            _echo(programs, wire, 288), _echo(programs, wire, 32, 50_000),
            _among_idle(programs, wire),
            *(_stream(programs, wire, size) for size in (32, 288, 1344)), _lossy_stream(programs, wire)]


def second_device_rows(programs: Programs, wire: Wire) -> list[Row]:
    return [_echo(programs, wire, 32), _stream(programs, wire, 1344, is_quick=False)]


def _with_peer(programs: Programs, side: Callable[[bool], Figures]) -> dict[str, Side]:
    drivers = {FULMAR: False} if programs.peer is None else {FULMAR: False, PEER: True}
    return {name: functools.partial(side, is_peer) for name, is_peer in drivers.items()}


def socket_rows(programs: Programs, wire: Wire) -> list[Row]:
    def row(subject: str, size: int | str, test: str, roles: tuple[str, str], *more: str) -> Row:
        arguments = ['--size', str(size), *more]
        return Row(subject, f'{size} B over {wire.name}, through a separate driver', perf(test, *arguments), roles == ECHO,
                   _with_peer(programs, lambda is_peer: _attached(programs, wire, is_peer, test, roles, arguments)))
    return [row('round trips', 32, 'echo', ECHO, '--warmup', '1000'),
            *(row('streams', size, 'stream', STREAM, '--check', 'header') for size in ('32', MIXED, '1344'))]


# ---- one machine


def relay_rows(programs: Programs, loopback: Wire) -> list[Row]:
    relay = [programs.here.program('perf/micro/socket_relay'), 'recvmmsg', '1', str(programs.seconds)]
    return [Row('round trips', '32 B over kernel sockets on loopback', perf('echo --size 32 --inline --port udp'), True,
                {FULMAR: inline(programs, loopback, 'echo', ECHO, ['--size', '32']),
                 'a bare relay': functools.partial(programs.run, relay)})]


def ipc_rows(programs: Programs) -> list[Row]:
    def run(roles: tuple[str, str] | None, arguments: Sequence[str], is_peer: bool) -> Figures:
        with programs.driver(programs.here, is_peer) as directory:
            both = ['ipc', '--dir', directory, *arguments]
            first = [*both, '--duration', str(programs.seconds)]
            return programs.measure(first) if roles is None \
                else programs.measure([*first, f'--role={roles[0]}'], [*both, f'--role={roles[1]}'])

    def stream(size: int) -> Row:
        arguments = ['--size', str(size), '--check', 'header']
        return Row('streams', f'{size} B over IPC', perf('ipc', *arguments), False,
                   _with_peer(programs, functools.partial(run, STREAM, arguments)))
    # Single runs differ by more than the two drivers do.
    small = stream(32) if programs.peer is None else dataclasses.replace(stream(32), runs=15)
    return [Row('round trips', '32 B over IPC', perf('ipc --size 32'), True,
                _with_peer(programs, functools.partial(run, None, ['--size', '32']))),
            small, stream(1024)]


def archive_rows(programs: Programs) -> list[Row]:
    def row(sync: str) -> Row:
        arguments = ['archive', '--sync', sync, '--bytes', '256m', '--rounds', '1', '--duration', '0.2']

        def run() -> tuple[Figures, Figures]:
            found = programs.measure(arguments)
            recorded = {'rate_msgs_per_s': found['record_msgs_s'], 'rate_target': 'max'}
            return recorded, {**recorded, 'rate_msgs_per_s': found['record_msgs_s'] / found['ratio']}
        return Row('archive', f'recording 288 B with --sync {sync}', perf(*arguments), False,
                   dict(zip((FULMAR, 'a plain writer'), of_one_run(run))), is_quick=sync == 'batch')
    return [row('none'), row('batch')]


def members(programs: Programs, test: str, count: int, medium: str, durability: str, *more: str) -> list[str]:
    # Logs that are not synced stay off the disk, whose writes would be measured too.
    return [test, '--members', str(count), *(['--memif'] if medium == 'memif' else []), '--durability', durability,
            *(['--logs', '/dev/shm'] if durability == 'memory' else []), *more, '--duration', str(programs.seconds)]


def _disk(programs: Programs, *more: str) -> Side:
    return functools.partial(programs.run,
                             ['python3', str(programs.here.top / 'perf/bench/disk.py'), str(programs.seconds), *more])


def _of_members(programs: Programs, subject: str, name: str, commands: Mapping[str, list[str]], is_latency: bool,
                floor: Mapping[str, Side] | None = None, picture: str | None = None, ratios: Sequence[Ratio] = ()) -> Row:
    sides = {side: functools.partial(programs.measure, command) for side, command in commands.items()}
    return Row(subject, name, perf(*next(iter(commands.values()))), is_latency, {**sides, **(floor or {})},
               picture=picture, ratios=ratios)


def cluster_rows(programs: Programs) -> list[Row]:
    def command(count: int, medium: str, durability: str, *more: str) -> list[str]:
        return members(programs, 'cluster', count, medium, durability, *more)
    many = ['--in-flight', '500']
    floor = 'one write and sync beside a spinning thread'
    return [
        _of_members(programs, 'cluster', 'one command at a time, three members in memory',
                    {medium: command(3, medium, 'memory') for medium in ('memif', 'udp')}, True),
        _of_members(programs, 'cluster', 'one command at a time, at quorum over memif',
                    {'one member': command(1, 'memif', 'quorum'), 'three members on one disk': command(3, 'memif', 'quorum')},
                    True, {'one write and sync of the disk': _disk(programs), floor: _disk(programs, '--spin')},
                    'durable-command', [Ratio("one member's p99.9 to that floor's", 'one member', floor, 'p999', 1.5)]),
        _of_members(programs, 'cluster', '500 commands at a time, three members',
                    {'memory, memif': command(3, 'memif', 'memory', *many), 'memory, udp': command(3, 'udp', 'memory', *many),
                     'quorum, memif': command(3, 'memif', 'quorum', *many)}, False)]


def sequencer_rows(programs: Programs) -> list[Row]:
    def command(durability: str, medium: str, *more: str) -> list[str]:
        return members(programs, 'sequencer', 3, medium, durability, *more)

    def loaded(size: int, *more: str) -> list[str]:
        return command('memory', 'memif', '--size', str(size), '--in-flight', '4000', *more)
    plain, eager, jumbo = 'quorum, memif', 'quorum, memif, eager', 'an MTU of 8,192'
    bare = "the leader's copies and checksum alone"
    bare_leader = [programs.here.program('perf/micro/bare_leader'), '8192', str(programs.seconds)]
    single = {'memory, memif': command('memory', 'memif'),
              'memory, memif, by the inbox': command('memory', 'memif', '--reads', 'inbox'),
              'memory, udp': command('memory', 'udp'),
              plain: command('quorum', 'memif'), eager: command('quorum', 'memif', '--eager')}
    return [_of_members(programs, 'sequencer', 'one message and its answer at a time', single, True, picture='sequencer',
                        ratios=[Ratio(f'eager to "{plain}"', eager, plain, 'p50')]),
            _of_members(programs, 'sequencer', '4,000 at a time on two threads',
                        {f'{size} B': loaded(size, '--apart') for size in (32, 288)}, False),
            _of_members(programs, 'sequencer', '4,000 of 288 B at a time on one thread',
                        {'default settings': loaded(288), jumbo: loaded(288, '--mtu', '8192'),
                         f'{jumbo}, by the inbox': loaded(288, '--mtu', '8192', '--reads', 'inbox')}, False,
                        {bare: functools.partial(programs.run, bare_leader)},
                        ratios=[Ratio('8,192 to the default', jumbo, 'default settings', 'leader_ns_per_message'),
                                Ratio('8,192 to the bare copies', jumbo, bare, 'leader_ns_per_message')])]


def _lab(programs: Programs, script: str, *arguments: str, more_seconds: float = 0) -> Figures:
    return programs.run(['env', '-C', str(programs.here.top), 'python3', '-B', f'tests/lab/{script}', *arguments, '--json'],
                        more_seconds)


def separate_process_rows(programs: Programs) -> list[Row]:
    def row(durability: str, rate: int) -> Row:
        arguments = ['--durability', durability, '--rates', str(rate), '--seconds', f'{2 * programs.seconds:g}']

        def run() -> tuple[Figures, Figures]:
            found = _lab(programs, 'separate_processes.py', *arguments, '--idle-seconds', '1')
            paced = {'rate_msgs_per_s': rate, 'rate_target': rate}
            return ({**paced, **found['rows'][0], 'idle': found['idle'][durability]},
                    {**paced, 'rtt_ns': found['rows'][0]['chain_ns']})
        return Row('separate processes', f'{rate:,} orders/s, {durability}',
                   ' '.join(['scripts/lab separate-processes', *arguments]), True,
                   dict(zip((FULMAR, 'a bare chain of relays'), of_one_run(run))),
                   picture='separate-processes' if (durability, rate) == ('memory', 200) else None)
    return [row(durability, rate) for durability, rate in (('memory', 200), ('quorum', 200))]


def five_process_row(programs: Programs) -> Row:
    arguments = ['--five', '--length', '144', '--spread', '287', '--open', '4096', '--reads', 'inbox', '--warm-up', '150000',
                 '--inputs', str(round(150_000 * programs.seconds))]

    def run(*more: str) -> Figures:
        found = _lab(programs, 'parties.py', *arguments, *more)
        return {**found, 'rate_msgs_per_s': found['inputs_per_s'], 'rate_target': 'max'}
    sides = {'memory': ['--durability', 'memory'], 'quorum': [], 'quorum, sealed': ['--secure'],
             'quorum, sealed, an MTU of 8,192': ['--secure', '--mtu', '8192']}
    return Row('separate processes', 'five processes at the highest rate', ' '.join(['scripts/lab parties', *arguments]), False,
               {name: functools.partial(run, *more) for name, more in sides.items()}, is_quick=False)


def language_rows(programs: Programs) -> list[Row]:
    """Each side has the other party in C++. A language whose binding is not built is left out."""
    built = []
    with contextlib.suppress(Failed):
        built = json.loads(programs.here.ask('cat', programs.here.program('perf/languages/programs.json')))
    missing = [language for language in ('C', 'Java', 'Python') if language.lower() not in built]

    def side(*arguments: str) -> Side:
        def run() -> Figures:
            found = _lab(programs, 'languages.py', *arguments, '--seconds', f'{2 * programs.seconds:g}')
            return {**found, 'rate_msgs_per_s': found['rate'], 'rate_target': 'max'}
        return run

    def row(name: str, party: str, words: dict[str, str]) -> Row:
        words = {title: word for title, word in words.items() if title not in missing}
        return Row('languages', name, f'scripts/lab languages --{party} {"|".join(words.values())}', True,
                   {title: side(f'--{party}', word) for title, word in words.items()}, is_quick=False, runs=3,
                   ratios=[Ratio(f'{title} to C++', title, 'C++', 'rate') for title in ('C', 'Java') if title in words])
    return [row('a gateway', 'gateway', {'C++': 'cpp', 'C': 'c', 'Java': 'java', 'Python': 'python'}),
            row('an application', 'application', {'C++': 'cpp', 'C': 'c', 'Java': 'java', 'Python': 'python'})]


def full_book_rows(programs: Programs) -> list[Row]:
    def highest() -> Figures:
        found = _lab(programs, 'full_books.py', '--orders', '5000000', more_seconds=1800)
        return {**found, 'rate_msgs_per_s': found['rate'], 'rate_target': 'max'}
    return [Row('full books', 'five million orders', 'scripts/lab full-books --orders 5000000', True,
                {FULMAR: highest}, is_quick=False, runs=1)]
