"""The structure of a project, and the rules that give each of its paths a purpose. No file is read here."""

from __future__ import annotations

import posixpath
import re
from collections.abc import Collection, Iterable
from typing import TYPE_CHECKING

import msgspec

if TYPE_CHECKING:
    from cluster.projects.data_files import NamedPaths

PLAIN = "plain folder"
MAVEN = "Maven"
GRADLE = "Gradle"

SCRIPT_FILES = ("build.gradle", "build.gradle.kts")
BUILD_FILES = ("pom.xml", *SCRIPT_FILES)
AGGREGATORS = ("pom.xml", "settings.gradle", "settings.gradle.kts")
"""The files that list the modules of a build."""

BUILD_FOLDERS = frozenset({"target", "build", "bin", "out", "dist"})
"""Build output folders, in lower case."""

JUNIT_JAR = re.compile(
    r"(junit4?|junit-(jupiter(-(api|engine|params|migrationsupport))?|platform-[a-z-]+|vintage-engine)"
    r"|opentest4j|apiguardian-api)([-_]\d.*)?\.jar"
)
"""File names of JUnit itself. Add-ons such as JUnitParams do not match."""

TEST_FRAMEWORK_JAR = re.compile(
    rf"{JUNIT_JAR.pattern}|hamcrest(-core|-library|-all)?([-_]\d.*)?\.jar|org\.(junit|hamcrest)[._].*",
    re.IGNORECASE,
)
"""File names of the jars in a project that the cluster's JUnit replaces."""

TEST_FOLDERS = ("test/", "tests/")
"""Folders that hold tests, although no project file says so."""

_RELEASE = re.compile(r"(?:1[._])?(\d{1,3})")
LIBRARY_FOLDERS = frozenset({"lib", "libs", "+libs", "javalib", "library", "libraries", "jars"})
_PLAIN_CLASS_PATH = ("test/", "src/")


class DeclaredLayout(msgspec.Struct, frozen=True):
    """A project file's additions to the standard layout. Paths are as written, relative to its folder.

    Attributes:
        not_applied: pairs of a file and one of its elements whose value is unknown.
    """

    main_roots: tuple[str, ...] = ()
    test_roots: tuple[str, ...] = ()
    main_resources: tuple[str, ...] = ()
    test_resources: tuple[str, ...] = ()
    jars: tuple[str, ...] = ()
    java_release: int | None = None
    not_applied: tuple[tuple[str, str], ...] = ()


class Layout(msgspec.Struct, frozen=True):
    """The structure of a project. Folders are relative to the project, and end in a slash or are empty.

    Attributes:
        main_roots: folders of the code under test. They may also hold tests.
        test_roots: folders that hold only tests and their utilities.
        modules: the working directories of the tests.
        jars: libraries that the project's files name.
    """

    name: str
    main_roots: tuple[str, ...] = ()
    test_roots: tuple[str, ...] = ()
    main_resources: tuple[str, ...] = ()
    test_resources: tuple[str, ...] = ()
    modules: tuple[str, ...] = ("",)
    jars: tuple[str, ...] = ()
    build_files: tuple[str, ...] = ()
    java_release: int | None = None

    def module_of(self, path: str) -> str:
        """Return the folder of the innermost module that has a path; empty for the project's own folder."""
        return max((each for each in self.modules if path.startswith(each)), key=len, default="")

    def in_module(self, path: str) -> str:
        """Return a path relative to the working directory of its module."""
        return path.removeprefix(self.module_of(path))

    def is_resource(self, path: str) -> bool:
        """Whether a build copies a file to the class path, and does not compile it.

        A folder may be declared for both sources and resources. For a Java file, the innermost one decides.
        """
        depth = _measure_depth(path, (*self.test_resources, *self.main_resources))
        if path.endswith(".java"):
            return depth > _measure_depth(path, (*self.test_roots, *self.main_roots))
        return depth >= 0

    @property
    def output_folders(self) -> tuple[str, str]:
        """The folders to which a build copies the resources of the tests and the others, in a module."""
        if self.name == GRADLE:
            return "build/resources/test/", "build/resources/main/"
        return "target/test-classes/", "target/classes/"

    def find_output_folder(self, resource: str) -> str:
        """Return the one of the `output_folders` that gets a resource."""
        of_tests, of_main = self.output_folders
        return of_tests if resource.startswith(self.test_resources) else of_main

    def find_copy(self, path: str, named: NamedPaths) -> str | None:
        """Return the path of a build's copy of a resource in its module, if the code names that folder."""
        if not self.is_resource(path):
            return None
        folder = self.find_output_folder(path)
        return f"{folder}{self.on_class_path(path)}" if named.find_folder(folder) == folder else None

    def on_class_path(self, path: str) -> str | None:
        """Return the name of a data file on the class path; None if a build does not copy it there."""
        roots = (*self.test_resources, *self.main_resources, *self.test_roots)
        roots += (*filter(None, self.main_roots), *_PLAIN_CLASS_PATH)
        return next((path[len(root) :] for root in roots if path.startswith(root)), None)

    def is_build_output(self, path: str) -> bool:
        """Whether a path is in a folder that a build writes. In a plain folder, such names mean nothing."""
        first, slash, _rest = self.in_module(path).lower().partition("/")
        is_declared = path.startswith((*self.test_roots, *filter(None, self.main_roots)))
        is_output = self.name != PLAIN and bool(slash) and first in BUILD_FOLDERS
        return is_output and not is_declared and not self.is_resource(path)

    def is_library(self, jar: str) -> bool:
        """Whether a jar belongs on the class path: the project names it, or it is at the top or in `lib`."""
        folders = jar.lower().split("/")[:-1]
        is_usual = not folders or not LIBRARY_FOLDERS.isdisjoint(folders)
        return jar in self.jars or (is_usual and not self.is_resource(jar))


def parse_release(texts: Iterable[str]) -> int | None:
    """Return the first Java release among texts such as `17`, `1.8` and `1_8`."""
    return next((int(found[1]) for text in texts if (found := _RELEASE.match(text))), None)


def normalize_folder(module: str, path: str) -> str:
    """Return the folder that a module's project file names, as `Layout` has it."""
    normalized = posixpath.normpath(posixpath.join(module, path.replace("\\", "/")))
    return "" if normalized == "." else f"{normalized}/"


def find_build_file(path: str, build_files: Iterable[str]) -> str:
    """Return the nearest of the build files above a path, of two the first; empty if there is none."""
    above = (file for file in build_files if file and path.startswith(file[: file.rfind("/") + 1]))
    return max(above, key=lambda file: file.count("/"), default="")


def _measure_depth(path: str, folders: Collection[str]) -> int:
    """Return the length of the innermost folder that has a path; -1 if none has it."""
    return max((len(folder) for folder in folders if path.startswith(folder)), default=-1)
