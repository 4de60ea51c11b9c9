"""The base class of applications, and the form in which the extension calls one."""
import abc
import enum
import inspect
from collections.abc import Callable, Iterable, Iterator
from typing import Any, NamedTuple

from ._native import Message, Turn, write_record


class Source(NamedTuple):
    """A gateway or an application that writes into the order."""

    id: int
    name: str


class SourceEvent(enum.IntEnum):
    """A source has OPENED for the first time, has opened AGAIN, or is GONE."""

    OPENED = 0
    AGAIN = 1
    GONE = 2


class Application(abc.ABC):
    """A deterministic state machine on a sequencer's order. Define on_message(), save(), load() and state_hash().

    Its replicas must all compute the same. So it may depend only on what its callbacks receive, and not on clocks, random
    numbers, files, threads, hash() or the order of a set. bench() finds such dependencies.

    All callbacks come from one thread, and may take as long as they need. An exception ends the replica, and an operator
    can then skip the event. In save() and the hashes it ends only that snapshot or comparison.
    """

    #: A build that sets it can act as each version from there to its own, and so switches in place. See on_version().
    oldest_version: int | None = None
    #: Replicas compare their states after every so many indexes. The default is 1,048,576.
    hash_interval: int | None = None

    @abc.abstractmethod
    def on_message(self, message: Message, turn: Turn) -> None:
        """Handles a message to this application or to everybody. Answer a malformed one too, and raise nothing."""

    @abc.abstractmethod
    def save(self) -> Iterable[bytes]:
        """Yields the whole state as records, each of 1 to 1,048,512 bytes.

        No event arrives before the last record. Replicas with equal states must yield equal records.
        """

    @abc.abstractmethod
    def load(self, record: bytes, version: int) -> None:
        """Receives each record of a snapshot, before any event. `version` is that of the application that saved it."""

    def state_hash(self) -> int:
        """Returns a hash of the whole state, computed afresh. Use RunningHash, and never hash().

        Replicas compare it, and it checks each snapshot. A replica that takes snapshots does not start without it.
        """
        raise NotImplementedError

    def running_hash(self) -> int:
        """Returns the value of a RunningHash that each change and load() keep current.

        Replicas then compare it in place of state_hash(), and need not pause.
        """
        raise NotImplementedError

    def on_timer(self, timer: int, turn: Turn) -> None:
        """The order's time has reached the deadline from Turn.schedule()."""

    def on_source(self, source: Source, event: SourceEvent, turn: Turn) -> None:
        """A gateway or another application has come or gone."""

    def on_refused(self, message: Message, turn: Turn) -> None:
        """The log has refused a message of this application, such as one that is too long. The data says why."""

    def on_skipped(self, message: Message, turn: Turn) -> None:
        """Takes the place of on_message() for a message that an operator has skipped. It may answer the sender."""

    def on_live(self, index: int) -> None:
        """The replica has caught up, so effects outside the order are new from here on.

        The index differs between replicas, so the state must not depend on it.
        """

    def on_version(self, version: int) -> None:
        """A build with `oldest_version` acts as this version from now on.

        The first call precedes load() and all events. Each later one is a switch in place, and may convert the state.
        """

    def save_older(self, version: int) -> Iterable[bytes]:
        """Does what save() does, in the layout of the older version to which this one hands over.

        It must yield something. Only here may a record be empty. An exception cancels the switch.
        """
        raise NotImplementedError


class _Saver:
    """Writes the records of save() in parts."""

    def __init__(self, save: Callable[[int], Iterable[bytes]]) -> None:
        self._save = save
        self._records: Iterator[bytes] | None = None

    def __call__(self, writer: int, bytes_wanted: int, version: int) -> bool:
        # After an exception, the next call must begin again.
        records, self._records = self._records, None
        if records is None:
            saved = self._save(version)
            if saved is None or isinstance(saved, (str, bytes, bytearray, memoryview)):
                raise TypeError(f'save() has returned {type(saved).__name__!r}: let it yield its records as bytes')
            records = iter(saved)
        for record in records:
            bytes_wanted -= write_record(writer, record)
            if bytes_wanted <= 0:
                self._records = records
                return False
        return True


class Adapter:
    """A new instance, with the attributes that native/application.c reads. A callback that it lacks is None."""

    def __init__(self, factory: Callable[[], Application]) -> None:
        application = factory()
        if not isinstance(application, Application):
            raise TypeError(f'{type(application).__name__} is no application: derive it from fulmar.Application')

        def callback(name: str) -> Any:
            method = getattr(application, name)
            if inspect.iscoroutinefunction(method) or (inspect.isgeneratorfunction(method) and 'save' not in name):
                raise TypeError(f'{name}() would never run: make it a plain function, without async and yield')
            return None if getattr(method, '__func__', None) is getattr(Application, name) else method

        for name in 'on_message on_timer on_refused on_skipped on_live on_version load state_hash running_hash'.split():
            setattr(self, name, callback(name))
        save: Callable[[], Iterable[bytes]] = callback('save')
        save_older, on_source = callback('save_older'), callback('on_source')

        def tell_source(fields: tuple[int, bytes, int], turn: Turn) -> None:
            on_source(Source(fields[0], fields[1].decode(errors='surrogateescape')), SourceEvent(fields[2]), turn)

        self.save = _Saver(lambda version: save())
        self.save_older = save_older and _Saver(save_older)
        self.on_source = on_source and tell_source
        self.hash_interval = application.hash_interval or 0
        self.oldest_version = application.oldest_version or 0


def adapting(factory: Callable[[], Application]) -> Callable[[], Adapter]:
    if not callable(factory):
        raise TypeError(f'the factory is an instance of {type(factory).__name__}: pass the class, or a function that makes one')
    return lambda: Adapter(factory)
