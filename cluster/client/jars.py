"""Name the jars of a request by hash, and upload those that the gateway lacks; shared by all clients."""

from __future__ import annotations

import hashlib
import os
from collections.abc import Generator, Iterable, Mapping
from functools import lru_cache
from http import HTTPStatus
from pathlib import Path
from typing import TYPE_CHECKING, Any, TypeVar

import msgspec

from cluster.api.schemas import DataAsked
from cluster.client.errors import Rejected
from cluster.errors import JobError

if TYPE_CHECKING:
    from cluster.client.calls import Call

T = TypeVar("T")

JarPath = str | os.PathLike[str]
Jars = Iterable[JarPath] | Mapping[str, JarPath | bytes | DataAsked | Mapping[str, str]]
"""Paths in class path order, or a mapping from names to paths, contents, or the forms of the HTTP API."""

UPLOAD_ROUNDS = 3
"""How often jars are uploaded for one request: after a failover, the next gateway may lack them."""


class LocalJar(msgspec.Struct, frozen=True):
    """A jar that the client can upload."""

    name: str
    content: Path | bytes


def hash_jars(jars: Jars, local: dict[str, LocalJar]) -> dict[str, Any]:
    """Return the `jars` field of a request, and add the jars that it names to `local`, by hash.

    Raises:
        JobError: a file can't be read.
    """
    if isinstance(jars, str | bytes | os.PathLike):
        raise JobError('jars: must be a list of paths, such as ["lib/algs4.jar"]')
    field: dict[str, Any] = {}
    for name, jar in (jars if isinstance(jars, Mapping) else _name_paths(jars)).items():
        if isinstance(jar, DataAsked | Mapping):
            field[name] = jar
            continue
        content = bytes(jar) if isinstance(jar, bytes | bytearray) else Path(jar)
        sha256 = _hash(content)
        local[sha256] = LocalJar(name, content)
        field[name] = {"sha256": sha256}
    return field


def _name_paths(paths: Iterable[JarPath]) -> dict[str, Path]:
    """Name each jar after its file; a number tells equal names from different folders apart."""
    named: dict[str, Path] = {}
    for path in dict.fromkeys(map(Path, paths)):
        name, number = path.name, 1
        while name in named:
            number += 1
            name = f"{number}-{path.name}"
        named[name] = path
    return named


def _hash(content: Path | bytes) -> str:
    if isinstance(content, bytes):
        return hashlib.sha256(content).hexdigest()
    try:
        status = content.stat()
        return _hash_file(
            content.absolute(), (status.st_ino, status.st_size, status.st_ctime_ns, status.st_mtime_ns)
        )
    except OSError as error:
        raise JobError(f"jars: {content}: {error.strerror}") from error


@lru_cache(maxsize=1024)
def _hash_file(path: Path, _version: tuple[int, ...]) -> str:
    with path.open("rb") as file:
        return hashlib.file_digest(file, "sha256").hexdigest()


def steps_with_jars(call: Call[T]) -> Generator[Call[Any], Any, T]:
    """Yield the requests that a call takes; the caller sends back each response, or throws in its `Rejected`.

    The call is tried first, so that it is the only request once the gateway has the jars.
    """
    for _ in range(UPLOAD_ROUNDS):
        try:
            response = yield call
        except Rejected as error:
            if not _names_jar(error.detail, call):
                raise
        else:
            # A batch has a problem for each program. Their keys make it safe to send all of them again.
            answers = response if isinstance(response, tuple) else ()
            if not any(each.problem and _names_jar(each.problem.detail, call) for each in answers):
                break
        yield from _upload_missing(call)
    else:
        response = yield call
    result: T = response
    return result


def _names_jar(detail: str, call: Call[Any]) -> bool:
    return any(f"/v1/files/{sha256}" in detail for sha256 in call.jars)


def _upload_missing(call: Call[Any]) -> Generator[Call[Any], Any, None]:
    headers = {name: value for name, value in call.headers.items() if name == "Authorization"}
    for sha256, jar in call.jars.items():
        head = type(call)("HEAD", f"/v1/files/{sha256}", type(None), headers)
        try:
            yield head
        except Rejected as error:
            if error.status != HTTPStatus.NOT_FOUND:
                raise
        else:
            continue
        try:
            data = jar.content if isinstance(jar.content, bytes) else jar.content.read_bytes()
            yield msgspec.structs.replace(head, method="PUT", body=data)
        except OSError as error:
            raise JobError(f"jars: {jar.name}: {error.strerror}") from error
        except Rejected as error:
            raise Rejected(error.status, f"jars: {jar.name}: {error.detail}") from error
