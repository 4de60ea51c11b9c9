"""Typed messages in Simple Binary Encoding (SBE), from a schema's XML file.

The C library checks the schema and lays it out. The classes here turn that layout into calls of `struct`, and
generate a function that decodes each message.
"""
from __future__ import annotations

import functools
import json
import operator
import os
import pathlib
from collections.abc import Callable, Mapping
from typing import Any, Final

from . import _native
from ._connection import log
from ._sbe_code import Code, dict_of
from ._sbe_fields import Fields, Format, Layout, Text

__all__ = ['Record', 'Schema']

# A message's length does not bound the number of entries that take no bytes.
_EMPTY_ENTRIES_MAX: Final = 65534
_CODECS_KEPT: Final = 1024


class Record(dict[str, Any]):
    """The fields of a decoded message, in the schema's order."""

    __slots__ = ('name', 'version', 'length', 'header')

    name: str
    """The message's name in the schema."""
    version: int
    """The schema's version at the sender."""
    length: int
    """The number of bytes that were read. Any that follow are not of this message, or of a newer version."""
    header: dict[str, Any]
    """The members of the header beside the four standard ones, such as a sequence number. Most schemas have none."""

    def __repr__(self) -> str:
        header = getattr(self, 'header', None)
        return f'{self.name}({super().__repr__()}{f", header={header}" if header else ""})'


def _read_layout(path: str) -> str:
    """The C library reads only files, so it gets a copy of a schema that lies in a zip file."""
    whole = pathlib.Path(os.path.abspath(os.fsdecode(path)))
    archive = next(filter(os.path.isfile, whole.parents), None)
    if archive is None:
        return _native.schema_layout(path)
    import tempfile  # Few programs need these two, and they take long to load.
    import zipfile
    inner = whole.relative_to(archive).as_posix()
    with tempfile.TemporaryDirectory() as folder:
        try:
            with zipfile.ZipFile(archive) as packed:
                packed.extractall(folder, [name for name in packed.namelist() if name == inner or name.endswith('.xml')])
            return _native.schema_layout(os.path.join(folder, inner))
        except (OSError, zipfile.BadZipFile) as error:
            raise ValueError(f'cannot read {path} out of {archive}: {error}') from None
        except ValueError as error:
            raise ValueError(str(error).replace(folder, str(archive))) from None


class Schema:
    """Encodes and decodes the messages of one schema. Threads may share it.

    >>> orders = Schema("orders.xml")
    >>> order = orders.decode(orders.encode("NewOrder", {"id": 7, "side": "Buy"}))
    >>> order.name, order["side"]
    ('NewOrder', 'Buy')

    A composite is a dict, and a group is a list of dicts. An enum is its value's name, and a set is a list of
    names. A number stands for a name that the schema lacks. Text is a str, and other data is bytes.
    None stands for a null value, and for a field that the sender's version does not have.
    """

    def __init__(self, path: str | os.PathLike[str]) -> None:
        """Reads the file and its includes. Raises ValueError, with the file and line, if that fails.

        The path may lead into a zipapp, where the includes' names must end with `.xml`.
        """
        self._path = os.fspath(path)
        layout: Layout = json.loads(_read_layout(self._path))
        self.id: Final[int] = layout['id']
        self.version: Final[int] = layout['version']
        self._byte_order = '>' if layout['byte_order'] == 'big' else '<'
        self._header = _Header(layout['header'], 'header', Format(self._byte_order, self.version))
        self._other_members = Fields(layout['header']['other_fields'], 'header', Format(self._byte_order, self.version),
                                     self._header.size)
        self._has_warned = False
        self._by_name: dict[str, Layout] = {message['name']: message for message in layout['messages']}
        self._by_id: dict[int, Layout] = {message['id']: message for message in layout['messages']}
        self._block = functools.lru_cache(_CODECS_KEPT)(self._make_block)
        self._encoder = functools.lru_cache(_CODECS_KEPT)(self._make_encoder)
        self._decoder = functools.lru_cache(_CODECS_KEPT)(self._make_decoder)
        for name in self._by_name:
            self._block(name, self.version)  # An unknown character encoding fails here, not at the first message.

    def __repr__(self) -> str:
        return f'Schema({self._path!r})'

    def encode(self, name: str, fields: Mapping[str, Any] | None = None, *, version: int | None = None,
               header: Mapping[str, Any] | None = None) -> bytes:
        """Returns a message with its header. Equal fields give equal bytes.

        Optional fields, constants, groups and data may be left out. `version` names an older one to write.
        `header` has the header's members beside the four standard ones. It defaults to those of a decoded Record.
        Raises ValueError or TypeError with the name of the field that is missing, unknown or does not fit.
        """
        head, block = self._encoder(name, self.version if version is None else version)
        if header is not None or self._other_members.ends:
            head = self._with_other_members(head, header, fields)
        return head + block.write({} if fields is None else fields)

    def decode(self, data: bytes | bytearray | memoryview) -> Record:
        """Returns the message at the beginning of `data`, which may be of an older or a newer version.

        Raises ValueError with the name of the part that is cut short or wrong.
        """
        if type(data) is not bytes:
            data = bytes(memoryview(data))
        at = self._header.size
        block, length, version = self._decoder(data[:at])
        record = block.read_message(data, at, length)
        record.version = version
        record.header = self._other_members.read_front(data) if self._other_members.names else {}
        return record

    def _with_other_members(self, head: bytes, given: Mapping[str, Any] | None, fields: object) -> bytes:
        others = self._other_members
        if given is None and isinstance(fields, Record) and getattr(fields, 'header', {}).keys() == others.known:
            given = fields.header
        if given is not None:
            return bytes(map(operator.or_, head, others.write(given)))  # Each has zeros where the other has members.
        if not self._has_warned:
            self._has_warned = True
            log.warning('the header of %s also has %s, which stay zero: give encode() their values as header=',
                        self._path, ', '.join(others.names))
        return head

    def _make_block(self, name: str, version: int) -> _Block:
        return _Block(self._by_name[name], name, Format(self._byte_order, version))

    def _make_encoder(self, name: str, version: int) -> tuple[bytes, _Block]:
        if name not in self._by_name:
            raise ValueError(f'{self._path} has no message {name!r}: it has {", ".join(self._by_name)}')
        message = self._by_name[name]
        if not message['since_version'] <= version <= self.version:
            raise ValueError(f'{name} has no version {version}: give {message["since_version"]} to {self.version}')
        block = self._block(name, version)
        header = {'blockLength': block.size, 'templateId': message['id'], 'schemaId': self.id, 'version': version}
        return self._header.write(header), block

    def _make_decoder(self, data: bytes) -> tuple[_Block, int, int]:
        if len(data) < self._header.size:
            raise _cut_short(self._header.path, self._header.size, len(data))
        header = self._header.read_front(data)
        if header['schemaId'] != self.id:
            raise ValueError(f'header.schemaId is {header["schemaId"]}, but {self._path} has the id {self.id}')
        if header['templateId'] not in self._by_id:
            raise ValueError(f'header.templateId is {header["templateId"]}, which is no message of {self._path}')
        name, version = self._by_id[header['templateId']]['name'], header['version']
        return self._block(name, min(version, self.version)), header['blockLength'], version


def _cut_short(path: str, length: int, left: int) -> ValueError:
    return ValueError(f'{path} is cut short: it needs {length} bytes, and {left} are left')


def _block_length(layout: Layout, version: int) -> int:
    """A block has grown with its fields, unless the schema reserves room behind them."""
    ends = [(field['offset'] + field['size'], field['since_version']) for field in layout['fields']]
    length: int = layout['block_length']
    if any(end == length for end, _ in ends):
        length = max((end for end, since in ends if since <= version), default=0)
    return length


def _add_length_check(code: Code, path: str, length: str) -> None:
    code.add(f'if not 0 <= {length} <= len(data) - at: raise {code.name_of(_cut_short)}({path!r}, {length}, len(data) - at)')


class _Header(Fields):
    """The lengths and counts before a message, a group or data."""

    def __init__(self, layout: Layout, path: str, form: Format) -> None:
        super().__init__(sorted(layout['fields'], key=operator.itemgetter('offset')), path, form, layout['size'])

    def add_reading(self, code: Code) -> dict[str, str]:
        _add_length_check(code, self.path, str(self.size))
        fields = self.expressions(code)
        code.unpack()
        code.add(f'at += {self.size}')
        return fields


class _Block(Fields):
    """A message or an entry of a group: fields, then groups, then data."""

    def __init__(self, layout: Layout, path: str, form: Format) -> None:
        super().__init__(layout['fields'], path, form, _block_length(layout, form.version))
        self.tails: list[_Tail] = [*(_Group(group, path, form) for group in layout['groups']),
                                   *(_Data(data, path, form) for data in layout['data'])]
        self.known = dict.fromkeys([*self.known, *(tail.name for tail in self.tails)]).keys()

    def add_reading(self, code: Code) -> str:
        """The code reads a block of `length` bytes and its tails, and moves `at` behind them. Returns that of their dict."""
        code.add(f'if not {self.end} <= length <= len(data) - at: raise {code.name_of(self._refusal)}(length, len(data) - at)')
        fields = self.expressions(code)
        code.unpack()
        code.add('at += length')
        return dict_of(fields | {tail.name: tail.add_reading(code) for tail in self.tails})

    @functools.cached_property
    def read_message(self) -> Callable[[bytes, int, int], Record]:
        code = Code('data, at, length, empty_entries=0', self.byte_order)
        code.add(f'record = {code.name_of(Record)}({self.add_reading(code)})',
                 f'record.name = {self.path!r}', 'record.length = at', 'return record')
        return code.compile()

    def _refusal(self, length: int, left: int) -> ValueError:
        if not 0 <= length <= left:
            return _cut_short(self.path, length, left)
        path, end = next((path, end) for path, end in self.ends if end > length)
        return ValueError(f'{path} is cut short: it ends at byte {end} of a block of {length}')

    def write(self, fields: Any) -> bytes:
        block = Fields.write(self, fields)
        if not self.tails:
            return block
        return b''.join([block, *(tail.write(fields.get(tail.name)) for tail in self.tails)])


class _Tail:
    """A group or data. It follows a block, and has a header with its length."""

    def __init__(self, layout: Layout, parent: str, form: Format) -> None:
        self.name: str = layout['name']
        self.path = f'{parent}.{self.name}'
        self.version = form.version
        self.is_present: bool = layout['since_version'] <= form.version
        self.header = _Header(layout['header'], self.path, form)

    def add_reading(self, code: Code) -> str:
        """The code moves `at` behind the tail. Returns that of its value."""
        raise NotImplementedError

    def write(self, value: Any) -> bytes:
        raise NotImplementedError

    def write_absent(self, value: Any) -> bytes:
        if value:
            raise ValueError(f'{self.path} is not in version {self.version}: leave it out')
        return b''


class _Group(_Tail):
    def __init__(self, layout: Layout, parent: str, form: Format) -> None:
        super().__init__(layout, parent, form)
        self.entry = _Block(layout, self.path, form)
        self.has_tails = any(tail.is_present for tail in self.entry.tails)

    def add_reading(self, code: Code) -> str:
        if not self.is_present:
            return '[]'
        # Python limits the nesting of loops, so each group has a function.
        own = Code('data, at, empty_entries', self.entry.byte_order)
        header = self.header.add_reading(own)
        own.add(f'length, count, entries = {header["blockLength"]}, {header["numInGroup"]}, []')
        if not self.has_tails:
            own.add('if length == 0: empty_entries += count')
        own.add(f'if count < 0 or empty_entries > {_EMPTY_ENTRIES_MAX}: raise {own.name_of(self._refusal)}(count, length)',
                'for _ in range(count):')
        own.indent = '  '
        own.add(f'entries.append({self.entry.add_reading(own)})')
        own.indent = ' '
        own.add('return entries, at, empty_entries')
        entries = code.variable()
        code.add(f'{entries}, at, empty_entries = {code.name_of(own.compile())}(data, at, empty_entries)')
        return entries

    def _refusal(self, count: int, length: int) -> ValueError:
        return ValueError(f'{self.path} cannot have {count} entries of {length} bytes')

    def write(self, value: Any) -> bytes:
        if not self.is_present:
            return self.write_absent(value)
        entries = () if value is None else value
        if not isinstance(entries, (list, tuple)):
            raise TypeError(f'{self.path} needs a list of dicts, not {type(value).__name__}')
        header = self.header.write({'blockLength': self.entry.size, 'numInGroup': len(entries)})
        return header + b''.join(map(self.entry.write, entries))


class _Data(_Tail):
    def __init__(self, layout: Layout, parent: str, form: Format) -> None:
        super().__init__(layout, parent, form)
        is_text = 'character_encoding' in layout or layout['primitive'] == 'char'
        self.text = Text(layout, self.path) if is_text else None

    def add_reading(self, code: Code) -> str:
        if not self.is_present:
            return 'None'
        length, value = self.header.add_reading(code)['length'], code.variable()
        _add_length_check(code, self.path, length)
        code.add(f'{value} = data[at:at + {length}]', f'at += {length}')
        return value if self.text is None else f'{code.name_of(self.text.decode)}({value})'

    def write(self, value: Any) -> bytes:
        if not self.is_present:
            return self.write_absent(value)
        if value is None:
            data = b''
        elif self.text is not None:
            data = self.text.encode(value)
        elif isinstance(value, (bytes, bytearray, memoryview)):
            data = bytes(value)
        else:
            raise TypeError(f'{self.path} needs bytes, not {type(value).__name__}')
        return self.header.write({'length': len(data)}) + data
