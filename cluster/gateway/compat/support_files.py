"""Files beside a program: of Java's own only what the program uses counts, as for a `javac` of one file."""

from __future__ import annotations

from collections.abc import Callable, Sequence

import msgspec

from cluster.api.schemas import FILES_MAX
from cluster.gateway.compat.submitted_files import is_source_name, support_of
from cluster.gateway.parsing.data_files import InvalidFiles, data_files
from cluster.wire.jobs import Program, Refusal


def with_files(program: Program, named: Sequence[tuple[str, bytes]]) -> Program:
    """Return the program with files in its working directory, in which compiler and JVM find classes, too.

    Raises:
        Unusable: a name leads out of that directory or occurs twice, or there are too many files or bytes.
    """
    if len(named) > FILES_MAX:
        raise InvalidFiles(f"{len(named)} files: at most {FILES_MAX} are allowed")
    files = data_files(named, program.limits.tmp_bytes)
    if (support := support_of(files)) is not None:  # its binaries lie there anyway
        files = tuple(file for file in files if file not in support.binaries)
    return msgspec.structs.replace(program, files=files, support=support)


def runnable(program: Program, unsupported: Callable[[Program], Refusal | None]) -> Program:
    """Return a program that the workers can run.

    While a cluster is updated, all of them may be of a release that has no support files. It compiles every
    source, and has the others in the working directory.
    """
    support = program.support
    if support is None or unsupported(program) is None:
        return program
    return msgspec.structs.replace(
        program,
        sources=(*program.sources, *support.sources),
        main_class=program.main_class or program.sources[0].name.partition(".")[0],
        files=(*(file for file in program.files if not is_source_name(file.name)), *support.binaries),
        support=None,
    )
