"""Rows beside what a user would pick instead. Each cluster has three members as processes on loopback, with their logs on one
disk. Each system is loaded by its own client."""
from __future__ import annotations

import collections
import contextlib
import dataclasses
import functools
import os
from collections.abc import Callable, Iterable, Iterator, Sequence

from harness.config import config_text
from hosts import Failed, Host
from programs import AWAIT_FILE, PERF, Figures, Programs
from rows import MIXED, Ratio, Row, perf

IN_FLIGHT = 4096
CLUSTER, SEQUENCER, AERON, NATS = 'our cluster', 'our sequencer', 'Aeron Cluster', 'NATS JetStream'
CONTAINER = 'on our members'
TOPIC, RECORDING = 'a topic', 'a plain recording'
JETSTREAM_LOAD = 'perf/peers/jetstream_load'
ADDRESSES = [f'127.{os.getpid() % 250 + 1}.78.{number + 1}' for number in range(3)]
INGRESS = ','.join(f'{number}={address}:20000' for number, address in enumerate(ADDRESSES))

JAVA = ['java', '-XX:+UseParallelGC', '-XX:-UsePerfData',
        *(f'--add-opens=java.base/{package}=ALL-UNNAMED' for package in ('jdk.internal.misc', 'java.util.zip', 'sun.nio.ch'))]
# Aeron's manual advises these for speed, and shared threads where cores are few.
AERON_SETTINGS = {'aeron.threading.mode': 'SHARED', 'aeron.archive.threading.mode': 'SHARED',
                  'agrona.disable.bounds.checks': 'true', 'aeron.term.buffer.sparse.file': 'false',
                  'aeron.pre.touch.mapped.memory': 'true', 'aeron.socket.so_sndbuf': '2m', 'aeron.socket.so_rcvbuf': '2m',
                  'aeron.rcv.initial.window.length': '2m'}
SYNC_LEVELS = ('aeron.archive.file.sync.level', 'aeron.archive.catalog.file.sync.level', 'aeron.cluster.file.sync.level')


@dataclasses.dataclass(frozen=True)
class Load:
    """The rate 0 is the highest."""
    is_synced: bool = False
    size: str = '288'
    rates: tuple[int, ...] = (0,)


class Series:
    """One start of a system measures all rates. Each row then takes its own figures."""

    def __init__(self, host: Host, rates: Iterable[int], run: Callable[[], list[Figures]]) -> None:
        self._host, self._run = host, run
        self._found: dict[int, collections.deque[Figures]] = {rate: collections.deque() for rate in rates}

    def take(self, rate: int) -> Figures:
        if not self._found[rate]:
            before, series = self._host.ticks(), self._run()
            ticks = [now - then for now, then in zip(self._host.ticks(), before)]
            for each, figures in zip(self._found, series, strict=True):
                self._found[each].append({**figures, 'ticks': ticks})
        return self._found[rate].popleft()


@contextlib.contextmanager
def _place(host: Host) -> Iterator[tuple[str, str, Callable[[Sequence[str]], None]]]:
    """Gives a folder on the disk, one in memory, and a function that starts a server. All are gone afterwards."""
    with contextlib.ExitStack() as stack:
        folders = [host.ask('realpath', host.ask('mktemp', '-d', f'{parent}/fulmar-bench-XXXXXX'))
                   for parent in ('.', '/dev/shm')]
        stack.callback(host.ask, 'rm', '-rf', '--', *folders)

        def start(command: Sequence[str]) -> None:
            stack.callback(host.start(command).end)
        yield folders[0], folders[1], start


def _write(host: Host, path: str, text: str) -> str:
    host.ask('sh', '-c', 'printf %s "$1" >"$0"', path, text)
    return path


def _arguments(programs: Programs, test: str, load: Load) -> list[str]:
    return [test, '--ingress', INGRESS, '--size', load.size, '--in-flight', str(IN_FLIGHT), '--duration', str(programs.seconds),
            '--warmup', '500000', '--rates', ','.join(str(rate or 'max') for rate in load.rates),
            *(['--reads', 'inbox'] if test == 'sequencer' else [])]


def _member(host: Host, disk: str, memory: str, number: int, load: Load, settings: dict[str, object]) -> list[str]:
    # Aeron waits ten seconds for a leader, and NATS four.
    config = config_text({
        'id': number, 'dir': f'{disk}/{number}', 'driver-dir': f'{memory}/{number}',
        'durability': 'quorum' if load.is_synced else 'memory', 'election-timeout': '1s', 'may-found': True,
        'allow-anonymous': True, **settings,
        'members': {other: f'{address}:20000' for other, address in enumerate(ADDRESSES)}})
    return [host.program('apps/fulmar-node/fulmar-node'), '--config', _write(host, f'{disk}/{number}.toml', config)]


def _ours(programs: Programs, test: str, load: Load) -> list[Figures]:
    host = programs.here
    with _place(host) as (disk, memory, start):
        for number in range(3):
            start(_member(host, disk, memory, number, load,
                          {'services': ['echo'], 'sequencer': {'enabled': test == 'sequencer'}}))
        figures = programs.run_series([host.program(PERF), *_arguments(programs, test, load), '--json'])
    return figures


def _load_words(programs: Programs, load: Load) -> list[str]:
    return [load.size, str(programs.seconds), str(IN_FLIGHT), *map(str, load.rates)]


def _aeron(programs: Programs, jars: str, load: Load, side: str = AERON) -> list[Figures]:
    host = programs.here
    with _place(host) as (disk, memory, start):
        sources = [str(host.top / f'tests/interop/programs/{name}.java') for name in ('ClusterEchoNode', 'ClusterLoad')]
        host.ask('javac', '-nowarn', '-cp', jars, '-d', disk, *sources)
        settings = {**AERON_SETTINGS, **dict.fromkeys(SYNC_LEVELS, '1' if load.is_synced else '0')}
        java = [*JAVA, *(f'-D{key}={value}' for key, value in settings.items()), '-cp', f'{jars}:{disk}']
        for number in range(3):
            if side == CONTAINER:
                start(_member(host, disk, memory, number, load, {'services': ['aeron']}))
            words = [f'{disk}/container{number}'] if side == CONTAINER else [str(number), INGRESS, disk]
            start([*java, f'-Daeron.dir={memory}/{number}', 'ClusterEchoNode', *words])
        figures = programs.run_series([*java, f'-Daeron.dir={memory}/client', 'ClusterLoad', INGRESS,
                                       *_load_words(programs, load)])
    return figures


def _nats(programs: Programs, load: Load) -> list[Figures]:
    host = programs.here
    with _place(host) as (disk, _, start):
        routes = ','.join(f'nats://{address}:6222' for address in ADDRESSES)
        for number, address in enumerate(ADDRESSES):
            start(['nats-server', '--name', f'n{number}', '--addr', address, '--jetstream', '--store_dir', f'{disk}/{number}',
                   '--cluster_name', 'bench', '--cluster', f'nats://{address}:6222', '--routes', routes,
                   '--log', f'{disk}/{number}.log'])
        urls = ','.join(f'nats://{address}:4222' for address in ADDRESSES)
        figures = programs.run_series([host.program(JETSTREAM_LOAD), urls, *_load_words(programs, load)])
    return figures


def _has_nats(host: Host) -> bool:
    with contextlib.suppress(Failed):
        host.ask('test', '-x', host.program(JETSTREAM_LOAD))
        return bool(host.ask('nats-server', '--version'))
    return False


def _name(rate: int, load: Load) -> str:
    name = f'{f"{rate:,}/s" if rate else "the highest rate"}, {"with" if load.is_synced else "without"} syncs'
    return name + (f', {MIXED} B' if load.size == MIXED else '')


def _service_rows(programs: Programs, jars: str, load: Load) -> list[Row]:
    sides = {side: Series(programs.here, load.rates, functools.partial(_aeron, programs, jars, load, side))
             for side in (CONTAINER, AERON)}
    return [Row('java service', _name(rate, load), ' '.join(['ClusterLoad', *_load_words(programs, load)]), rate > 0,
                {side: functools.partial(each.take, rate) for side, each in sides.items()}, is_quick=False,
                ratios=[Ratio(f'ours to {AERON}', CONTAINER, AERON, 'p99' if rate else 'rate')], runs=3)
            for rate in load.rates]


def _rows(programs: Programs, jars: str | None, load: Load) -> list[Row]:
    def series(run: Callable[..., list[Figures]], *arguments: str) -> Series:
        return Series(programs.here, load.rates, functools.partial(run, programs, *arguments, load))
    peers = {AERON: series(_aeron, jars)} if jars else {}
    if load == Load() and _has_nats(programs.here):  # Its version 2.9 cannot sync before it acknowledges.
        peers[NATS] = series(_nats)
    ours = {CLUSTER: series(_ours, 'cluster'), SEQUENCER: series(_ours, 'sequencer')}

    def row(rate: int) -> Row:
        sides = {side: functools.partial(each.take, rate) for side, each in {**ours, **peers}.items()}
        ratios = [Ratio(f'{own} to {peer}', own, peer, 'p99' if rate else 'rate') for peer in list(peers)[:1] for own in ours]
        return Row('peers', _name(rate, load), perf(*_arguments(programs, 'cluster', load)),
                   rate > 0, sides, is_quick=False, ratios=ratios, runs=3)
    return [row(rate) for rate in load.rates] if peers else []


def _stored(programs: Programs, side: str, words: Sequence[str]) -> list[Figures]:
    host = programs.here
    with _place(host) as (disk, memory, start):
        if side == NATS:
            start(['nats-server', '--addr', ADDRESSES[0], '--jetstream', '--store_dir', disk, '--log', f'{disk}/log'])
            command = [host.program('perf/peers/jetstream_topic_load'), f'nats://{ADDRESSES[0]}:4222', *words]
        else:
            start([host.program('apps/fulmar-archive/fulmar-archive'), '--dir', f'{memory}/driver', '--archive-dir', disk,
                   '--sync', 'none', '--topic', 'orders'])
            host.ask('sh', '-c', AWAIT_FILE, f'{memory}/driver/cnc.dat')
            command = [host.program('perf/peers/topic_load'), f'{memory}/driver', *words, side.split()[-1]]
        figures = programs.run_series(command, is_metered=False)
    return figures


def _topic_rows(programs: Programs, size: str, count: int, steps: Sequence[str], others: Sequence[str] = ()) -> list[Row]:
    """`steps` names writing, reading and starting at a time. One without a name gets no row."""
    words = [str(count), size.split('-')[0], size.split('-')[-1]]
    sides = {side: Series(programs.here, range(3 if side == TOPIC else 2), functools.partial(_stored, programs, side, words))
             for side in (TOPIC, *others)}
    return [Row('topics', name, ' '.join(['topic_load', *words]), step == 2,
                {side: functools.partial(each.take, step) for side, each in sides.items()}, is_quick=False,
                ratios=[Ratio(f'{TOPIC} to {other}', TOPIC, other, 'rate') for other in others], runs=3 if others else 1)
            for step, name in enumerate(steps) if name]


def topic_rows(programs: Programs) -> list[Row]:
    others = [RECORDING, *([NATS] if _has_nats(programs.here) else [])]
    return [*(row for size in ('288', MIXED)
              for row in _topic_rows(programs, size, 1_500_000, [f'writing {size} B', f'reading {size} B'], others)),
            *(row for gigabytes in (1, 10)
              for row in _topic_rows(programs, '968', gigabytes * 10**6, ['', '', f'a start at a time in {gigabytes} GB']))]


def rows(programs: Programs, jars: str | None) -> list[Row]:
    """`jars` is the class path of stock Aeron and HdrHistogram. NATS is measured if it is installed."""
    found = [row for load in (Load(), Load(size=MIXED), Load(is_synced=True)) for row in _rows(programs, jars, load)]
    return found + (_service_rows(programs, jars, Load(is_synced=True, size=MIXED)) if jars else [])
