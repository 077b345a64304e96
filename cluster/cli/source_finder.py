"""Finds the source files that named sources need, where javac would look for them.

A class `a.b.C` is in `a/b/C.java` below the source root. As in `java Main.java` (JEP 458), the root follows
from a file's folder and its package. Only files that the code refers to are taken: a beginner's folder has
many unrelated programs, and some do not compile.
"""

from __future__ import annotations

import os
import re
from collections.abc import Iterator, Mapping, Sequence
from functools import cache, partial
from pathlib import Path

from cluster.api.schemas import PROGRAM_FILES_MAX, SOURCE_ENDING, RunRequest
from cluster.cli.sources import read_source
from cluster.errors import JobError
from cluster.source.declarations import (
    ENTRY_POINT,
    Declarations,
    has_entry_point,
    has_top_level_main,
    read_declarations,
)
from cluster.source.lexer import strip_code
from cluster.source.references import list_referenced_classes
from cluster.source.usage import find_closure

_TYPE = re.compile(r"(?<![\w$.])(?:class|interface|enum|record)\s++((?!\d)[\w$]++)")


def find_sources(
    named: Mapping[Path, str], others: Mapping[Path, str], roots: Sequence[Path] = ()
) -> dict[Path, str]:
    """Return the texts of the further files that the `named` sources need, directly or through these files.

    `others` are the remaining sources of the program; classes that they declare are not looked for.
    `roots` are further source roots, such as `src/main/java` for a test.

    Raises:
        JobError: a needed file can't be read, or there are too many.
    """
    given = {**named, **others}
    declared = {name for text in given.values() for name in read_declarations(text).names()}
    seen = set(map(os.path.abspath, given))
    found: dict[Path, str] = {}
    locate = cache(partial(_locate, roots=roots))  # the files of a package mostly use the same names

    def read_used(file: Path) -> Iterator[Path]:
        text = named[file] if file in named else found[file]
        declarations = read_declarations(text)
        folder = file.parent
        for name in sorted(set(list_referenced_classes(text, declarations))):
            candidate = None if name in declared else locate(name, folder, declarations.package)
            if candidate is None or os.path.abspath(candidate) in seen:
                continue
            source = read_source(candidate)
            names = read_declarations(source).names()
            if name not in names:  # another package, or another case on a file system that ignores case
                continue
            seen.add(os.path.abspath(candidate))
            declared.update(names)
            found[candidate] = source
            if len(seen) > PROGRAM_FILES_MAX:
                raise JobError(
                    f"{file}: with the sources that it needs, the program has over {PROGRAM_FILES_MAX} files"
                )
            yield candidate

    find_closure(named, read_used)
    return found


def choose_start(
    named: Mapping[Path, str], found: Mapping[Path, str], others: Mapping[Path, str]
) -> RunRequest:
    """Return the request fields that keep the entry point of a found file from being started.

    Named unit tests also take precedence over an entry point in `others`, the remaining sources.
    """
    starts = [file for file, text in named.items() if has_entry_point(text)]
    if not starts and any(read_declarations(text).imports_junit for text in named.values()):
        return RunRequest(unit_tests=any(map(has_entry_point, {**found, **others}.values())))
    if not any(map(has_entry_point, found.values())):
        return RunRequest()
    file = next((file for file in starts if file.stem == "Main"), next(iter(starts or named)))
    declarations = read_declarations(named[file])
    if has_top_level_main(named[file]):
        return RunRequest(main_class=file.stem)
    name = _class_with_entry_point(named[file], declarations) or file.stem
    return RunRequest(main_class=declarations.qualify(name))


def _class_with_entry_point(text: str, declarations: Declarations) -> str:
    """Return the public class if it has an entry point, else the first class that has one."""
    parts = _TYPE.split(strip_code(text))
    current = ""
    starts = []
    for name, body in zip(parts[1::2], parts[2::2], strict=True):
        current = name if name in declarations.types else current
        if ENTRY_POINT.search(body):
            starts.append(current)
    return declarations.public if declarations.public in starts or not starts else starts[0]


def _locate(name: str, folder: Path, own_package: str, roots: Sequence[Path]) -> Path | None:
    """Return the file for a class, as seen from the folder and the package of a user, if it exists."""
    package, _dot, simple = name.rpartition(".")
    if package != own_package:
        own = own_package.split(".") if own_package else []
        if own and list(Path(os.path.abspath(folder)).parts[-len(own) :]) == own:
            folder = Path(os.path.normpath(folder.joinpath(*[".."] * len(own))))
        folder = folder.joinpath(*package.split("."))
    folders = (folder, *(root.joinpath(*package.split(".")) for root in roots))
    return next(filter(os.path.isfile, (each / f"{simple}{SOURCE_ENDING}" for each in folders)), None)
