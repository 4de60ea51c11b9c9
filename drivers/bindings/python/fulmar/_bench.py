"""Tests an application in memory, and again in child processes whose hash seeds and locales differ."""
import contextlib
import dataclasses
import importlib
import importlib.util
import io
import itertools
import os
import pickle
import re
import subprocess
import sys
import tempfile
import types
from collections.abc import Callable, Iterable, Iterator
from typing import IO, Any, NamedTuple, NoReturn

from . import _connection, _native
from ._application import Adapter, Application, adapting
from ._errors import DivergedError, Error
from ._native import Message

Factory = Callable[[], Application]

# A locale that is not installed acts as "C", whose encoding is ASCII.
_LOCALES = ('C', 'C.UTF-8', 'tr_TR.UTF-8', 'de_DE.UTF-8')
_TIME_ZONES = ('UTC0', 'EAST-13', 'WEST+9:30')
# The library's reports name the callbacks of C++.
_OWN_NAMES = {'take_snapshot': 'save', 'take_older_snapshot': 'save_older', 'load_snapshot': 'load'}
# The child needs the parent's sys.path before it can import this package.
_CHILD = ('import os, pickle, sys; sys.path[:] = map(os.fsdecode, pickle.load(sys.stdin.buffer)); '
          'import fulmar._bench; fulmar._bench.serve()')


@dataclasses.dataclass(frozen=True)
class BenchOutcome:
    """What bench() has seen. The counts are sums over all seeds."""

    #: The messages of the first seed's order. An input has no `cause`.
    order: list[Message] = dataclasses.field(repr=False)
    outputs: int
    crashes: int
    snapshots: int
    switches: int


def _strictly(factory: Factory) -> Callable[[], Adapter]:
    """Also fails for a mistake that a replica must outlive."""
    def make() -> Adapter:
        adapter = adapting(factory)()
        handle = getattr(adapter, 'on_message')

        def on_message(message: Message, turn: object) -> None:
            if isinstance(handle(message, turn), (bytes, bytearray, str)):
                raise TypeError('on_message() has returned an answer, which goes nowhere: call turn.reply()')

        setattr(adapter, 'on_message', on_message)
        return adapter
    return make


class _Plan(NamedTuple):
    factory: Factory
    version: int
    upgrade: Factory | None
    upgrade_version: int
    stays_upgraded: bool
    replicas: int
    inputs: tuple[bytes, ...]

    def run(self, seed: int, order: list[Message] | None = None) -> tuple[tuple[int, int], tuple[int, int, int, int]]:
        """Returns the digests and the counts."""
        upgrade = None if self.upgrade is None else ('bench', self.upgrade_version, _strictly(self.upgrade), None)
        difference, digests, counts = _native.run_bench(
            ('bench', self.version, _strictly(self.factory), None), upgrade, self.inputs, seed, self.replicas,
            self.stays_upgraded, order)
        if difference is not None:
            text = re.sub('|'.join(_OWN_NAMES), lambda name: _OWN_NAMES[name[0]], difference.decode(errors='replace'))
            raise DivergedError(f'seed {seed}: {text}')
        return digests, counts

    def transcript(self, seed: int) -> list[str]:
        order: list[Message] = []
        self.run(seed, order)
        return [f'{message.data!r} at index {message.index}' for message in order]


def bench(factory: Factory, inputs: Iterable[bytes], *, seeds: int | Iterable[int] = 20, replicas: int = 3, version: int = 1,
          upgrade: Factory | None = None, upgrade_version: int | None = None, stays_upgraded: bool = False,
          processes: int = 8) -> BenchOutcome:
    """Raises DivergedError unless all replicas compute the same from these inputs.

        fulmar.bench(Bank, [b"alice 5", b"bob 7"] * 250)

    The replicas run in memory. They lag, crash and restart from snapshots, differently with each seed. `seeds` is their
    number, or the seeds themselves. Child processes with other hash seeds, locales and time zones repeat the runs, and so
    find an order that comes from a set. They import `factory`, so define it at the top level of a file, or pass a
    functools.partial() of such a class. With processes=0 there are none.

    After the inputs, time passes to the next four deadlines of timers.

    `upgrade` is a second build, whose version is by default the next one. Each run switches to it, and back unless
    `stays_upgraded` is set.
    """
    if _job is not None:
        _job.serve_if_defined()
        processes = 0
    chosen = list(range(1, seeds + 1) if isinstance(seeds, int) else seeds)
    if not chosen or replicas < 1 or processes < 0:
        raise ValueError('the bench needs at least one seed and one replica, and 0 or more processes')
    plan = _Plan(factory, version, upgrade, version + 1 if upgrade_version is None else upgrade_version, stays_upgraded,
                 replicas, tuple(map(_to_bytes, inputs)))
    adapting(factory)
    exported = _export(plan) if processes else None
    order: list[Message] = []
    runs = [plan.run(seed, None if number else order) for number, seed in enumerate(chosen)]
    if exported is not None:
        _repeat(plan, exported, [(seed, digests) for seed, (digests, _) in zip(chosen, runs)], processes)
    return BenchOutcome(order, *map(sum, zip(*(counts for _, counts in runs))))


def _to_bytes(data: bytes) -> bytes:
    try:
        return bytes(memoryview(data))
    except TypeError:
        raise TypeError(f'the inputs must be a list of bytes, and one is {type(data).__name__!r}') from None


# ---- the parent

class _Module(NamedTuple):
    file: bytes
    package: str | None


class _Exported(NamedTuple):
    plan: bytes
    modules: dict[str, _Module]


def _export(plan: _Plan) -> _Exported:
    modules: dict[str, _Module] = {}

    class Pickler(pickle.Pickler):
        def reducer_override(self, value: Any) -> Any:
            if isinstance(value, (type, types.FunctionType)):
                module = sys.modules.get(value.__module__)
                if os.path.isfile(file := getattr(module, '__file__', None) or ''):
                    modules[value.__module__] = _Module(os.fsencode(os.path.abspath(file)), getattr(module, '__package__', None))
                elif value.__module__ == '__main__':
                    raise pickle.PicklingError(f'{value.__qualname__} is in no file')
            return NotImplemented

    pickled = io.BytesIO()
    try:
        Pickler(pickled).dump(plan)
    except (pickle.PicklingError, AttributeError, TypeError) as error:
        raise TypeError(f'the child processes of bench() cannot import the application ({error}): '
                        'define its class at the top level of a file, or pass processes=0') from None
    return _Exported(pickled.getvalue(), modules)


@contextlib.contextmanager
def _child(number: int, job: '_Job') -> Iterator[Callable[[], tuple[str, Any]]]:
    """Starts a child, and yields a function that waits for its settings and its report."""
    settings = {'PYTHONHASHSEED': str(number + 1), 'LC_ALL': _LOCALES[number % len(_LOCALES)],
                'TZ': _TIME_ZONES[number % len(_TIME_ZONES)]}
    with tempfile.TemporaryFile() as given, tempfile.TemporaryFile() as report, tempfile.TemporaryFile() as errors:
        pickle.dump([os.fsencode(path) for path in sys.path], given)
        pickle.dump(job, given)
        given.seek(0)
        environment = {**os.environ, **settings, 'PYTHONUTF8': '0', 'PYTHONIOENCODING': 'utf-8:backslashreplace'}
        if not all(path.isascii() for path in sys.path):  # Python could not import from there in ASCII.
            environment['PYTHONUTF8'] = '1'
        with subprocess.Popen([sys.executable, '-c', _CHILD], stdin=given, stdout=report, stderr=errors,
                              env=environment) as child:
            def finish() -> tuple[str, Any]:
                status = child.wait()
                if status != 0 or not _content(report):
                    raise Error(f'a child process of bench() has ended with status {status} before its report: '
                                f'the module of the class must be importable\n{_content(errors).decode(errors="replace")}')
                return ' '.join(f'{name}={value}' for name, value in settings.items()), pickle.loads(_content(report))

            try:
                yield finish
            finally:
                child.kill()


def _content(file: IO[bytes]) -> bytes:
    file.seek(0)
    return file.read()


def _repeat(plan: _Plan, exported: _Exported, runs: list[tuple[int, tuple[int, int]]], processes: int) -> None:
    with contextlib.ExitStack() as stack:
        children = [stack.enter_context(_child(number, _Job(exported, runs[number % len(runs)::processes])))
                    for number in range(processes)]
        for finish in children:
            settings, report = finish()
            if isinstance(report, str):
                raise DivergedError(f'with {settings}, {report}')
            if report is not None:
                seed, transcript = report
                pairs = itertools.zip_longest(plan.transcript(seed), transcript, fillvalue='nothing')
                what = next((f'this one has written {own:.200}, and that one {other:.200}'
                             for own, other in pairs if own != other), 'its state hashes or snapshots differ')
                raise DivergedError(f'seed {seed}: a process with {settings} computes differently: {what}. '
                                    'Look for the order of a set, hash(), id(), a global variable, the locale or the time zone')


# ---- a child

class _Job(NamedTuple):
    exported: _Exported
    runs: list[tuple[int, tuple[int, int]]]

    def load(self) -> _Plan:
        modules = self.exported.modules

        class Unpickler(pickle.Unpickler):
            def find_class(self, module: str, name: str) -> Any:
                return super().find_class(_import(module, modules[module]) if module in modules else module, name)

        plan: _Plan = Unpickler(io.BytesIO(self.exported.plan)).load()
        return plan

    def serve_if_defined(self) -> None:
        """The import has reached a call of bench(), so what follows it in the module must not run."""
        try:
            plan = self.load()
        except AttributeError:  # The class follows further down.
            return
        self.finish(plan)

    def finish(self, plan: _Plan) -> NoReturn:
        report: tuple[int, list[str]] | str | None
        try:
            report = next(((seed, plan.transcript(seed)) for seed, digests in self.runs if plan.run(seed)[0] != digests), None)
        except DivergedError as error:
            report = str(error)
        with open(_report, 'wb') as file:
            pickle.dump(report, file)
        os._exit(0)


_job: _Job | None = None
_report = -1


def _import(name: str, source: _Module) -> str:
    """Imports a module of the parent, and returns its name here."""
    is_main = name == '__main__'
    name = '__bench_main__' if is_main else name  # Its `if __name__ == "__main__":` must not run.
    if name in sys.modules:
        return name
    with contextlib.suppress(ModuleNotFoundError):
        if not is_main and importlib.util.find_spec(name):
            return name
    # Neither a script nor a test that pytest has loaded by its path can be found by its name.
    file = os.fsdecode(source.file)
    module = sys.modules[name] = types.ModuleType(name)
    module.__file__, module.__package__ = file, source.package
    if is_main:
        sys.modules['__main__'] = module
    with open(file, 'rb') as text:
        exec(compile(text.read(), file, 'exec'), vars(module))
    return name


def serve() -> NoReturn:
    global _job, _report
    _report = os.dup(sys.stdout.fileno())
    os.dup2(sys.stderr.fileno(), sys.stdout.fileno())  # The application may print.
    _connection.is_bench_child = True
    job: _Job = pickle.load(sys.stdin.buffer)
    _job = job
    job.finish(job.load())
