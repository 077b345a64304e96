"""Generates the JSON Schema of a settings file from its classes, for editors."""

from __future__ import annotations

import ast
import inspect
import re
from collections.abc import Iterator
from itertools import zip_longest
from types import ModuleType
from typing import Any, get_args

import msgspec

from cluster.config.schema_errors import fields_of, is_section

_DRAFT = "http://json-schema.org/draft-07/schema#"
"""The newest draft that all versions of the YAML language server know."""

_RULES = re.compile(r" \([A-Z]\d+(?:, [A-Z]\d+)*\)")


def generate_schema(top: type[msgspec.Struct], title: str, *, has_bare_texts: bool = False) -> dict[str, Any]:
    """Return the schema. It lacks the checks that compare settings with each other.

    Args:
        has_bare_texts: any scalar may stand for a text, and the file may be empty.
    """
    _references, definitions = msgspec.json.schema_components([top], ref_template="#/definitions/{name}")
    for section in set(_list_sections(top)):
        _describe(definitions[section.__name__], section)
    for part in [*_list_parts(definitions)]:
        if isinstance(part.get("pattern"), str):
            part["pattern"] = part["pattern"].replace(r"\Z", "$").replace(r"\A", "^")
        if has_bare_texts and part.get("type") == "string":
            part["type"] = ["string", "number", "boolean", "null"]
    schema = {"$schema": _DRAFT, **definitions.pop(top.__name__), "title": title, "definitions": definitions}
    if has_bare_texts:
        schema["type"] = ["object", "null"]
    return schema


def format_schema(schema: dict[str, Any]) -> bytes:
    """Return the content of a schema's file."""
    return msgspec.json.format(msgspec.json.encode(schema), indent=2) + b"\n"


def _list_sections(kind: Any) -> Iterator[type[msgspec.Struct]]:
    if is_section(kind):
        yield kind
    for inner in [field.type for field in fields_of(kind)] if is_section(kind) else get_args(kind):
        yield from _list_sections(inner)


def _describe(definition: dict[str, Any], section: type[msgspec.Struct]) -> None:
    """Replace the docstring of a class, which is for programmers, by the descriptions of its keys."""
    definition.pop("description", None)
    definition.pop("title", None)
    definition["additionalProperties"] = False  # also where a node only warns
    descriptions = read_attributes(inspect.getdoc(section) or "") or read_docstrings(section)
    keys = definition["properties"]
    definition["properties"] = {field.encode_name: keys[field.encode_name] for field in fields_of(section)}
    for field in fields_of(section):
        key = keys[field.encode_name]
        description = to_line(descriptions.get(field.name, ""))
        if "Default: " in description or isinstance(key.get("default"), dict):
            key.pop("default", None)  # editors would offer the placeholder as a value
        if description:
            key["description"] = description


def _list_parts(value: object) -> Iterator[dict[str, Any]]:
    if isinstance(value, dict):
        yield value
    for inner in value.values() if isinstance(value, dict) else value if isinstance(value, list) else ():
        yield from _list_parts(inner)


def read_attributes(text: str) -> dict[str, str]:
    """Return the description of each attribute in a docstring."""
    found = {}
    for names, words in re.findall(r"^\s{4}([a-z0-9_, ]+): (.*(?:\n {8}.*)*)", text, re.MULTILINE):
        for name in names.split(", "):
            description = " ".join(words.split())
            found[name] = description[:1].upper() + description[1:]
    return found


def read_docstrings(owner: type | ModuleType) -> dict[str, str]:
    """Return each attribute of a class or module with the docstring below it, which may be empty."""
    body = ast.parse(inspect.getsource(owner)).body
    if inspect.isclass(owner) and isinstance(body[0], ast.ClassDef):
        body = body[0].body
    found = {}
    for statement, following in zip_longest(body, body[1:]):
        match statement:
            case ast.AnnAssign(target=ast.Name(id=name)) | ast.Assign(targets=[ast.Name(id=name)]):
                match following:
                    case ast.Expr(value=ast.Constant(value=str(docstring))):
                        found[name] = docstring
                    case _:
                        found[name] = ""
    return found


def to_line(docstring: str) -> str:
    """Return a paragraph of a docstring as a line for users, without the protocol's rules."""
    return _RULES.sub("", " ".join(docstring.split()))
