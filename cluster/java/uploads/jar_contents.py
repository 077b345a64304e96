"""Verify the contents of a request's jar, and adapt it to the sandbox and to the test runner."""

from __future__ import annotations

import io
import re
import zipfile
import zlib
from collections.abc import Mapping

from cluster.api.jars import ZIP_ERRORS, InvalidJar, open_jar

MOCKITO_PACKAGE = "org.mockito"

_MOCKITO_CLASS = "org/mockito/Mockito.class"
_RUNNER_ENTRY = re.compile(
    r"(META-INF/versions/\d+/)?org/(junit/(jupiter|platform|vintage)|opentest4j)/.*\.class", re.DOTALL
)
_RUNNER_PROVIDER = re.compile(rb"^[ \t]*org\.junit\.(jupiter|platform|vintage)\.[^\r\n]*", re.MULTILINE)
_SERVICES = "META-INF/services/"
_SIGNATURE = re.compile(r"META-INF/[^/]+\.(SF|RSA|DSA|EC)", re.IGNORECASE)
_CHUNK_BYTES = 1 << 20


def _pack(entries: Mapping[str, str]) -> bytes:
    packed = io.BytesIO()
    with zipfile.ZipFile(packed, "w") as archive:
        for name, text in entries.items():
            archive.writestr(zipfile.ZipInfo(name), text)
    return packed.getvalue()


MOCKITO_SETTINGS = _pack(
    {
        # Class names, since Mockito 2 to 4 lack the aliases.
        "mockito-extensions/org.mockito.plugins.MockMaker": (
            "org.mockito.internal.creation.bytebuddy.ByteBuddyMockMaker\n"
        ),
        "mockito-extensions/org.mockito.plugins.MemberAccessor": (
            "org.mockito.internal.util.reflection.ReflectionMemberAccessor\n"
        ),
    }
)
"""A jar that selects the subclass mock maker. Mockito 5's default attaches an agent, which needs a socket."""


def prepare_jar(data: bytes, *, for_tests: bool) -> tuple[bytes, bool]:
    """Return the jar for the class path, and whether it contains Mockito.

    With `for_tests`, JUnit 5 is removed from it: the test runner is compiled against the worker's JUnit, and
    classes or engines of two versions fail to link.

    Raises:
        InvalidJar: it is corrupt.
    """
    archive = open_jar(data)
    names = archive.namelist()
    try:
        if for_tests and any(map(_RUNNER_ENTRY.fullmatch, names)):
            data = _remove_junit(archive)
        else:
            _verify_checksums(archive)
    except (*ZIP_ERRORS, zlib.error) as error:
        raise InvalidJar("this jar is corrupt: download it again") from error
    return data, _MOCKITO_CLASS in names


def _verify_checksums(archive: zipfile.ZipFile) -> None:
    for entry in archive.infolist():
        with archive.open(entry) as file:
            while file.read(_CHUNK_BYTES):
                pass


def _remove_junit(archive: zipfile.ZipFile) -> bytes:
    packed = io.BytesIO()
    with zipfile.ZipFile(packed, "w", zipfile.ZIP_DEFLATED, compresslevel=1) as copy:
        for name in dict.fromkeys(archive.namelist()):
            if not name or _RUNNER_ENTRY.fullmatch(name) or _SIGNATURE.fullmatch(name):
                continue
            with archive.open(name) as source, copy.open(name, "w") as target:
                while chunk := source.read(_CHUNK_BYTES):
                    target.write(_RUNNER_PROVIDER.sub(b"", chunk) if name.startswith(_SERVICES) else chunk)
    return packed.getvalue()
