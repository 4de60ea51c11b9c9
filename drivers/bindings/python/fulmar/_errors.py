"""The package's exceptions, and their conversion from and to the C library's errors."""
import os
import traceback

# Values of fulmar_status.
_TOO_LONG, _INVALID, _CLOSED, _ENDED, _NO_MEMORY = 4, 5, 6, 8, 10


class Error(Exception):
    """The base of Fulmar's exceptions. A wrong argument or a closed object gives a TypeError or a ValueError instead."""


class RefusedError(Error):
    """The message has no effect and never will, so it is safe to repeat."""


class TimedOutError(Error, TimeoutError):
    """No answer has come. The message is not withdrawn, so do not repeat it blindly.

    If `index` is 0, the message may still take effect. Otherwise it is in the order, at that index.
    """

    def __init__(self, text: str, index: int = 0) -> None:
        super().__init__(text)
        self.index = index


class EndedError(Error, ConnectionError):
    """A gateway, session or stream cannot open, or has ended for good.

    `reason` is a word such as "FENCED", "HALTED" or "TIMED_OUT". Later releases may add others.
    """

    def __init__(self, text: str, reason: str = 'OTHER') -> None:
        super().__init__(text)
        self.reason = reason


class DivergedError(Error, AssertionError):
    """bench() has found replicas that compute differently, or a callback that raises an exception."""


# Tracebacks show the names under which they can be caught.
for _class in Error, RefusedError, TimedOutError, EndedError, DivergedError:
    _class.__module__ = 'fulmar'


def from_status(status: int, line: bytes, reason: str) -> Exception:
    text = line.decode(errors='replace')
    if status in (_TOO_LONG, _INVALID, _CLOSED) or reason == 'INVALID_OPTIONS':
        return ValueError(text)
    if status == _ENDED:
        return EndedError(text, reason)
    return MemoryError(text) if status == _NO_MEMORY else Error(text)


def describe(error: BaseException) -> bytes:
    """Returns a line for the cluster's status, followed by the traceback."""
    report = traceback.TracebackException.from_exception(error)
    summary = type(error).__qualname__
    if words := ' '.join(str(report).split()):
        summary += f': {words:.200}'
    if frames := [frame for frame in report.stack if os.path.dirname(frame.filename) != os.path.dirname(__file__)]:
        summary += f' ({os.path.basename(frames[-1].filename)}:{frames[-1].lineno})'
    return f'{summary}\n{"".join(report.format())}'.rstrip().replace('\0', r'\0').encode(errors='backslashreplace')
