"""Evaluates the Gradle scripts of a module to statements with constant arguments. No script runs."""

from __future__ import annotations

import posixpath
import re
import tomllib
from collections.abc import Iterator, Mapping, Sequence
from pathlib import Path
from typing import Any, NamedTuple

import attrs

from cluster.projects.boundary import is_readable
from cluster.projects.checkstyle import CONFIG_DIRECTORY, ROOT
from cluster.projects.dependencies import (
    PARENTS_MAX,
    Dependency,
    DependencyError,
    check_size,
    parse_coordinate,
)
from cluster.projects.files import name_file, read_entries, read_optional, read_text
from cluster.projects.gradle.lexer import SPACE, Node, group_brackets, split_script
from cluster.projects.gradle.values import VALUE_MAX, Evaluator, NotConstant, Unknown, Value
from cluster.projects.layout import SCRIPT_FILES as SCRIPT_FILES

_SHARED_SCOPES = ("allprojects", "subprojects")
_SCOPE = re.compile(r"(allprojects|subprojects)(?:\.|$)")
_UNCONDITIONAL = frozenset({"ext", "project.ext", "buildscript", "dependencies", *_SHARED_SCOPES})
"""Blocks whose assignments are as certain as those at the top."""
_VARIABLE = re.compile(r"((?:(?:def|val|var|final|String) )*(?:(?:project\.)?ext\.)?)(\w+)(?: ?: ?String)? ?")
_EXTRA = re.compile(r"\bext\.$")
_OPERATORS = (["="], ["+="], ["<<"])
_ACCESSOR = re.compile(r"\.(?:add|addAll|set|put|putAll)$")
_PLUGIN = re.compile(
    r"(?:plugins\.(?:id ?\(? ?|alias\(libs\.plugins\.)?|apply ?\(? ?plugin ?[:=] ?)['\"`]?([\w.-]+)"
)


@attrs.frozen
class Statement:
    """An evaluated statement. `x = a`, `x += a`, `x a`, `x(a)` and `x.add(a)` all have the name `x`.

    Attributes:
        text: all of it without comments, by which queries recognise forms and messages name it.
        name: the start of `text`, up to its arguments.
        arguments: with the constants at this point resolved.
        is_assignment: it sets a variable or a property that has a simple name.
        is_declaration: it defines a variable, and so has no effect by itself.
    """

    file: str
    line: int
    text: str
    name: str
    arguments: tuple[Value, ...] = ()
    block: tuple[Statement, ...] = ()
    is_assignment: bool = False
    is_declaration: bool = False

    def after(self, match: re.Match[str]) -> Statement:
        """Return the statement without a start of its text, such as the task that it configures."""
        return attrs.evolve(self, text=self.text[match.end() :], name=self.name[match.end() :])

    @property
    def plugin(self) -> str:
        """The plugin that a flat statement applies; empty if it applies none."""
        found = _PLUGIN.match(self.text)
        return found[1].removeprefix("org.gradle.") if found else ""

    def list_descendants(self) -> Iterator[Statement]:
        """Yield the statements of its block, at any depth."""
        for child in self.block:
            yield child
            yield from child.list_descendants()


class ScriptFile(NamedTuple):
    """A script that configures a module.

    Attributes:
        scopes: the parts that apply: `allprojects`, `subprojects`, and an empty string for the rest.
    """

    name: str
    text: str
    scopes: tuple[str, ...] = ("", "allprojects")


class Script:
    """The evaluated scripts of a module.

    Attributes:
        folder: that of the module. It begins with `ROOT`, which stands for the root project's folder.
        gradle_version: that of the wrapper; empty if there is none.
        catalog_error: why the version catalog has no entries. It matters only to dependencies.
        own: the nested statements of the module's own script.
    """

    def __init__(
        self,
        files: Sequence[ScriptFile],
        properties: Mapping[str, str] | None = None,
        catalog: str = "",
        folder: str = ".",
        gradle_version: str = "",
    ) -> None:
        """Evaluate the scripts, the root's first, with `gradle.properties` and `libs.versions.toml`.

        Raises:
            DependencyError: a script is malformed.
        """
        self.folder = f"{ROOT}/{folder}"
        self.gradle_version = gradle_version
        self.catalog_error: DependencyError | None = None
        self._evaluator = Evaluator(properties or {}, self.folder)
        try:
            self._evaluator.constants.update(read_catalog(catalog))
        except DependencyError as error:
            self.catalog_error = error
        self._files: list[tuple[ScriptFile, tuple[Statement, ...]]] = []
        for file in files:
            self._evaluator.is_kotlin = file.name.endswith(".kts")
            self._files.append(
                (file, self._evaluate_block(file.name, split_script(file.text), 0, is_certain=True))
            )
        self.own = self._files[-1][1]

    def list_statements(self) -> Iterator[Statement]:
        """Yield the flat statements that apply to the module, without the declarations of variables."""
        for file, statements in self._files:
            for statement in flatten_blocks(statements):
                scope = _SCOPE.match(statement.text)
                inner = statement.after(scope) if scope else statement
                if inner.text and (scope[1] if scope else "") in file.scopes:
                    yield inner

    def localize(self, text: str) -> str:
        """Return a value with `.` for the module's folder; raise NotConstant if it has another folder."""
        text = re.sub(rf"{re.escape(self.folder)}(?![\w.-])", ".", text)
        if self.folder == f"{ROOT}/.":
            text = text.replace(ROOT, ".")
        if ROOT in text or CONFIG_DIRECTORY in text:
            raise NotConstant
        return text

    def relativize(self, path: str) -> str:
        """Return a path as seen from the module's folder."""
        if not path.startswith(ROOT):
            return path
        return posixpath.relpath(path.replace(ROOT, "/top", 1), self.folder.replace(ROOT, "/top", 1))

    def _evaluate_block(
        self, file: str, nodes: Sequence[Node], prefix_length: int, *, is_certain: bool
    ) -> tuple[Statement, ...]:
        """Evaluate statements in order. A block that may not run leaves its variables unknown."""
        constants = self._evaluator.constants
        statements = []
        local = []
        for node in nodes:
            statement, variable = self._evaluate_statement(file, node)
            flat_length = prefix_length + len(statement.text)
            self._evaluator.charge(flat_length)
            if node.block:
                is_inner_certain = is_certain and statement.text in _UNCONDITIONAL
                block = self._evaluate_block(file, node.block, flat_length, is_certain=is_inner_certain)
                statement = attrs.evolve(statement, block=block, is_assignment=False, is_declaration=False)
            if variable:
                constants.pop(variable, None)
                value = statement.arguments[0] if len(statement.arguments) == 1 else None
                if (
                    isinstance(value, str)
                    and statement.is_assignment
                    and (is_certain or statement.is_declaration)
                ):
                    constants[variable] = value
                if not is_certain:
                    local.append(variable)
            statements.append(statement)
        for variable in local:
            constants.pop(variable, None)
        return tuple(statements)

    def _evaluate_statement(self, file: str, node: Node) -> tuple[Statement, str]:
        """Return a statement without its block, and the variable that it changes."""
        text = "".join(node.tokens).strip()
        groups = group_brackets(node.tokens)
        operator = next((at for at, group in enumerate(groups) if group in _OPERATORS), None)
        target = _VARIABLE.fullmatch(_join(groups[:operator])[:VALUE_MAX]) if operator else None
        name, tokens = (target[2], groups[operator + 1 :]) if target and operator else _split_call(groups)
        arguments: tuple[Value, ...] = (Unknown(),)
        if len(text) <= VALUE_MAX:
            words = [token for group in tokens for token in group if token != SPACE]
            arguments = self._evaluator.evaluate_arguments(words)
        if not (target and operator):
            return Statement(file, node.line, text, name, arguments), ""
        is_assignment = groups[operator] == ["="]
        return Statement(file, node.line, text, name, arguments, (), is_assignment, bool(target[1])), name


def _split_call(groups: list[list[str]]) -> tuple[str, list[list[str]]]:
    """Return the name of a statement, and the tokens of its arguments."""
    if groups and groups[-1] == [SPACE]:
        groups = groups[:-1]
    for at, group in enumerate(groups):
        if group in _OPERATORS:
            target = [each for each in groups[:at] if each != [SPACE]]
            value = groups[at + 1 :]
            if len(target) > 1 and target[-1][0] == "[":  # `map[key] = value`
                return _join(groups[: groups.index(target[-1], len(target) - 1)]), [target[-1], [","], *value]
            return _join(groups[:at]).strip(), value
        if at and _starts_argument(groups[at - 1], group):
            return _ACCESSOR.sub("", _join(groups[:at]).strip()), groups[at:]
    if len(groups) > 1 and groups[-1][0] == "(":
        return _ACCESSOR.sub("", _join(groups[:-1]).strip()), [groups[-1][1:-1]]
    return _join(groups), []


def _starts_argument(before: list[str], group: list[str]) -> bool:
    """Whether Groovy's arguments without parentheses begin with a group of tokens."""
    first = group[0][0]
    return first in "'\"" or (before == [SPACE] and (first.isalnum() or first in "_["))


def _join(groups: Sequence[Sequence[str]]) -> str:
    return "".join(token for group in groups for token in group)


def flatten_blocks(statements: Sequence[Statement], prefix: str = "") -> Iterator[Statement]:
    """Yield the innermost statements, so that `test { filter { x } }` equals `test.filter.x`."""
    for statement in statements:
        text = (prefix + statement.text)[: VALUE_MAX + 1]
        if statement.block:
            yield from flatten_blocks(statement.block, f"{text}.")
        elif not statement.is_declaration and not (statement.is_assignment and _EXTRA.search(prefix)):
            yield attrs.evolve(statement, text=text, name=(prefix + statement.name)[: VALUE_MAX + 1])


def task_pattern(names: str, kind: str) -> re.Pattern[str]:
    """Match the ways to address a task, by its name or its type, at the start of a flat statement."""
    typed = rf"(?:[\w.]+\.)?{kind}(?:::class(?:\.java)?|\.class)?"
    return re.compile(
        rf"(?:tasks\.)?(?:(?:{names})|\[(?:(?:{names}),? ?)+\]\*?"
        rf"|(?:named|getByName)(?:<{typed}>)? ?\(['\"](?:{names})['\"](?:, ?{typed})?\)"
        rf"|withType ?(?:<{typed}>(?:\(\))?|\({typed}\))"
        rf"|val (?:{names}) by (?:tasks\.)?getting(?:\({typed}\))?)"
        r"(?:\.(?:configureEach|configure|all|each|get\(\)))?(?:\.(?:it\.)?|$)"
    )


def find_root_project(folder: Path) -> Path:
    """Return the nearest folder with Gradle's settings, or else the module's own."""
    above = filter(is_readable, [folder, *folder.parents][:PARENTS_MAX])
    names = ("settings.gradle", "settings.gradle.kts")  # a gateway's reader can't list the folders above
    return next((each for each in above for name in names if (each / name).is_file()), folder)


def read_script(file: Path, root: Path) -> Script:
    """Evaluate the script at an absolute path, with those above it. Their names are relative to `root`.

    Raises:
        DependencyError: a file is unreadable, or a script is malformed.
    """
    top = find_root_project(file.parent)
    folders = [each for each in reversed(file.parents) if each.is_relative_to(top)]
    files = [
        ScriptFile(name_file(script, root), read_text(script), _SHARED_SCOPES)
        for folder in folders[:-1]
        for script in filter(Path.is_file, (folder / name for name in SCRIPT_FILES))
    ]
    # A project without sources stands for those of its subprojects that have no script.
    scopes = ("", "allprojects") if (file.parent / "src").is_dir() else ("", *_SHARED_SCOPES)
    files.append(ScriptFile(name_file(file, root), read_text(file), scopes))
    properties = dict(
        entry for each in folders for entry in read_entries(read_optional(each / "gradle.properties"))
    )
    catalog = next(filter(None, (read_optional(each / "gradle/libs.versions.toml") for each in folders)), "")
    release = re.search(
        r"/gradle-(\d[\d.]*)", read_optional(top / "gradle/wrapper/gradle-wrapper.properties")
    )
    return Script(files, properties, catalog, name_file(file.parent, top), release[1] if release else "")


# Reads a Gradle version catalog, `gradle/libs.versions.toml`.


def read_catalog(text: str) -> dict[str, str | tuple[str, ...]]:
    """Map accessors, such as `libs.junit`, to coordinates and versions. Rich versions are left out.

    Raises:
        DependencyError: the text is no catalog.
    """
    check_size(text, "libs.versions.toml")
    try:
        catalog = tomllib.loads(text.lstrip("\ufeff"))
        versions = catalog.get("versions", {})
        libraries = {
            _accessor("libs", alias): str(dependency)
            for alias, entry in catalog.get("libraries", {}).items()
            if (dependency := _read_library(entry, versions))
        }
        entries: dict[str, str | tuple[str, ...]] = {
            _accessor("libs.versions", alias): each
            for alias, each in versions.items()
            if isinstance(each, str)
        }
        for alias, members in catalog.get("bundles", {}).items():
            accessors = [_accessor("libs", member) for member in members]
            if all(accessor in libraries for accessor in accessors):
                entries[_accessor("libs.bundles", alias)] = tuple(libraries[name] for name in accessors)
    except (tomllib.TOMLDecodeError, AttributeError, KeyError, TypeError, RecursionError) as error:
        raise DependencyError(f"libs.versions.toml is not a version catalog ({error}): correct it") from error
    return entries | libraries


def _accessor(prefix: str, alias: str) -> str:
    return f"{prefix}.{re.sub('[-_]', '.', alias)}"


def _read_library(entry: Any, versions: dict[str, Any]) -> Dependency | None:
    if not isinstance(entry, str):
        version = entry.get("version", "")
        if isinstance(version, dict) and "ref" in version:
            version = versions[version["ref"]]
        if not isinstance(version, str):
            return None
        module = entry.get("module") or f"{entry['group']}:{entry['name']}"
        entry = f"{module}:{version}".removesuffix(":")
    try:
        return parse_coordinate(entry, needs_version=False)
    except DependencyError:
        return None
