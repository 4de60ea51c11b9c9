"""The gateway for asyncio."""
import asyncio
import contextlib
from collections.abc import AsyncIterator, Callable, Generator
from typing import Any, Self

from ._connection import Bytes, Deadline, logging_what_is_left
from ._gateway import TIMEOUT, BaseGateway, back_pressure_error, not_open_error, receive_timeout_error
from ._native import Message, gateway_request, gateway_send
from ._session import PATIENCE, Session, Submit, patience_after

# A task that only sends lets the event loop run after so many messages.
_BURST = 1024


class _Poller:
    """Polls a session on an event loop. The loop refers only to this, so it does not keep a dropped gateway alive."""

    def __init__(self, session: Session, loop: asyncio.AbstractEventLoop) -> None:
        self._session = session
        self._loop = loop
        self._is_watching = False
        #: The messages that were taken since the last poll.
        self.unsent = 0

    def wake(self) -> None:
        if not self._session.is_due:
            self._session.is_due = True
            self._loop.call_soon(self._pump)

    def _on_readable(self) -> None:
        if not self._session.is_due:
            self._pump()

    def _pump(self) -> None:
        session = self._session
        self.unsent = 0
        if not session.is_over() and not session.pump():
            self.wake()
        is_useless = session.is_useless()
        self.watch(not session.is_over() and not session.is_paused and not is_useless)
        if is_useless:
            session.release()

    def watch(self, is_watching: bool) -> None:
        # A forked child shares the parent's epoll instance, and must leave it alone.
        if is_watching != self._is_watching and not self._session.is_inherited:
            self._is_watching = is_watching
            if is_watching:
                self._loop.add_reader(self._session.descriptor, self._on_readable)
            else:
                self._loop.remove_reader(self._session.descriptor)

    def drop(self) -> None:
        """Any thread may call it. Messages that are open when the loop has ended wait for the interpreter's exit."""
        self._session.is_dropped = True
        try:
            self._loop.call_soon_threadsafe(self._pump)
        except RuntimeError:  # The loop is closed.
            if self._session.is_useless():
                self._session.release()


class AsyncGateway(BaseGateway):
    """A Gateway that the running event loop polls. Open it by `async with`, or by awaiting it.

        async with fulmar.AsyncGateway("web") as web:
            answers = await asyncio.gather(web.call(b"bob 5"), web.call(b"eve 7"))

    A cancelled call does not withdraw its message. If the gateway receives, the late answer goes to receive().
    """

    def _start(self) -> None:
        self._loop: asyncio.AbstractEventLoop | None = None
        self._is_opening = False

    async def _open(self) -> Self:
        if self._loop is not None:
            return self
        if self._is_opening:
            raise RuntimeError('another task is opening this gateway: await it only once')
        loop = asyncio.get_running_loop()
        done: asyncio.Queue[Exception | None] = asyncio.Queue()

        def on_done(error: Exception | None) -> None:
            with contextlib.suppress(RuntimeError):  # The loop may have ended after a cancellation.
                loop.call_soon_threadsafe(done.put_nowait, error)

        self._session = self._new_session()
        self._is_opening = True
        try:
            with self._session.released_on_error():
                self._session.connect_in_thread(self._session.open_handle, on_done)
                if error := await done.get():
                    raise error
        finally:
            self._is_opening = False
        self._loop = loop
        self._poller = _Poller(self._session, loop)
        self._poller.wake()
        self._session.close_after(self, self._poller.drop, self._session.first_state.name.decode(errors='replace'))
        return self

    def __await__(self) -> Generator[Any, None, Self]:
        return self._open().__await__()

    async def __aenter__(self) -> Self:
        return await self._open()

    async def __aexit__(self, kind: object, error: BaseException | None, traceback: object) -> None:
        with logging_what_is_left(error is not None):
            await self.close(patience_after(error))

    # ---- waiting

    def _own_loop(self) -> asyncio.AbstractEventLoop:
        loop = asyncio.get_running_loop()
        if loop is self._loop:
            return loop
        if self._loop is None:
            raise not_open_error()
        if self._session.is_closed:
            raise self._session.closed_error()
        raise RuntimeError('this gateway belongs to another event loop: open one for each loop, or use fulmar.Gateway')

    async def _wait(self, is_ready: Callable[[], object], deadline: Deadline) -> bool:
        """Like Session.wait()."""
        changes: asyncio.Queue[None] = asyncio.Queue()
        try:
            self._session.sleepers.add(changes.put_nowait)
            async with asyncio.timeout(deadline.left()):
                while not is_ready() and not self._session.is_over():
                    await changes.get()
            return True
        except TimeoutError:
            return False
        finally:
            self._session.sleepers.discard(changes.put_nowait)

    # ---- sending and receiving

    async def _submit(self, submit: Submit, data: Bytes, timeout: float | None) -> asyncio.Future[Message]:
        loop = self._own_loop()
        session = self._session
        if self._poller.unsent >= _BURST:
            await asyncio.sleep(0)
        if session.is_closing or session.is_flooded:
            session.check_taking()
        future: asyncio.Future[Message] = loop.create_future()
        if not submit(session.handle, data, timeout, session.futures, future):
            await self._submit_later(submit, data, timeout, future)
        self._poller.unsent += 1
        if not session.is_due:
            self._poller.wake()
        return future

    async def _submit_later(self, submit: Submit, data: Bytes, timeout: float | None, future: asyncio.Future[Message]) -> None:
        deadline = Deadline(timeout)
        if not await self._wait(lambda: self._session.submit_again(submit, data, timeout, deadline, future), deadline):
            raise back_pressure_error(timeout)

    async def call(self, data: Bytes, timeout: float | None = TIMEOUT) -> Message:
        """Sends a request, and returns the application's first reply.

        It raises RefusedError or TimedOutError. A timeout does not withdraw the request.
        """
        future = await self._submit(gateway_request, data, timeout)
        try:
            return await future
        except asyncio.CancelledError:
            if future.done() and not future.cancelled() and future.exception() is None:  # The answer came first.
                self._session.keep_late(future.result())
            raise

    async def request(self, data: Bytes, timeout: float | None = TIMEOUT) -> asyncio.Future[Message]:
        """Sends a request, and returns a future of the reply. It waits only while too many messages are under way."""
        return await self._submit(gateway_request, data, timeout)

    async def send(self, data: Bytes, timeout: float | None = TIMEOUT) -> asyncio.Future[Message]:
        """Like request(), for a message that is done once it is in the order. Replies to it go to receive()."""
        return await self._submit(gateway_send, data, timeout)

    async def receive(self, timeout: float | None = None) -> Message:
        """Returns the next message that is no request's answer, or raises TimeoutError. It needs receives=True."""
        self._own_loop()
        session = self._session
        deadline = None
        while (message := session.take_received()) is None:
            deadline = deadline or Deadline(timeout)
            if not await self._wait(session.received.__len__, deadline):
                raise receive_timeout_error(timeout)
        if session.must_resume():
            self._poller.wake()
        if message._has_bookmark:
            self._last_received = message
        return message

    async def catch_up(self) -> AsyncIterator[Message]:
        """Yields what receive() returns, until that includes all that earlier gateways of this name have written.

        What they have sent, and neither they nor this have received, is not in the order. Send that again.
        """
        self._own_loop()
        while await self._wait(self._may_continue_replay, Deadline(None)) and not self._is_caught_up():
            yield await self.receive()

    async def __aiter__(self) -> AsyncIterator[Message]:
        """Yields what receive() returns, until close()."""
        self._own_loop()
        try:
            while True:
                yield await self.receive()
        except ValueError:
            if not self._session.is_closed or self._session.is_inherited:
                raise

    async def close(self, timeout: float | None = PATIENCE) -> None:
        """Waits for the messages that are under way, and gives up when none has ended for `timeout` seconds.

        It raises Error if any may be lost. Any event loop may call it, any number of times. The interpreter's exit does the same.
        """
        deadline = Deadline(timeout)
        if self._is_opening:
            self._session.release()
        loop = self._loop
        if loop is None or self._session.is_closing or self._session.is_closed:
            return
        session = self._session
        if not loop.is_running():
            self._poller.watch(False)
            session.forget_loop()
            await asyncio.to_thread(session.close, timeout)
        elif loop is not asyncio.get_running_loop():
            await asyncio.wrap_future(asyncio.run_coroutine_threadsafe(self.close(timeout), loop))
        else:
            try:
                session.is_closing = True
                while (count := len(session.futures)) and await self._wait(lambda: len(session.futures) < count, deadline):
                    deadline = Deadline(timeout)
            finally:
                self._poller.watch(False)
                session.release()
