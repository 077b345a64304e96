"""The generated reference of `assignment.yml`, from the fields and docstrings of its model."""

from __future__ import annotations

import inspect
from collections.abc import Iterable, Iterator

import msgspec
from msgspec import inspect as types

from cluster.config.schema_errors import fields_of
from cluster.teaching.scoring.model.settings import Settings
from tests.documentation.markdown import GENERATED, read_attributes, to_cell

_INTRODUCTION = """`assignment.yml` lies at the top of an assignment's folder. The file and each key at its
top level are optional. An unknown key is an error, and so is a key that appears twice with different values.
`javacluster grade --check FOLDER` shows the effect of your settings.

```yaml
title: Bank
java: 21
out_of: 100
points: {BankTest.pays: 2, "Extra*": 0}
hidden: ["Secret*"]
student_files: [Bank.java, "src/shop/*"]
```

Each value is read by the type of its key. So `title: 1.10` is the text `1.10`, and `out_of: 010` is the
number 10. If a key takes a text, `null` and `~` mean that the key is left out. In lists and in mappings of
names, such as in `tests`, these two are texts.

An editor with the YAML language server completes and checks the keys, if the file names its JSON Schema.
`javacluster new` sets that up. For another assignment, or after an update, run
`javacluster schema assignment.yml > .assignment.schema.json` in the folder, and begin the file with the line
`# yaml-language-server: $schema=./.assignment.schema.json`.

Deadlines and the number of attempts are not in this file: they are
[rules of an exercise](exercises.md#rules). A problem package takes only
[some of the keys](output-tests.md#assignmentyml-in-a-package).
"""

TOPICS = {
    "Points": (
        (
            "title",
            "language",
            "points",
            "points_per_invocation",
            "ignore_annotations",
            "groups",
            "out_of",
            "manual",
            "hidden",
            "sealed",
        ),
        """A unit test is named by its method, its class, `Class.method` or its package, and an
input/output test by its name in the results. `*` stands for any text; put such a name in quotes. A name that
matches no test is an error in `hidden`, and a doubt elsewhere. See [points](assignments.md#points) and
[hidden tests](assignments.md#hidden-tests).""",
    ),
    "Files": (
        (
            "solution",
            "student_files",
            "provided_files",
            "test_files",
            "files",
            "leave_out",
            "submitted_classes",
        ),
        """A list of files may have paths, file names, folders, and patterns with `*`. An entry that
matches no file is an error, except in `leave_out`. See
[the roles of files](assignments.md#roles-of-files).""",
    ),
    "JDK, libraries and limits": (
        ("java", "libraries", "jars", "dependencies", "limits"),
        "See [libraries](assignments.md#libraries) and [the Java version](assignments.md#java-version).",
    ),
    "Input/output tests": (
        (
            "tests",
            "calls",
            "inputs",
            "input_file",
            "output_file",
            "dialogs",
            "main_class",
            "expected",
            "compare",
            "prompts",
            "checker",
            "interactor",
            "stop",
            "share_jvm",
        ),
        "See [Tests by output](output-tests.md).",
    ),
    "Protection": (
        ("unprotected", "protected", "on_forbidden", "trusted", "writable_files"),
        "See [protected tests](protected-tests.md#allow-what-a-task-needs).",
    ),
    "Doubts": (("confirmed",), "See [doubts](assignments.md#doubts)."),
    "Publishing": (
        ("name", "show", "keep_files"),
        """These keys stand for options of `publish`. See
[Publishing](exercises.md#publishing).""",
    ),
    "Further parts of the score": (
        ("faulty", "style", "rules"),
        "See [parts of the score](score-parts.md).",
    ),
}
"""The top-level keys by heading, each group with its introduction."""

EXAMPLES = {
    "groups": 'groups:\n  - {tests: [small1, small2], points: 30}\n  - {tests: "*", points: 70}',
    "java": "java: {version: 21, preview: true}",
    "limits": "limits: {cpu_s: 2, memory_bytes: 268435456}",
    "tests": 'tests:\n  - {name: adds, stdin: "2 3\\n", expected: "5\\n"}\n'
    '  - {name: help, args: [--help], expected: "usage: Sum\\n", points: 2}',
    "compare": "compare: {absolute: 1e-6}",
    "faulty": "faulty:\n  points: {off-by-one: 3}\n  allow: [org.mockito]\n  wrong_tests: 2",
    "style": "style: {config: google_checks.xml, points: 5, penalty: 0.5}",
    "rules": "rules:\n  - forbid: [java.util.ArrayList, java.util.Arrays.sort]\n"
    "    message: Write the list and its sorting yourself.\n"
    "  - forbid: java.util\n    allow: [java.util.Scanner, java.util.Iterator]\n    penalty: 2",
}
"""An example for each key that has keys of its own."""


def assignment_page() -> str:
    """Return the page: a table for each topic, followed by one for each key that has keys of its own."""
    settings = types.type_info(Settings)
    assert isinstance(settings, types.StructType)
    keys = {field.name for field in fields_of(Settings)}
    fields = {field.name: field for field in settings.fields if field.name in keys}
    listed = [key for keys, _text in TOPICS.values() for key in keys]
    assert sorted(listed) == sorted(fields), "list each key of Settings once in TOPICS"
    parts = [GENERATED, "# `assignment.yml`\n", _INTRODUCTION]
    for heading, (keys, text) in TOPICS.items():
        parts += [f"## {heading}\n", f"{text}\n", render_table(Settings, [fields[key] for key in keys])]
        for key in keys:
            for section in _find_sections(fields[key].type):
                parts += [
                    f"### Keys of `{key}` {{ #{key} }}\n",
                    f"```yaml\n{EXAMPLES[key]}\n```\n",
                    render_table(section.cls, section.fields),
                ]
    return "\n".join(parts)


def render_table(section: type, fields: Iterable[types.Field]) -> str:
    """Return the table of some of a section's keys."""
    descriptions = read_attributes(inspect.getdoc(section) or "")
    rows = ["| key | type | default | meaning |", "| --- | --- | --- | --- |"]
    for field in fields:
        meaning, _label, default = descriptions.get(field.name, "").partition(" Default: ")
        assert meaning, f"describe `{field.name}` in the docstring of {section.__name__}"
        default = default.removesuffix(".") or _describe_default(field)
        cells = (f"`{field.name}`", _describe_type(field.type, field.name), default, meaning)
        rows.append(f"| {' | '.join(map(to_cell, cells))} |")
    return "\n".join([*rows, ""])


def _find_sections(kind: types.Type) -> Iterator[types.StructType]:
    match kind:
        case types.StructType():
            yield kind
        case types.VarTupleType():
            yield from _find_sections(kind.item_type)
        case types.UnionType():
            for member in kind.types:
                yield from _find_sections(member)


def _describe_default(field: types.Field) -> str:
    if field.required:
        return "required"
    match field.default:
        case bool():
            return f"`{str(field.default).lower()}`"
        case int() | float():
            return f"{field.default:g}"
        case "" | () | msgspec.NODEFAULT:
            return "none"
        case str():
            return f"`{field.default}`"
    raise AssertionError(f"end the description of `{field.name}` with `Default: ….`")


def _describe_type(kind: types.Type, key: str) -> str:
    match kind:
        case types.Metadata():
            return _describe_type(kind.type, key)
        case types.UnionType():
            return ", or ".join(_describe_type(member, key) for member in kind.types)
        case types.BoolType():
            return "`true` or `false`"
        case types.IntType():
            return "whole number"
        case types.FloatType():
            return "number"
        case types.StrType():
            return "text"
        case types.LiteralType():
            return " or ".join(f"`{value}`" for value in kind.values)
        case types.VarTupleType(item_type=types.StructType()):
            return f"list of entries with [these keys](#{key})"
        case types.VarTupleType():
            return f"list of {_describe_type(kind.item_type, key)}s"
        case types.DictType():
            return f"mapping of names to {_describe_type(kind.value_type, key)}s"
        case types.StructType():
            assert key in EXAMPLES, f"add an example of `{key}`"
            return f"mapping with [these keys](#{key})"
    raise AssertionError(f"`{key}` has a type without a description: {kind}")
