"""Read YAML into plain values, for the files that people write."""

from __future__ import annotations

from collections.abc import Collection
from itertools import chain
from typing import Any

import yaml

from cluster.errors import ConfigError

DEPTH_MAX = 50
"""Levels of nested brackets that are allowed; PyYAML takes seconds for thousands of them."""

ALIASED_VALUES_MAX = 200_000
"""Keys and values that all aliases of a document stand for, those in merge keys included."""

ALIASED_CHARACTERS_MAX = 32_000_000
"""Characters of these keys and values."""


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

    def construct_scalar(self, node: Any) -> Any:
        """Return a scalar as text; an escaped half of a surrogate pair raises ValueError."""
        text = super().construct_scalar(node)
        text.encode()
        return text


def read_yaml(text: str, *, verbatim: bool = False) -> Any:
    """Return the values that a text describes; None for an empty text.

    With `verbatim`, each scalar is the text that was written, such as `1.10` or `yes`.

    Raises:
        ConfigError: the text is not YAML, exceeds the limits of nesting or aliases, or has an impossible
            value, such as the date 2001-99-99.
    """
    try:
        loader = _Loader(text)
        if (node := loader.get_single_node()) is None:
            return None
        values = loader.construct_document(node)  # it also resolves the merge keys in `node`
        return yaml.constructor.BaseConstructor().construct_document(node) if verbatim else values
    except ConfigError:
        raise
    except yaml.YAMLError as error:
        raise ConfigError(f"not YAML: {one_line(error)}") from error
    except RecursionError as error:
        raise ConfigError("the YAML is nested too deeply") from error
    except Exception as error:  # PyYAML passes on any error of Python for a bad number, date, ...
        raise ConfigError(f"not YAML: a value is malformed ({one_line(error)})") from error


def lines_of(text: str) -> dict[str, int]:
    """Map each place in a text that `read_yaml` accepts, such as `$.members[2].udp`, to its line, from 1."""
    lines: dict[str, int] = {}
    todo = [("$", yaml.compose(text, Loader=_Loader))]
    seen = set()
    while todo:
        place, node = todo.pop()
        if id(node) in seen:
            continue  # an alias of a value that has its places already
        seen.add(id(node))
        if isinstance(node, yaml.MappingNode):
            for key, value in node.value:
                inner = f"{place}.{key.value}"
                lines[inner] = key.start_mark.line + 1
                todo.append((inner, value))
        elif isinstance(node, yaml.SequenceNode):
            for index, value in enumerate(node.value):
                lines[f"{place}[{index}]"] = value.start_mark.line + 1
                todo.append((f"{place}[{index}]", value))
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
        place = problem.partition(": ")[0]
        while place and place not in lines:
            place = place[: max(place.rfind("."), place.rfind("["), 0)]
        found.append(f"{problem} (line {lines[place]})" if place else problem)
    return found


def one_line(text: object) -> str:
    """Return a text, or that of an error, as one line."""
    return " ".join(str(text).split())
