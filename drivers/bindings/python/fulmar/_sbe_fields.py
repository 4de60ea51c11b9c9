"""The fields of fixed length in an SBE message. One call of `struct` handles all those of a block."""
from __future__ import annotations

import functools
import math
import operator
import struct
from collections.abc import Callable, Iterable, Mapping, Sequence
from typing import Any, Final, NamedTuple, TypeAlias

from ._sbe_code import Code, dict_of

Layout: TypeAlias = dict[str, Any]
"""A part of the JSON of fulmar_schema_layout()."""

_CODES: Final = {'char': 'B', 'int8': 'b', 'int16': 'h', 'int32': 'i', 'int64': 'q',
                 'uint8': 'B', 'uint16': 'H', 'uint32': 'I', 'uint64': 'Q', 'float': 'f', 'double': 'd'}


class Format(NamedTuple):
    byte_order: str
    version: int


class Fields:
    """The fields of a block, a composite or a header, as one version has them."""

    def __init__(self, layouts: list[Layout], path: str, form: Format, size: int, start: int = 0) -> None:
        self.path = path
        self.size = size
        self.byte_order = form.byte_order
        self.fields = [_make_field(layout, f'{path}.{layout["name"]}', form) for layout in layouts]
        self.names: list[str] = [layout['name'] for layout in layouts]
        self.known = dict.fromkeys(self.names).keys()
        self.ends: list[tuple[str, int]] = []
        self.end = 0
        codes = form.byte_order
        for layout, field in zip(layouts, self.fields):
            if field.code != _Field.code:
                codes += f'{layout["offset"] - start - self.end}x'
                self.end = layout['offset'] - start + layout['size']
                self.ends.append((field.path, self.end))
            codes += field.code
        self._pack = struct.Struct(f'{codes}{size - self.end}x').pack
        self._writers = [(at, field.write) for at, field in enumerate(self.fields) if not field.writes_as_is]

    def expressions(self, code: Code) -> dict[str, str]:
        """Returns the code for each field's value. It is valid after code.unpack()."""
        return {name: field.expression(code) for name, field in zip(self.names, self.fields)}

    @functools.cached_property
    def read_front(self) -> Callable[[bytes], dict[str, Any]]:
        """Reads the fields from the start of data that is long enough."""
        code = Code('data, at=0', self.byte_order)
        fields = self.expressions(code)
        code.unpack()
        code.add(f'return {dict_of(fields)}')
        return code.compile()

    def write(self, fields: Any) -> bytes:
        if type(fields) is not dict and not isinstance(fields, Mapping):
            raise TypeError(f'{self.path} needs a dict, not {type(fields).__name__}')
        if not fields.keys() <= self.known:
            unknown = next(name for name in fields if name not in self.known)
            raise ValueError(f'{self.path} has no field {unknown!r}: it has {", ".join(self.known) or "none"}')
        values = [*map(fields.get, self.names)]
        for at, write in self._writers:
            values[at] = write(values[at])
        try:
            return self._pack(*values)
        except (struct.error, OverflowError):
            pass
        # `struct` does not say which value it has refused.
        return self._pack(*(field.write(fields.get(name)) for name, field in zip(self.names, self.fields)))

    def write_null(self) -> bytes:
        return self._pack(*(field.write_null() for field in self.fields))


class Text:
    """Converts between str and the bytes of a field's character encoding."""

    def __init__(self, layout: Layout, path: str) -> None:
        self.path = path
        self.encoding: str = layout.get('character_encoding', 'UTF-8')
        try:
            self.is_wide = len('\0'.encode(self.encoding)) > 1
        except LookupError:
            raise ValueError(f'{path} has the characterEncoding {self.encoding!r}, which Python lacks') from None

    def decode(self, data: bytes) -> str:
        try:
            return data.decode(self.encoding)
        except UnicodeError as error:
            raise ValueError(f'{self.path} is not {self.encoding}: {error}') from None

    def encode(self, text: Any) -> bytes:
        if not isinstance(text, str):
            raise TypeError(f'{self.path} needs a str, not {type(text).__name__}')
        try:
            return text.encode(self.encoding)
        except UnicodeError as error:
            raise ValueError(f'{self.path} is not {self.encoding}: {error}') from None


class _Field:
    """Converts between a field's value and its one item in a `struct`."""

    code = '0s'  # It takes no bytes.
    reads_as_is = False
    writes_as_is = False

    def __init__(self, layout: Layout, path: str) -> None:
        self.path = path
        self.is_optional: bool = layout.get('optional', False)
        self.offset: int = layout.get('offset', 0)

    def expression(self, code: Code) -> str:
        item = code.item(self.offset, self.code)
        return item if self.reads_as_is else f'{code.name_of(self.read)}({item})'

    def read(self, item: Any) -> Any:
        raise NotImplementedError

    def write(self, value: Any) -> Any:
        if value is not None:
            return self.write_value(value)
        if not self.is_optional:
            raise ValueError(f'{self.path} needs a value, since it is not optional')
        return self.write_null()

    def write_value(self, value: Any) -> Any:
        raise NotImplementedError

    def write_null(self) -> Any:
        return b''


class _Constant(_Field):
    """Also a field that the version does not have, whose constant is None."""

    def __init__(self, path: str, value: Any, refusal: str) -> None:
        super().__init__({'optional': True}, path)
        self.value = value
        self.refusal = refusal

    def expression(self, code: Code) -> str:
        return code.name_of(self.value)

    def write_value(self, value: Any) -> bytes:
        if value != self.value:
            raise ValueError(f'{self.path} {self.refusal}: leave it out')
        return b''


class _Integer(_Field):
    def __init__(self, layout: Layout, path: str) -> None:
        super().__init__(layout, path)
        self.code = _CODES[layout['primitive']]
        count = 256 ** struct.calcsize('<' + self.code)
        self.min: int = -count // 2 if self.code.islower() else 0
        self.max: int = self.min + count - 1
        self.null: int = layout['null']
        self.reads_as_is = self.writes_as_is = not self.is_optional

    def read(self, item: int) -> Any:
        return None if self.is_optional and item == self.null else item

    def write_value(self, value: Any) -> int:
        try:
            number = operator.index(value)
        except TypeError:
            raise TypeError(f'{self.path} needs an int, not {type(value).__name__}') from None
        if not self.min <= number <= self.max:
            raise ValueError(f'{self.path} is {number}, but must be {self.min} to {self.max}')
        return number

    def write_null(self) -> int:
        return self.null


class _Float(_Field):
    def __init__(self, layout: Layout, path: str) -> None:
        super().__init__(layout, path)
        self.code = _CODES[layout['primitive']]
        self.item = struct.Struct('<' + self.code)
        self.null = self.rounded(float(layout['null']))
        self.reads_as_is = not self.is_optional

    def rounded(self, value: Any) -> float:
        """Returns the number that a receiver gets. All NaNs become one, since processors differ in their bits."""
        number: float = self.item.unpack(self.item.pack(value))[0]
        return math.nan if math.isnan(number) else number

    def read(self, item: float) -> float | None:
        is_null = item == self.null or (math.isnan(item) and math.isnan(self.null))
        return None if self.is_optional and is_null else item

    def write_value(self, value: Any) -> float:
        try:
            return self.rounded(value)
        except (struct.error, OverflowError):
            if isinstance(value, (int, float)):
                raise ValueError(f'{self.path} is too large for a float of {self.item.size} bytes') from None
            raise TypeError(f'{self.path} needs a float, not {type(value).__name__}') from None

    def write_null(self) -> float:
        return self.null


class _Enum(_Integer):
    def __init__(self, layout: Layout, path: str) -> None:
        super().__init__(layout, path)
        self.reads_as_is = self.writes_as_is = False
        self.numbers: dict[str, int] = layout['values']
        self.names: dict[int, str | None] = {number: name for name, number in self.numbers.items()}
        if self.is_optional:
            self.names[self.null] = None

    def expression(self, code: Code) -> str:
        item = code.item(self.offset, self.code)
        return f'{code.name_of(self.names.get)}({item}, {item})'

    def read(self, item: int) -> str | int | None:
        return self.names.get(item, item)

    def write_value(self, value: Any) -> int:
        if not isinstance(value, str):
            return super().write_value(value)
        if value not in self.numbers:
            raise ValueError(f'{self.path} has no value {value!r}: it has {", ".join(self.numbers)}')
        return self.numbers[value]


class _Set(_Integer):
    """Its value is a list, because the order of a Python set differs between replicas."""

    def __init__(self, layout: Layout, path: str) -> None:
        super().__init__({**layout, 'null': 0}, path)
        self.reads_as_is = self.writes_as_is = False
        bits: dict[str, int] = layout['choices']
        unnamed = [bit for bit in range(8 * layout['size']) if bit not in bits.values()]
        self.names = ', '.join(bits)
        self.listed: list[tuple[str | int, int]] = [(name, 1 << bit) for name, bit in bits.items()]
        self.listed += [(bit, 1 << bit) for bit in unnamed]
        self.masks = dict(self.listed) | {bit: 1 << bit for bit in bits.values()}

    def expression(self, code: Code) -> str:
        return f'[*{code.name_of(functools.lru_cache(self.read))}({code.item(self.offset, self.code)})]'

    def read(self, item: int) -> list[str | int]:
        return [choice for choice, mask in self.listed if item & mask]

    def write_value(self, value: Any) -> int:
        if isinstance(value, (str, bytes, Mapping)) or not isinstance(value, Iterable):
            raise TypeError(f'{self.path} needs a list of names, not {type(value).__name__}')
        item = 0
        for choice in value:
            if not isinstance(choice, (str, int)) or choice not in self.masks:
                raise ValueError(f'{self.path} has no choice {choice!r}: it has {self.names}')
            item |= self.masks[choice]
        return item


class _Characters(_Field):
    """Text that ends at the first zero, or with the field."""

    def __init__(self, layout: Layout, path: str) -> None:
        super().__init__(layout, path)
        self.size: int = layout['size']
        self.code = f'{self.size}s'
        self.null: int = layout['null']
        self.text = Text(layout, path)

    def expression(self, code: Code) -> str:
        item, decode = code.item(self.offset, self.code), code.name_of(self.text.decode)
        text = rf"{decode}({item}).partition('\0')[0]" if self.text.is_wide else rf"{decode}({item}.partition(b'\0')[0])"
        return f'(None if {item}[0] == {self.null!r} else {text})' if self.is_optional else text

    def write_value(self, value: Any) -> bytes:
        item = self.text.encode(value)
        if len(item) > self.size:
            raise ValueError(f'{self.path} has {len(item)} bytes, but room for {self.size}')
        if '\0' in value:
            raise ValueError(f'{self.path} has a zero character, at which a receiver would end it')
        return item

    def write_null(self) -> bytes:
        return bytes([self.null]) * self.size


class _Array(_Field):
    def __init__(self, layout: Layout, path: str, form: Format, element: _Field) -> None:
        super().__init__(layout, path)
        self.code = f'{layout["size"]}s'
        self.length: int = layout['length']
        self.element = element
        self.items = struct.Struct(f'{form.byte_order}{self.length}{element.code}')

    def read(self, item: bytes) -> list[Any]:
        numbers = self.items.unpack(item)
        return [*numbers] if self.element.reads_as_is else [*map(self.element.read, numbers)]

    def write_value(self, value: Any) -> bytes:
        if isinstance(value, str) or not isinstance(value, Sequence):
            raise TypeError(f'{self.path} needs a list of numbers, not {type(value).__name__}')
        if len(value) != self.length:
            raise ValueError(f'{self.path} has {len(value)} numbers, but needs {self.length}')
        return self.items.pack(*map(self.element.write, value))

    def write_null(self) -> bytes:
        return self.items.pack(*[self.element.write_null()] * self.length)


class _Composite(_Field):
    def __init__(self, layout: Layout, path: str, form: Format) -> None:
        super().__init__(layout, path)
        self.code = f'{layout["size"]}s'
        self.members = Fields(layout['members'], path, form, layout['size'], layout['offset'])

    def expression(self, code: Code) -> str:
        return dict_of(self.members.expressions(code))

    def write(self, value: Any) -> bytes:
        if value is None and self.is_optional:
            return self.write_null()
        return self.members.write({} if value is None else value)

    def write_null(self) -> bytes:
        return self.members.write_null()


def _make_constant(layout: Layout, path: str) -> _Constant:
    value = layout['constant']
    if 'values' in layout:
        value = _Enum(layout, path).read(value)
    elif layout['primitive'] == 'char' and isinstance(value, int):
        value = chr(value)
    elif layout['primitive'] in ('float', 'double'):
        value = float(value)
    return _Constant(path, value, f'is the constant {value!r}')


def _make_field(layout: Layout, path: str, form: Format) -> _Field:
    if layout.get('since_version', 0) > form.version:
        return _Constant(path, None, f'is not in version {form.version}')
    if 'members' in layout:
        return _Composite(layout, path, form)
    if 'constant' in layout:
        return _make_constant(layout, path)
    if 'values' in layout:
        return _Enum(layout, path)
    if 'choices' in layout:
        return _Set(layout, path)
    if layout['primitive'] == 'char':
        return _Characters(layout, path)
    number = _Float(layout, path) if layout['primitive'] in ('float', 'double') else _Integer(layout, path)
    return number if layout['length'] == 1 else _Array(layout, path, form, number)
