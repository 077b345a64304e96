"""Finds the texts of a program that may be paths. If in doubt, a text counts.

A string literal is no path to read if it is only printed, is only compared (unless the program opens the
value with which it is compared), names a file that is only overwritten, as by `PrintWriter` or as the target
of `Files.copy`, or can't reach any call that opens a file. Appending and `exists()` count as reading. A
literal is followed through variables and parameters, but not through arrays, collections, returned values or
libraries.
"""

from __future__ import annotations

import re
from collections.abc import Collection, Iterable, Iterator, Mapping, Sequence, Set
from itertools import pairwise
from typing import NamedTuple

import msgspec

from cluster.source import file_api
from cluster.source.call_edges import INPUT_LINE, READ, WRITTEN, CallEdges
from cluster.source.declarations import find_identifiers
from cluster.source.folded_tokens import fold_tokens, is_text
from cluster.source.java_text import find_literals
from cluster.source.text_flow import ANYWHERE, Call, Compared, Node, TextFlow

_CONVERSION = re.compile(r"%(?:\d\$)?\d{0,3}[sdc]|\{\w{0,20}\}")
_ENDING = re.compile(r"\.\w+")
_FILE_URL = re.compile(r"""["'=:]file:(?! )""")
_GAP_TOKENS_MAX = 200
"""Distance of two literals that may belong to one computed name."""
_CURRENT_FOLDER = frozenset({"", ".", "./", "user.dir"})
_CLASS_PATH_USES = file_api.RESOURCE_READERS | {"getPackage", "getPackageName"}
_OPENERS = file_api.READERS | file_api.WRITERS | file_api.PATH_MAKERS | file_api.PATH_CLASSES


class Pattern(NamedTuple):
    """Both ends of a computed name, such as `"day" + n + ".txt"` or `"day%d.txt"`."""

    start: str
    end: str


class PathTexts(msgspec.Struct, frozen=True):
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


class _PathNodes(msgspec.Struct, frozen=True):
    """The nodes whose text may become a path. The attributes are as in `PathTexts`."""

    read: Set[Node]
    certain: Set[Node]
    written: Set[Node]


def can_open_files(sources: Collection[str]) -> bool:
    """Whether a program without jars may read or write some file. This takes far less time than its texts."""
    api_names = _OPENERS | file_api.INDIRECT_READERS | {"Files", "FileSystems"}
    for source in sources:
        if api_names & find_identifiers(source) or _FILE_URL.search(source):
            return True
    return file_api.uses_unknown_classes(sources)


def find_path_texts(
    sources: Collection[str], arguments: Sequence[str] = (), *, has_libraries: bool = False
) -> PathTexts:
    """Sort the string literals of a program, and the arguments that it gets."""
    if not has_libraries and not can_open_files(sources):
        return PathTexts()
    has_libraries = has_libraries or file_api.uses_unknown_classes(sources)
    tokens = fold_tokens(sources)
    flow = TextFlow(tokens)
    edges = CallEdges(flow, tokens, has_libraries=has_libraries)
    is_opaque = has_libraries or _opens_indirectly(tokens)
    nodes = _find_path_nodes(flow, edges.paths, is_opaque=is_opaque)
    literals = _index_literals(tokens, excluded=edges.absolute)

    read_texts = _list_texts(nodes.read, literals, arguments)
    read_positions = [position for position in literals if position in nodes.read]
    patterns = list(_find_patterns(tokens, read_positions))
    mentioned: set[str] = set()
    if _may_open_input(tokens, nodes.read) or _may_list_current_folder(flow.calls, read_texts):
        mentioned.update(arguments)
        for source in sources:
            mentioned.update(find_literals(source))
        patterns += filter(_is_file_name, _find_patterns(tokens, literals.keys()))
    return PathTexts(
        read=read_texts,
        certain=frozenset(_list_texts(nodes.certain, literals, arguments)),
        written=_list_texts(nodes.written, literals, arguments),
        patterns=tuple(dict.fromkeys(patterns)),
        reads_resources=has_libraries or not _CLASS_PATH_USES.isdisjoint(tokens),
        mentioned=tuple(sorted(mentioned)),
    )


def _find_path_nodes(flow: TextFlow, paths: Sequence[Node], *, is_opaque: bool) -> _PathNodes:
    """Search the graph backwards from the calls that open files.

    Args:
        paths: the nodes at which a text becomes a `File` or a `Path`.
        is_opaque: the program may also open files without such a call.
    """
    untracked = flow.find_origins([ANYWHERE])
    written = flow.find_origins([WRITTEN])
    # A `File` or a `Path` counts as read, unless all its uses are known and one overwrites it.
    read_paths = [path for path in paths if path in untracked or path not in written]
    certain = flow.find_origins([READ, *read_paths])
    read = certain | _find_compared_texts(flow, certain)
    if is_opaque:
        read.add(ANYWHERE)
    if ANYWHERE in read:
        read |= untracked
    if ANYWHERE in written:
        written |= untracked
    return _PathNodes(read=read, certain=certain, written=written)


def _find_compared_texts(flow: TextFlow, opened: Set[Node]) -> set[Node]:
    """Return the texts that an opened variable may equal: after `name.equals("a.txt")`, it is that file."""
    variables = {node for node in opened if isinstance(node, str)}
    variables |= _list_opened_entries(flow.calls)
    return flow.find_origins(Compared(variable) for variable in variables if variable)


def _index_literals(tokens: Sequence[str], excluded: Set[int]) -> dict[int, str]:
    """Return the contents of the string literals, by their positions."""
    literals = {}
    for position, token in enumerate(tokens):
        if is_text(token) and position not in excluded:
            literals[position] = token.strip('"')
    return literals


def _list_texts(nodes: Set[Node], literals: Mapping[int, str], arguments: Sequence[str]) -> tuple[str, ...]:
    """Return the distinct texts among some nodes. The program's arguments come from `ANYWHERE`."""
    texts = list(arguments) if ANYWHERE in nodes else []
    texts += [text for position, text in literals.items() if position in nodes]
    return tuple(dict.fromkeys(texts))


def _may_open_input(tokens: Sequence[str], read: Set[Node]) -> bool:
    """Whether a path to read may be a line that the program has read, or anything that its user types."""
    if ANYWHERE not in read:
        return INPUT_LINE in read
    has_stdin = ("System", ".", "in") in _list_triples(tokens)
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
    return {call.arguments[0].variable for call in readers if call.arguments}


def _opens_indirectly(tokens: Sequence[str]) -> bool:
    """Whether a file may be opened without a call that shows it, as by `File::new` or a subclass."""
    for before, token, after in _list_triples(tokens):
        if token in file_api.INDIRECT_READERS:
            return True
        if is_text(token) and _FILE_URL.search(token):
            return True
        if token in _OPENERS:
            is_method_reference = "::" in (before, after)
            is_superclass = before == "extends" or (before == "." and after == "{")
            if is_method_reference or is_superclass:
                return True
    return False


def _list_triples(tokens: Sequence[str]) -> Iterator[tuple[str, str, str]]:
    return zip(tokens, tokens[1:], tokens[2:], strict=False)


def _find_patterns(tokens: Sequence[str], positions: Iterable[int]) -> Iterator[Pattern]:
    """Yield the names that the literals at these positions may form, by concatenation or as a format."""
    first_text = ""  # of the current concatenation
    for previous, position in pairwise([0, *positions]):
        text = tokens[position].strip('"')
        if _are_concatenated(tokens, previous, position):
            previous_text = tokens[previous].strip('"')
            yield Pattern(first_text, text)
            yield Pattern(previous_text, text)
        else:
            first_text = text
            if _ENDING.fullmatch(text):
                yield Pattern("", text)
        fixed_parts = _CONVERSION.split(text)
        if len(fixed_parts) > 1:
            yield Pattern(start=fixed_parts[0], end=fixed_parts[-1])


def _are_concatenated(tokens: Sequence[str], left: int, right: int) -> bool:
    """Whether the literals at two positions are operands of one chain of `+`."""
    if right - left > _GAP_TOKENS_MAX:
        return False
    gap = tokens[left + 1 : right]
    if not gap or ";" in gap or "," in gap:
        return False
    return gap[0] == "+" and gap[-1] == "+"
