"""The tools: their names, descriptions and schemas, as a model reads them."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

import attrs
import msgspec

from cluster.api.schemas import Asked
from cluster.gateway.mcp.answers import Answer, Environment, JUnitAnswer, ProjectAnswer
from cluster.gateway.mcp.arguments import RunJava, RunJUnit, TestProject

INSTRUCTIONS = (
    "Compiles and runs Java in a sandbox without network. Run what you wrote before you present it: "
    "`run_java` runs a program with its input, `run_junit` runs unit tests. An answer says what went wrong, "
    "and where. To find out why, pass `trace_lines` or `trace_last` instead of adding print statements."
)


class Nothing(Asked, frozen=True):
    """The arguments of a tool that takes none."""


@attrs.frozen
class ToolSpec:
    """A tool.

    Attributes:
        arguments: the type that its arguments are decoded to.
        answer: the type of its result.
    """

    name: str
    title: str
    description: str
    arguments: type[Asked]
    answer: type[msgspec.Struct]


RUN_TOOLS = (
    ToolSpec(
        "run_java",
        "Run Java",
        "Compile and run a Java program, and return what it prints or why it fails. Give one file in "
        "`source`, or several in `files`. It has a `main` method, or bare statements. All its input must be "
        "in `stdin`: nobody can answer it. `assert` statements are checked. It runs in a sandbox without "
        "network and leaves nothing behind. Swing windows are returned as images. Without other windows, "
        "each question of `JOptionPane` reads a line of `stdin`.",
        RunJava,
        Answer,
    ),
    ToolSpec(
        "run_junit",
        "Run Java unit tests",
        "Compile a Java program and its JUnit 5 or JUnit 4 tests, run the tests, and return which fail, with "
        "the line and what was expected. Neither a `main` method nor a build file is needed.",
        RunJUnit,
        JUnitAnswer,
    ),
)

PROJECT = ToolSpec(
    "test_project",
    "Test a Java project",
    "Compile a Maven, Gradle, IDE or plain project from its files on disk, with its dependencies, and run "
    "its tests in the sandbox. Return compile errors and failed tests with their lines. It changes no file. "
    "It reads only this folder: ",
    TestProject,
    ProjectAnswer,
)

ENVIRONMENT = ToolSpec(
    "java_environment",
    "Java versions and libraries",
    "List the JDK versions and libraries that `run_java` and `run_junit` have, and how long and with how "
    "much memory programs may run. Needed only before you ask for a version, a library or a higher limit.",
    Nothing,
    Environment,
)


def schema_of(kind: type[msgspec.Struct]) -> dict[str, Any]:
    """Return the JSON Schema of a type in one piece: not all clients follow references."""
    (root,), parts = msgspec.json.schema_components((kind,), ref_template="{name}")
    whole: dict[str, Any] = _inlined(root, parts)
    for internal in ("title", "description"):
        whole.pop(internal, None)
    # The rules that a type adds to its base matter most.
    named = sorted(whole["properties"].items(), key=lambda item: item[0] not in kind.__annotations__)
    return {**whole, "properties": dict(named)}


def _inlined(schema: Any, parts: Mapping[str, Any]) -> Any:
    if isinstance(schema, list):
        return [_inlined(one, parts) for one in schema]
    if not isinstance(schema, dict):
        return schema
    if "$ref" in schema:
        return _inlined(parts[schema["$ref"]], parts)
    return {name: _inlined(value, parts) for name, value in schema.items()}
