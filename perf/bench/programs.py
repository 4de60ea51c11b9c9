"""The programs of a measurement: fulmar-perf in one or two processes, and drivers that it attaches to."""
from __future__ import annotations

import contextlib
import dataclasses
import json
import pathlib
import time
from collections.abc import Iterator, Sequence
from typing import Any

from hosts import Failed, Host, Program

Figures = dict[str, Any]
PERF = 'perf/e2e/fulmar-perf'
READY_WITHIN_S = 15
# Waits until the file $0 exists.
AWAIT_FILE = f'for _ in $(seq {READY_WITHIN_S * 20}); do [ -e "$0" ] && exit 0; sleep 0.05; done; exit 1'


@dataclasses.dataclass(frozen=True)
class Programs:
    """`here` runs what needs one machine only. `seconds` is the length of one run. `peer` is a build of stock Aeron."""
    here: Host
    seconds: float
    peer: pathlib.Path | None

    def measure(self, arguments: Sequence[str], other_end: Sequence[str] = (),
                hosts: tuple[Host, Host] | None = None) -> Figures:
        """Runs fulmar-perf and returns its last line. `other_end` are the arguments of one that answers or listens
        meanwhile; of a stream it is the one that counts. `hosts` are the places of the first and of the other."""
        first, other = hosts or (self.here, self.here)
        with contextlib.ExitStack() as stack:
            def start(host: Host, words: Sequence[str]) -> Program:
                command = [host.program(PERF), *words, '--json']
                program = host.start(self._metered(command) if '--rate' in words and words is arguments else command)
                stack.callback(program.end)
                return program

            if other_end:
                begun = start(other, other_end)
                # Its device has to be there. Only a bare stream does not repeat what it sent before that.
                time.sleep(1.2 if list(other_end[:2]) == ['raw', '--role=sub'] else 0.3)
            measuring = start(first, arguments)
            figures = self._figures(begun if '--role=sub' in other_end else measuring)
        return figures

    def environment(self) -> dict[str, str]:
        """The machine and the build, as fulmar-perf reports them after the shortest of runs."""
        found: dict[str, str] = self.measure(['cluster', '--members', '1', '--durability', 'memory', '--logs', '/dev/shm',
                                              '--warmup', '0', '--duration', '0.1'])['env']
        return found

    def run(self, command: Sequence[str], more_seconds: float = 0) -> Figures:
        """Runs another program, whose last line is JSON. It may take `more_seconds` longer than others."""
        return self._figures(self.here.start(command), more_seconds)

    def run_series(self, command: Sequence[str], is_metered: bool = True) -> list[Figures]:
        """Runs a program that prints a line of JSON for each of its measurements."""
        return self._series(self.here.start(self._metered(command) if is_metered else command))

    @contextlib.contextmanager
    def driver(self, host: Host, is_peer: bool) -> Iterator[str]:
        """A driver on kernel sockets, in a process of its own. Gives its directory."""
        root = host.ask('mktemp', '-d', '/dev/shm/fulmar-bench-XXXXXX')
        directory = f'{root}/driver'
        alike = ['-Daeron.threading.mode=SHARED', '-Daeron.term.buffer.sparse.file=false']
        with contextlib.ExitStack() as stack:
            stack.callback(host.ask, 'rm', '-rf', '--', root)
            if is_peer:
                command = [self.stock_driver(host), f'-Daeron.dir={directory}', '-Daeron.dir.delete.on.start=true', *alike]
            else:
                command = [host.program('apps/fulmard/fulmard'), '--dir', directory, '--port', 'udp', *alike]
            driver = host.start(command)
            stack.callback(driver.end)
            try:
                host.ask('sh', '-c', AWAIT_FILE, f'{directory}/cnc.dat')
            except Failed:
                raise Failed(f'{command[0]} did not start: {driver.last_words()}') from None
            yield directory

    def stock_driver(self, host: Host) -> str:
        assert self.peer is not None
        for folder in (self.peer, self.peer / 'bin', self.peer / 'binaries'):
            with contextlib.suppress(Failed):
                host.ask('test', '-x', str(folder / 'aeronmd'))
                return str(folder / 'aeronmd')
        raise Failed(f'{self.peer} has no program aeronmd; name the directory where a stock Aeron was built')

    def _metered(self, command: Sequence[str]) -> list[str]:
        top = self.here.top
        return ['env', f'PYTHONPATH={top}/tests', 'python3', '-B', f'{top}/perf/bench/metered.py', str(self.seconds), *command]

    def _figures(self, program: Program, more_seconds: float = 0) -> Figures:
        return self._series(program, more_seconds)[-1]

    def _series(self, program: Program, more_seconds: float = 0) -> list[Figures]:
        said, errors = program.output(self.seconds * 10 + 120 + more_seconds)
        lines = [json.loads(line) for line in said.splitlines() if line.startswith('{')]
        if not lines or not all(line.get('pass', True) for line in lines):
            why = (lines and lines[-1].get('why') or errors).strip().splitlines()
            raise Failed(why[-1] if why else 'it has lost or mixed up messages')
        return lines
