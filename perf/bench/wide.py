"""The matrix: each feature through each interface with default settings, beside a floor in the same run."""
from __future__ import annotations

import contextlib
import dataclasses
import functools
import json
import pathlib
import random
import subprocess
from collections.abc import Callable, Iterator, Mapping, Sequence

import wide_sides
from hosts import Host
from page import duration
from peers import ADDRESSES, INGRESS
from wide_sides import Side, Site, Timing, size_for, take_turns

SUBJECT = 'wide'
CPP, PYTHON, TOOL, BARE, BARE_PYTHON = 'C++', 'Python', 'command', 'a bare program', 'bare Python'
LANGUAGES = {CPP: 'cpp', 'C': 'c', 'Rust': 'rust', 'Java': 'java', PYTHON: 'python'}
INTERFACES = (*LANGUAGES, TOOL)
GROWTH_MAX = 12
# A job writes no more than this in a run.
BYTES_MAX = 128 << 20


@dataclasses.dataclass(frozen=True)
class Cell:
    """The times are for one message, or for one of whatever the job has."""
    feature: str
    shape: str
    interface: str
    floor: str
    ratio: float
    clock_ratio: float
    processor_ns: float
    clock_ns: float
    time_growth: float
    memory_growth: float


@dataclasses.dataclass(frozen=True)
class Shape:
    name: str
    lengths: Sequence[int]
    is_bulk: bool

    @property
    def words(self) -> list[str]:
        return ['bulk' if self.is_bulk else 'one', *map(str, self.lengths)]

    @property
    def lines(self) -> bytes:
        return b''.join(b'x' * length + b'\n' for length in self.lengths)

    @property
    def rounds_max(self) -> int:
        return max(1, BYTES_MAX // sum(length + 32 for length in self.lengths) // 10)


def cells_of(feature: str, shape: str, timings: Mapping[str, Timing], units: int, floor: str = BARE) -> Iterator[Cell]:
    """C++ is the floor of the other interfaces, but Python has its own if it was timed."""
    for interface in (each for each in INTERFACES if each in timings):
        floors = BARE_PYTHON if interface == PYTHON else '', CPP, floor
        names = [each for each in floors if each in timings and each != interface]
        if not names:
            continue
        name, ours, other = names[0], timings[interface], timings[names[0]]
        yield Cell(feature, shape, interface, name, ours.processor_s / other.processor_s, ours.clock_s / other.clock_s,
                   ours.processor_s * 1e9 / units, ours.clock_s * 1e9 / units, ours.time_growth, ours.memory_growth)


class Matrix:
    def __init__(self, host: Host, seed: int, seconds: float, runs: int) -> None:
        """The larger run of a side takes about `seconds`."""
        self._host, self._seed, self._seconds, self._runs = host, seed, seconds, runs
        self._tool = host.program('apps/fulmar/fulmar')
        self._archive = host.program('apps/fulmar-archive/fulmar-archive')

    def features(self) -> dict[str, Callable[[str], Iterator[Cell]]]:
        udp = f'aeron:udp?endpoint={ADDRESSES[0]}:{{}}'
        return {'a stream over IPC': functools.partial(self._stream, 'aeron:ipc', 'memory', 8 << 20),
                'a stream over UDP': functools.partial(self._stream, udp, 'tcp', 2 << 20),
                'a raw channel': functools.partial(self._stream, f'{udp}|raw=true', 'udp', 8972),
                'writing a topic': self._write, 'reading a topic': self._read, 'a gateway': self._gateway,
                'an application': self._application, 'exporting the sequenced log': self._export,
                'decoding SBE': self._decode, 'a group of 100 streams': self._group, 'short runs of a topic': self._short_runs,
                'checking a configuration': self._configuration}

    def _programs(self, folder: str = 'wide') -> dict[str, list[str]]:
        built = json.loads(pathlib.Path(self._host.program(f'perf/{folder}/programs.json')).read_text())
        return {name: built[key] for name, key in {**LANGUAGES, BARE: 'bare', BARE_PYTHON: 'python'}.items() if key in built}

    def _shapes(self, longest: int = 0, modes: Sequence[bool] = (False, True)) -> Iterator[Shape]:
        for name, low, high in (('small', 8, 40), ('mixed', 100, 500), ('longest', longest, longest))[:3 if longest else 2]:
            for is_bulk in modes:
                draw = random.Random(f'{self._seed} {name}')
                count = max(2, min(draw.randint(192, 256) if is_bulk else 8, (4 << 20) // high))
                yield Shape(f'{name}, {"in bulk" if is_bulk else "one at a time"}',
                            [draw.randint(low, high) for _ in range(count)], is_bulk)

    @contextlib.contextmanager
    def _site(self, *topics: str) -> Iterator[Site]:
        assert self._host.directory
        with wide_sides.site(self._host.directory) as site:
            driver = str(site.memory / 'driver')
            site.daemon([self._host.program('apps/fulmard/fulmard'), '--dir', driver, '--allow-raw'], 'ready in')
            if topics:
                site.daemon([self._archive, '--attach', driver, '--archive-dir', 'archive',
                             *(word for topic in topics for word in ('--topic', topic))], 'ready in')
            yield site

    @contextlib.contextmanager
    def _sequencer(self, application: Sequence[str]) -> Iterator[Site]:
        with self._site() as site:
            for number in range(3):
                site.daemon([self._host.program('apps/fulmar-node/fulmar-node'), '--id', str(number), '--dir', f'member{number}',
                             '--driver-dir', str(site.memory / str(number)), '--sequencer.enabled', 'true', '--may-found', 'true',
                             *(word for member in INGRESS.split(',') for word in ('--members', member))])
            site.daemon([*application, '--members', INGRESS], 'live at')
            yield site

    def _time(self, site: Site, shape: Shape, jobs: Mapping[str, Sequence[str]], tool: Side | None = None) -> dict[str, Timing]:
        """`jobs` has the first two arguments of each side's program."""
        with contextlib.ExitStack() as stack:
            sides = {}
            for name, program in self._programs().items():
                if name in jobs:
                    side = site.job([*program, *jobs[name], *shape.words], sum(shape.lengths), stack, name in (BARE, BARE_PYTHON))
                    sides[name] = side, size_for(side, self._seconds / 10, shape.rounds_max)
            if tool:
                sides[TOOL] = tool, size_for(tool, self._seconds / 5, shape.rounds_max)
            timings = take_turns(sides, self._runs)
        return timings

    def _fill(self, site: Site, program: str, job: Sequence[str], shape: Shape, rounds: int) -> None:
        with contextlib.ExitStack() as stack:
            site.job([*self._programs()[program], *job, *shape.words], sum(shape.lengths), stack)(rounds)

    def _stream(self, channel: str, floor: str, longest: int, feature: str) -> Iterator[Cell]:
        for shape in self._shapes(longest):
            jobs = {name: ('stream', channel.format(20100 + number)) for number, name in enumerate(LANGUAGES)}
            jobs[BARE] = floor, '-'
            if floor == 'udp' or max(shape.lengths) < longest:
                jobs[BARE_PYTHON] = 'bare-stream', floor
            with self._site() as site:
                yield from cells_of(feature, shape.name, self._time(site, shape, jobs), len(shape.lengths))

    def _write(self, feature: str) -> Iterator[Cell]:
        jobs = {**dict.fromkeys(LANGUAGES, ('write', 't')), BARE: ('write', 'file'), BARE_PYTHON: ('bare-write', 'file.py')}
        for shape in self._shapes(128 << 10):
            with self._site('t') as site:
                tool = site.command(lambda _: [self._tool, 'pub', '--topic', 't'], shape.lines) if shape.is_bulk else None
                yield from cells_of(feature, shape.name, self._time(site, shape, jobs, tool), len(shape.lengths))

    def _read(self, feature: str) -> Iterator[Cell]:
        jobs = {**dict.fromkeys(LANGUAGES, ('read', 't')), BARE: ('read', 'file'), BARE_PYTHON: ('bare-read', 'file')}
        for shape in self._shapes(128 << 10, [True]):
            with self._site('t') as site:
                for program, target in ((CPP, 't'), (BARE, 'file')):
                    self._fill(site, program, ('write', target), shape, 10 * shape.rounds_max)
                tool = site.command(lambda rounds: [self._tool, 'sub', '--topic', 't', '--from', 'beginning',
                                                    '--count', str(rounds * len(shape.lengths))])
                yield from cells_of(feature, shape.name, self._time(site, shape, jobs, tool), len(shape.lengths))

    def _gateway(self, feature: str) -> Iterator[Cell]:
        jobs = {**dict.fromkeys(LANGUAGES, ('request', INGRESS)), BARE: ('request', '.')}
        for shape in self._shapes(1_000_000):
            with self._sequencer(self._programs('languages')[CPP]) as site:
                window = str(len(shape.lengths) if shape.is_bulk else 1)
                tool = site.command(lambda _: [self._tool, 'send', '--members', INGRESS, '--window', window], shape.lines)
                yield from cells_of(feature, shape.name, self._time(site, shape, jobs, tool), len(shape.lengths))

    def _application(self, feature: str) -> Iterator[Cell]:
        """The gateway is in C++. Each language has a cluster of its own, so the languages do not take turns."""
        programs = {**self._programs(), **self._programs('languages')}
        shapes = list(self._shapes(1_000_000))
        timings: dict[str, dict[str, Timing]] = {shape.name: {} for shape in shapes}
        for language in (each for each in LANGUAGES if each in programs):
            with self._sequencer(programs[language]) as site:
                for shape in shapes:
                    timings[shape.name][language] = self._time(site, shape, {CPP: ('request', INGRESS)})[CPP]
        for shape in shapes:
            yield from cells_of(feature, shape.name, timings[shape.name], len(shape.lengths))

    def _commands(self, feature: str, shape: str, sides: Mapping[str, Side], size: int, units: int) -> Iterator[Cell]:
        """The last side is the floor."""
        timings = take_turns({name: (side, size) for name, side in sides.items()}, self._runs)
        return cells_of(feature, shape, timings, units, list(sides)[-1])

    def _export(self, feature: str) -> Iterator[Cell]:
        shape = list(self._shapes())[-1]
        with self._sequencer(self._programs('languages')[CPP]) as site:
            self._fill(site, CPP, ('request', INGRESS), shape, 500)

            def export(*more: str) -> Side:
                words = [self._tool, 'sequencer', 'log', '--member-dir', 'member0', *more]
                return site.command(lambda last: [*words, '--to', str(last)], is_bare=True)
            for form, side in (('text', export()), ('JSON', export('--json'))):
                yield from self._commands(feature, f'mixed, as {form}',
                                          {TOOL: side, 'its scan without output': export('--cause', '1')}, 15_000, 1)

    def _decode(self, feature: str) -> Iterator[Cell]:
        for shape in self._shapes(modes=[True]) if PYTHON in self._programs() else ():
            with self._site() as site:
                (site.folder / 'schema').write_bytes(subprocess.check_output([self._tool, 'sbe', 'export', 'example']))
                self._fill(site, PYTHON, ('decode', 'schema'), shape, 1)
                tool = site.command(lambda _: [self._tool, 'sbe', 'decode', '--schema', 'schema'],
                                    (site.folder / 'schema.orders').read_bytes(), is_bare=True)
                timings = self._time(site, shape, {PYTHON: ('decode', 'schema'), BARE_PYTHON: ('bare-decode', 'schema')}, tool)
                yield from cells_of(feature, shape.name, timings, len(shape.lengths), BARE_PYTHON)

    def _group(self, feature: str) -> Iterator[Cell]:
        for shape in self._shapes(modes=[False]):
            with self._site() as site:
                timings = self._time(site, shape, {PYTHON: ('group', '100'), BARE_PYTHON: ('bare-group', '100')})
                yield from cells_of(feature, shape.name, timings, len(shape.lengths))

    def _short_runs(self, feature: str) -> Iterator[Cell]:
        shape, runs = Shape('', list(self._shapes())[-1].lengths[:10], True), 50
        with self._site('one', 'many') as site:
            def replay(topic: str) -> Side:
                return site.command(lambda count: [self._tool, 'sub', '--topic', topic, '--from', 'beginning',
                                                   '--count', str(10 * count)])
            for more, count in ((runs, runs), (9 * runs, 10 * runs)):
                self._fill(site, CPP, ('runs', 'many'), shape, more)
                subprocess.run(['cp', '-r', '--sparse=always', 'archive', str(count)], cwd=site.folder, check=True)
            self._fill(site, CPP, ('write', 'one'), shape, 10 * runs)
            yield from self._commands(feature, 'reading', {TOOL: replay('many'), 'one long run': replay('one')}, runs, 1)
            yield from self._commands(feature, 'verifying', {
                TOOL: site.command(lambda count: [self._tool, 'archive', 'verify', '--archive-dir', str(count)], is_bare=True),
                'cksum of 8 KiB of each file':
                    site.command(lambda count: ['sh', '-c', f'head -c 8k {count}/* | cksum'], is_bare=True)}, runs, 1)

    def _configuration(self, feature: str) -> Iterator[Cell]:
        with self._site() as site:
            for count in (600, 6000):
                (site.folder / str(count)).write_text(''.join(f'[topics.t{number}]\nkeep = "7d"\n' for number in range(count)))
            load = 'import sys, tomllib; tomllib.load(open(sys.argv[1], "rb"))'
            yield from self._commands(feature, '6,000 topics', {
                TOOL: site.command(lambda count: [self._archive, '--config', str(count), '--print-config'], is_bare=True),
                "Python's tomllib": site.command(lambda count: ['python3', '-c', load, str(count)], is_bare=True)}, 600, 1)


def report(cells: Sequence[Cell]) -> str:
    """The worst cell comes first."""
    lines = [f'{"ratio":>6} {"by clock":>8} {"processor":>9} {"clock":>8}  {"at 10 x: time, memory":21}  cell and floor']
    for cell in sorted(cells, key=lambda each: -each.ratio):
        mark = '!' if max(cell.time_growth, cell.memory_growth) > GROWTH_MAX else ' '
        lines.append(f'{cell.ratio:6.1f} {cell.clock_ratio:8.1f} {duration(cell.processor_ns):>9} {duration(cell.clock_ns):>8}  '
                     f'{cell.time_growth:13.1f} {cell.memory_growth:6.1f}{mark}  '
                     f'{cell.feature}, {cell.shape}: {cell.interface} to {cell.floor}')
    return '\n'.join(lines)


def table(cells: Sequence[Cell]) -> str:
    """A line for each feature and shape, with the time of its first interface."""
    rows: dict[tuple[str, str], dict[str, Cell]] = {}
    for cell in cells:
        rows.setdefault((cell.feature, cell.shape), {})[cell.interface] = cell
    lines = [['', '', 'processor time', *INTERFACES], ['---', '---', *['--:'] * (1 + len(INTERFACES))]]
    named = set()
    for (feature, shape), row in rows.items():
        lines.append(['' if feature in named else feature, shape, duration(next(iter(row.values())).processor_ns),
                      *(f'{row[each].ratio:.1f}' if each in row else '' for each in INTERFACES)])
        named.add(feature)
    return ''.join(f'| {" | ".join(line)} |\n' for line in lines)
