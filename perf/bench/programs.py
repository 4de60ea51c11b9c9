"""The programs of a measurement: fulmar-perf in one or two processes, and drivers that it attaches to."""
from __future__ import annotations

import contextlib
import json
import os
import pathlib
import shutil
import subprocess
import tempfile
import time
from collections.abc import Iterator
from typing import Any

Figures = dict[str, Any]
READY_WITHIN_S = 15.0


class Failed(Exception):
    """A program did not do what it was asked."""


class Programs:
    """Where they are, how long each measures, and the directory for what they leave."""

    def __init__(self, build: pathlib.Path, peer: pathlib.Path | None, seconds: float, out: pathlib.Path) -> None:
        self.perf = str(build / 'perf/e2e/fulmar-perf')
        self.fulmard = str(build / 'apps/fulmard/fulmard')
        self.aeronmd = None if peer is None else _find(peer, 'aeronmd')
        self.seconds = seconds
        self.out = out
        # On a disk the writes of a cluster's logs would be measured, too.
        self.logs = '/dev/shm' if os.path.isdir('/dev/shm') else '.'

    def measure(self, arguments: list[str], other_end: list[str] | None = None,
                namespaces: tuple[str, str] | None = None) -> Figures:
        """Runs fulmar-perf and returns the last line that it says. `other_end`: arguments of one that answers or listens
        meanwhile; of a stream it is the one that counts. `namespaces`: networks of the first and of the other."""
        begun = None if other_end is None else self._start(other_end, namespaces[1] if namespaces else None)
        try:
            if begun is not None:
                time.sleep(0.3)  # its device has to be there; what is sent before is sent again
            measuring = self._start(arguments, namespaces[0] if namespaces else None)
            counts = begun if begun is not None and '--role=sub' in (other_end or []) else measuring
            lines = _lines_of(counts, self.seconds * 10 + 60)
            _end(measuring)
            return lines[-1]
        finally:
            if begun is not None:
                _end(begun)

    def _start(self, arguments: list[str], namespace: str | None = None) -> subprocess.Popen[str]:
        inside = [] if namespace is None else ['ip', 'netns', 'exec', namespace]
        return subprocess.Popen([*inside, self.perf, *arguments, '--json'], stdout=subprocess.PIPE, stderr=subprocess.PIPE,
                                text=True, cwd=self.out)

    @contextlib.contextmanager
    def driver(self, is_peer: bool) -> Iterator[str]:
        """A driver on kernel sockets, in a process of its own. Gives its directory."""
        root = tempfile.mkdtemp(prefix='fulmar-bench-', dir='/dev/shm' if os.path.isdir('/dev/shm') else None)
        directory = f'{root}/driver'
        if is_peer:
            assert self.aeronmd is not None
            command = [self.aeronmd, f'-Daeron.dir={directory}', '-Daeron.threading.mode=SHARED',
                       '-Daeron.dir.delete.on.start=true', '-Daeron.term.buffer.sparse.file=false']
        else:
            command = [self.fulmard, '--dir', directory, '--port', 'udp', '-Daeron.threading.mode=SHARED',
                       '-Daeron.term.buffer.sparse.file=false']
        driver = subprocess.Popen(command, stdout=subprocess.DEVNULL, stderr=subprocess.PIPE, text=True)
        try:
            deadline = time.monotonic() + READY_WITHIN_S
            while not os.path.exists(f'{directory}/cnc.dat'):
                if driver.poll() is not None or time.monotonic() > deadline:
                    raise Failed(f'{command[0]} did not start: {_last_words(driver)}')
                time.sleep(0.05)
            yield directory
        finally:
            _end(driver)
            shutil.rmtree(root, ignore_errors=True)


def _find(folder: pathlib.Path, name: str) -> str:
    for path in (folder / name, folder / 'bin' / name, folder / 'binaries' / name):
        if os.access(path, os.X_OK):
            return str(path)
    raise Failed(f'{folder} has no program {name}; name the directory where a stock Aeron was built')


def _last_words(program: subprocess.Popen[str]) -> str:
    _end(program)
    assert program.stderr is not None
    said = program.stderr.read().strip().splitlines()
    return said[-1] if said else f'it ended with {program.returncode} and printed nothing'


def _lines_of(program: subprocess.Popen[str], seconds: float) -> list[Figures]:
    try:
        said, errors = program.communicate(timeout=seconds)
    except subprocess.TimeoutExpired:
        program.kill()
        program.communicate()
        raise Failed(f'it had not ended after {seconds:.0f} s; is the machine busy?') from None
    lines = [json.loads(line) for line in said.splitlines() if line.startswith('{')]
    if not lines or not lines[-1].get('pass', True):
        why = errors.strip().splitlines()
        raise Failed(why[-1] if why else 'it has lost or mixed up messages')
    return lines


def _end(program: subprocess.Popen[str]) -> None:
    if program.poll() is None:
        program.terminate()
        try:
            program.wait(10)
        except subprocess.TimeoutExpired:
            program.kill()
            program.wait()
