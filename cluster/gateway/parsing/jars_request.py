"""Parse the `jars` of a request."""

from __future__ import annotations

import hashlib
import re
from collections.abc import Mapping

from msgspec import UNSET, UnsetType

from cluster.api.schema_errors import quoted
from cluster.api.schemas import JAR_NAME, DataAsked
from cluster.gateway.parsing.program_files import from_base64
from cluster.gateway.parsing.tests_request import UploadTarget
from cluster.gateway.problems import invalid
from cluster.wire.jobs import Upload

_NAME = re.compile(JAR_NAME)


def parse_jars(jars: Mapping[str, DataAsked] | UnsetType) -> tuple[tuple[Upload, ...], tuple[bytes, ...]]:
    """Return the jars as uploads in class path order, and the bytes of those that were sent inline.

    Raises:
        HttpProblem: 422 for an invalid name or content.
    """
    uploads = []
    inline = {}
    for name, jar in ({} if isinstance(jars, UnsetType) else jars).items():
        where = f"$.jars[{quoted(name)}]"
        if not _NAME.fullmatch(name):
            raise invalid("$.jars", f'{quoted(name)}: must be a relative file name that ends in ".jar"')
        if jar.copy_of is not UNSET:
            raise invalid(where, "a jar can't have `copy_of`: give either `base64` or `sha256`")
        if not isinstance(jar.sha256, UnsetType) and jar.base64 is UNSET:
            sha256 = jar.sha256
        elif not isinstance(jar.base64, UnsetType) and jar.sha256 is UNSET:
            data = from_base64(f"{where}.base64", jar.base64)
            sha256 = hashlib.sha256(data).hexdigest()
            inline[sha256] = data
        else:
            raise invalid(where, "give either `base64` or `sha256`")
        uploads.append(Upload(UploadTarget.FILES, sha256, name=name, jar=True))
    return tuple(uploads), tuple(inline.values())
