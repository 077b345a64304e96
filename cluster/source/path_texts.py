"""Finds the texts of a program that may be paths. If in doubt, a text counts."""

from __future__ import annotations

import re
from collections.abc import Collection, Iterator, Sequence, Set
from itertools import pairwise
from typing import NamedTuple

import attrs

from cluster.source import file_api
from cluster.source.declarations import find_identifiers
from cluster.source.folded_tokens import fold_tokens, is_text
from cluster.source.java_text import find_literals
from cluster.source.text_flow import ANYWHERE, Call, Compared, Expression, Node, TextFlow

_READ: Node = object()
_WRITTEN: Node = object()
_INPUT_LINE: Node = object()

_CONVERSION = re.compile(r"%(?:\d\$)?\d{0,3}[sdc]|\{\w{0,20}\}")
_ENDING = re.compile(r"\.\w+")
_FILE_URL = re.compile(r"""["'=:]file:(?! )""")
_GAP_TOKENS_MAX = 200
_CONSOLES = frozenset({"out", "err", "IO", "StdOut", "JOptionPane"})
_CURRENT_FOLDER = frozenset({"", ".", "./", "user.dir"})
_CLASS_PATH_USES = file_api.RESOURCE_READERS | {"getPackage", "getPackageName"}
_OPENERS = file_api.READERS | file_api.WRITERS | file_api.PATH_MAKERS | file_api.PATH_CLASSES


class Pattern(NamedTuple):
    """Both ends of a computed name, such as `"day" + n + ".txt"` or `"day%d.txt"`."""

    start: str
    end: str


@attrs.frozen
class PathTexts:
    """A program's texts, by what it may do with them.

    Attributes:
        read: those that it may use in a path to read.
        certain: those among them whose way to a file is known.
        written: those that it may use in a path to write.
        patterns: the computed names that it may read.
        reads_resources: it may read from the class path.
        mentioned: all texts, if it gets names from its input or by listing the current folder. A prompt may
            suggest one of them. They stand only for files, because many a word is the name of a folder.
    """

    read: tuple[str, ...] = ()
    certain: frozenset[str] = frozenset()
    written: tuple[str, ...] = ()
    patterns: tuple[Pattern, ...] = ()
    reads_resources: bool = False
    mentioned: tuple[str, ...] = ()


@attrs.frozen
class _Parameter:
    """The node for a parameter of the methods with this name; without `count`, for all their parameters."""

    method: str
    count: int = 0
    index: int = 0


def can_open_files(sources: Collection[str]) -> bool:
    """Whether a program without jars may read or write some file. This takes far less time than its texts."""
    names = _OPENERS | file_api.INDIRECT_READERS | {"Files", "FileSystems"}
    return any(
        not names.isdisjoint(find_identifiers(source)) or _FILE_URL.search(source) for source in sources
    ) or file_api.uses_unknown_classes(sources)


def find_path_texts(
    sources: Collection[str], arguments: Sequence[str] = (), *, has_libraries: bool = False
) -> PathTexts:
    """Sort the string literals of a program, and the arguments that it gets."""
    if not (has_libraries or can_open_files(sources)):
        return PathTexts()
    tokens = fold_tokens(sources)
    has_libraries = has_libraries or file_api.uses_unknown_classes(sources)
    is_opaque = has_libraries or _opens_indirectly(tokens)
    flow = TextFlow(tokens)
    calls = _CallEdges(flow, tokens, has_libraries=has_libraries)
    lost = flow.find_origins([ANYWHERE])
    written = flow.find_origins([_WRITTEN])
    opened = [path for path in calls.paths if path in lost or path not in written]
    certain = flow.find_origins([_READ, *opened])
    # After `name.equals("a.txt")`, opening `name` opens that file.
    variables = {node for node in certain if isinstance(node, str)} | _list_opened_entries(flow.calls)
    read = certain | flow.find_origins(map(Compared, variables - {""}))
    if is_opaque or ANYWHERE in read:
        read |= {ANYWHERE, *lost}
    if ANYWHERE in written:
        written |= lost
    literals = [at for at, token in enumerate(tokens) if is_text(token) and at not in calls.absolute]

    def list_texts(nodes: Set[Node]) -> tuple[str, ...]:
        texts = [tokens[position].strip('"') for position in literals if position in nodes]
        return tuple(dict.fromkeys([*arguments, *texts] if ANYWHERE in nodes else texts))

    read_texts = list_texts(read)
    patterns = list(_find_patterns(tokens, [at for at in literals if at in read]))
    mentioned: list[str] = []
    if _may_open_input(tokens, read) or _may_list_current_folder(flow.calls, read_texts):
        mentioned = sorted(set(arguments).union(*map(find_literals, sources)))
        patterns += filter(_is_file_name, _find_patterns(tokens, literals))
    return PathTexts(
        read=read_texts,
        certain=frozenset(list_texts(certain)),
        written=list_texts(written),
        patterns=tuple(dict.fromkeys(patterns)),
        reads_resources=has_libraries or not _CLASS_PATH_USES.isdisjoint(tokens),
        mentioned=tuple(mentioned),
    )


def _may_open_input(tokens: Sequence[str], read: Set[Node]) -> bool:
    """Whether a path to read may be a line that the program has read, or anything that its user types."""
    if ANYWHERE not in read:
        return _INPUT_LINE in read
    has_stdin = ("System", ".", "in") in zip(tokens, tokens[1:], tokens[2:], strict=False)
    return has_stdin or not file_api.INPUTS.isdisjoint(tokens)


def _may_list_current_folder(calls: Sequence[Call], read: Sequence[str]) -> bool:
    return not _CURRENT_FOLDER.isdisjoint(read) and any(call.name in file_api.LISTERS for call in calls)


def _is_file_name(pattern: Pattern) -> bool:
    """Whether a computed text has the start of a name and an ending, unlike a sentence."""
    return bool(pattern.start.strip("./") and _ENDING.search(pattern.end))


def _list_opened_entries(calls: Sequence[Call]) -> set[str]:
    """Return the variables that are opened, and may come from the listing of a folder instead of a text."""
    if not any(call.name in file_api.LISTERS for call in calls):
        return set()
    readers = (call for call in calls if call.name == "Scanner" or call.qualifier in {"Files", "ImageIO"})
    return {argument.variable for call in readers for argument in call.arguments[:1]}


def _opens_indirectly(tokens: Sequence[str]) -> bool:
    """Whether a file may be opened without a call that shows it, as by `File::new` or a subclass."""
    return any(
        token in file_api.INDIRECT_READERS
        or (is_text(token) and _FILE_URL.search(token) is not None)
        or (token in _OPENERS and (before in {"extends", "::"} or (before, after) == (".", "{")))
        or (token in _OPENERS and after == "::")
        for before, token, after in zip(tokens, tokens[1:], tokens[2:], strict=False)
    )


def _find_patterns(tokens: Sequence[str], literals: Sequence[int]) -> Iterator[Pattern]:
    start = ""
    for previous, position in pairwise([0, *literals]):
        text = tokens[position].strip('"')
        gap = tokens[previous + 1 : position] if position - previous <= _GAP_TOKENS_MAX else ()
        if gap and gap[0] == gap[-1] == "+" and ";" not in gap and "," not in gap:
            yield Pattern(start, text)
            yield Pattern(tokens[previous].strip('"'), text)
        else:
            start = text
            if _ENDING.fullmatch(text):
                yield Pattern("", text)
        if len(parts := _CONVERSION.split(text)) > 1:
            yield Pattern(parts[0], parts[-1])


class _CallEdges:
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
        self._names = {method.name for method in flow.methods}
        self._signatures = {(method.name, len(method.parameters)) for method in flow.methods}
        self._callbacks = {method.name for method in flow.methods if method.is_callback}
        self._callbacks |= {name for before, name in pairwise(tokens) if before == "::"}
        for method in flow.methods:
            for index, name in enumerate(method.parameters):
                flow.connect(_Parameter(method.name, len(method.parameters), index), name)
                flow.connect(_Parameter(method.name), name)
        for name in self._callbacks:
            flow.connect(ANYWHERE, _Parameter(name))
        for call in flow.calls:
            self._add(call)

    def _add(self, call: Call) -> None:
        if call.name in file_api.PRINTERS:
            self._flow.connect(_INPUT_LINE, call.result)
        is_console = call.qualifier in _CONSOLES and call.name in {"format", *file_api.PRINTERS}
        if is_console and (call.name not in self._names or call.name.startswith("print")):
            return
        if call.name in self._names:
            self._add_own(call)
            if not call.qualifier and call.name not in self._callbacks:
                return
        elif call.name in {"File", *file_api.STREAMS} or call.qualifier in file_api.PATH_CLASSES:
            first, second = self._tokens[call.starts[0] : call.starts[0] + 2]
            if first.startswith('"/') and second != ".":
                self.absolute.add(call.starts[0])
        if not self._add_file_call(call):
            self._add_other(call)

    def _add_own(self, call: Call) -> None:
        count = len(call.arguments)
        is_exact = (call.name, count) in self._signatures
        for index, argument in enumerate(call.arguments):
            self._send([argument], _Parameter(call.name, count, index) if is_exact else _Parameter(call.name))
        self._flow.connect(ANYWHERE, call.result)

    def _add_file_call(self, call: Call) -> bool:
        """Add a call that takes a path; return False for any other."""
        if overwritten := file_api.find_overwritten(call, self._tokens):
            self._send([overwritten], _WRITTEN)
            if call.name in {"copy", "move"}:
                self._send(call.arguments[:1], ANYWHERE)
            if call.qualifier == "Files" and not call.name.startswith("new"):
                self._send([overwritten], call.result)
        elif file_api.makes_path(call):
            self._send(_list_operands(call), call.result)
            self.paths.append(call.result)
        elif call.name in file_api.READERS and call.arguments:
            self._send(call.arguments[:1] if call.name in file_api.STREAMS else call.arguments, _READ)
        else:
            return False
        return True

    def _add_other(self, call: Call) -> None:
        is_printing = call.name in file_api.PRINTERS and not call.qualifier[:1].isupper()
        if call.name == "println" or (is_printing and not self._has_libraries):
            return
        if call.name in file_api.COMPARISONS and not call.qualifier.startswith("File"):
            for first, second in pairwise([call.receiver, *call.arguments]):
                self._send([first], Compared(second.variable))
                self._send([second], Compared(first.variable))
        elif call.name in file_api.CONVERTERS or call.qualifier == "String":
            self._send(_list_operands(call), call.result)
        elif call.name in file_api.ACCESSORS:
            self._send([*_list_operands(call), Expression(ANYWHERE)], call.result)
        else:
            self._send([call.receiver, *call.arguments], ANYWHERE)
            self._flow.connect(ANYWHERE, call.result)

    def _send(self, values: Sequence[Expression], target: Node) -> None:
        for value in values:
            self._flow.connect(value.node, target)


def _list_operands(call: Call) -> Sequence[Expression]:
    """Return a call's arguments, and its receiver unless that is a class or a package."""
    is_static = call.name[0].isupper() or call.qualifier in {"String", *file_api.PATH_CLASSES}
    return call.arguments if is_static else [call.receiver, *call.arguments]
