"""The machines on which a measurement's programs run: this one, a network namespace of it, or another one through ssh."""
from __future__ import annotations

import dataclasses
import os
import pathlib
import shlex
import subprocess
from collections.abc import Sequence

# The program ends when its input does. That happens when we close it, and also when we or the connection are gone.
WHILE_CONNECTED = 'exec 3<&0; (read -r _ <&3; kill $$) >/dev/null 2>&1 & exec "$@" 3<&- </dev/null'
PATIENCE_S = 10


class Failed(Exception):
    """A program did not do what it was asked."""


class Program:
    """A running program, whose output is kept."""

    def __init__(self, command: Sequence[str], directory: pathlib.Path | None, ends_with_input: bool) -> None:
        theirs, self._input = os.pipe()
        self._ends_with_input = ends_with_input
        try:
            self._process = subprocess.Popen(command, stdin=theirs, stdout=subprocess.PIPE, stderr=subprocess.PIPE,
                                             text=True, cwd=directory)
        except OSError as why:
            os.close(self._input)
            raise Failed(f'{command[0]} cannot be started: {why.strerror}') from None
        finally:
            os.close(theirs)

    @property
    def status(self) -> int | None:
        return self._process.poll()

    def output(self, seconds: float) -> tuple[str, str]:
        """Waits for its end, and gives what it wrote to both streams."""
        try:
            return self._process.communicate(timeout=seconds)
        except subprocess.TimeoutExpired:
            raise Failed(f'it had not ended after {seconds:.0f} s; is the machine busy?') from None
        finally:
            self.end()

    def end(self) -> None:
        if self._input >= 0:
            os.close(self._input)
            self._input = -1
        if not self._ends_with_input:
            self._process.terminate()
        try:
            self._process.wait(PATIENCE_S)
        except subprocess.TimeoutExpired:
            self._process.kill()
            self._process.wait()

    def last_words(self) -> str:
        self.end()
        said = self.output(PATIENCE_S)[1].strip().splitlines()
        return said[-1] if said else f'it ended with {self.status} and printed nothing'


@dataclasses.dataclass(frozen=True)
class Host:
    """`top` is Fulmar's checkout there. `prefix` is the command that leads there, and `directory` is where programs run."""
    top: pathlib.Path
    directory: pathlib.Path | None = None
    prefix: tuple[str, ...] = ()
    is_remote: bool = False

    def within(self, namespace: str) -> Host:
        return dataclasses.replace(self, prefix=('ip', 'netns', 'exec', namespace))

    def program(self, path: str) -> str:
        return str(self.top / 'build' / path)

    def start(self, command: Sequence[str]) -> Program:
        if self.is_remote:
            # ssh hands one line to a shell.
            command = ['exec ' + shlex.join(['sh', '-c', WHILE_CONNECTED, 'sh', *command])]
        return Program([*self.prefix, *command], self.directory, self.is_remote)

    def ask(self, *command: str) -> str:
        """Runs a short command, and gives its output."""
        program = self.start(command)
        said, errors = program.output(30)
        if program.status != 0:
            raise Failed((errors.strip().splitlines() or [f'{command[0]} ended with {program.status}'])[-1])
        return said.strip()

    def ticks(self) -> tuple[int, int]:
        """The time that a hypervisor has stolen from its processors, and all the time in which they had work."""
        user, nice, system, _, _, interrupts, soft, stolen = map(int, self.ask('head', '-n', '1', '/proc/stat').split()[1:9])
        return stolen, user + nice + system + interrupts + soft + stolen

    def address(self) -> str:
        """The IP address at which ssh has reached it."""
        words = self.ask('sh', '-c', 'echo "$SSH_CONNECTION"').split()
        if len(words) != 4:
            raise Failed(f'{self.prefix[-1]} does not tell its address; name both with --addresses A,B')
        return f'[{words[2]}]' if ':' in words[2] else words[2]


def through_ssh(name: str, ssh: Sequence[str], top: pathlib.Path) -> Host:
    """Checks that the machine can be reached without a question, and that Fulmar is built there."""
    host = Host(top, prefix=(*ssh, '-o', 'BatchMode=yes', '--', name), is_remote=True)
    try:
        host.ask('true')
    except Failed as why:
        raise Failed(f'{name} cannot be reached ({why}); `ssh {name} true` must work without a password') from None
    try:
        host.ask(host.program('perf/e2e/fulmar-perf'), '--help')
    except Failed as why:
        raise Failed(f'{name} cannot run fulmar-perf ({why}); run scripts/bench --quick once in {top} there, '
                     'or name its checkout with --top') from None
    return host
