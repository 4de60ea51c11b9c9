"""A hash that is the same in every process and language."""
import datetime
import decimal
import enum
import functools
import uuid

from ._native import hash_entry

_Field = (int | float | str | bytes | bytearray | memoryview | decimal.Decimal | datetime.date | datetime.time |
          datetime.timedelta | uuid.UUID | enum.Enum)
_EPOCH = datetime.datetime(1970, 1, 1)


class RunningHash:
    """A hash of a collection, for Application.state_hash() and running_hash().

        entries.remove(account, balance)
        entries.add(account, balance + amount)

    The value depends only on which entries it has, and not on their order. An entry may occur several times. Begin the
    entries of different tables with different numbers, and give an entry its rank if that counts. Unlike hash(), the value
    is the same in every process. It is also the same in C, C++ and Java, with fields that count like this:

        str                  its UTF-8
        float                its bits
        Decimal              its coefficient without trailing zeros, and its exponent; so 1.50 equals 1.5
        date                 the days since 1970
        datetime, timedelta  the seconds (since 1970, and in UTC if it has a zone), and the nanoseconds
        time without a zone  the nanoseconds since midnight
        UUID                 its 16 bytes
        Enum                 its place in its class, from 0; but a Flag, an IntEnum or a StrEnum counts as its value
    """

    __slots__ = ('_sum',)

    def __init__(self) -> None:
        self._sum = 0

    def add(self, *fields: _Field) -> None:
        """Adds the entry that has these fields."""
        try:
            self._sum += hash_entry(*fields)
        except TypeError:
            self._sum += _hash_by_parts(fields)

    def remove(self, *fields: _Field) -> None:
        """Removes an entry. The fields must have the values with which it was added."""
        try:
            self._sum -= hash_entry(*fields)
        except TypeError:
            self._sum -= _hash_by_parts(fields)

    @property
    def value(self) -> int:
        """An unsigned number of 64 bits. It is 0 without entries."""
        return self._sum % 2**64


def _hash_by_parts(fields: tuple[_Field, ...]) -> int:
    try:
        return hash_entry(*[part for field in fields for part in _parts_of(field)])
    except TypeError as error:
        raise error from None  # The first attempt may have blamed a sound field.


def _parts_of(field: _Field) -> tuple[object, ...]:
    match field:
        case int() | float() | str() | bytes():
            pass
        case enum.Flag():
            return field.value,
        case enum.Enum():
            return _place_of(field),
        case decimal.Decimal():
            return _parts_of_decimal(field)
        case datetime.datetime():
            return _parts_of(field.replace(tzinfo=None) - _EPOCH - (field.utcoffset() or datetime.timedelta()))
        case datetime.date():
            return field.toordinal() - _EPOCH.toordinal(),
        case datetime.time(tzinfo=None):
            return ((field.hour * 60 + field.minute) * 60 + field.second) * 10**9 + field.microsecond * 1000,
        case datetime.time():
            raise TypeError('a time with a zone cannot be hashed: give a datetime, or the time and the zone one by one')
        case datetime.timedelta():
            return field.days * 86_400 + field.seconds, field.microseconds * 1000
        case uuid.UUID():
            return field.bytes,
    return field,


@functools.lru_cache(maxsize=None, typed=True)  # Members of two classes can be equal.
def _place_of(member: enum.Enum) -> int:
    return [each.name for each in type(member)].index(member.name)


def _parts_of_decimal(number: decimal.Decimal) -> tuple[int, int] | tuple[str]:
    """It uses no arithmetic of decimals, which would round by the thread's context."""
    sign, digits, exponent = number.as_tuple()
    if not isinstance(exponent, int):  # NaN or an infinity
        return str(number),
    kept = len(bytes(digits).rstrip(b'\0'))
    return (int(decimal.Decimal((sign, digits[:kept], 0))), exponent + len(digits) - kept) if kept else (0, 0)
