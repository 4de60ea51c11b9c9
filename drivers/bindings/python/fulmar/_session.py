"""Hands what the polls of a gateway or a cluster session return to those who wait for it.

Nothing here takes a lock. Each step on shared data is one operation under the interpreter's lock, so a signal handler, a
KeyboardInterrupt or a fork() can come between any two.
"""
import collections
import contextlib
import os
import pickle
import queue
import select
import sys
import tempfile
import threading
import weakref
from collections.abc import Callable
from typing import Protocol

from . import _native
from ._connection import SLEEP_MAX, Bytes, Connection, Deadline, log
from ._errors import EndedError, Error, RefusedError, TimedOutError
from ._native import Message
from ._pending import Pending

# Values of fulmar_kind.
_ANSWERED, _SEQUENCED, _REFUSED, _TIMED_OUT, _NOTICE = 1, 2, 3, 4, 6

#: Seconds for which a close waits for the next open message to end.
PATIENCE = 5.0
#: The same after Ctrl-C or a cancellation.
SHORT_PATIENCE = 0.5
#: So many backlogs may wait for receive() while messages are open. Those then time out.
_FLOOD = 64
#: Behind the bytes of so many backlogs, further messages wait in temporary files.
_BACKLOGS_IN_MEMORY = 4
#: A temporary file takes messages up to this size, so that its space is freed while later ones are still unread.
_FILE_BYTES = 64 << 20
#: A backlog is also full with so many bytes for each message that it may have.
_BYTES_PER_MESSAGE = 1024


class _Polling(threading.local):
    #: The session that this thread is polling. A callback that waits has to go on polling it.
    session: 'Session | None' = None


_polling = _Polling()


class Future(Protocol):
    """What Pending and asyncio.Future have in common."""

    def cancelled(self) -> bool: ...
    def set_result(self, message: Message, /) -> None: ...
    def set_exception(self, error: Exception, /) -> None: ...


Submit = Callable[[int, Bytes, float | None, dict[int, Future], Future], bool]


class _Overflow:
    """A temporary file of messages. It is deleted when the last of them has been taken."""

    def __init__(self) -> None:
        with tempfile.TemporaryFile() as file:
            self.descriptor = os.dup(file.fileno())
        weakref.finalize(self, os.close, self.descriptor).atexit = False
        self.size = 0


class _Stored:
    """Stands in Session.received for a message that is in a file."""

    __slots__ = '_file', '_start', '_length'

    def __init__(self, file: _Overflow, message: Message) -> None:
        record = pickle.dumps(message)
        self._file, self._start, self._length = file, file.size, len(record)
        while record:
            written = os.pwrite(file.descriptor, record, self._start + self._length - len(record))
            record = record[written:]
        file.size += self._length

    def load(self) -> Message:
        message: Message = pickle.loads(os.pread(self._file.descriptor, self._length, self._start))
        return message


class Session(Connection):
    """One thread at a time calls pump(): the session's own, that of an event loop, or the one that closes it."""

    def __init__(self, what: str, poll: Callable[[int], list[Message]], close: Callable[[int], None],
                 client_options: tuple[bytes, ...], receives: bool, backlog: int = sys.maxsize) -> None:
        self._poll = poll
        self._backlog = backlog
        self._thread: threading.Thread | None = None
        self._undelivered: collections.deque[Message] = collections.deque()
        self._is_calling_back = False
        self._patience: float | None = None
        self._lost = 0  # the messages that have ended outside the order during the close
        self._closing_deadline = Deadline(None)
        self._bell, self._ringer = os.pipe2(os.O_CLOEXEC | os.O_NONBLOCK)
        # Closing them any earlier could let another thread write to a reused descriptor.
        for descriptor in self._bell, self._ringer:
            weakref.finalize(self, os.close, descriptor).atexit = False
        self.receives = receives
        self.received: collections.deque[Message | _Stored] = collections.deque()
        self._overflow: Callable[[], _Overflow | None] = lambda: None  # a weak reference to the newest
        self._overflow_failure = ''  # why the last message could not go there
        # The lengths of the received messages, and their sum. Only pump() drops those that receive() has taken.
        self._lengths: collections.deque[int] = collections.deque()
        self._bytes = 0
        # So many of the received messages made a backlog, and a flood, at the last pump().
        self._pause_count = backlog
        self._flood_count = _FLOOD * backlog
        #: The open messages, by number.
        self.futures: dict[int, Future] = {}
        #: Each is called after any change that somebody may wait for.
        self.sleepers: set[Callable[[None], object]] = set()
        #: These run one at a time, in the order in which their messages have ended.
        self.due_callbacks: collections.deque[Callable[[], None]] = collections.deque()
        self.error: Exception | None = None
        #: True once the program has dropped it without a close. It is released when nothing is open.
        self.is_dropped = False
        self.is_closing = False
        #: True from a wake() to the next pump().
        self.is_due = False
        #: True while so much is received that the rest has to stay in the cluster.
        self.is_paused = False
        #: True while it would take no new message, because open ones have kept it polling far beyond that.
        self.is_flooded = False
        super().__init__(what, close, client_options)

    # ---- polling

    def pump(self) -> bool:
        """Polls once. Returns true if the next poll can wait for the descriptor, or for wake()."""
        self.is_due = False
        count = len(self.received)
        while len(self._lengths) > count:
            self._bytes -= self._lengths.popleft()
        self._pause_count = self._limit(self._backlog, count)
        self._flood_count = self._limit(_FLOOD * self._backlog, count)
        if self._overflow_failure and self._is_memory_full():
            self._flood_count = count
        else:
            self._overflow_failure = ''
        if count >= self._flood_count and self.futures and not self._undelivered:
            why = (f'a temporary file takes no more ({self._overflow_failure}): call receive(), and keep room in TMPDIR'
                   if self._overflow_failure else 'it keeps no more: call receive(); see "Inputs have limits" in CHANGELOG.md')
            self._fail_open(f'{count} messages with {self._bytes >> 20} MiB are waiting before the answer in this {self.what}, '
                            f'and {why}')
        self.is_paused = len(self.received) >= self._pause_count and not self.futures and not self._undelivered
        self.is_flooded = len(self.received) >= self._flood_count
        if self.is_paused:
            return True
        try:
            if not self._undelivered:  # Otherwise a callback is waiting in the middle of a batch.
                self._undelivered.extend(self._poll(self.handle))
            if self._undelivered:
                self._deliver()
                self._notify()
            return _native.client_may_block(self.client)
        except Exception as error:
            if not self.is_closed:
                self.error = error
                log.warning('the %s has ended: %s', self.what, error)
                self._fail_open(str(error))
            return True

    def _limit(self, messages_max: int, count: int) -> int:
        """Lowers a limit of messages to the present count if these have too many bytes."""
        return min(count, messages_max) if self._bytes >= messages_max * _BYTES_PER_MESSAGE else messages_max

    def _is_memory_full(self) -> bool:
        return self._bytes >= _BACKLOGS_IN_MEMORY * self._backlog * _BYTES_PER_MESSAGE

    def _keep(self, message: Message, may_store: bool = True) -> None:
        kept = self._store(message) if may_store and self._is_memory_full() else message
        self._lengths.append(length := len(message.data))
        self._bytes += length
        self.received.append(kept)

    def _store(self, message: Message) -> Message | _Stored:
        """Returns the place of the message in a file, or the message if no file can take it."""
        try:
            overflow = self._overflow()
            if overflow is None or overflow.size >= _FILE_BYTES:
                self._overflow = weakref.ref(overflow := _Overflow())
            return _Stored(overflow, message)
        except OSError as error:
            self._overflow_failure = str(error)
            return message

    def _deliver(self) -> None:
        take, undelivered, due_callbacks = self.futures.pop, self._undelivered, self.due_callbacks
        while undelivered:
            message = undelivered.popleft()
            kind = message._kind
            if kind == _ANSWERED or kind == _SEQUENCED:
                future = take(message._number, None)
                is_awaited = future is not None and not future.cancelled()
                # A program that resumes must see its own messages in their place, or it would send them again.
                if self.receives and (kind == _SEQUENCED or not is_awaited):
                    self._keep(message)
                elif self.received:
                    message._has_bookmark = False
                if future is not None and is_awaited:
                    future.set_result(message)
            elif kind == _REFUSED:
                self._lost += self.is_closing
                self._fail(message._number, RefusedError(message.data.decode(errors='replace')))
            elif kind == _TIMED_OUT:
                self._lost += self.is_closing and not message.cause
                self._fail(message._number, TimedOutError(message.data.decode(errors='replace'), message.cause))
            elif kind == _NOTICE:
                log.warning('%s', message.data.decode(errors='replace'))
            elif self.receives:
                self._keep(message)
            if due_callbacks:
                self._call_back()

    def _call_back(self) -> None:
        while self.due_callbacks and not self._is_calling_back:
            try:
                self._is_calling_back = True
                with contextlib.suppress(IndexError):  # A thread that closes has taken it.
                    self.due_callbacks.popleft()()
            finally:
                self._is_calling_back = False

    def keep_late(self, answer: Message) -> None:
        """Gives receive() an answer whose call was cancelled after it had come."""
        if self.receives:
            answer._has_bookmark = False  # It is out of its place.
            self._keep(answer, may_store=False)  # Only pump() writes to the file.
            self._notify()

    def _fail(self, number: int, error: Exception) -> None:
        future = self.futures.get(number)
        if future is not None and future.cancelled():
            log.warning('a message has failed after its call was cancelled: %s', error)
        elif future is not None:
            future.set_exception(error)
        self.futures.pop(number, None)  # Only now may wait() see that nothing is open.

    def _fail_open(self, why: str) -> None:
        for number in list(self.futures):
            self._fail(number, TimedOutError(f'{why}; the message is not withdrawn, and may still take effect'))
        self._call_back()
        self._notify()

    def _notify(self) -> None:
        for wake in list(self.sleepers):
            wake(None)

    def _round(self, timeout: float) -> None:
        outer = _polling.session
        try:
            _polling.session = self
            may_block = self.pump()
        finally:
            _polling.session = outer
        if may_block and not self.is_due and not self.is_over():
            waiter = select.poll()
            waiter.register(self._bell, select.POLLIN)
            if not self.is_paused:
                waiter.register(self.descriptor, select.POLLIN)
            if (self._bell, select.POLLIN) in waiter.poll(timeout * 1000):
                with contextlib.suppress(BlockingIOError):
                    os.read(self._bell, 4096)

    def start_thread(self) -> None:
        def serve() -> None:
            while not self.is_closing and not self.is_over() and not self.is_useless():
                self._round(SLEEP_MAX)
            if self.is_useless():
                self.release()

        thread = threading.Thread(target=serve, name=f'fulmar {self.what}', daemon=True)
        thread.start()
        self._thread = thread

    def wake(self) -> None:
        """Has the session's thread poll again."""
        self.is_due = True
        with contextlib.suppress(BlockingIOError):
            os.write(self._ringer, b'.')

    # ---- waiting

    def is_over(self) -> bool:
        return self.is_closed or self.error is not None

    def is_useless(self) -> bool:
        return self.is_dropped and (self.is_over() or not self.futures)

    def check_taking(self) -> None:
        if self.is_closing:
            raise self.closed_error()
        if (count := len(self.received)) >= self._flood_count:
            raise RefusedError(f'{count} messages are waiting in this {self.what}: call receive() before you send more')

    def end_error(self) -> Exception:
        if isinstance(self.error, EndedError):  # An exception that is raised again would collect tracebacks.
            return EndedError(str(self.error), self.error.reason)
        return self.error or self.closed_error()

    def wait(self, is_ready: Callable[[], object], deadline: Deadline) -> bool:
        """Blocks until is_ready(), or until the session is over. Returns false at the deadline."""
        changes: queue.SimpleQueue[None] = queue.SimpleQueue()
        polled = _polling.session

        def on_change(_: None) -> None:
            changes.put(None)
            if polled is not None:
                polled.wake()

        try:
            self.sleepers.add(on_change)
            if polled is not None:
                polled._notify()  # A part of its batch is delivered.
            while True:
                is_final = self.is_over() and (self.is_inherited or not self.futures)  # is_ready() must see that too.
                if is_ready() or is_final:
                    return True
                if not (left := deadline.left()):
                    return False
                if polled is None or polled.is_over():
                    with contextlib.suppress(queue.Empty):
                        changes.get(timeout=left)
                elif not polled.is_closing:
                    polled._round(min(left, SLEEP_MAX))
                elif not polled._closing_round(min(left, SLEEP_MAX)):
                    polled.release()  # close() is waiting for this callback.
        finally:
            self.sleepers.discard(on_change)

    def submit_again(self, submit: Submit, data: Bytes, timeout: float | None, deadline: Deadline, future: Future) -> bool:
        """Returns false while the back pressure lasts."""
        if self.is_closing or self.is_over():
            raise self.end_error()
        return submit(self.handle, data, timeout and deadline.left(), self.futures, future)

    def take_received(self) -> Message | None:
        if not self.receives:
            raise ValueError(f'this {self.what} receives only answers: open it with receives=True')
        try:
            kept = self.received.popleft()
        except IndexError:
            if self.is_over() and not self.received:
                raise self.end_error() from None
            return None
        return kept.load() if isinstance(kept, _Stored) else kept

    def must_resume(self) -> bool:
        return self.is_paused and not self.is_due and len(self.received) <= self._pause_count // 2

    # ---- closing

    def close(self, patience: float | None) -> None:
        """Polls until the open messages have ended, or until none has for so long."""
        deadline = Deadline(patience)
        if self.is_closing or self.is_closed:
            return
        try:
            self._patience, self._closing_deadline = patience, deadline
            self.is_closing = True
            if self._thread is not None and self._thread is not threading.current_thread():
                self.wake()
                self._thread.join()
            while self._closing_round(SLEEP_MAX):
                pass
        finally:
            self.release()

    def _closing_round(self, timeout: float) -> bool:
        """Polls once for the open messages. Returns false when the close has waited for them long enough."""
        if not (count := len(self.futures)) or self.is_over() or not self._closing_deadline.left():
            return False
        self._round(self._closing_deadline.left(timeout))
        if len(self.futures) < count:
            self._closing_deadline = Deadline(self._patience)
        return True

    def drop(self) -> None:
        """Has the session's thread release it after the open messages."""
        self.is_dropped = True
        if self.is_over():  # The thread may have ended.
            self.release()
        else:
            self.wake()

    def release(self) -> None:
        try:
            super().release()
        finally:
            self._fail_open(f'the {self.what} was closed before the answer')
        lost, self._lost = self._lost, 0
        if lost:
            raise Error(f'the {self.what} closes, and {lost} of its messages were refused or have timed out meanwhile: await '
                        'their outcomes first to learn which; see "A close reports what is left" in CHANGELOG.md')

    def forget_loop(self) -> None:
        """An event loop that has ended can take no results."""
        self.sleepers.clear()
        self.futures.update((number, Pending(self)) for number in list(self.futures))

    def close_at_exit(self) -> None:
        if self._thread is None:
            self.forget_loop()
        elif self.is_useless():
            self._thread.join()  # It is releasing this session.
        self.is_closing = False  # Whoever has begun to close it will not finish.
        self.close(patience_after(getattr(sys, 'last_value', None)))

    def disown(self) -> None:
        super().disown()
        self.is_closing = True
        self.received.clear()


def patience_after(error: BaseException | None) -> float:
    return PATIENCE if error is None or isinstance(error, (Exception, SystemExit)) else SHORT_PATIENCE
