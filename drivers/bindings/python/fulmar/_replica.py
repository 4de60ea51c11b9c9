"""The main function of a replica."""
import atexit
import contextlib
import hashlib
import io
import os
import sys
import threading
from collections.abc import Callable, Sequence

from . import _native
from ._application import Application, adapting
from ._connection import refuse_in_bench

_EXIT_PATIENCE = 10.0


def follow(name: str, version: int, factory: Callable[[], Application], argv: Sequence[str] | None = None, *,
           stop: threading.Event | None = None) -> int:
    """Runs one replica of an application, and returns the exit status.

        if __name__ == "__main__":
            raise SystemExit(fulmar.follow("bank", 1, Bank))

    `factory` is the class, or a function that makes an instance with an empty state. Raise `version` whenever a build
    answers differently. `argv` has the flags, and defaults to sys.argv[1:]. The flag --help lists them.

    It ends when `stop` is set. On the main thread it also ends after SIGINT or SIGTERM, between two events. If a callback
    hangs, another Ctrl-C raises KeyboardInterrupt.

    The replica checks each snapshot by running the whole program again. See is_snapshot_check().
    """
    refuse_in_bench('follow()')
    if isinstance(argv, (str, bytes)):
        raise TypeError('argv must be a list of words, not one text')
    words = tuple(map(os.fsencode, [sys.argv[0], *(sys.argv[1:] if argv is None else argv)]))
    description = (name, version, adapting(factory), _build())
    stopping, ended, process = stop or threading.Event(), threading.Event(), os.getpid()

    def stop_at_exit() -> None:
        """The interpreter would end a daemon thread in the middle of a callback."""
        if os.getpid() == process:
            stopping.set()
            ended.wait(_EXIT_PATIENCE)

    if isinstance(sys.stdout, io.TextIOWrapper):  # A supervisor reads a pipe, where print() would otherwise stay unseen.
        sys.stdout.reconfigure(line_buffering=True)
    atexit.register(stop_at_exit)
    try:
        return _native.follow(description, words, stopping.is_set, threading.current_thread() is threading.main_thread())
    finally:
        ended.set()
        atexit.unregister(stop_at_exit)


def _build() -> str:
    """Returns a digest of the imported modules other than the standard library and Fulmar, and the versions that run them."""
    digest, foreign = hashlib.sha256(), {*sys.stdlib_module_names, 'fulmar'}
    for name, module in sorted(sys.modules.copy().items()):
        if name == '__main__' or name.partition('.')[0] not in foreign:
            # A lazy module would be imported by getattr().
            with contextlib.suppress(AttributeError, KeyError, OSError, TypeError):
                fields = object.__getattribute__(module, '__dict__')
                digest.update(fields['__loader__'].get_data(fields['__file__']))
    if sys.argv[0] == '-c':
        digest.update(os.fsencode(sys.orig_argv[-len(sys.argv)]))
    return f'{digest.hexdigest()[:16]} on {sys.hexversion:x} {_native.VERSION}'
