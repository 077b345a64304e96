"""Completes a `TextFlow` with the edges of calls, by the meanings that `file_api` gives their names."""

from __future__ import annotations

from collections.abc import Sequence
from itertools import pairwise

import msgspec

from cluster.source import file_api
from cluster.source.text_flow import ANYWHERE, Call, Compared, Expression, Node, TextFlow

READ: Node = object()
"""Receives the paths that calls read."""
WRITTEN: Node = object()
"""Receives the paths that calls overwrite."""
INPUT_LINE: Node = object()
"""The origin of the lines that the program reads."""

_CONSOLES = frozenset({"out", "err", "IO", "StdOut", "JOptionPane"})


class _Parameter(msgspec.Struct, frozen=True):
    """The node for a parameter of the methods with this name; without `count`, for all their parameters."""

    method: str
    count: int = 0
    index: int = 0


class CallEdges:
    """Adds the edges of a program's calls to its graph.

    Attributes:
        paths: the nodes at which a text becomes a `File` or a `Path`.
        absolute: the positions of literals that begin an absolute path.
    """

    def __init__(self, flow: TextFlow, tokens: Sequence[str], *, has_libraries: bool) -> None:
        self.paths: list[Node] = []
        self.absolute: set[int] = set()
        self._flow = flow
        self._tokens = tokens
        self._has_libraries = has_libraries
        self._own_names = {method.name for method in flow.methods}
        self._signatures = {(method.name, len(method.parameters)) for method in flow.methods}
        self._callbacks = {method.name for method in flow.methods if method.is_callback}
        self._callbacks |= {name for before, name in pairwise(tokens) if before == "::"}
        self._connect_parameters()
        for call in flow.calls:
            self._add(call)

    def _connect_parameters(self) -> None:
        for method in self._flow.methods:
            for index, name in enumerate(method.parameters):
                self._flow.connect(_Parameter(method.name, len(method.parameters), index), name)
                self._flow.connect(_Parameter(method.name), name)
        for callback in self._callbacks:
            self._flow.connect(ANYWHERE, _Parameter(callback))

    def _add(self, call: Call) -> None:
        if call.name in file_api.PRINTERS:
            self._flow.connect(INPUT_LINE, call.result)
        if self._prints_to_console(call):
            may_be_own_class = call.qualifier[0].isupper()
            if may_be_own_class and call.name in self._own_names:
                self._add_own_call(call)
            return
        if call.name in self._own_names:
            self._add_own_call(call)
            may_be_library_call = bool(call.qualifier) or call.name in self._callbacks
            if not may_be_library_call:
                return
        elif self._has_absolute_path(call):
            self.absolute.add(call.starts[0])
        self._add_library_call(call)

    def _prints_to_console(self, call: Call) -> bool:
        if call.qualifier not in _CONSOLES:
            return False
        # The program may have a class `IO` of its own, whose `write` takes a path.
        if call.name in self._own_names and not call.name.startswith("print"):
            return False
        return call.name == "format" or call.name in file_api.PRINTERS

    def _has_absolute_path(self, call: Call) -> bool:
        """Whether the first argument is a path that begins with a literal `/`, which no method removes."""
        is_file_constructor = call.name == "File" or call.name in file_api.STREAMS
        if not is_file_constructor and call.qualifier not in file_api.PATH_CLASSES:
            return False
        start = call.starts[0]
        return self._tokens[start].startswith('"/') and self._tokens[start + 1] != "."

    def _add_own_call(self, call: Call) -> None:
        count = len(call.arguments)
        if (call.name, count) in self._signatures:
            for index, argument in enumerate(call.arguments):
                self._flow.connect(argument.node, _Parameter(call.name, count, index))
        else:  # as with varargs, any parameter may get any argument
            self._send(call.arguments, _Parameter(call.name))
        self._flow.connect(ANYWHERE, call.result)

    def _add_library_call(self, call: Call) -> None:
        if overwritten := file_api.find_overwritten(call, self._tokens):
            self._add_write(call, overwritten)
        elif file_api.makes_path(call):
            self._send(_list_operands(call), call.result)
            self.paths.append(call.result)
        elif call.name in file_api.STREAMS and call.arguments:
            path, *_options = call.arguments
            self._flow.connect(path.node, READ)
        elif call.name in file_api.READERS and call.arguments:
            self._send(call.arguments, READ)
        elif not self._only_prints(call):
            self._add_call_without_path(call)

    def _add_write(self, call: Call, overwritten: Expression) -> None:
        self._flow.connect(overwritten.node, WRITTEN)
        if call.name in {"copy", "move"}:
            original = call.arguments[0]
            self._flow.connect(original.node, ANYWHERE)
        returns_path = call.qualifier == "Files" and not call.name.startswith("new")
        if returns_path:
            self._flow.connect(overwritten.node, call.result)

    def _only_prints(self, call: Call) -> bool:
        """Whether a call's arguments end as output. A static or a library's `write` may take a path."""
        if call.name == "println":
            return True
        is_static = call.qualifier[:1].isupper()
        return call.name in file_api.PRINTERS and not is_static and not self._has_libraries

    def _add_call_without_path(self, call: Call) -> None:
        if call.name in file_api.COMPARISONS and not call.qualifier.startswith("File"):
            for left, right in pairwise([call.receiver, *call.arguments]):
                self._flow.connect(left.node, Compared(right.variable))
                self._flow.connect(right.node, Compared(left.variable))
        elif call.name in file_api.CONVERTERS or call.qualifier == "String":
            self._send(_list_operands(call), call.result)
        elif call.name in file_api.ACCESSORS:
            self._send(_list_operands(call), call.result)
            self._flow.connect(ANYWHERE, call.result)
        else:  # an unknown method may keep its operands, and return any text
            self._send([call.receiver, *call.arguments], ANYWHERE)
            self._flow.connect(ANYWHERE, call.result)

    def _send(self, values: Sequence[Expression], target: Node) -> None:
        for value in values:
            self._flow.connect(value.node, target)


def _list_operands(call: Call) -> Sequence[Expression]:
    """Return a call's arguments, and its receiver unless that is a class or a package."""
    is_static = call.name[0].isupper() or call.qualifier in {"String", *file_api.PATH_CLASSES}
    return call.arguments if is_static else [call.receiver, *call.arguments]
