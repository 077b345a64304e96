"""Declared dependencies, independent of the build file's format: inheritance, properties and validation."""

from __future__ import annotations

import re
from collections.abc import Mapping
from pathlib import Path

import attrs

from cluster.errors import JobError

BUILD_FILE_MAX = 1_000_000
"""Characters of a build file."""

PARENTS_MAX = 10
"""Ancestors of a POM."""

_FIELD_MAX = 500
_VALUE_MAX = 4000
_EXPANSIONS_MAX = 50
_PROPERTY = re.compile(r"\$\{([^${}]*)\}")
_NAME = re.compile(r"\w[\w.-]*", re.ASCII)
_VERSION = re.compile(r"[\w\[(][\w.+,\[\]() -]*", re.ASCII)
_OF_MACHINE = ("env.", "settings.", "user.", "os.", "java.home", "maven.home", "maven.build.", "maven.repo.")
_SCOPES = ("", "compile", "provided", "runtime", "test", "import")


class DependencyError(JobError):
    """Dependencies cannot be read or resolved; the message names the cause and the remedy."""


class Properties:
    """Replaces Maven's `${name}` in texts, within a limit for each result and one for all together."""

    def __init__(self, values: Mapping[str, str], length_max: int = _VALUE_MAX) -> None:
        self._values = values
        self._length_max = length_max
        self._budget = 10 * BUILD_FILE_MAX

    def expand(self, text: str, owner: str, *, keeps_undefined: bool = False) -> str:
        """Return a text without properties, or with only the undefined ones. Errors name its `owner`.

        Raises:
            DependencyError: a property is undefined or circular, or the result is too long.
        """
        position = 0
        for _ in range(_EXPANSIONS_MAX):
            self._budget -= len(text)
            if len(text) > self._length_max or self._budget < 0:
                break
            found = _PROPERTY.search(text, position)
            if not found:
                return text
            if found[1] in self._values:
                text = text[: found.start()] + self._values[found[1]] + text[found.end() :]
            elif keeps_undefined:
                position = found.end()
            elif found[1].startswith(_OF_MACHINE):
                raise DependencyError(
                    f"{owner[:200]} uses the property {found[0]}, which depends on the machine: "
                    "write its value, or a path inside the project"
                )
            else:
                raise DependencyError(
                    f"{owner[:200]} uses the property {found[0]}, which the build file does not define: "
                    "define it in <properties>, or write its value"
                )
        raise DependencyError(f"{owner[:200]} has a circular property or an overlong value: correct it")


@attrs.frozen
class Dependency:
    """A Maven dependency. An empty version or scope is left to dependency management.

    Attributes:
        exclusions: pairs of group and artifact; either may be `*`.
    """

    group: str
    artifact: str
    version: str = ""
    classifier: str = ""
    type: str = "jar"
    scope: str = ""
    exclusions: tuple[tuple[str, str], ...] = ()

    def __str__(self) -> str:
        """Return the coordinate."""
        return ":".join(filter(None, (self.group, self.artifact, self.version, self.classifier)))

    @property
    def key(self) -> tuple[str, str, str, str]:
        """The identity of a dependency within one POM."""
        return self.group, self.artifact, self.type, self.classifier


@attrs.frozen
class Declarations:
    """The declarations of a build file. Values may refer to properties until `expand` replaces them.

    Attributes:
        managed: the entries of `dependencyManagement`; a BOM has the scope `import`.
        parent: a parent POM whose declarations are not inherited yet.
        files: the project's own jars, as glob patterns relative to `folder`.
        folder: the folder of the build file, if it was read from disk.
        repositories: declared URLs. They are never contacted, only named if an artifact is missing.
    """

    dependencies: tuple[Dependency, ...] = ()
    managed: tuple[Dependency, ...] = ()
    properties: Mapping[str, str] = attrs.field(factory=dict, hash=False)
    parent: Dependency | None = None
    files: tuple[str, ...] = ()
    folder: Path | None = None
    repositories: tuple[str, ...] = ()

    def add(self, *dependencies: Dependency) -> Declarations:
        """Return these declarations with more dependencies, which replace those of the same artifact."""
        return attrs.evolve(self, dependencies=_override(self.dependencies, dependencies))

    def inherit(self, parent: Declarations) -> Declarations:
        """Merge the declarations of the parent POM; the child's take precedence."""
        return attrs.evolve(
            self,
            dependencies=_override(parent.dependencies, self.dependencies),
            managed=_override(parent.managed, self.managed),
            properties={**parent.properties, **self.properties},
            parent=parent.parent,
            files=self.files + parent.files,
            repositories=self.repositories + parent.repositories,
        )

    def expand(self) -> Declarations:
        """Replace all properties, and validate the result.

        Maven would also expand `${env.X}`, and so send the client's secrets to a repository.
        """
        return attrs.evolve(
            self,
            dependencies=tuple(self.expand_dependency(entry) for entry in self.dependencies),
            managed=tuple(self.expand_dependency(entry) for entry in self._usable_managed()),
            files=tuple(self.expand_text(file, file) for file in self.files),
        )

    def expand_dependency(self, dependency: Dependency) -> Dependency:
        """Replace the properties in one dependency, and validate it."""
        owner = f"{dependency.group}:{dependency.artifact}"
        *fields, exclusions = attrs.astuple(dependency, recurse=False)
        group, artifact, version, classifier, kind, scope = (
            self.expand_text(field, owner) for field in fields
        )
        excluded = tuple((self.expand_text(g, owner), self.expand_text(a, owner)) for g, a in exclusions)
        return validate(Dependency(group, artifact, version, classifier, kind, scope, excluded))

    def _usable_managed(self) -> list[Dependency]:
        """Drop invalid managed entries that nothing declares: Maven tolerates them, and parents have some."""
        declared = {entry.key for entry in self.dependencies}
        usable = []
        for entry in self.managed:
            try:
                self.expand_dependency(entry)
            except DependencyError:
                if entry.scope == "import" or entry.key in declared:
                    raise
            else:
                usable.append(entry)
        return usable

    def expand_text(self, text: str, owner: str) -> str:
        """Replace the properties in a text. Errors name its `owner`."""
        return Properties(self.properties, _FIELD_MAX).expand(text, owner)


def _override(base: tuple[Dependency, ...], first: tuple[Dependency, ...]) -> tuple[Dependency, ...]:
    keys = {entry.key for entry in first}
    return first + tuple(entry for entry in base if entry.key not in keys)


def validate(dependency: Dependency) -> Dependency:
    """Return the dependency if all its fields are literal Maven names."""
    names = [dependency.group, dependency.artifact, dependency.type, dependency.classifier or "none"]
    names += [name for pair in dependency.exclusions for name in pair if name != "*"]
    shown = repr(str(dependency)[:200])
    if not all(map(_NAME.fullmatch, names)) or not _VERSION.fullmatch(dependency.version or "0"):
        raise DependencyError(f"{shown} is not a valid Maven coordinate: write GROUP:ARTIFACT:VERSION")
    if dependency.version.endswith("+") or dependency.version.startswith("latest."):
        raise DependencyError(f"{shown} has a dynamic Gradle version: write an exact version")
    if dependency.scope not in _SCOPES:
        raise DependencyError(f"{shown} has the unknown scope {dependency.scope!r}: use compile or test")
    return dependency


def parse_coordinate(text: str, *, needs_version: bool = True) -> Dependency:
    """Parse `GROUP:ARTIFACT:VERSION[:CLASSIFIER]`.

    Raises:
        DependencyError: the text has another form.
    """
    parts = text.strip().split(":")
    # Maven prints GROUP:ARTIFACT:jar:VERSION, whose type must not be taken for the version.
    if not (3 if needs_version else 2) <= len(parts) <= 4 or "" in parts or parts[2:3] in (["jar"], ["pom"]):
        raise DependencyError(
            f"{text[:200]!r} is not a Maven coordinate: write GROUP:ARTIFACT:VERSION, "
            "such as com.google.code.gson:gson:2.11.0"
        )
    group, artifact, version, classifier = (*parts, "", "")[:4]
    return validate(Dependency(group, artifact, version, classifier))


def check_size(text: str, name: str) -> None:
    """Refuse a build file that is too large to be real."""
    if len(text) > BUILD_FILE_MAX:
        raise DependencyError(f"{name} has more than {BUILD_FILE_MAX:,} characters: shorten it")
