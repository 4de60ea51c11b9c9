"""How the matrix times a side: a program of perf/wide or a command, together with the daemons that serve it."""
from __future__ import annotations

import contextlib
import dataclasses
import os
import pathlib
import re
import select
import statistics
import subprocess
import tempfile
import time
from collections.abc import Callable, Iterator, Mapping, Sequence

from hosts import Failed

PATIENCE_S = 120


@dataclasses.dataclass(frozen=True)
class Cost:
    processor_s: float
    clock_s: float
    memory_kb: int  # a job's private memory afterwards, or a command's peak, which is at least this script's


Side = Callable[[int], Cost]  # It takes the size of the job, which usually is a number of rounds.


def _processor_s(processes: Sequence[subprocess.Popen[str]]) -> float:
    """Reads the clocks that clock_getcpuclockid() names."""
    return sum(time.clock_gettime(~process.pid << 3 | 2) for process in processes)


class Site:
    """A folder on the disk, a driver's directory, and the processes that use them."""

    def __init__(self, stack: contextlib.ExitStack, parent: pathlib.Path) -> None:
        self._stack = stack
        self.folder, self.memory = (pathlib.Path(stack.enter_context(tempfile.TemporaryDirectory(dir=each)))
                                    for each in (str(parent), '/dev/shm'))
        self._env = {name: value for name, value in os.environ.items() if not name.startswith(('FULMAR_', 'AERON_'))}
        self._env['FULMAR_DIR'] = str(self.memory / 'driver')
        self._errors = self.folder / 'errors'
        self._daemons: list[subprocess.Popen[str]] = []

    def _start(self, command: Sequence[str], stack: contextlib.ExitStack, stdin: int, stdout: int) -> subprocess.Popen[str]:
        with self._errors.open('a') as errors:
            process = stack.enter_context(subprocess.Popen(command, stdin=stdin, stdout=stdout, stderr=errors, text=True,
                                                           cwd=self.folder, env=self._env))
        stack.callback(process.terminate)
        return process

    def _failed(self, command: Sequence[str], what: str) -> Failed:
        said = self._errors.read_text(errors='replace').splitlines()
        return Failed(f'`{" ".join(command)[:200]}` {what}; the last line of any process was: {said[-1] if said else "none"}')

    def daemon(self, command: Sequence[str], ready: str = '') -> None:
        """Waits until its output has this text."""
        begin = len(self._errors.read_bytes()) if self._errors.exists() else 0
        with self._errors.open('a') as output:
            self._daemons.append(self._start(command, self._stack, subprocess.DEVNULL, output.fileno()))
        deadline = time.monotonic() + PATIENCE_S
        while ready.encode() not in self._errors.read_bytes()[begin:]:
            if time.monotonic() > deadline or self._daemons[-1].poll() is not None:
                raise self._failed(command, 'did not start')
            time.sleep(0.01)

    def job(self, command: Sequence[str], round_bytes: int, stack: contextlib.ExitStack, is_bare: bool = False) -> Side:
        """Starts a program of perf/wide, which lasts as long as `stack`."""
        process = self._start(command, stack, subprocess.PIPE, subprocess.PIPE)
        counted = [process, *([] if is_bare else self._daemons)]

        def run(rounds: int) -> Cost:
            assert process.stdin and process.stdout
            before, begin = _processor_s(counted), time.perf_counter()
            os.write(process.stdin.fileno(), b'%d\n' % rounds)
            said = process.stdout.readline().strip() if select.select([process.stdout], [], [], PATIENCE_S)[0] else ''
            if said != str(rounds * round_bytes):
                raise self._failed(command, f'has counted {said or "no"} bytes of {rounds * round_bytes}')
            clock_s = time.perf_counter() - begin
            memory = re.findall(r'RssAnon:\s*(\d+)', pathlib.Path(f'/proc/{process.pid}/status').read_text())
            return Cost(_processor_s(counted) - before, clock_s, int(memory[0]))
        return run

    def command(self, words: Callable[[int], Sequence[str]], round_input: bytes = b'', is_bare: bool = False) -> Side:
        """A command that runs once for each measurement, with its start included."""
        def run(rounds: int) -> Cost:
            command, counted = words(rounds), [] if is_bare else self._daemons
            with contextlib.ExitStack() as stack:
                file = stack.enter_context(tempfile.TemporaryFile(dir=self.memory))
                file.writelines([round_input] * rounds)
                file.seek(0)
                before, begin = _processor_s(counted), time.perf_counter()
                process = self._start(command, stack, file.fileno(), subprocess.DEVNULL)
                _, process.returncode, use = os.wait4(process.pid, 0)
                clock_s = time.perf_counter() - begin
            if process.returncode != 0:
                raise self._failed(command, 'has failed')
            return Cost(_processor_s(counted) - before + use.ru_utime + use.ru_stime, clock_s, use.ru_maxrss)
        return run


@contextlib.contextmanager
def site(parent: pathlib.Path) -> Iterator[Site]:
    with contextlib.ExitStack() as stack:
        yield Site(stack, parent)


@dataclasses.dataclass(frozen=True)
class Timing:
    """The times are for one unit of the size. The growths compare the job with one of a tenth of its size."""
    processor_s: float
    clock_s: float
    time_growth: float
    memory_growth: float


def size_for(side: Side, seconds: float, most: int) -> int:
    """Returns a size that takes about so long. A side that gets faster as it warms up is sized again."""
    size = 1
    side(size)
    while True:
        fitting = max(1, min(most, round(size * 10 * seconds / side(10 * size).clock_s)))
        if fitting < 1.2 * size:
            return fitting
        size = min(fitting, 20 * size)


def take_turns(sides: Mapping[str, tuple[Side, int]], runs: int) -> dict[str, Timing]:
    """Runs each side at its size and at ten times that, and takes the medians."""
    found: dict[str, list[tuple[float, ...]]] = {name: [] for name in sides}
    for _ in range(runs):
        for name, (side, size) in sides.items():
            small, large = side(size), side(10 * size)
            found[name].append((large.processor_s / size / 10, large.clock_s / size / 10,
                                large.processor_s / small.processor_s, large.memory_kb / small.memory_kb))
    return {name: Timing(*(float(statistics.median(each)) for each in zip(*turns))) for name, turns in found.items()}
