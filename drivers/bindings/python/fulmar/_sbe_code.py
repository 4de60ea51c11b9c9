"""Writes the Python functions that decode a schema's messages. One call of `struct` reads a whole block."""
import struct
from collections.abc import Callable
from typing import Any


class Code:
    """The source of one function. All that comes from a schema enters it as an object, a number or a repr()."""

    def __init__(self, parameters: str, byte_order: str) -> None:
        self._byte_order = byte_order
        self._lines = [f'def read({parameters}):']
        self._objects: dict[str, Any] = {}
        self._items: list[tuple[int, str, str]] = []
        self._variables = 0
        self.indent = ' '

    def add(self, *lines: str) -> None:
        self._lines += [self.indent + line for line in lines]

    def name_of(self, value: Any) -> str:
        name = f'object{len(self._objects)}'
        self._objects[name] = value
        return name

    def variable(self) -> str:
        self._variables += 1
        return f'value{self._variables}'

    def item(self, offset: int, code: str) -> str:
        """Returns the variable into which the next unpack() reads the item at that offset."""
        self._items.append((offset, code, self.variable()))
        return self._items[-1][2]

    def unpack(self) -> None:
        """Adds a line that reads the items from `data`, where their block begins at `at`."""
        codes = self._byte_order
        for offset, code, _ in self._items:
            codes += f'{offset - struct.calcsize(codes)}x{code}'
        if self._items:
            variables = ''.join(f'{variable}, ' for _, _, variable in self._items)
            self.add(f'{variables}= {self.name_of(struct.Struct(codes).unpack_from)}(data, at)')
        self._items = []

    def compile(self) -> Callable[..., Any]:
        exec('\n'.join(self._lines), self._objects)
        function: Callable[..., Any] = self._objects['read']
        return function


def dict_of(expressions: dict[str, str]) -> str:
    return '{' + ', '.join(f'{name!r}: {expression}' for name, expression in expressions.items()) + '}'
