"""The future of a message of the blocking gateway."""
import concurrent.futures
import contextlib
import threading
from collections.abc import Callable
from typing import TYPE_CHECKING

from ._connection import Deadline, log
from ._errors import TimedOutError
from ._native import Message

if TYPE_CHECKING:
    from ._session import Session


class _Failure:
    """Logs an error that nobody has asked for."""

    def __init__(self, error: BaseException) -> None:
        self.error = error
        self.is_seen = False

    def __del__(self) -> None:
        if not self.is_seen:
            log.warning('a message has failed, and nobody has asked for its result: %s', self.error)


class Pending(concurrent.futures.Future[Message]):
    """A message that is under way. If it fails and nobody calls result(), the failure is logged.

    It works with wait() and as_completed() of concurrent.futures, and with asyncio.wrap_future().
    """

    __slots__ = ('_session', '_end', '_is_abandoned', '_callbacks', '_is_watched')

    def __init__(self, session: 'Session') -> None:
        self._session = session
        self._end: Message | _Failure | None = None
        self._is_abandoned = False
        self._callbacks: list[Callable[[Pending], object]] | None = None
        self._is_watched = False

    def _watch(self) -> None:
        for name, value in vars(concurrent.futures.Future()).items():
            vars(self).setdefault(name, value)  # Two threads that come here agree on each value.
        self._is_watched = True
        self._tell_watchers()

    def _tell_watchers(self) -> None:
        with contextlib.suppress(concurrent.futures.InvalidStateError):  # Another thread has told them.
            if isinstance(end := self._end, Message):
                super().set_result(end)
            elif end is not None:
                super().set_exception(end.error)

    def done(self) -> bool:
        """True if result() would not wait."""
        return self._end is not None

    def result(self, timeout: float | None = None) -> Message:
        """Waits for the answer. After Gateway.send(), the result has the message's own index instead.

        It raises RefusedError or TimedOutError. After the `timeout` of this call, result() may be called again.
        """
        end = self._end or self._await_end(timeout)
        if isinstance(end, Message):
            return end
        end.is_seen = True
        raise end.error

    def exception(self, timeout: float | None = None) -> BaseException | None:
        """Waits as result() does. Returns the message's error, or None."""
        end = self._end or self._await_end(timeout)
        if isinstance(end, Message):
            return None
        end.is_seen = True
        return end.error

    def _await_end(self, timeout: float | None) -> Message | _Failure:
        if not self._session.wait(self.done, Deadline(timeout)):
            raise TimedOutError(f'no answer within {timeout} s; the message is not withdrawn, and may still take effect')
        if self._end is None:
            raise self._session.closed_error()
        return self._end

    def add_done_callback(self, callback: Callable[['Pending'], object]) -> None:
        """Calls callback(pending) once it is done, usually on the gateway's thread.

        The callback may use any gateway, and wait for result(). While it waits in another way, this gateway stands still.
        """
        if self._callbacks is None:
            self._callbacks = []
        self._callbacks.append(callback)
        if self._end is not None:
            self._call_back()

    def _call_back(self) -> None:
        while self._callbacks:
            try:
                callback = self._callbacks.pop(0)
            except IndexError:  # Another thread has taken it.
                return
            try:
                callback(self)
            except BaseException as error:
                # On any other thread, even sys.exit() would end only that thread, which the gateway needs.
                if not isinstance(error, Exception) and threading.current_thread() is threading.main_thread():
                    raise
                log.exception('the callback of a message has failed')

    def running(self) -> bool:
        return self._end is None

    def cancel(self) -> bool:
        """Returns False, because a message cannot be withdrawn."""
        return False

    def cancelled(self) -> bool:
        """True if the call() that made it was interrupted."""
        return self._is_abandoned

    def set_result(self, message: Message, /) -> None:
        """Only the gateway calls this."""
        self._end = message
        if self._callbacks or self._is_watched:
            self._announce()

    def set_exception(self, error: BaseException | None, /) -> None:
        """Only the gateway calls this."""
        assert error is not None
        self._end = _Failure(error)
        self._announce()

    def _announce(self) -> None:
        if self._is_watched:
            self._tell_watchers()
        if self._callbacks:
            self._session.due_callbacks.append(self._call_back)


class _LateField:
    """A field of Future. A Pending makes those when one is first read, because their lock costs more than a request."""

    def __init__(self, name: str) -> None:
        self._name = name

    def __get__(self, pending: Pending | None, owner: type) -> object:
        if pending is None:
            return self
        pending._watch()
        return vars(pending)[self._name]


for _name in vars(concurrent.futures.Future()):
    setattr(Pending, _name, _LateField(_name))
