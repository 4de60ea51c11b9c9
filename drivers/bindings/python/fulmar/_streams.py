"""Streams and topics, without a sequencer. The caller's own thread polls them."""
import collections
import contextlib
import datetime
import itertools
import select
from collections.abc import AsyncIterator, Callable, Iterator, Sequence
from typing import NamedTuple, Self

from . import _native
from ._connection import SLEEP_MAX, Bytes, Connection, Deadline, Path, duration, log, logging_what_is_left, options
from ._errors import EndedError, Error
from ._gateway import TIMEOUT, receive_timeout_error
from ._native import Message

# Values of fulmar_kind and fulmar_gap_cause.
_NOTICE, _GAP, _CAME, _WENT = 6, 7, 8, 9
_CAUSES = {1: 'PURGED', 2: 'NOT_RECORDED', 3: 'BROKEN_OFF', 4: 'DAMAGED', 5: 'OVERRUN', 6: 'OUTAGE', 7: 'MISSED'}


class Gap(NamedTuple):
    """Messages of the publisher `source` are or may be missing after `position`."""

    cause: str  #: "PURGED", "NOT_RECORDED", "BROKEN_OFF", "DAMAGED", "OVERRUN", "OUTAGE" or "MISSED". Releases may add others.
    source: int
    position: int
    length: int  #: in bytes of the stream, or for "OVERRUN" and "MISSED" in datagrams; 0 if it is not known
    text: str

    @property
    def datagrams(self) -> int:
        """How many datagrams were lost: exactly for "OVERRUN", and at most for "MISSED". Otherwise it is 0."""
        return self.length if self.cause in ('OVERRUN', 'MISSED') else 0


class PublisherChange(NamedTuple):
    source: int
    has_come: bool
    position: int


OnGap = Callable[[Gap], object] | None
OnPublisher = Callable[[PublisherChange], object] | None


class _Stream:
    def __init__(self, what: str, open_stream: Callable[[int], int], close: Callable[[int], None], dir: Path | None,
                 connect_timeout: float | None, group: 'StreamGroup | None') -> None:
        if group and (dir, connect_timeout) != (None, None):
            raise ValueError(f'a {what} has the dir and the connect_timeout of its group: give them to StreamGroup()')
        given = options(dir=dir, connect_timeout=duration(connect_timeout), events=True)
        self._connection: Connection = Connection(what, close, given, group._connection if group else None)
        self._connection.connect_interruptibly(open_stream)
        self._connection.close_after(self, self._connection.release)
        self._group = group
        if group:
            group._add(self)

    def _handle(self) -> int:
        if self._connection.is_closed:
            raise self._connection.closed_error()
        return self._connection.handle

    def _idle(self, deadline: Deadline) -> bool:
        """Returns false at the deadline."""
        left = deadline.left(SLEEP_MAX)
        if left and _native.client_may_block(self._connection.client):
            waiter = select.poll()
            waiter.register(self._connection.descriptor, select.POLLIN)
            waiter.poll(left * 1000)
        return left > 0

    def _is_ended_by_close(self) -> bool:
        return self._connection.is_closed and not self._connection.is_inherited

    def close(self) -> None:
        """Any thread may call it, any number of times. The interpreter's exit calls it too."""
        if self._group:
            self._group._remove(self)
        self._connection.release()

    def __enter__(self) -> Self:
        return self

    def __exit__(self, kind: object, error: object, traceback: object) -> None:
        with logging_what_is_left(error is not None):
            self.close()


class _Offering(_Stream):
    def offer(self, data: Bytes, timeout: float | None = TIMEOUT, *, reserved_value: int = 0) -> int:
        """Writes a message, and returns the stream's position after it.

        It waits while the stream has no subscriber or no room. After a TimeoutError, the message was not written.
        A raw publication without an endpoint sends to the address in `reserved_value`.
        """
        deadline = None
        while isinstance(result := _native.publication_offer(self._handle(), data, reserved_value), str):
            deadline = deadline or Deadline(timeout)
            if not self._idle(deadline):
                raise TimeoutError(f'the message was not written within {timeout} s: {result}')
        return result

    def offer_many(self, messages: Sequence[Bytes], timeout: float | None = TIMEOUT) -> None:
        """Writes each message as offer() does, but costs less. `timeout` bounds each pause.

        An exception has the attribute `written`, which is the number of messages that were written before it.
        """
        written, deadline = [0], None  # The extension counts, so that no KeyboardInterrupt comes in between.
        try:
            if not isinstance(messages, Sequence):
                raise TypeError(f'offer_many() takes a sequence, not {type(messages).__name__!r}: make a list of the messages')
            batch = tuple(messages)
            while written[0] < len(batch):
                result = _native.publication_offer_many(self._handle(), batch, written)
                if not isinstance(result, str):
                    deadline = None
                elif not self._idle(deadline := deadline or Deadline(timeout)):
                    raise TimeoutError(f'the next message was not written within {timeout} s: {result}')
        except BaseException as error:
            setattr(error, 'written', written[0])
            error.add_note(f'{written[0]} messages were written')
            raise


class Publication(_Offering):
    """Writes to a stream, such as the channel "aeron:udp?endpoint=localhost:20121" with the stream id 1001.

    `dir` is a media driver's directory. Without it, the process starts its own driver unless one runs.
    """

    def __init__(self, channel: str, stream_id: int, *, dir: Path | None = None, connect_timeout: float | None = None,
                 group: 'StreamGroup | None' = None) -> None:
        super().__init__('publication', lambda client: _native.publication_open(client, channel, stream_id),
                         _native.publication_close, dir, connect_timeout, group)


class TopicWriter(_Offering):
    """Writes to a topic, and only while its archive records it. `archive` is the control channel of a remote archive.

    close() waits until all that was offered is durable. After 5 s without progress, it raises Error.
    """

    def __init__(self, topic: str, *, archive: str | None = None, credentials_file: Path | None = None, dir: Path | None = None,
                 connect_timeout: float | None = None, group: 'StreamGroup | None' = None) -> None:
        given = options(topic=topic, archive=archive, credentials_file=credentials_file)
        super().__init__('topic writer', lambda client: _native.topic_writer_open(client, given), _native.publication_close,
                         dir, connect_timeout, group)

    def flush(self, timeout: float | None = TIMEOUT) -> int:
        """Waits until all that was offered is durable, and returns that position.

        A TimeoutError says how far it is. An Error says that some messages were not recorded.
        """
        deadline = Deadline(timeout)
        while isinstance(result := _native.topic_writer_flush(self._handle()), str):
            if not self._idle(deadline):
                raise TimeoutError(f'not all was recorded within {timeout} s: {result}')
        return result


class _Receiving(_Stream):
    def _listen(self, on_gap: OnGap, on_publisher: OnPublisher) -> None:
        self._received: collections.deque[Message] = collections.deque()
        self._batch_size = [0]  # of the last poll, which a group makes in the extension
        self._on_gap, self._on_publisher = on_gap, on_publisher

    def _entry(self) -> 'tuple[int, collections.deque[Message], list[int], _Receiving]':
        return self._connection.handle, self._received, self._batch_size, self

    def _tell(self, event: Message) -> None:
        text = event.data.decode(errors='replace')
        if event._kind == _GAP and self._on_gap:
            self._on_gap(Gap(_CAUSES.get(event.cause, 'OTHER'), event.source, event.index, event._number, text))
        elif event._kind == _GAP and _CAUSES.get(event.cause) == 'OVERRUN':
            raise Error(f'{text}; see "Raw channels report each loss" in CHANGELOG.md')
        elif event._kind in (_GAP, _NOTICE):
            log.warning('%s', text)
        elif event._kind in (_CAME, _WENT) and self._on_publisher:
            self._on_publisher(PublisherChange(event.source, event._kind == _CAME, event.index))

    def _take(self) -> Message | None:
        """Never waits."""
        handle = self._handle()
        if not self._received:
            self._batch_size[0] = 0
            # One step, so that neither another thread nor a KeyboardInterrupt comes between the poll and the queue.
            self._received.extend(itertools.chain.from_iterable(map(_native.subscription_poll, [handle])))
            self._batch_size[0] = len(self._received)
        while self._received:
            try:
                message = self._received.popleft()
            except IndexError:
                break
            if not message._kind:
                return message
            self._tell(message)
            self._handle()  # A handler may have closed it.
        return None

    def receive(self, timeout: float | None = None) -> Message:
        """Returns the next message, or raises TimeoutError."""
        deadline = None
        while (message := self._take()) is None:
            deadline = deadline or Deadline(timeout)
            if not self._idle(deadline):
                raise receive_timeout_error(timeout)
        return message

    def __iter__(self) -> Iterator[Message]:
        """Yields the messages until close()."""
        try:
            while True:
                yield self.receive()
        except ValueError:
            if not self._is_ended_by_close():
                raise


class Subscription(_Receiving):
    """Reads whole messages from a stream. The other arguments are those of Publication.

    receive() calls the handlers, in order with the messages. Without `on_gap`, it raises Error once for each overrun of
    a raw channel, and any other gap is a warning of the logger "fulmar".
    """

    def __init__(self, channel: str, stream_id: int, *, on_gap: OnGap = None, on_publisher: OnPublisher = None,
                 dir: Path | None = None, connect_timeout: float | None = None, group: 'StreamGroup | None' = None) -> None:
        self._listen(on_gap, on_publisher)
        super().__init__('subscription', lambda client: _native.subscription_open(client, channel, stream_id),
                         _native.subscription_close, dir, connect_timeout, group)


class TopicReader(_Receiving):
    """Reads a topic from `start`: "beginning", "now", a datetime or a text such as "2026-01-31T12:34:56Z", or a cursor.

    Without `on_gap`, a certain loss raises EndedError, which names the cursor from which to go on.
    With `live`, it joins the publishers' own stream once it has caught up. See TopicWriter and Subscription for the rest.
    """

    _last_cursor = ''

    def __init__(self, topic: str, start: str | datetime.datetime = 'beginning', *, live: bool = False, on_gap: OnGap = None,
                 on_publisher: OnPublisher = None, archive: str | None = None, credentials_file: Path | None = None,
                 dir: Path | None = None, connect_timeout: float | None = None, group: 'StreamGroup | None' = None) -> None:
        if isinstance(start, datetime.datetime):
            start = start.astimezone(datetime.UTC).isoformat()
        given = options(topic=topic, live=live, archive=archive, credentials_file=credentials_file, end_at_loss=not on_gap)
        given += options(**{'from': start or None})
        self._listen(on_gap, on_publisher)
        super().__init__('topic reader', lambda client: _native.topic_reader_open(client, given), _native.subscription_close,
                         dir, connect_timeout, group)

    @property
    def cursor(self) -> str:
        """The place after the last message that was returned. Store it with that message's effects."""
        return self._last_cursor or _native.topic_reader_cursor(self._handle(), self._batch_size[0] - len(self._received))

    def close(self) -> None:
        with contextlib.suppress(ValueError, Error):
            self._last_cursor = self.cursor
        super().close()


class StreamGroup(_Stream):
    """Lets one thread or one asyncio task wait for many streams and topics. Open each with `group=`.

        for stream, message in group: ...
        async for stream, message in group: ...

    A group and its streams serve one thread at a time. Closing it closes them. A topic reader that has ended raises
    EndedError once, and is closed.
    """

    def __init__(self, *, dir: Path | None = None, connect_timeout: float | None = None) -> None:
        self._next_yield = 0.0
        self._streams: set[_Stream] = set()
        self._readers: list[tuple[int, collections.deque[Message], list[int], _Receiving]] = []
        self._turn = 0
        super().__init__('stream group', lambda client: 0, lambda handle: None, dir, connect_timeout, None)

    def _add(self, stream: _Stream) -> None:
        self._streams.add(stream)
        if isinstance(stream, _Receiving):
            self._readers.append(stream._entry())

    def _remove(self, stream: _Stream) -> None:
        self._streams.discard(stream)
        with contextlib.suppress(ValueError):
            if isinstance(stream, _Receiving):
                self._readers.remove(stream._entry())

    def _take(self) -> 'tuple[_Receiving, Message] | None':
        """A stream has its turn until its batch is used up."""
        self._handle()
        for _turns in range(len(self._readers)):
            if (found := _native.subscriptions_poll(self._readers, self._turn)) is None:
                break
            self._turn, (_, _, _, stream) = found
            try:
                message = stream._take()
            except EndedError as error:
                if error.reason == 'REFUSED':  # Only this stream has ended.
                    stream.close()
                raise
            if not stream._received:
                self._turn += 1
            if message is not None:
                return stream, message
        return None

    def receive(self, timeout: float | None = None) -> 'tuple[_Receiving, Message]':
        """Returns the next message with its stream, or raises TimeoutError."""
        deadline = None
        while (found := self._take()) is None:
            deadline = deadline or Deadline(timeout)
            if not self._idle(deadline):
                raise receive_timeout_error(timeout)
        return found

    async def receive_async(self) -> 'tuple[_Receiving, Message]':
        """Only one task may wait in it. A cancellation loses no message."""
        import asyncio  # It takes long to import.
        loop = asyncio.get_running_loop()
        if loop.time() >= self._next_yield:
            await asyncio.sleep(0)  # Other tasks run during a backlog, too.
            self._next_yield = loop.time() + 0.001
        while (found := self._take()) is None:
            if not _native.client_may_block(self._connection.client):
                await asyncio.sleep(0)
                continue
            news = asyncio.Event()
            look = loop.call_later(SLEEP_MAX, news.set)
            loop.add_reader(self._connection.descriptor, news.set)
            try:
                await news.wait()
            finally:
                look.cancel()
                loop.remove_reader(self._connection.descriptor)
        return found

    def __iter__(self) -> 'Iterator[tuple[_Receiving, Message]]':
        try:
            while True:
                yield self.receive()
        except ValueError:
            if not self._is_ended_by_close():
                raise

    async def __aiter__(self) -> 'AsyncIterator[tuple[_Receiving, Message]]':
        try:
            while True:
                yield await self.receive_async()
        except ValueError:
            if not self._is_ended_by_close():
                raise

    def close(self) -> None:
        super().close()
        with contextlib.ExitStack() as closing:  # It goes on after a writer's error.
            for stream in list(self._streams):
                closing.callback(stream.close)
