"""Verify the contents of a request's jar, and adapt it to the sandbox and to the test runner."""

from __future__ import annotations

import io
import re
import zipfile
from collections.abc import Iterable, Mapping

from cluster.api.jars import InvalidJar, list_jar
from cluster.archives.member import ArchiveError, Member

MOCKITO_PACKAGE = "org.mockito"

_MOCKITO_CLASS = "org/mockito/Mockito.class"
_RUNNER_ENTRY = re.compile(
    r"(META-INF/versions/\d+/)?org/(junit/(jupiter|platform|vintage)|opentest4j)/.*\.class", re.DOTALL
)
_RUNNER_PROVIDER = re.compile(rb"^[ \t]*org\.junit\.(jupiter|platform|vintage)\.[^\r\n]*", re.MULTILINE)
_SERVICES = "META-INF/services/"
_SIGNATURE = re.compile(r"META-INF/[^/]+\.(SF|RSA|DSA|EC)", re.IGNORECASE)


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
    entries = list_jar(data)
    names = [entry.name for entry in entries]
    try:
        if for_tests and any(map(_RUNNER_ENTRY.fullmatch, names)):
            data = _remove_junit(entries)
        else:
            _verify_checksums(entries)
    except ArchiveError as error:
        raise InvalidJar("this jar is corrupt: download it again") from error
    return data, _MOCKITO_CLASS in names


def _verify_checksums(entries: Iterable[Member]) -> None:
    for entry in entries:
        for _chunk in entry.stream():
            pass


def _remove_junit(entries: Iterable[Member]) -> bytes:
    packed = io.BytesIO()
    with zipfile.ZipFile(packed, "w", zipfile.ZIP_DEFLATED, compresslevel=1) as copy:
        for name, entry in {entry.name: entry for entry in entries}.items():
            if not name or _RUNNER_ENTRY.fullmatch(name) or _SIGNATURE.fullmatch(name):
                continue
            with copy.open(name, "w") as target:
                for chunk in entry.stream():
                    target.write(_RUNNER_PROVIDER.sub(b"", chunk) if name.startswith(_SERVICES) else chunk)
    return packed.getvalue()
