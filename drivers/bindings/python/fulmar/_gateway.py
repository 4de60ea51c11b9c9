"""What the blocking gateway and the one for asyncio have in common."""
import abc
import contextlib
from typing import Literal, NamedTuple

from . import _native
from ._connection import Path, duration, options
from ._errors import RefusedError
from ._native import Message
from ._session import Session

#: The default of a message's timeout, in seconds. It outlasts a change of leader.
TIMEOUT = 15.0
#: A gateway stops polling while so many messages wait for receive().
_BACKLOG = 16_384


class _State(NamedTuple):
    id: int
    max_length: int
    place: int
    previous: int
    survived: int
    is_history_changed: bool
    bookmark: str
    name: bytes


class GatewaySession(Session):
    """It keeps the gateway's last state beyond its end."""

    def __init__(self, client_options: tuple[bytes, ...], own_options: tuple[bytes, ...], receives: bool) -> None:
        self._options = own_options
        self._state: _State | None = None
        super().__init__('gateway', _native.gateway_poll, _native.gateway_close, client_options, receives, _BACKLOG)

    def open_handle(self, client: int) -> int:
        handle = _native.gateway_open(client, (*self._options, b'linger=0s'))
        self._state = self.first_state = self.delivered = _State(*_native.gateway_state(handle))
        return handle

    def pump(self) -> bool:
        may_block = super().pump()
        if self.receives:
            before, self.delivered = self.delivered, self.state() or self.delivered
            if before.place < before.previous:  # The place may pass `previous` without a message.
                self._notify()
        return may_block

    def state(self) -> _State | None:
        with contextlib.suppress(ValueError):  # It is closed, or not open yet.
            self._state = _State(*_native.gateway_state(self.handle))
        return self._state

    def release(self) -> None:
        try:
            self.state()
        finally:
            super().release()


def not_open_error() -> ValueError:
    return ValueError('this gateway is not open yet: use it in `async with`, or await it')


def back_pressure_error(timeout: float | None) -> RefusedError:
    return RefusedError(f'the message was not taken within {timeout} s, because too many are under way: send it again later')


def receive_timeout_error(timeout: float | None) -> TimeoutError:
    return TimeoutError(f'no message has arrived within {timeout} s')


class BaseGateway(abc.ABC):
    _session: GatewaySession

    def __init__(self, members: str | None = None, name: str | None = None, *, application: str | None = None,
                 shares_name: bool = False, receives: bool = False, bookmark: str | None = None, from_index: int | None = None,
                 reads: Literal['inbox', 'inbox-and-published', 'feed'] | None = None,
                 cluster: Path | None = None, credentials_file: Path | None = None, channel: str | None = None,
                 dir: Path | None = None, connect_timeout: float | None = None) -> None:
        """A single argument is the name. The cluster file then says where the members are.

        members           such as "0=host:port,1=host:port", in place of a cluster file
        name              A newer gateway of this name ends the older one.
        application       who gets the messages, or "*" for everybody; default: the cluster's only application
        shares_name       Take the first free name of NAME-0, NAME-1 ..., and end nobody. Such a gateway gets only
                          answers: it cannot have receives, bookmark or from_index.
        receives          Keep for receive() what is sent to this gateway or to everybody, and what send() has written.
        bookmark          Receive all that follows this bookmark of an earlier run.
        from_index        Receive from this index on.
        reads             What the members send: "inbox" is only what is this gateway's own, "inbox-and-published" adds what
                          applications publish, and "feed" is the whole order. The default is "feed" with receives, bookmark
                          or from_index, and otherwise "inbox". With only a bookmark, a gateway that cannot get the feed takes
                          "inbox-and-published", and warns.
        cluster           the cluster file; default: FULMAR_CLUSTER, or that of `fulmar dev` in this folder
        credentials_file  the login for the members
        channel           where members reach this program; default: the address that reaches them
        dir               a media driver's directory; without it, the process starts its own driver unless one runs
        connect_timeout   seconds after which opening fails with EndedError; default: 10
        """
        if name is None:
            members, name = None, members
        if name is None or (members is None and '=' in str(name) and ':' in str(name)):
            raise TypeError('a gateway needs a name, as in Gateway("teller") or Gateway(members, "teller")')
        self._receives = bool(receives) or bookmark is not None or from_index is not None
        self._client_options = options(members=members, name=name, cluster=cluster, credentials_file=credentials_file,
                                       channel=channel, dir=dir, connect_timeout=duration(connect_timeout))
        self._options = options(name=name, application=application, shares_name=bool(shares_name), receives=bool(receives),
                                bookmark=bookmark, reads=reads, **{'from': from_index})
        self._last_received: Message | None = None
        self._start()

    @abc.abstractmethod
    def _start(self) -> None: ...

    def _new_session(self) -> GatewaySession:
        return GatewaySession(self._client_options, self._options, self._receives)

    def _state(self) -> _State:
        state = self._session.state() if hasattr(self, '_session') else None
        if state is None:
            raise not_open_error()
        return state

    def __repr__(self) -> str:
        is_open = hasattr(self, '_session') and self._session.state() is not None
        return f'<fulmar.{type(self).__name__} {self.name!r}>' if is_open else super().__repr__()

    def _is_caught_up(self) -> bool:
        return self._receives and self.index >= self.previous

    def _may_continue_replay(self) -> bool:
        return bool(self._session.received) or not self._receives or self._is_caught_up()

    @property
    def name(self) -> str:
        """The gateway's name. With shares_name, it is the one that it has now."""
        return self._state().name.decode(errors='surrogateescape')

    @property
    def id(self) -> int:
        """The number by which applications know this gateway."""
        return self._state().id

    @property
    def max_length(self) -> int:
        """The longest message, in bytes."""
        return self._state().max_length

    @property
    def open_messages(self) -> int:
        """The number of messages that are under way."""
        return len(self._session.futures) if hasattr(self, '_session') else 0

    @property
    def previous(self) -> int:
        """All messages in the order from earlier gateways of this name lie at or before this index. It may be 0.

        Whatever else they have sent is not in the order, and never will be.
        """
        return self._state().previous

    @property
    def survived(self) -> int:
        """The last index of the bookmark's run that the cluster still has. See is_history_changed."""
        return self._state().survived

    @property
    def is_history_changed(self) -> bool:
        """True if the cluster was recovered or restored since the bookmark, so that `survived` may lie before it."""
        return self._state().is_history_changed

    @property
    def bookmark(self) -> str:
        """The place from which the next run continues. It can be read after close() too.

        If the gateway receives, it lies after the last message that receive() has returned.
        """
        return self._place()[1]

    @property
    def index(self) -> int:
        """The index of `bookmark`. catch_up() brings it to `previous`."""
        return self._place()[0]

    def _place(self) -> tuple[int, str]:
        state, session = self._state(), self._session
        if self._receives:
            state = session.delivered  # Read it before the queue, which another thread fills.
            if session.received:
                if (last := self._last_received) and last.bookmark:
                    return last.index, last.bookmark
                state = session.first_state
        return state.place, state.bookmark
