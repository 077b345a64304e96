"""Files that clients of other systems send: sorted into sources and data; archives unpacked within bounds."""

from __future__ import annotations

import binascii
import re
from collections.abc import Iterable, Sequence

import msgspec

from cluster.api.schemas import FILE_NAME, FILE_NAME_CHARACTERS_MAX, FILES_MAX
from cluster.archives.member import ArchiveError
from cluster.archives.zip_file import list_zip
from cluster.core.shared.sizes import program_bytes
from cluster.gateway.parsing.data_files import InvalidFiles, data_files
from cluster.limits import FRAME_MAX, MIB, Limits
from cluster.source.declarations import read_declarations
from cluster.wire.jobs import DataFile, Program, Source, Support

PROGRAM_MAX = FRAME_MAX - 8 * MIB
"""Maximum bytes of one program with its files and input: all of it is sent in one frame."""

_SOURCE = re.compile(FILE_NAME)
BINARIES = (".class", ".jar")
_LISTED_MAX = 10 * FILES_MAX
"""Maximum entries of an archive, folders included: a list of a hundred thousand takes seconds to read."""

_URL_SAFE = bytes.maketrans(b"-_", b"+/")

MAIN = "Main"
"""The only class that Judge0 and SandboxFusion start."""


class Contents(msgspec.Struct, frozen=True):
    """Files, separated into sources and data files."""

    sources: tuple[Source, ...] = ()
    files: tuple[DataFile, ...] = ()


def is_source_name(name: str) -> bool:
    """Whether the compiler takes a file of that name."""
    return len(name) <= FILE_NAME_CHARACTERS_MAX and _SOURCE.fullmatch(name) is not None


def sort_contents(named: Iterable[tuple[str, bytes]], limits: Limits) -> Contents:
    """Java files become sources, all others data files in the program's working directory.

    Raises:
        InvalidFiles: a name leads out of the working directory or occurs twice, a source is not UTF-8, or
            there are too many files or bytes.
    """
    sources: dict[str, str] = {}
    others: list[tuple[str, bytes]] = []
    for name, data in named:
        if name in sources:
            raise InvalidFiles(f"the file {name} is there twice")
        if is_source_name(name):
            sources[name] = as_text(name, data)
        else:
            others.append((name, data))
    if len(sources) + len(others) > FILES_MAX:
        raise InvalidFiles(f"{len(sources) + len(others)} files: at most {FILES_MAX} are allowed")
    return Contents(
        tuple(Source(name, text) for name, text in sorted(sources.items())),
        data_files(others, limits.tmp_bytes),
    )


def size_error(program: Program, source_bytes: int) -> str:
    """Why a program is too large; empty when it is not."""
    beside = program.support.sources if program.support is not None else ()
    sources = (*program.sources, *beside, *(program.unit_tests.sources if program.unit_tests else ()))
    if (size := sum(len(source.text.encode()) for source in sources)) > source_bytes:
        return f"{size} bytes of source: at most {source_bytes} are allowed"
    if (size := program_bytes(program)) > PROGRAM_MAX:
        return f"{size} bytes of program, files and input: at most {PROGRAM_MAX} are allowed"
    return ""


def as_text(name: str, data: bytes) -> str:
    """Decode a source's text.

    Raises:
        InvalidFiles: it is not UTF-8.
    """
    try:
        return data.decode()
    except UnicodeDecodeError as error:
        raise InvalidFiles(f"the file {name or 'source'} is not UTF-8 at byte {error.start}") from error


def unpack(archive: bytes, most_bytes: int) -> list[tuple[str, bytes]]:
    """Return the files of a ZIP archive, without folders.

    Raises:
        InvalidFiles: no archive, encrypted, or more than `most_bytes` or the number of files that is allowed.
    """
    try:
        files = [member for member in list_zip(archive, _LISTED_MAX) if not member.is_folder]
        if len(files) > FILES_MAX:
            raise InvalidFiles(f"the archive holds more than {FILES_MAX} files")
        # The other methods take ten times as long, during which the gateway would serve nobody.
        if slow := next((file for file in files if not file.is_basic and not file.fault), None):
            raise InvalidFiles(f"the archive's {slow.name[:80]!r} is neither stored nor deflated")
        if sum(file.size for file in files) > most_bytes:
            raise InvalidFiles(f"the archive holds more than {most_bytes} bytes")
        return [(file.name, file.read(most_bytes)) for file in files]
    except ArchiveError as error:
        raise InvalidFiles(f"the archive can't be read: {error}") from error


def with_files(program: Program, named: Sequence[tuple[str, bytes]]) -> Program:
    """Return the program with files in its working directory, in which compiler and JVM find classes, too.

    Raises:
        InvalidFiles: a name leads out of that directory or occurs twice, or the files are too many or large.
    """
    if len(named) > FILES_MAX:
        raise InvalidFiles(f"{len(named)} files: at most {FILES_MAX} are allowed")
    files = data_files(named, program.limits.tmp_bytes)
    return with_support(program, files, files)


def with_support(program: Program, files: Iterable[DataFile], searched: Iterable[DataFile]) -> Program:
    """Return the program with `files` in its working directory, and with the classes among `searched`.

    As for a `javac` of one file, only the sources that the program uses are compiled. So one that is not
    UTF-8 is no error.
    """
    sources, binaries = [], []
    for file in searched:
        if is_source_name(file.name):
            sources.append(Source(file.name, file.data.decode(errors="replace")))
        elif file.name.endswith(BINARIES):
            binaries.append(file)
    return msgspec.structs.replace(
        program,
        files=tuple(file for file in files if file not in binaries),  # these lie there anyway
        support=Support(tuple(sources), tuple(binaries)) if sources or binaries else None,
    )


def from_base64(text: str) -> bytes:
    """Decode base64 as the other systems do: padding may be missing, and other characters are skipped.

    Raises:
        ValueError: its number of characters is none that any data has.
    """
    return binascii.a2b_base64(text.encode("ascii", "ignore").translate(_URL_SAFE).rstrip(b"=\n ") + b"==")


def name_source(text: str, source_bytes: int) -> Source:
    """Name the source of an interface whose original always compiles `Main.java`.

    A text that declares `Main` gets that name, so that javac rejects what it rejects in the original. Any
    other text stays unnamed, and the compiler names it after its public class.
    """
    return Source(f"{MAIN}.java" if MAIN in read_declarations(text[:source_bytes]).names() else "", text)
