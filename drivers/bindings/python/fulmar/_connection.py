"""A client of the C library with one object on it, and its fate at exit and after fork()."""
import atexit
import contextlib
import functools
import logging
import math
import os
import queue
import sys
import threading
import time
import warnings
import weakref
from collections.abc import Callable, Iterator

from . import _native
from ._errors import Error

Bytes = bytes | bytearray | memoryview
Path = str | os.PathLike[str]

#: No sleep is longer, so that a close by another thread is noticed.
SLEEP_MAX = 0.1
#: True in a child process of bench(), which imports the user's program.
is_bench_child = False

log = logging.getLogger('fulmar')
_open: set['Connection'] = set()


@contextlib.contextmanager
def logging_what_is_left(is_logged: bool = True) -> Iterator[None]:
    """Logs the error of a close that has no caller, or that must not replace another exception."""
    try:
        yield
    except Error as left:
        if not is_logged:
            raise
        log.warning('%s', left)


def refuse_in_bench(what: str) -> None:
    if is_bench_child:
        raise RuntimeError(f'bench() imports this module again, which would repeat its {what}: '
                           'put that under `if __name__ == "__main__":`, or move the class to a module of its own')


def options(**values: Path | int | None) -> tuple[bytes, ...]:
    """Returns the library's form of those that are given."""
    def text(name: str, value: Path | int) -> bytes:
        if not isinstance(value, (int, str, bytes, os.PathLike)):
            raise TypeError(f'{name} must be a str, not {type(value).__name__!r}')
        return os.fsencode(str(value).lower() if isinstance(value, int) else value)

    return tuple(name.replace('_', '-').encode() + b'=' + text(name, value)
                 for name, value in values.items() if value is not None and value is not False)


def duration(seconds: float | None) -> str | None:
    return None if seconds is None else f'{math.ceil(min(seconds, 1e8) * 1000)}ms'


class Deadline:
    """The end of a timeout in seconds, where None never ends."""

    def __init__(self, timeout: float | None) -> None:
        if timeout is not None and not timeout >= 0:
            raise ValueError(f'a timeout must be 0 or more seconds, or None, not {timeout!r}')
        self._end = math.inf if timeout is None else time.monotonic() + timeout

    def left(self, at_most: float = 1e9) -> float:
        return min(max(self._end - time.monotonic(), 0.0), at_most)


class Connection:
    """It stays open until release(), or until the interpreter exits."""

    def __init__(self, what: str, close: Callable[[int], None], client_options: tuple[bytes, ...],
                 shared: 'Connection | None' = None) -> None:
        """With `shared`, it uses that one's client, and leaves it open."""
        refuse_in_bench(what)
        self.what = what
        self.handle = 0
        self.is_closed = False
        self.is_inherited = False
        self._close = close
        self._owns_client = shared is None
        self.client: int = shared.client if shared else _native.client_open(client_options)
        _open.add(self)
        _watch_worker(os.getpid())

    def _connect(self, open_object: Callable[[int], int]) -> None:
        """Blocks until the object is open. A release() by another thread ends that."""
        with self.released_on_error():
            self.handle = open_object(self.client)
            self.descriptor = _native.client_descriptor(self.client)
            if self.is_closed:
                raise self.closed_error()

    def connect_in_thread(self, open_object: Callable[[int], int], on_done: Callable[[Exception | None], object]) -> None:
        """Leaves the caller free for signals, or for its event loop."""
        def run() -> None:
            try:
                self._connect(open_object)
            except Exception as error:
                on_done(error)
            else:
                on_done(None)

        threading.Thread(target=run, name=f'fulmar {self.what}', daemon=True).start()

    def connect_interruptibly(self, open_object: Callable[[int], int]) -> None:
        done: queue.SimpleQueue[Exception | None] = queue.SimpleQueue()
        with self.released_on_error():
            self.connect_in_thread(open_object, done.put)
            if error := done.get():
                raise error

    @contextlib.contextmanager
    def released_on_error(self) -> Iterator[None]:
        try:
            yield
        except BaseException:
            self.release()
            raise

    def close_after(self, owner: object, close: Callable[[], object], name: str = '') -> None:
        """Calls `close` and warns, on any thread, if the program drops `owner` without closing it."""
        what = f'the {self.what} {name!r}' if name else f'a {self.what}'

        def on_drop() -> None:
            if not self.is_closed:
                logging_what_is_left()(close)()
                warnings.warn(f'{what} was never closed: call close(), or use it in a `with` statement', ResourceWarning)

        weakref.finalize(owner, on_drop).atexit = False

    def closed_error(self) -> ValueError:
        if self.is_inherited:
            return ValueError(f'this {self.what} belongs to the parent process: open another one after fork()')
        return ValueError(f'this {self.what} is closed: open another one')

    def release(self) -> None:
        """Closes it. Any thread may call it, any number of times."""
        self.is_closed = True
        try:
            self._close(self.handle)
        finally:
            if self._owns_client:
                _native.client_close(self.client)
            _open.discard(self)

    def close_at_exit(self) -> None:
        self.release()

    def disown(self) -> None:
        self.is_closed = self.is_inherited = True


@atexit.register
def _close_all() -> None:
    with contextlib.ExitStack() as closing:  # It goes on after a KeyboardInterrupt.
        for connection in list(_open):
            closing.callback(logging_what_is_left()(connection.close_at_exit))


@functools.cache
def _watch_worker(process: int) -> None:
    """A forked worker of multiprocessing ends without atexit. It runs only its own finalizers."""
    def close_after_threads() -> None:
        for thread in threading.enumerate():
            if not thread.daemon and thread is not threading.current_thread():
                thread.join()
        _close_all()

    def finalize() -> None:
        if threading.main_thread().is_alive():  # Older Pythons join the worker's threads only after this.
            threading.Thread(target=close_after_threads, daemon=False).start()
        else:
            _close_all()

    if 'multiprocessing.util' in sys.modules and sys.modules['multiprocessing'].parent_process():
        sys.modules['multiprocessing.util'].Finalize(None, finalize, exitpriority=0)


def _disown_all() -> None:
    while _open:
        _open.pop().disown()


os.register_at_fork(after_in_child=_disown_all)
