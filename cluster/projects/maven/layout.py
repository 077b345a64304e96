"""The source folders, the jars and the Java release of an evaluated POM."""

from __future__ import annotations

from cluster.projects.dependencies import DependencyError, Properties
from cluster.projects.layout import DeclaredLayout, parse_release
from cluster.projects.maven.pom import Located, Pom


def read_layout(pom: Pom) -> DeclaredLayout:
    """Return what a POM adds to the standard layout."""
    reader = _Parser(pom)
    return DeclaredLayout(
        main_roots=reader.read_folders("sourceDirectory"),
        test_roots=reader.read_folders("testSourceDirectory"),
        main_resources=reader.read_folders("resources/resource/directory"),
        test_resources=reader.read_folders("testResources/testResource/directory"),
        # The resolution of the dependencies reports a path that is not usable.
        jars=tuple(filter(None, map(reader.expand, pom.find("dependencies/dependency/systemPath")))),
        java_release=reader.read_release(),
        not_applied=tuple(reader.not_applied),
    )


class _Parser:
    def __init__(self, pom: Pom) -> None:
        self._pom = pom
        self._properties = Properties(pom.properties)
        self.not_applied: list[tuple[str, str]] = []

    def expand(self, located: Located) -> str | None:
        """Return the text of an element; None if it has an undefined property."""
        try:
            return self._properties.expand((located.element.text or "").strip(), located.element.tag)
        except DependencyError:
            return None

    def read_folders(self, path: str) -> tuple[str, ...]:
        """Return the folders of the nearest POM that declares any: they replace those of its parents."""
        declared = list(self._pom.find(f"build/{path}"))
        folders = []
        for each in (each for each in declared if each.file == declared[-1].file):
            if (folder := self.expand(each)) is None:
                self.not_applied.append((each.file, f"<{each.element.tag}> with an undefined property"))
            else:
                folders.append(folder)
        return tuple(folders)

    def read_release(self) -> int | None:
        """Return the release of the element with the highest precedence that has one."""
        pom = self._pom
        files = [each.file for each in pom.lineage]
        candidates: list[Located | None] = []
        for parameter in ("release", "source"):
            configured = pom.find(f"build//plugin/configuration/{parameter}")
            by_precedence = sorted(configured, key=lambda each: files.index(each.file))
            candidates += by_precedence
            candidates.append(pom.declared.get(f"maven.compiler.{parameter}"))
        candidates.append(pom.declared.get("java.version"))
        return parse_release(self.expand(each) or "" for each in candidates if each)
