"""Decides whether a job is a style check that a warm JVM may perform, and which JVMs may."""

from __future__ import annotations

import hashlib
import struct
from collections.abc import Mapping

import attrs
import msgspec

from cluster.api.style.driver import ARCHIVE, DRIVER, read_source
from cluster.archives.member import ArchiveError
from cluster.archives.zip_file import list_zip
from cluster.java.vm.protocol import jar_files
from cluster.limits import MIB, Limits
from cluster.wire.jobs import Program, Sharing, Source

FILES_MAX = 2000
BYTES_MAX = 8 * MIB
"""Files and unpacked bytes of a submission. A larger one gains little from a warm JVM."""

_PAGE = 4096
_NAMED_FILES = 2
"""The driver's first arguments name the configuration and the suppressions."""


@attrs.frozen
class StyleRequest:
    """A submission for `StyleServer.java`.

    Attributes:
        key: a digest of everything but the submission's sources. Only equal keys share a JVM.
    """

    key: bytes
    payload: bytes


def is_style_check(program: Program) -> bool:
    """Return whether a program is this release's driver, and asks for nothing but one plain run.

    The whole text must be equal, because a warm JVM has already loaded the driver and ignores the job's
    source. Any other program, such as the driver of another release, runs in a JVM of its own.
    """
    if program.sources != (Source(DRIVER, read_source(DRIVER)),):
        return False
    plain = Program(
        program.sources,
        inputs=program.inputs[:1],
        limits=program.limits,
        files=program.files,
        options=msgspec.structs.replace(program.options, uses=None),
        uploads=tuple(each for each in program.uploads if each.jar or each.name == ARCHIVE),
        contents=program.contents,
        sharing=Sharing.AUTO,
    )
    return program == plain


def build_request(program: Program, tenant: str, java: int, limits: Limits) -> StyleRequest | None:
    """Return the request for a style check whose jars are linked; None if it needs a JVM of its own."""
    if not tenant or [file.name for file in program.files] != [ARCHIVE]:
        return None
    (given,) = program.inputs
    files = _unpack(program.files[0].data, limits)
    if files is None or not {name.encode() for name in files}.issuperset(given.stdin.splitlines()):
        return None
    # The working directory is on the class path, so only sources may differ between submissions.
    shared = {
        name: content
        for name, content in files.items()
        if not name.endswith(".java") or name in given.args[:_NAMED_FILES]
    }
    jars = [jar.key for jar in jar_files(program.support)]
    identity = msgspec.msgpack.encode(
        [tenant, java, jars, program.options, limits, given.args, sorted(shared.items())]
    )
    return StyleRequest(hashlib.sha256(identity).digest(), _encode(files, given.stdin))


def _unpack(archive: bytes, limits: Limits) -> dict[str, bytes] | None:
    """Return the files; None if one is not a plain file below the directory, or if space may run out."""
    try:
        members = list_zip(archive, FILES_MAX)
        size = sum(member.size + _PAGE for member in members)
        if size > min(BYTES_MAX, limits.tmp_bytes // 2 - len(archive)):
            return None
        if not all(member.is_basic and not member.is_cut and _is_plain(member.name) for member in members):
            return None
        return {member.name: member.read(member.size) for member in members}
    except ArchiveError:
        return None


def _is_plain(path: str) -> bool:
    return path.isprintable() and {"", ".", ".."}.isdisjoint(path.split("/"))


def _encode(files: Mapping[str, bytes], names: bytes) -> bytes:
    fields = [field for name, content in files.items() for field in (name.encode(), content)]
    sized = (struct.pack(">i", len(field)) + field for field in (*fields, names))
    return struct.pack(">i", len(files)) + b"".join(sized)
