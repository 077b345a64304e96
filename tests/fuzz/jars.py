"""Fuzz target for the jars of a request."""

from __future__ import annotations

import io
import zipfile

from cluster.api.jars import InvalidJar, list_jar
from cluster.java.uploads.jar_contents import prepare_jar
from tests.fuzz.target import Target


def prepare(data: bytes) -> None:
    """Any bytes are refused, or become a jar that opens."""
    for for_tests in (False, True):
        try:
            prepared, _ = prepare_jar(data, for_tests=for_tests)
        except InvalidJar:
            continue
        list_jar(prepared)


def _pack(method: int, *names: str) -> bytes:
    packed = io.BytesIO()
    with zipfile.ZipFile(packed, "w") as archive:
        for name in names:
            archive.writestr(zipfile.ZipInfo(name), "Class-Path: other.jar\n", method)
    return packed.getvalue()


def _seeds() -> tuple[bytes, ...]:
    return (
        _pack(zipfile.ZIP_STORED, "a/B.class", "META-INF/MANIFEST.MF"),
        _pack(zipfile.ZIP_DEFLATED, "org/junit/jupiter/api/Test.class", "META-INF/services/java.sql.Driver"),
    )


TARGETS = (Target("jar", "a jar that opens, or an error that names the damage", prepare, _seeds, 1024),)
