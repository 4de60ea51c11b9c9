"""The gateway and the cluster client for programs without an event loop."""
from collections.abc import Iterator
from typing import Self

from . import _native
from ._connection import Bytes, Deadline, Path, duration, logging_what_is_left, options
from ._gateway import TIMEOUT, BaseGateway, GatewaySession, back_pressure_error, receive_timeout_error
from ._native import Message, cluster_read, cluster_send, gateway_request, gateway_send
from ._pending import Pending
from ._session import PATIENCE, Session, Submit, patience_after


class _Blocking:
    _session: Session
    _last_received: Message | None

    def _submit(self, submit: Submit, data: Bytes, timeout: float | None) -> Pending:
        session = self._session
        if session.is_closing or session.is_flooded:
            session.check_taking()
        pending = Pending(session)
        if not submit(session.handle, data, timeout, session.futures, pending):
            self._submit_later(submit, data, timeout, pending)
        if not session.is_due:
            session.wake()
        return pending

    def _submit_later(self, submit: Submit, data: Bytes, timeout: float | None, pending: Pending) -> None:
        deadline = Deadline(timeout)
        if not self._session.wait(lambda: self._session.submit_again(submit, data, timeout, deadline, pending), deadline):
            raise back_pressure_error(timeout)

    def _await(self, pending: Pending, timeout: float | None = None) -> Message:
        try:
            return pending.result(timeout)
        except KeyboardInterrupt:
            if isinstance(end := pending._end, Message):
                self._session.keep_late(end)
            raise
        finally:
            pending._is_abandoned = True

    def receive(self, timeout: float | None = None) -> Message:
        """Returns the next message that is no request's answer, or raises TimeoutError. It needs receives=True."""
        session = self._session
        deadline = None
        while (message := session.take_received()) is None:
            deadline = deadline or Deadline(timeout)
            if not session.wait(session.received.__len__, deadline):
                raise receive_timeout_error(timeout)
        if session.must_resume():
            session.wake()
        if message._has_bookmark:
            self._last_received = message
        return message

    def __iter__(self) -> Iterator[Message]:
        """Yields what receive() returns, until close()."""
        try:
            while True:
                yield self.receive()
        except ValueError:
            if not self._session.is_closed or self._session.is_inherited:
                raise

    def close(self, timeout: float | None = PATIENCE) -> None:
        """Waits for the messages that are under way, and gives up when none has ended for `timeout` seconds.

        It raises Error if any may be lost. Any thread may call it, any number of times. The interpreter's exit calls it too.
        """
        self._session.close(timeout)

    def __enter__(self) -> Self:
        return self

    def __exit__(self, kind: object, error: BaseException | None, traceback: object) -> None:
        with logging_what_is_left(error is not None):
            self.close(patience_after(error))


class Gateway(_Blocking, BaseGateway):
    """Writes each message into a sequencer's order once, and returns the application's answers.

        with fulmar.Gateway("teller") as teller:
            print(teller.call(b"alice 100", timeout=5).data)

    It outlasts changes of leader, and pauses of any length. Any number of threads may share it. It polls on a thread of
    its own, and needs no fulmard. Once it has ended for good, its calls raise EndedError.
    """

    _session: GatewaySession

    def _start(self) -> None:
        self._session = self._new_session()
        with self._session.released_on_error():
            self._session.connect_interruptibly(self._session.open_handle)
            self._session.start_thread()
        self._session.close_after(self, self._session.drop, self._session.first_state.name.decode(errors='replace'))

    def call(self, data: Bytes, timeout: float | None = TIMEOUT) -> Message:
        """Sends a request, and returns the application's first reply, whose `cause` is the request's index.

        It raises RefusedError or TimedOutError. Neither a timeout nor Ctrl-C withdraws the request.
        """
        return self._await(self._submit(gateway_request, data, timeout))

    def request(self, data: Bytes, timeout: float | None = TIMEOUT) -> Pending:
        """Sends a request, and does not wait for the reply. It blocks only while too many messages are under way."""
        return self._submit(gateway_request, data, timeout)

    def send(self, data: Bytes, timeout: float | None = TIMEOUT) -> Pending:
        """Like request(), for a message that is done once it is in the order. Replies to it go to receive()."""
        return self._submit(gateway_send, data, timeout)

    def catch_up(self) -> Iterator[Message]:
        """Yields what receive() returns, until that includes all that earlier gateways of this name have written.

        What they have sent, and neither they nor this have received, is not in the order. Send that again.
        """
        while self._session.wait(self._may_continue_replay, Deadline(None)) and not self._is_caught_up():
            yield self.receive()


class Cluster(_Blocking):
    """A session with a cluster that runs a service. Any number of threads may share it.

    `term_length`, such as "8m", is eight times the longest message. The other arguments are those of Gateway.
    """

    def __init__(self, members: str | None = None, *, receives: bool = False, term_length: str | int | None = None,
                 cluster: Path | None = None, credentials_file: Path | None = None, channel: str | None = None,
                 dir: Path | None = None, connect_timeout: float | None = None) -> None:
        own_options = options(term_length=term_length, linger='0s')
        client_options = options(members=members, cluster=cluster, credentials_file=credentials_file, channel=channel,
                                 dir=dir, connect_timeout=duration(connect_timeout))
        self._session = Session('cluster session', _native.cluster_poll, _native.cluster_close, client_options, receives)
        with self._session.released_on_error():
            self._session.connect_interruptibly(lambda client: _native.cluster_open(client, own_options))
            self._session.start_thread()
        self._session.close_after(self, self._session.drop)

    def call(self, data: Bytes, timeout: float | None = TIMEOUT) -> Message:
        """Sends a command, which the service applies once, and returns the reply. A timeout does not withdraw it."""
        return self._await(self._submit(cluster_send, data, timeout), timeout)

    def request(self, data: Bytes, timeout: float | None = TIMEOUT) -> Pending:
        """Sends a command, and does not wait for the reply. It blocks only while too many messages are under way."""
        return self._submit(cluster_send, data, timeout)

    def read(self, data: Bytes, timeout: float | None = TIMEOUT) -> Message:
        """Asks a question, which changes nothing, and returns the reply."""
        return self._await(self._submit(cluster_read, data, timeout), timeout)
