"""Support files of a program, as its compiler and its JVM see them."""

from __future__ import annotations

import msgspec

from cluster.api.jars import JAR_ENDING, JAR_ENTRIES_MAX
from cluster.archives.member import ArchiveError
from cluster.archives.zip_file import list_zip
from cluster.java.vm.protocol import CompilerOptions, CompilerResponse, jar_files
from cluster.wire.jobs import DataFile, Options, Program, Support


def build_compiler_options(program: Program) -> Options:
    if program.support is None:
        return program.options
    return CompilerOptions(**msgspec.structs.asdict(program.options), support=program.support)


def list_jars(program: Program) -> tuple[str, ...]:
    """Return the paths of the jars on a program's class path; relative ones are in its working directory."""
    binaries = program.support.binaries if program.support is not None else ()
    names = (file.name for file in binaries if file.name.endswith(JAR_ENDING))
    return (*names, *(jar.path for jar in jar_files(program.support)))


def may_vary(program: Program, response: CompilerResponse) -> bool:
    """Return whether two runs may differ: true unless all of the program's code was scanned, and is constant.

    The scan does not read jars. It sees each reference to a library's class.
    """
    return response.varies is not False or bool(list_jars(program))


def provides(support: Support, class_name: str) -> bool:
    """Return whether a support source or a jar has the class with this binary name."""
    path = class_name.replace(".", "/")
    if any(source.name == f"{path}.java" for source in support.sources):
        return True
    return any(
        _contains(file.data, f"{path}.class") for file in support.binaries if file.name.endswith(JAR_ENDING)
    )


def _contains(jar: bytes, name: str) -> bool:
    if name.encode(errors="replace") not in jar:
        return False
    try:
        return any(entry.name == name for entry in list_zip(jar, JAR_ENTRIES_MAX))
    except ArchiveError:
        return True  # the JVM decides, and no other class starts in its place


def add_binaries(program: Program, files: tuple[DataFile, ...]) -> tuple[DataFile, ...]:
    """Return the files of a program's working directory: these, and its support classes and jars."""
    if program.support is None:
        return files
    names = {file.name for file in files}
    return (*files, *(file for file in program.support.binaries if file.name not in names))
