"""The source folders, the jars and the Java release of an evaluated POM."""

from __future__ import annotations

from collections.abc import Iterator

from cluster.projects.dependencies import DependencyError, Properties
from cluster.projects.layout import DeclaredLayout, parse_release
from cluster.projects.maven.pom import Located, Pom


def read_layout(pom: Pom) -> DeclaredLayout:
    """Return what a POM adds to the standard layout."""
    properties = Properties(pom.properties)
    not_applied = []

    def expand(located: Located) -> str | None:
        """Return the text of an element; None if it has an undefined property."""
        try:
            return properties.expand((located.element.text or "").strip(), located.element.tag)
        except DependencyError:
            return None

    def read_folders(path: str) -> Iterator[str]:
        """Yield the folders of the nearest POM that declares any: they replace those of its parents."""
        declared = list(pom.find(f"build/{path}"))
        for each in (each for each in declared if each.file == declared[-1].file):
            if (folder := expand(each)) is None:
                not_applied.append((each.file, f"<{each.element.tag}> with an undefined property"))
            else:
                yield folder

    return DeclaredLayout(
        main_roots=tuple(read_folders("sourceDirectory")),
        test_roots=tuple(read_folders("testSourceDirectory")),
        main_resources=tuple(read_folders("resources/resource/directory")),
        test_resources=tuple(read_folders("testResources/testResource/directory")),
        # The resolution of the dependencies reports a path that is not usable.
        jars=tuple(filter(None, map(expand, pom.find("dependencies/dependency/systemPath")))),
        java_release=parse_release(expand(each) or "" for each in _list_releases(pom) if each),
        not_applied=tuple(not_applied),
    )


def _list_releases(pom: Pom) -> Iterator[Located | None]:
    """Yield the elements that may state the Java release, in descending precedence."""
    files = [each.file for each in pom.lineage]
    for parameter in ("release", "source"):
        configured = pom.find(f"build//plugin/configuration/{parameter}")
        yield from sorted(configured, key=lambda each: files.index(each.file))
        yield pom.declared.get(f"maven.compiler.{parameter}")
    yield pom.declared.get("java.version")
