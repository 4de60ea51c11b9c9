"""A hash that is the same in every process and language."""
from ._native import hash_entry

_Field = int | float | str | bytes | bytearray | memoryview


class RunningHash:
    """A hash of a collection, for Application.state_hash() and running_hash().

        entries.remove(account, balance)
        entries.add(account, balance + amount)

    The value depends only on which entries it has, and not on their order. An entry may occur several times. Begin the
    entries of different tables with different numbers, and give an entry its rank if that counts. Unlike hash(), the value
    is the same in every process. It is also the same in C, C++ and Java. A str counts as its UTF-8, and a float as its bits.
    """

    __slots__ = ('_sum',)

    def __init__(self) -> None:
        self._sum = 0

    def add(self, *fields: _Field) -> None:
        """Adds the entry that has these fields."""
        self._sum += hash_entry(*fields)

    def remove(self, *fields: _Field) -> None:
        """Removes an entry. The fields must have the values with which it was added."""
        self._sum -= hash_entry(*fields)

    @property
    def value(self) -> int:
        """An unsigned number of 64 bits. It is 0 without entries."""
        return self._sum % 2**64
