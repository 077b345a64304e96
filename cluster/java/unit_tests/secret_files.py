"""Keeps a program from reading the files of its tests (`SecretFiles.java`), and from adding to them."""

from __future__ import annotations

from collections.abc import Collection, Iterable

from cluster.java.execution.support_files import add_binaries, list_jars
from cluster.projects.data_files import NamedPaths, list_tests_own
from cluster.source.junit_source import declares_tests
from cluster.source.tested_files import lists_folders
from cluster.wire.jobs import DataFile, Program, UnitTests

_BUNDLE = ".properties"


def list_secret_files(tests: UnitTests) -> list[str]:
    """Return those that the request lists, or else those that the tests' sources show; blocks."""
    names = [file.name for file in tests.files]
    if tests.secret_files is not None:
        return sorted(set(names).intersection(tests.secret_files))
    with_tests = {source.text for source in tests.sources if declares_tests(source.text)}
    return list_tests_own(sorted(with_tests), {source.text for source in tests.sources} - with_tests, names)


def find_planted(files: Iterable[DataFile], tests: UnitTests, secret: Collection[str]) -> set[str]:
    """Return the program's files that the tests would take for their own; blocks.

    Tests may list one of their folders, and `ResourceBundle` prefers `cases_en` to `cases`.
    """
    own = {file.name for file in tests.files}
    starts = [f"{name.removesuffix(_BUNDLE)}_" for name in secret if name.endswith(_BUNDLE)]
    texts = [source.text for source in tests.sources]
    if lists_folders(texts):
        named = NamedPaths.in_code(texts, own)
        folders = {name[: name.rfind("/") + 1] for name in own}
        starts += (folder for folder in folders if folder and named.find_folder(folder) == folder)
    return {file.name for file in files if file.name.startswith(tuple(starts))} - own


def watch_arguments(
    program: Program, secret: Collection[str], program_classes: Iterable[str]
) -> tuple[str, ...]:
    """Return the driver's arguments for these files, and for the code that protected tests are supplied."""
    files = [f"#{name}" for name in secret]
    if program.unit_tests is not None and program.unit_tests.protected:
        code = {*list_jars(program), *(file.name for file in add_binaries(program, ()))}
        files += (f"${path}" for path in sorted(code))
    classes = (f"&{name.replace('/', '.')}" for name in program_classes)
    return (*files, *classes) if files else ()
