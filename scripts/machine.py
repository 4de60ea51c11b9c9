"""What scripts/hugepages, scripts/nic and scripts/cpus share. Each makes a list of steps, which it shows as shell commands,
or takes with --apply. What a step changes is remembered until the next start of the machine, so that --undo can restore it."""
from __future__ import annotations

import argparse
import json
import os
import pathlib
import shlex
import signal
import subprocess
import sys
from dataclasses import dataclass
from typing import Any, NoReturn, Sequence, Union


@dataclass(frozen=True)
class Write:
    """restores: --undo writes what the file said before; else that is forgotten. may_fail: the kernel may refuse it, and
    nothing is lost."""
    path: str
    text: str
    restores: bool = True
    may_fail: bool = False
    advice: str = ''  # after a failure

    def __str__(self) -> str:
        return f'echo {shlex.quote(self.text)} > {shlex.quote(self.path)}'


@dataclass(frozen=True)
class Remove:
    path: str

    def __str__(self) -> str:
        return f'rm -f {shlex.quote(self.path)}'


@dataclass(frozen=True)
class Run:
    """undo: the command that --undo runs."""
    command: tuple[str, ...]
    undo: tuple[str, ...] = ()

    def __str__(self) -> str:
        return shlex.join(self.command)


Step = Union[Write, Remove, Run]
HERE = pathlib.Path(__file__).resolve().parent
# How a user names this folder: a package has it elsewhere than a checkout.
SCRIPTS = 'scripts' if (HERE.parent / 'meson.build').exists() else shlex.quote(str(HERE))


class Machine:
    """This one, or a folder that looks like one, on which no command is run."""

    def __init__(self, options: argparse.Namespace) -> None:
        self.name = pathlib.Path(sys.argv[0]).name
        self.options = options
        self.root = pathlib.Path(options.root)
        self.is_real = options.root == '/'
        self.is_applying = options.apply or options.undo
        self.shown: list[str] = []
        self.warned: set[str] = set()
        self.memory = f'/run/fulmar/{self.name}.json'
        self.before: dict[str, Any] = json.loads(self.read(self.memory) or '{"files": {}, "commands": []}')

    def path(self, path: str) -> pathlib.Path:
        return self.root / path.lstrip('/')

    def read(self, path: str) -> str:
        """Empty where there is no such file, or the kernel has nothing to say in it."""
        try:
            return self.path(path).read_text(encoding='utf-8', errors='replace').strip()
        except OSError:
            return ''

    def names(self, pattern: str) -> list[str]:
        """Files that match, as paths of the machine."""
        return sorted(f'/{path.relative_to(self.root)}' for path in self.root.glob(pattern.lstrip('/')))

    def link(self, path: str) -> str:
        """The last name of a link's target, or an empty text."""
        return self.path(path).readlink().name if self.path(path).is_symlink() else ''

    def ask(self, *command: str) -> str:
        """What the command prints, or an empty text. A folder has that in a file below /answers."""
        if not self.is_real:
            return self.read(f'/answers/{" ".join(command)}')
        try:
            return subprocess.run(command, capture_output=True, text=True, check=False,
                                  env={'PATH': f'{os.environ.get("PATH", os.defpath)}:/usr/sbin:/sbin'}).stdout
        except OSError:
            return ''

    def warn(self, why: str) -> None:
        if why not in self.warned:
            self.warned.add(why)
            print(f'{SCRIPTS}/{self.name}: {why}', file=sys.stderr)

    def refuse(self, why: str) -> NoReturn:
        self.warn(why)
        sys.exit(1)

    def show(self, state: dict[str, Any], text: str) -> None:
        print(json.dumps(state) if self.options.json else text)

    def restoring(self) -> list[Step]:
        """The steps back to what was here before our first one."""
        return [*(Run(tuple(command)) for command in reversed(self.before['commands'])),
                *(Write(path, text, restores=False) for path, text in reversed(self.before['files'].items())),
                Remove(self.memory)]

    def begin(self, steps: Sequence[Step]) -> None:
        """Shows the steps; with --apply and --undo they are taken. A signal waits until all are taken and remembered."""
        if self.is_applying and self.is_real and os.geteuid() != 0:
            self.refuse(f'only root can do this: sudo {shlex.join(sys.argv)}')
        self.shown += map(str, steps)
        if steps and not self.options.json:
            print('\n'.join(map(str, steps)), flush=True)
        former = signal.pthread_sigmask(signal.SIG_BLOCK, (signal.SIGINT, signal.SIGTERM, signal.SIGHUP))
        try:
            for step in steps if self.is_applying else ():
                self._take(step)
        finally:
            signal.pthread_sigmask(signal.SIG_SETMASK, former)

    def take(self, steps: Sequence[Step], **facts: Any) -> None:
        """As begin(), for the last steps. The facts go into the JSON."""
        self.begin(steps)
        if self.options.json:
            print(json.dumps({'steps': self.shown, 'applied': self.is_applying, **facts}))
        elif not self.shown:
            print('nothing to do')
        elif not self.is_applying:
            print('\nNothing was changed. --apply takes these steps.')

    def _take(self, step: Step) -> None:
        try:
            if isinstance(step, Remove):
                self.path(step.path).unlink(missing_ok=True)
                if step.path == self.memory:
                    self.before = {'files': {}, 'commands': []}
            elif isinstance(step, Write):
                before = self.read(step.path)
                self._write(step.path, step.text)
                if step.restores != (step.path in self.before['files']):
                    if step.restores:
                        self.before['files'][step.path] = before
                    else:
                        del self.before['files'][step.path]
                    self._remember()
            elif self.is_real:
                subprocess.run(step.command, check=True, stdout=subprocess.DEVNULL)
                if step.undo:
                    self.before['commands'].append(step.undo)
                    self._remember()
        except (OSError, subprocess.CalledProcessError) as error:
            if isinstance(step, Write) and step.may_fail:
                return
            advice = f'; {step.advice}' if isinstance(step, Write) and step.advice else ''
            self.refuse(f'"{step}" failed: {getattr(error, "strerror", None) or error}{advice}')

    def _remember(self) -> None:
        """In one step, since udev may be reading it."""
        self._write(f'{self.memory}.new', json.dumps(self.before))
        self.path(f'{self.memory}.new').replace(self.path(self.memory))

    def _write(self, path: str, text: str) -> None:
        self.path(path).parent.mkdir(parents=True, exist_ok=True)
        self.path(path).write_text(f'{text}\n', encoding='utf-8')


def parser(description: str, epilog: str) -> argparse.ArgumentParser:
    signal.signal(signal.SIGINT, signal.SIG_DFL)
    arguments = argparse.ArgumentParser(description=description, epilog=epilog.replace('scripts/', f'{SCRIPTS}/'),
                                        formatter_class=argparse.RawDescriptionHelpFormatter)
    arguments.add_argument('--apply', action='store_true', help='take the steps that are otherwise only shown')
    arguments.add_argument('--undo', action='store_true', help='restore what was here before')
    arguments.add_argument('--keep', action='store_true', help='do the same at each start of the machine')
    arguments.add_argument('--json', action='store_true', help='one JSON object')
    arguments.add_argument('--root', default='/', metavar='DIR', help='a folder with its own sys, proc and etc, for tests')
    return arguments


def at_start(writes: list[Write]) -> str:
    """Text for /etc/tmpfiles.d: systemd writes these files early at each start."""
    return '\n'.join(f'w+ {step.path} - - - - {step.text}' for step in writes)


def numbers(text: str) -> list[int]:
    """Of the kernel's lists, such as 0-3,8.  errors: ValueError"""
    found: set[int] = set()
    for part in text.split(','):
        first, _, last = part.partition('-')
        if part:
            found.update(range(int(first), int(last or first) + 1))
    return sorted(found)
