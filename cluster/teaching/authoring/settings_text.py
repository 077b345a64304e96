"""Changes single values in the text of an assignment.yml, at the positions that the parser reports.

All else stays as it was written, with its comments. The new text is parsed again, so a layout that these
edits do not fit gives an error, and never other settings.
"""

from __future__ import annotations

import json
import sys
from collections.abc import Iterator, Mapping
from difflib import SequenceMatcher
from typing import Any, NamedTuple

import yaml

from cluster.config.yaml import read_yaml
from cluster.errors import ConfigError
from cluster.teaching.api.authoring import SettingsChange, SettingsText
from cluster.teaching.authoring.setting_faults import check_limits, locate_problems
from cluster.teaching.scoring.model.doubts import apply_answers
from cluster.teaching.scoring.model.offers import format_setting
from cluster.teaching.scoring.model.settings import FILE, read_settings

_NULL = "tag:yaml.org,2002:null"
_TYPED = frozenset(f"tag:yaml.org,2002:{name}" for name in ("bool", "int", "float"))
_BYTE_ORDER_MARK = "\ufeff"


class _Dumper(yaml.SafeDumper):
    """Writes each value on one line."""

    def represent_text(self, text: str) -> yaml.ScalarNode:
        return self.represent_scalar("tag:yaml.org,2002:str", text, None if text.isprintable() else '"')


_Dumper.add_representer(str, _Dumper.represent_text)


class _Edit(NamedTuple):
    start: int
    end: int
    text: str


def change_settings(asked: SettingsChange, limits_max: Mapping[str, float] | None = None) -> SettingsText:
    """Return the text after the changes, with its values and their faults.

    Raises:
        ConfigError: it is no YAML mapping, or it can't be changed in place.
    """
    text = asked.text
    root, values = _parse(text)
    wanted = {key: value for key, value in values.items() if key not in asked.changes}
    wanted |= {key: value for key, value in asked.changes.items() if value is not None}
    if _fingerprint(wanted) != _fingerprint(values):
        text = _Editor(text).apply(root, wanted)
        values = _verify(text, wanted)
    try:
        settings = read_settings(text.encode())
    except ConfigError as error:
        if asked.answers:  # they would be lost
            raise
        return SettingsText(text, values, error.problems, tuple(locate_problems(error.problems, values)))
    if not asked.answers:
        return SettingsText(text, values, (), tuple(check_limits(settings.limits, limits_max or {})))
    if unknown := {key for each in asked.answers for key in each.settings} - {*settings.__struct_fields__}:
        raise ConfigError(f"{FILE} has no key {min(unknown)}")
    # These are the lines that the commands offer to paste.
    lines = (format_setting(*each) for each in apply_answers(settings, asked.answers).items())
    return change_settings(SettingsChange(text, _parse("\n".join(lines))[1]), limits_max)


def _verify(text: str, wanted: Mapping[str, Any]) -> dict[str, Any]:
    try:
        _root, values = _parse(text)
    except ConfigError:
        values = None
    if values is None or _fingerprint(values) != _fingerprint(wanted):
        raise ConfigError(f"{FILE} has aliases or a layout that this change would break: edit its text")
    return values


def _parse(text: str) -> tuple[yaml.MappingNode | None, dict[str, Any]]:
    try:
        is_empty = read_yaml(text) is None  # it bounds nesting and aliases
    except ConfigError as error:
        raise ConfigError(f"{FILE}: {error}") from error
    if is_empty:
        return None, {}
    root = yaml.compose(text, yaml.SafeLoader)
    if not isinstance(root, yaml.MappingNode):
        raise ConfigError(f"{FILE}: expected settings such as `java: 21`")
    return root, _read(root)


def _read(node: yaml.Node) -> Any:
    """Return a value for JSON. A scalar stays a text unless its value would be written in the same way."""
    if isinstance(node, yaml.MappingNode):
        return {str(key.value): _read(value) for key, value in node.value}
    if isinstance(node, yaml.SequenceNode):
        return [_read(each) for each in node.value]
    if node.tag == _NULL:
        return None
    if node.tag in _TYPED and len(node.value) < sys.float_info.dig:
        value = yaml.constructor.SafeConstructor().construct_object(node)
        if _spell(value) == node.value and abs(value) < float("inf"):
            return value
    return node.value


def _fingerprint(value: Any) -> str:
    return json.dumps(value, sort_keys=True)


def _spell(value: Any) -> str:
    """Return a value as one line for a block. Only a list or a mapping is in flow style."""
    is_collection = isinstance(value, list | dict)
    text: str = yaml.dump(
        value if is_collection else [value],
        Dumper=_Dumper,
        default_flow_style=is_collection,
        allow_unicode=True,
        sort_keys=False,
        width=sys.maxsize,
    )
    return (text if is_collection else text.removeprefix("- ")).removesuffix("\n")


def _spell_entry(key: str, value: Any) -> list[str]:
    if isinstance(value, list) and value:
        return [f"{_spell(key)}:", *(f"  - {_spell(each)}" for each in value)]
    return [f"{_spell(key)}: {_spell(value)}"]


def _is_block(node: yaml.Node, kind: type) -> bool:
    return isinstance(node, yaml.CollectionNode) and isinstance(node, kind) and not node.flow_style


class _Editor:
    """Finds the smallest edits that give a text other values."""

    def __init__(self, text: str) -> None:
        self._newline = "\r\n" if "\r\n" in text else "\n"
        is_open = bool(text.removeprefix(_BYTE_ORDER_MARK)) and not text.endswith("\n")
        self._text = text + self._newline if is_open else text

    def apply(self, root: yaml.MappingNode | None, wanted: dict[str, Any]) -> str:
        text = self._text
        if root is None:
            lines = [line for key, value in wanted.items() for line in _spell_entry(key, value)]
            edits = [self._insert(len(text), 0, lines)]
        elif root.flow_style:
            edits = [*self._change(root, wanted)]
        else:
            edits = [*self._change_mapping(root, wanted)]
        parts = []
        position = 0
        for edit in sorted(edits, key=lambda each: (each.start, each.end)):
            parts += [text[position : edit.start], edit.text]
            position = edit.end
        return "".join([*parts, text[position:]])

    def _change(self, node: yaml.Node, value: Any, key: yaml.Node | None = None) -> Iterator[_Edit]:
        """Yield the edits of a value, which is that of `key` or an item of a list."""
        if _fingerprint(_read(node)) == _fingerprint(value):
            return
        if value and isinstance(value, dict) and _is_block(node, yaml.MappingNode):
            first = node.value[0][0]
            if key or first.value in value:  # in a list, the first key shares its line with the dash
                yield from self._change_mapping(node, value, is_ordered=bool(key))
                return
        if value and isinstance(value, list) and _is_block(node, yaml.SequenceNode):
            yield from self._change_sequence(node, value)
        elif key and _is_block(node, yaml.CollectionNode):
            colon = self._text.index(":", key.end_mark.index) + 1
            yield _Edit(colon, colon, f" {_spell(value)}")
            yield self._remove(node.start_mark.index, node)
        else:
            start = node.start_mark.index
            space = " " if start == node.end_mark.index else ""
            yield _Edit(start, self._find_end(node), space + _spell(value))

    def _change_mapping(
        self, node: yaml.Node, wanted: Mapping[str, Any], *, is_ordered: bool = False
    ) -> Iterator[_Edit]:
        """If it `is_ordered`, as `points` is, a new key keeps its place in `wanted`. Else it is last."""
        entries = {str(key.value): (key, value) for key, value in node.value}
        for key, value in node.value:
            if str(key.value) not in wanted:
                yield self._remove(key.start_mark.index, value)
        for name, (key, value) in entries.items():
            if name in wanted:
                yield from self._change(value, wanted[name], key)
        indent = node.value[0][0].start_mark.column
        added: list[str] = []
        for name, each in wanted.items():
            if name not in entries:
                added += _spell_entry(name, each)
            elif is_ordered and added:
                yield self._insert(self._find_line(entries[name][0].start_mark.index), indent, added)
                added = []
        yield self._insert(self._find_next_line(node), indent, added)

    def _change_sequence(self, node: yaml.Node, wanted: list[Any]) -> Iterator[_Edit]:
        items = node.value
        dashes = [self._text.rindex("-", 0, each.start_mark.index) for each in items]
        indent = dashes[0] - self._find_line(dashes[0])
        old = [_fingerprint(_read(each)) for each in items]
        matcher = SequenceMatcher(None, old, [*map(_fingerprint, wanted)], autojunk=False)
        for _kind, start, end, new_start, new_end in matcher.get_opcodes():
            paired = min(end - start, new_end - new_start)
            for offset in range(paired):
                yield from self._change(items[start + offset], wanted[new_start + offset])
            for at in range(start + paired, end):
                yield self._remove(dashes[at], items[at])
            position = self._find_next_line(items[end - 1]) if end else self._find_line(dashes[0])
            added = wanted[new_start + paired : new_end]
            yield self._insert(position, indent, [f"- {_spell(each)}" for each in added])

    def _insert(self, position: int, indent: int, lines: list[str]) -> _Edit:
        return _Edit(position, position, "".join(" " * indent + line + self._newline for line in lines))

    def _remove(self, start: int, node: yaml.Node) -> _Edit:
        """Remove the lines from a position to the end of a node."""
        return _Edit(self._find_line(start), self._find_next_line(node), "")

    def _find_line(self, position: int) -> int:
        return self._text.rfind("\n", 0, position) + 1 or int(self._text.startswith(_BYTE_ORDER_MARK))

    def _find_next_line(self, node: yaml.Node) -> int:
        return self._text.find("\n", self._find_end(node)) + 1 or len(self._text)

    def _find_end(self, node: yaml.Node) -> int:
        """Return the position after a node's last character. The parser's includes the comments below."""
        if _is_block(node, yaml.MappingNode):
            return self._find_end(node.value[-1][1])
        if _is_block(node, yaml.SequenceNode):
            return self._find_end(node.value[-1])
        start: int = node.start_mark.index
        return start + len(self._text[start : node.end_mark.index].rstrip())
