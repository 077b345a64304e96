"""The dependencies of an evaluated Gradle script.

Each statement of a `dependencies` block must match one of a few forms; any other is refused by name.
"""

from __future__ import annotations

import re
from collections.abc import Iterable, Iterator, Sequence

import attrs

from cluster.projects.dependencies import (
    Declarations,
    Dependency,
    DependencyError,
    parse_coordinate,
    validate,
)
from cluster.projects.gradle.script import Script, Statement
from cluster.projects.gradle.values import (
    Call,
    NotConstant,
    Pair,
    Value,
    flatten,
    list_strings,
    require_string,
)

_SCOPES = {
    **dict.fromkeys(("implementation", "api", "compile"), "compile"),
    **dict.fromkeys(("compileOnly", "compileOnlyApi", "annotationProcessor"), "provided"),
    **dict.fromkeys(("runtimeOnly", "runtime"), "runtime"),
    **dict.fromkeys(("testImplementation", "testCompile", "testCompileOnly"), "test"),
    **dict.fromkeys(("testRuntimeOnly", "testRuntime", "testAnnotationProcessor"), "test"),
}
_TOOLS = re.compile(r"checkstyle|pmd|spotbugs(?:Plugins)?|errorprone|developmentOnly|\w+Agent|@Suppress")
"""Configurations that are on no class path of the program or its tests, and Kotlin's annotation for them."""

_JUNIT_BOM = Dependency("org.junit", "junit-bom", type="pom", scope="import")

SUITE_FRAMEWORK = re.compile(r"testing\.suites\.[^.]*\btest\b[^.]*\.useJUnit(Jupiter)?\b")
"""The start of the flat statement that chooses the JUnit of the suite `test`."""

_INDIRECT = re.compile(
    r"apply ?\(? ?from\b|(?:project\.)?dependencies ?[.(]|resolutionStrategy\b|dependencyManagement$"
    r"|configurations\b.*\b(?:exclude|resolutionStrategy)\b"
)


def read_dependencies(script: Script, *, has_modules: bool = False) -> Declarations:
    """Return the declarations of a module's own script. With `has_modules`, `project(…)` is skipped.

    Raises:
        DependencyError: a declaration is not plain.
    """
    if script.catalog_error:
        raise script.catalog_error
    reader = _Parser(script, has_modules)
    reader.read(script.own)
    for statement in script.list_statements():
        if (framework := SUITE_FRAMEWORK.match(statement.text)) and statement.arguments:
            reader.declare_framework(statement, is_jupiter=bool(framework[1]))
    return reader.finish()


def _refuse(statement: Statement, reason: str = "is not a plain dependency declaration") -> DependencyError:
    return DependencyError(
        f"Gradle script, line {statement.line}: `{statement.text[:200]}` {reason}. The script is never run: "
        'write implementation("GROUP:ARTIFACT:VERSION") in its top-level dependencies block'
    )


@attrs.define
class _Parser:
    script: Script
    has_modules: bool
    dependencies: list[Dependency] = attrs.Factory(list)
    boms: list[Dependency] = attrs.Factory(list)
    files: list[str] = attrs.Factory(list)
    repositories: list[str] = attrs.Factory(list)

    def read(self, statements: Sequence[Statement]) -> None:
        for statement in statements:
            if statement.text == "dependencies":
                for child in statement.block:
                    self._declare(child)
            elif statement.text in {"ext", "project.ext", "allprojects"}:
                self.read(statement.block)
            elif statement.text == "buildscript":
                self.read([child for child in statement.block if child.text != "dependencies"])
            elif statement.text == "repositories":
                values = (value for child in statement.list_descendants() for value in child.arguments)
                self.repositories += _find_urls(values)
            elif not statement.is_assignment:
                _check_unrelated(statement)

    def declare_framework(self, statement: Statement, *, is_jupiter: bool) -> None:
        """Add the dependency that a suite's `useJUnitJupiter(VERSION)` or `useJUnit(VERSION)` stands for."""
        if not isinstance(version := statement.arguments[0], str):
            raise _refuse(statement, "has a version that is not a constant string")
        artifact = "org.junit.jupiter:junit-jupiter" if is_jupiter else "junit:junit"
        entry = attrs.evolve(_read_notation([f"{artifact}:{version}"])[0], scope="test")
        self.dependencies = [each for each in self.dependencies if each.version or each.key != entry.key]
        self.dependencies.append(entry)
        if is_jupiter and self.boms:  # Maven prefers the first, and another may have an older JUnit
            self.boms.insert(0, attrs.evolve(_JUNIT_BOM, version=entry.version))

    def _declare(self, statement: Statement) -> None:
        if statement.is_assignment or _TOOLS.fullmatch(statement.name):
            return
        try:
            if statement.name not in _SCOPES or not statement.arguments:
                raise NotConstant
            first = statement.arguments[0]
            if isinstance(first, Call) and len(statement.arguments) == 1 and not statement.block:
                self._declare_call(first)
            else:
                self._declare_artifacts(statement)
        except NotConstant as error:
            if error.name.startswith("libs."):
                raise _refuse(statement, "has no plain entry in gradle/libs.versions.toml") from None
            if error.name:
                raise _refuse(
                    statement, f"uses `{error.name[:100]}`, which is not a constant string"
                ) from None
            raise _refuse(statement) from None

    def _declare_call(self, call: Call) -> None:
        if call.function in {"platform", "enforcedPlatform"}:
            self.boms += [
                attrs.evolve(bom, type="pom", scope="import") for bom in _read_notation(call.arguments)
            ]
        elif call.function == "files":
            self.files += [self.script.localize(require_string(each)) for each in flatten(call.arguments)]
        elif call.function == "fileTree":
            self.files += map(self.script.localize, _read_file_tree(call.arguments))
        elif not (call.function == "project" and self.has_modules and len(call.arguments) == 1):
            raise NotConstant

    def _declare_artifacts(self, statement: Statement) -> None:
        exclusions = tuple(pair for child in statement.block for pair in _read_exclusion(child))
        for entry in _read_notation(statement.arguments):
            if statement.name.endswith("nnotationProcessor") and entry.group != "org.projectlombok":
                raise _refuse(statement, "needs an annotation processor, which the cluster does not run")
            scope = _SCOPES[statement.name]
            self.dependencies.append(validate(attrs.evolve(entry, scope=scope, exclusions=exclusions)))

    def finish(self) -> Declarations:
        unique: dict[tuple[str, ...], Dependency] = {}
        for entry in self.dependencies:
            first = unique.setdefault(entry.key, entry)
            if first.version != entry.version:
                raise DependencyError(f"the Gradle script declares both {first} and {entry}: keep one")
        # Gradle takes the versions of JUnit's modules from the BOM that JUnit's module metadata refers to.
        junit = [entry for entry in unique.values() if entry.group.startswith("org.junit.")]
        versions = [entry.version for entry in junit if entry.version and entry.group == "org.junit.jupiter"]
        if versions and not self.boms and not all(entry.version for entry in junit):
            self.boms.append(attrs.evolve(_JUNIT_BOM, version=versions[0]))
        return Declarations(
            dependencies=tuple(unique.values()),
            managed=tuple(dict.fromkeys(self.boms)),
            files=tuple(self.files),
            repositories=tuple(self.repositories),
        )


def _convert_dynamic_version(text: str) -> str:
    """Turn a final `5.+` into a Maven range. `[5,6)` would include the milestones of version 6."""
    return re.sub(r"(?<![^:])([\d.]+)\.\+$", r"[\1,\1.999999]", text)


def _check_unrelated(statement: Statement) -> None:
    """Refuse a statement that changes dependencies indirectly."""
    for part in (statement, *statement.list_descendants()):
        excludes = statement.text.startswith("configurations") and re.search(r"\bexclude\b", part.text)
        if part.text == "dependencies" or excludes or _INDIRECT.match(part.text):
            raise _refuse(part, "changes dependencies indirectly")


def _find_urls(values: Iterable[Value]) -> Iterator[str]:
    for value in flatten(values):
        if isinstance(value, Call):
            yield from _find_urls(value.arguments)
        elif isinstance(value, Pair):
            yield from _find_urls([value.value])
        elif isinstance(value, str) and value.startswith(("http://", "https://")):
            yield value


def _read_notation(arguments: Sequence[Value]) -> list[Dependency]:
    if named := _name_arguments(arguments):
        if not {"group", "name"} <= named.keys() <= {"group", "name", "version", "classifier"}:
            raise NotConstant
        group, name, version, classifier = (
            require_string(named.get(each, "")) for each in ("group", "name", "version", "classifier")
        )
        return [Dependency(group, name, _convert_dynamic_version(version), classifier)]
    coordinates = [_convert_dynamic_version(require_string(each)) for each in flatten(arguments)]
    return [parse_coordinate(each, needs_version=False) for each in coordinates]


def _read_file_tree(arguments: Sequence[Value]) -> list[str]:
    named = _name_arguments(arguments) or {"dir": arguments[0] if len(arguments) == 1 else ()}
    if not {"dir"} <= named.keys() <= {"dir", "include", "includes"}:
        raise NotConstant
    patterns = list_strings([named.get("include", named.get("includes", "**/*.jar"))])
    if not patterns:
        raise NotConstant
    return [f"{require_string(named['dir'])}/{pattern}" for pattern in patterns]


def _read_exclusion(statement: Statement) -> list[tuple[str, str]]:
    if statement.name in {"transitive", "isTransitive"} and statement.arguments == ("false",):
        return [("*", "*")]
    if statement.name == "because":
        return []
    named = _name_arguments(statement.arguments)
    if statement.name != "exclude" or not named or not named.keys() <= {"group", "module"}:
        raise _refuse(statement)
    return [(require_string(named.get("group", "*")), require_string(named.get("module", "*")))]


def _name_arguments(arguments: Sequence[Value]) -> dict[str, Value]:
    """Return the arguments by name, if all have one."""
    values = list(flatten(arguments))
    pairs = [each for each in values if isinstance(each, Pair)]
    return {each.name: each.value for each in pairs} if len(pairs) == len(values) else {}
