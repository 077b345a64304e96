"""Distinguishes data files from a project's documents, by the string literals of its sources."""

from __future__ import annotations

import re
from collections.abc import Collection, Iterable

ARCHIVES = (".zip", ".rar", ".7z", ".tar", ".gz", ".tgz", ".xz", ".bz2")

SERVICES = "META-INF/services/"

_DOCUMENTS = (
    ".pdf",
    ".md",
    ".doc",
    ".docx",
    ".odt",
    ".tex",
    ".html",
    ".yml",
    ".yaml",
    ".ini",
    ".iml",
    ".gradle",
    ".gradle.kts",
)
_BUILD_TOOLS = frozenset({"pom.xml", "build.xml", "makefile", "gradlew", "gradlew.bat", "mvnw", "mvnw.cmd"})
_SUFFIX_PATTERN = re.compile(r"(?:.*(?:[*}]|%\d*[sd]))?(\.\w+)")
"""The end of a computed file name, such as `.html`, `*.html` or `day%d.html`."""


def is_document(path: str) -> bool:
    """Whether a file is for people or for a build tool, unless a source names it."""
    lower = path.lower()
    is_tool = lower.rpartition("/")[2] in _BUILD_TOOLS or lower.startswith("gradle/")
    return is_tool or lower.endswith((*_DOCUMENTS, *ARCHIVES))


def is_source_backup(path: str) -> bool:
    """Whether an editor or a merge tool has left this copy of a source, which may have hidden tests."""
    return path.lower().endswith((".java.bak", ".java.old", ".java.orig", ".java.rej", ".java.save"))


def list_providers(service_file: bytes) -> list[str]:
    """Return the binary names of the classes in a file below `SERVICES`."""
    lines = service_file.decode("utf-8-sig", errors="replace").splitlines()
    return [name for line in lines if (name := line.partition("#")[0].strip())]


class NamedPaths:
    """The files and folders that string literals name. Paths are relative to the working directory."""

    def __init__(self, literals: Iterable[str], paths: Collection[str]) -> None:
        """A literal that is one of the `paths` names only that file, and not the folders above it."""
        split = [[part for part in text.split("/") if part not in {"", "."}] for text in literals]
        self._names = {parts[-1] for parts in split if parts}
        self._folders = {part for parts in split if "/".join(parts) not in paths for part in parts}
        self._suffixes = tuple(
            {found[1] for name in self._names if (found := _SUFFIX_PATTERN.fullmatch(name))}
        )

    def find_folder(self, path: str) -> str:
        """Return the deepest named folder above a file, with a slash at its end; empty if there is none."""
        folder = ""
        for part in path.split("/")[:-1]:
            if part not in self._folders:
                break
            folder += f"{part}/"
        return folder

    def has(self, path: str) -> bool:
        """Whether a program may open a file: by its name, through its folder, or by a computed name."""
        folder, _slash, name = path.rpartition("/")
        is_computed = not folder and name.endswith(self._suffixes)
        return name in self._names or is_computed or bool(self.find_folder(path))
