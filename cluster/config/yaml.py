"""Read YAML into plain values, for the files that people write."""

from __future__ import annotations

import re
import unicodedata
from collections.abc import Callable, Collection, Iterator
from itertools import chain
from typing import Any, NamedTuple

import yaml

from cluster.errors import ConfigError

DEPTH_MAX = 50
"""Levels of nested brackets that are allowed; PyYAML takes seconds for thousands of them."""

ALIASED_VALUES_MAX = 200_000
"""Keys and values that all aliases of a document stand for, those in merge keys included."""

ALIASED_CHARACTERS_MAX = 32_000_000
"""Characters of these keys and values."""

_MERGE_TAG = "tag:yaml.org,2002:merge"
_SET_TAG = "tag:yaml.org,2002:set"
_CITED_MAX = 60

_INVISIBLE = r"[\u00a0\u00ad\u1680\u2000-\u200f\u202f\u205f\u2060\u3000\ufeff]"
_INVISIBLE_IN_SYNTAX = re.compile(
    rf"(?:-|[\w.-]+:|[\w.-]+(?={_INVISIBLE}+:))?"
    rf"(?P<character>{_INVISIBLE})"
)
"""Such a character where an author means white space: as indentation, after a dash, or beside a key's colon.
Inside a text it is a character like any other, as in French `Attention : …`."""

_SPECIAL_SPACES = "\u00a0\u2007\u200b\u202f\u2060\u3000\ufeff"
"""Around a value without quotes, these are dropped like spaces: otherwise `10` would become a text."""

_NUMBER_BITS_MAX = 14_284
"""A longer number stays a text, because Python refuses to print more than 4,300 digits, even in a message."""


class _Loader(yaml.SafeLoader):
    """Loads plain values only, bounds aliases, and refuses text that can't be encoded again."""

    def __init__(self, text: str) -> None:
        super().__init__(text)
        self._sizes: dict[yaml.Node, tuple[int, int]] = {}
        self._aliased_values = self._aliased_characters = 0

    def compose_node(self, parent: Any, index: Any) -> Any:
        """Return the next node, and count what it expands to: each line of aliases can double a document."""
        event = self.peek_event()  # type: ignore[no-untyped-call]
        node: Any = super().compose_node(parent, index)
        if isinstance(event, yaml.AliasEvent):
            line = event.start_mark.line + 1  # type: ignore[union-attr]
            if node not in self._sizes:
                raise ConfigError(f"the alias in line {line} is part of its own value")
            values, characters = self._sizes[node]
            self._aliased_values += values
            self._aliased_characters += characters
            if self._aliased_values > ALIASED_VALUES_MAX or self._aliased_characters > ALIASED_CHARACTERS_MAX:
                raise ConfigError(
                    f"the aliases up to line {line} expand to more than {ALIASED_VALUES_MAX} values or "
                    f"{ALIASED_CHARACTERS_MAX} characters: use fewer aliases inside anchored values"
                )
        elif isinstance(node, yaml.ScalarNode):
            self._sizes[node] = 1, len(node.value)
        else:
            children = chain.from_iterable(node.value) if isinstance(node, yaml.MappingNode) else node.value
            sizes = [self._sizes[child] for child in children]
            self._sizes[node] = 1 + sum(size[0] for size in sizes), sum(size[1] for size in sizes)
        return node

    def fetch_flow_collection_start(self, TokenClass: Any) -> None:
        """Refuse an opening bracket that is nested too deeply."""
        if self.flow_level >= DEPTH_MAX:
            raise RecursionError
        super().fetch_flow_collection_start(TokenClass)

    def fetch_plain(self) -> None:
        """Refuse a special space or an invisible character that YAML would take for a part of a key."""
        found = _INVISIBLE_IN_SYNTAX.match(self.buffer, self.pointer) if self.allow_simple_key else None
        if found:
            raise ConfigError(f"not YAML: {_describe_invisible(found['character'], self.line)}")
        super().fetch_plain()

    def scan_plain(self) -> Any:
        """Return the token of a value without quotes."""
        token = super().scan_plain()
        token.value = token.value.strip(f" {_SPECIAL_SPACES}")
        return token

    def construct_scalar(self, node: Any) -> Any:
        """Return a scalar as text; an escaped half of a surrogate pair raises ValueError."""
        text = super().construct_scalar(node)
        text.encode()
        return text

    def construct_object(self, node: Any, deep: bool = False) -> Any:
        """Return a value. PyYAML passes on any error of Python for a bad number or date, without its line."""
        try:
            value = super().construct_object(node, deep)
        except (ConfigError, yaml.YAMLError, RecursionError):
            raise
        except Exception as error:
            raise ConfigError(
                f"not YAML: a value is malformed ({one_line(error)}) in {_cite(node.start_mark)}: "
                "put it in quotes if it is a text"
            ) from error
        return node.value if isinstance(value, int) and value.bit_length() > _NUMBER_BITS_MAX else value


def read_yaml(text: str, *, verbatim: bool = False) -> Any:
    """Return the values that a text describes; None for an empty text.

    With `verbatim`, each scalar is the text that was written, such as `1.10` or `yes`. Of a repeated key, the
    last value counts: report `find_repeated_keys` to the user.

    Raises:
        ConfigError: the text is not YAML, exceeds the limits of nesting or aliases, or has an impossible
            value, such as the date 2001-99-99.
    """
    if verbatim:
        return _read(text, lambda _loader, node: yaml.constructor.BaseConstructor().construct_document(node))
    return _read(text, None)


def read_settings(text: str) -> Any:
    """Like `read_yaml`, but refuse a repeated key, whose later value would silently replace a section."""
    values = read_yaml(text)
    if repeated := [key.problem for key in find_repeated_keys(text)]:
        raise ConfigError(*repeated)
    return values


class Scalar(NamedTuple):
    """A scalar as it was written, and the value that YAML gives it."""

    text: str
    value: object


def read_scalars(text: str) -> Any:
    """Like `read_yaml`, but each key is the text that was written, and each other scalar a `Scalar`."""
    return _read(text, _construct_scalars)


def _construct_scalars(loader: _Loader, node: yaml.Node) -> Any:
    if isinstance(node, yaml.ScalarNode):
        return Scalar(node.value, loader.construct_object(node))
    if isinstance(node, yaml.SequenceNode):
        return [_construct_scalars(loader, each) for each in node.value]
    if node.tag == _SET_TAG:
        return [_construct_scalars(loader, key) for key, _value in node.value]
    return {str(key.value): _construct_scalars(loader, each) for key, each in node.value}


def _read(text: str, construct: Callable[[_Loader, yaml.Node], Any] | None) -> Any:
    try:
        loader = _Loader(text)
        if (node := loader.get_single_node()) is None:
            return None
        values = loader.construct_document(node)  # it also resolves the merge keys in `node`
        return construct(loader, node) if construct else values
    except ConfigError:
        raise
    except yaml.MarkedYAMLError as error:
        raise ConfigError(f"not YAML: {_describe_syntax_error(error)}") from error
    except yaml.reader.ReaderError as error:
        line = text.count("\n", 0, error.position) + 1
        raise ConfigError(
            f"not YAML: line {line} has the control character U+{error.character:04X}: remove it"
        ) from error
    except RecursionError as error:
        raise ConfigError("the YAML is nested too deeply") from error
    except Exception as error:  # the scanner passes on errors of Python too, as for a bad escape
        raise ConfigError(f"not YAML: a value is malformed ({one_line(error)})") from error


def _describe_syntax_error(error: yaml.MarkedYAMLError) -> str:
    marks = {mark.line: mark for mark in (error.context_mark, error.problem_mark) if mark}
    cited = " to ".join(map(_cite, marks.values()))
    if any("\t" in _read_line(mark) for mark in marks.values()):
        remedy = "replace tabs with spaces"
    else:
        remedy = (
            "check indentation and brackets, and put a text in single quotes if it has `: ` or a backslash, "
            "or starts with a sign such as `*`"
        )
    problem = one_line(", ".join(filter(None, (error.context, error.problem))))
    return f"{problem} in {cited}: {remedy}{_mention_invisible(error.problem_mark)}"


def _mention_invisible(mark: yaml.Mark | None) -> str:
    """Name an invisible character in the line of an error, or in the previous line, which may cause it."""
    if mark is None:
        return ""
    lines = str(mark.buffer or "").removeprefix("\ufeff").splitlines()
    for line in (mark.line, mark.line - 1):
        if 0 <= line < len(lines) and (found := re.search(_INVISIBLE, lines[line])):
            return f". A likely cause: {_describe_invisible(found[0], line)}"
    return ""


def _describe_invisible(character: str, line: int) -> str:
    """Return the problem and its remedy; `line` counts from 0."""
    return (
        f"line {line + 1} has the invisible character U+{ord(character):04X} "
        f"({unicodedata.name(character).lower()}), as in text that was copied from a web page: "
        "type the line again with ordinary spaces, or put the text in quotes if it needs that character"
    )


def _read_line(mark: yaml.Mark) -> str:
    text = str(mark.buffer or "").rstrip("\0")
    return next(iter(text[mark.pointer - mark.column :].splitlines()), "")


def _cite(mark: yaml.Mark) -> str:
    """Return a line's number with its beginning, which has the key."""
    start = "".join(filter(str.isprintable, one_line(_read_line(mark))))[:_CITED_MAX]
    return f"line {mark.line + 1}" + (f" (`{start}`)" if start else "")


def _walk(text: str) -> Iterator[tuple[str, Any]]:
    """Yield each node of a text that `read_yaml` accepts, with its place, such as `$.members[2].udp`."""
    todo = [("$", yaml.compose(text, Loader=_Loader))]
    seen = set()
    while todo:
        place, node = todo.pop()
        if id(node) in seen:
            continue  # an alias of a value that has its places already
        seen.add(id(node))
        yield place, node
        if isinstance(node, yaml.MappingNode):
            todo += [(f"{place}.{one_line(key.value)}", value) for key, value in reversed(node.value)]
        elif isinstance(node, yaml.SequenceNode):
            todo += reversed([(f"{place}[{index}]", value) for index, value in enumerate(node.value)])


class RepeatedKey(NamedTuple):
    """A key that a mapping repeats with another value.

    Attributes:
        place: such as `$.limits.cpu_s`.
    """

    place: str
    first_line: int
    last_line: int

    @property
    def problem(self) -> str:
        """Its description, for a file that is refused."""
        return (
            f"{self.place}: the key is in line {self.first_line} and, with another value, in line "
            f"{self.last_line}: merge them, or remove one"
        )

    @property
    def warning(self) -> str:
        """Its description, for a file that is used all the same."""
        return f"{self.problem}. Only the later one counts"


def find_repeated_keys(text: str) -> Iterator[RepeatedKey]:
    """Yield the repeated keys of a text that `read_yaml` accepts."""
    written = yaml.constructor.BaseConstructor().construct_document
    for place, node in _walk(text):
        earlier: dict[str, tuple[int, yaml.Node]] = {}
        for key, value in node.value if isinstance(node, yaml.MappingNode) else ():
            if key.tag == _MERGE_TAG or not isinstance(key, yaml.ScalarNode):
                continue
            line = key.start_mark.line + 1
            first_line, first = earlier.get(key.value, (line, value))
            if first is not value and written(first) != written(value):
                yield RepeatedKey(f"{place}.{one_line(key.value)}", first_line, line)
            earlier[key.value] = line, value


def warn_of_repeated_keys(text: str) -> list[str]:
    """Return a warning for each repeated key of a text that `read_yaml` accepts."""
    return [key.warning for key in find_repeated_keys(text)]


def lines_of(text: str) -> dict[str, int]:
    """Map each place in a text that `read_yaml` accepts to its line, from 1."""
    lines: dict[str, int] = {}
    for place, node in _walk(text):
        if isinstance(node, yaml.MappingNode):
            lines |= {f"{place}.{one_line(key.value)}": key.start_mark.line + 1 for key, _value in node.value}
        elif isinstance(node, yaml.SequenceNode):
            lines |= {f"{place}[{at}]": value.start_mark.line + 1 for at, value in enumerate(node.value)}
    return lines


def with_lines(problems: Collection[str], text: str) -> list[str]:
    """Add to each problem the line of its place in the text, or of the section that lacks it."""
    if not problems:
        return []
    if not all(problem.startswith("$") for problem in problems):
        return [*problems]  # the text is not YAML, and the problem says where
    lines = lines_of(text)
    found = []
    for problem in problems:
        starts = [problem[: each.start()] for each in re.finditer(": ", problem)] or [problem]
        place = next((each for each in reversed(starts) if each in lines), starts[0])  # a key may have `: `
        while place and place not in lines:
            place = place[: max(place.rfind("."), place.rfind("["), 0)]
        found.append(f"{problem} (line {lines[place]})" if place else problem)
    return found


def one_line(text: object) -> str:
    """Return a text, or that of an error, as one line."""
    return " ".join(str(text).split())
