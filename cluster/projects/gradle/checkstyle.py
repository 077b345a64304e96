"""The settings of Checkstyle's plugin and of its tasks in an evaluated Gradle script."""

from __future__ import annotations

import re
from collections.abc import Iterator, Sequence

import attrs

from cluster.projects.checkstyle import (
    ARTIFACT,
    CONFIG_DIRECTORY,
    GROUP,
    MAIN,
    ROOT,
    TEST,
    CheckstyleRun,
    CheckstyleSettings,
)
from cluster.projects.dependencies import Dependency, DependencyError, parse_coordinate
from cluster.projects.gradle.script import Script, Statement, task_pattern
from cluster.projects.gradle.values import (
    VALUE_MAX,
    Call,
    Value,
    join_path,
    list_paths,
    list_strings,
    require_string,
)
from cluster.wire.runtimes import parse_version

_DEFAULT_VERSIONS = (
    ("9", "10.24.0"),
    ("8.2", "9.3"),
    ("7.5", "8.45.1"),
    ("6.8", "8.37"),
    ("6.7", "8.35"),
    ("6.1", "8.27"),
    ("6", "8.24"),
    ("5.3", "8.17"),
    ("5", "8.12"),
    ("0", "6.19"),
)
"""Releases of Gradle, each with the Checkstyle that it and its successors use."""

LATEST_DEFAULT = _DEFAULT_VERSIONS[0][1]

_STRING = r"""(?:"[^"\\]*"|'[^'\\]*')"""
_NOT_APPLIED = re.compile(r"\bapply ?\(?false")
_NESTED_PLUGIN = re.compile(r"\.apply ?\(? ?plugin ?[:=] ?['\"]checkstyle['\"]")
_DEFERRED = re.compile(r"^(?:project\.)?afterEvaluate\.")
_NESTED = re.compile(r"\.checkstyle(?:[A-Z]\w*)?\.(\w.*)")
_OTHER_USE = re.compile(r"(?:import|configurations|dependencies)\b")
_LOCATIONS = frozenset({"config", "configFile", "configDir", "configDirectory"})
_EXTENSION = re.compile(r"(?:(?:project\.)?checkstyle|configure<CheckstyleExtension>)(?:\.|$)")
_TASK = task_pattern(r"checkstyle[A-Z]\w*", "Checkstyle")
_TASK_NAME = re.compile(r"checkstyle([A-Z]\w*)")
_PROPERTIES = re.compile(r"configProperties(?:\.(\w+))?")
_HARMLESS = re.compile(
    r"$|(?:(?:is|set)?(?:[iI]gnoreFailures|[sS]howViolations)|reports\w*|classpath|m(?:in|ax)HeapSize|group"
    r"|description|dependsOn|mustRunAfter|shouldRunAfter|finalizedBy|outputs|javaLauncher)\b|maxErrors\W+0\W*$"
)


def read_checkstyle(script: Script) -> CheckstyleSettings | None:
    """Return the settings of a module; None if it lacks the plugin."""
    if not any(map(_applies_plugin, _list_statements(script))):
        return None
    version = next(
        default
        for first, default in _DEFAULT_VERSIONS
        if not script.gradle_version or parse_version(script.gradle_version) >= parse_version(first)
    )
    reader = _Parser(script.folder, version)
    for statement in _list_statements(script):
        reader.read(statement)
    return reader.finish()


def _list_statements(script: Script) -> Iterator[Statement]:
    for statement in script.list_statements():
        deferred = _DEFERRED.match(statement.text)
        yield statement.after(deferred) if deferred else statement


def _applies_plugin(statement: Statement) -> bool:
    is_direct = statement.plugin == "checkstyle" and not _NOT_APPLIED.search(statement.text)
    return is_direct or _NESTED_PLUGIN.search(statement.text) is not None


class _Parser:
    def __init__(self, folder: str, version: str) -> None:
        self._folder = folder
        self._directory = f"{ROOT}/config/checkstyle"
        self._version = version
        self._runs = {"Main": CheckstyleRun("", (MAIN,)), "Test": CheckstyleRun("", (TEST,))}
        self._extensions: list[Dependency] = []
        self._not_applied: list[str] = []
        self._error = ""

    def read(self, statement: Statement) -> None:
        text = statement.text
        extension = _EXTENSION.match(text)
        inner = statement.after(extension) if extension else statement
        if task := _TASK.match(inner.text):
            self._configure(inner.after(task), _TASK_NAME.findall(task[0]) or [*self._runs])
        elif extension:
            self._configure(inner, [*self._runs])
        elif statement.name == "dependencies.checkstyle" or text.startswith("dependencies.checkstyle("):
            self._add_artifact(statement)
        elif _NESTED_PLUGIN.search(text):
            self._not_applied.append("the condition around its plugin")
        elif not _OTHER_USE.match(text):  # it may be under a condition, or in a loop
            nested = _NESTED.search(re.sub(_STRING, "", text))
            if nested and not _HARMLESS.match(nested[1]):
                self._skip(re.split(r"\W", nested[1])[0])

    def _skip(self, name: str) -> None:
        if name in _LOCATIONS:
            self._error = f"the script computes `{name}`: name the file in `style: {{config: …}}`"
        else:
            self._not_applied.append(name)

    def _add_artifact(self, statement: Statement) -> None:
        try:
            if statement.name != "dependencies.checkstyle":
                raise ValueError("it has a block")
            entry = parse_coordinate(self._read_one(statement.arguments))
        except (ValueError, DependencyError):
            notation = statement.text.removeprefix("dependencies.checkstyle").strip()
            self._not_applied.append(f"the dependency {notation[:80]}")
            return
        if (entry.group, entry.artifact) == (GROUP, ARTIFACT):
            self._version = entry.version
        else:
            self._extensions.append(entry)

    def _configure(self, statement: Statement, tasks: Sequence[str]) -> None:
        tasks = [name for name in tasks if name in self._runs]
        if _HARMLESS.match(statement.text) or not tasks:
            return
        try:
            if len(statement.text) > VALUE_MAX:
                raise ValueError("too long")
            if not self._apply_shared(statement.name, statement.arguments):
                for task in tasks:
                    self._apply(task, statement.name, statement.arguments)
        except ValueError:
            self._skip(re.split(r"\W", statement.text)[0] or statement.text[:30])

    def _apply_shared(self, name: str, arguments: Sequence[Value]) -> bool:
        if name == "toolVersion":
            self._version = self._read_one(arguments)
        elif name in {"configDir", "configDirectory"}:
            self._directory = join_path(self._folder, self._read_one(arguments))
        else:
            return False
        return True

    def _apply(self, task: str, name: str, arguments: Sequence[Value]) -> None:
        if name == "sourceSets":
            names = set(list_strings(arguments))
            if not names <= {"main", "test"}:
                self._not_applied.append(name)
            if task.lower() not in names:
                del self._runs[task]
        elif name in {"enabled", "isEnabled"} and self._read_one(arguments) in {"true", "false"}:
            if self._read_one(arguments) == "false":
                del self._runs[task]
        else:
            self._runs[task] = self._change(self._runs[task], name, arguments)

    def _change(self, run: CheckstyleRun, name: str, arguments: Sequence[Value]) -> CheckstyleRun:
        if name in {"config", "configFile"}:
            return attrs.evolve(run, config=self._read_location(arguments))
        if found := _PROPERTIES.fullmatch(name):
            texts = [*filter(None, [found[1]]), *map(self._resolve, list_strings(arguments))]
            properties = dict(zip(texts[::2], texts[1::2], strict=True))
            return attrs.evolve(run, properties={**run.properties, **properties})
        if name == "maxWarnings" and self._read_one(arguments) == "0":
            return attrs.evolve(run, severity="warning")
        items = tuple(map(self._resolve, list_paths(arguments)))
        if name == "source":
            return attrs.evolve(run, folders=items)
        if name in {"include", "includes"}:
            return attrs.evolve(run, includes=run.includes + items)
        if name in {"exclude", "excludes"}:
            return attrs.evolve(run, excludes=run.excludes + items)
        raise ValueError("unknown")

    def _read_location(self, arguments: Sequence[Value]) -> str:
        """Return the path of a file, or the name of a resource of Checkstyle's jars."""
        call = arguments[0] if arguments else None
        if isinstance(call, Call) and call.function == "resources.text.fromArchiveEntry":
            return self._read_one(call.arguments[1:])
        return join_path(self._folder, self._read_one(arguments))

    def _read_one(self, arguments: Sequence[Value]) -> str:
        (value,) = arguments
        return self._resolve(require_string(value))

    def _resolve(self, text: str) -> str:
        return text.replace(CONFIG_DIRECTORY, self._directory)

    def finish(self) -> CheckstyleSettings:
        runs = tuple(
            attrs.evolve(
                run,
                config=run.config or f"{self._directory}/checkstyle.xml",
                properties={"config_loc": self._directory, **run.properties},
                implicit_properties={"basedir": self._folder},  # of the Ant task that Gradle uses
            )
            for run in self._runs.values() or [CheckstyleRun("", (MAIN,))]
        )
        return CheckstyleSettings(
            self._version,
            runs,
            tuple(self._extensions),
            (self._folder,),
            not self._runs,
            tuple(dict.fromkeys(self._not_applied)),
            self._error,
        )
