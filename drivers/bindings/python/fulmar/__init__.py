"""Applications and gateways for Fulmar's sequencer, and clients for its clusters, streams and topics.

An Application is a deterministic state machine. follow() runs one replica of it, and bench() tests it in memory.
A Gateway or an AsyncGateway brings requests in from outside:

    with fulmar.Gateway("teller") as teller:
        print(teller.call(b"alice 100").data)

Messages are bytes, and Schema encodes typed ones. Timeouts are seconds. Notices go to the logger "fulmar".
"""
import importlib
from typing import TYPE_CHECKING

from ._application import Application, Source, SourceEvent
from ._blocking import Cluster, Gateway
from ._errors import DivergedError, EndedError, Error, RefusedError, TimedOutError
from ._hash import RunningHash
from ._native import VERSION, Message, Turn, is_snapshot_check
from ._pending import Pending
from ._replica import follow
from ._streams import Gap, Publication, PublisherChange, StreamGroup, Subscription, TopicReader, TopicWriter

__version__ = VERSION
__all__ = [
    'Application', 'AsyncGateway', 'BenchOutcome', 'Cluster', 'DivergedError', 'EndedError', 'Error', 'Gap', 'Gateway', 'Message',
    'Pending', 'Publication', 'PublisherChange', 'Record', 'RefusedError', 'RunningHash', 'Schema', 'Source', 'SourceEvent',
    'StreamGroup', 'Subscription', 'TimedOutError', 'TopicReader', 'TopicWriter', 'Turn', 'bench', 'follow', 'is_snapshot_check']

if TYPE_CHECKING:
    from ._async_gateway import AsyncGateway
    from ._bench import BenchOutcome, bench
    from .sbe import Record, Schema
else:
    # These take long to import, and most programs need none of them.
    _LAZY = {'AsyncGateway': '._async_gateway', 'BenchOutcome': '._bench', 'bench': '._bench', 'Record': '.sbe', 'Schema': '.sbe'}

    def __getattr__(name: str) -> object:
        if name not in _LAZY:
            raise AttributeError(f'module {__name__!r} has no attribute {name!r}')
        return getattr(importlib.import_module(_LAZY[name], __name__), name)

    def __dir__() -> list[str]:
        return [*globals(), *_LAZY]
