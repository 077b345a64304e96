"""The one encoder of requests. Callers create a `RunRequest`, and these functions make its JSON.

Defaults are omitted, so that a new field does not change the JSON of a request that does not use it: grading
hashes this JSON for its cache keys, and a gateway rejects the fields that it does not know.
"""

from __future__ import annotations

import base64
import hashlib
from collections import Counter
from collections.abc import Iterable, Mapping
from functools import cache
from typing import Any, TypeVar

import msgspec
from msgspec import UNSET, UnsetType
from msgspec.structs import asdict, replace

from cluster.api.removed_fields import REMOVED_FIELDS
from cluster.api.schemas import COPIES_MAX, SOURCE_ENDING, DataAsked, RunRequest, TestInput, Uploaded
from cluster.errors import JobError
from cluster.text_files import NotText, text_of

S = TypeVar("S", bound=msgspec.Struct)

UPLOAD_MIN = 4096
"""Bytes from which an input, an output or a data file is uploaded once instead of being sent each time."""

Content = str | DataAsked
"""A file in a request: its text, its bytes in base64, or the hash of its upload."""

Uploads = dict[str, bytes]
"""Contents by their hashes."""

_COPY_MIN = 64
"""Characters from which a reference is shorter than the content."""


class Explicit(tuple[str, ...]):
    """A list that is sent even if it is empty, and thus equal to the field's default."""

    __slots__ = ()


def encode_request(request: RunRequest | Mapping[str, Any]) -> bytes:
    """Return the body of a request.

    Raises:
        JobError: a field has bytes where only text is possible.
    """
    return msgspec.json.encode(encode_fields(request))


def encode_fields(given: msgspec.Struct | Mapping[str, Any]) -> dict[str, Any]:
    """Convert a request, or an object in it, to JSON values. A mapping keeps all its fields."""
    fields = list_given(given) if isinstance(given, msgspec.Struct) else dict(given)
    for name in ("stdin", "expected"):
        if isinstance(fields.get(name), bytes) and f"{name}_base64" not in fields:
            fields[f"{name}_base64"] = encode_base64(fields.pop(name))
    if isinstance(fields.get("source"), bytes):
        fields["source"] = _decode_source("source", fields["source"])
    if isinstance(fields.get("files"), Mapping):
        files = {name: _encode_file(name, data) for name, data in fields.pop("files").items()}
        if files:
            fields["files"] = files
    fields = {name: _encode_value(name, value) for name, value in fields.items()}
    if isinstance(tests := fields.get("unit_tests"), dict):
        _state_protection(tests, is_traced=fields.get("trace", False) is not False)
    return fields


def _state_protection(tests: dict[str, Any], *, is_traced: bool) -> None:
    """State the protection of unit tests so that no gateway gives less.

    Today's gateway drops the marker `strict` (`cluster.migrations.requests`), but clients must still send it.
    Without it, a gateway of 0.11.0 refuses the jobs of `grade`. One of 0.10.0 protects less, and its
    responses don't show its release. The marker is also part of the cache keys in results folders.
    """
    if "strict" in tests and (tests["strict"] is not True or tests.get("protected", False) is False):
        raise JobError(REMOVED_FIELDS["strict"])
    protected = tests.get("protected", "files" in tests and not is_traced)
    if protected is not False:
        tests |= {"protected": protected, "strict": True}


def list_given(section: msgspec.Struct) -> dict[str, Any]:
    """Return the fields that differ from their defaults."""
    defaults = _list_defaults(type(section))
    return {
        name: value
        for name, value in asdict(section).items()
        if value != defaults[name] or isinstance(value, Explicit)
    }


def merge(base: S, override: S) -> S:
    """Return `base` with the fields that `override` sets."""
    return replace(base, **list_given(override))


def drop_unsupported(request: RunRequest, *, shares_jvm: bool) -> RunRequest:
    """Remove the fields that would change nothing on this gateway, so that they change no cache key."""
    return request if shares_jvm else replace(request, share_jvm=True)


def encode_data(data: bytes, uploads: Uploads | None = None) -> Content:
    """Return a data file as a request has it. With `uploads`, a large one is added there."""
    if uploads is not None and len(data) >= UPLOAD_MIN:
        return add_upload(data, uploads)
    try:
        return data.decode()
    except UnicodeDecodeError:
        return DataAsked(base64=encode_base64(data))


def encode_files(files: Mapping[str, bytes], uploads: Uploads | None = None) -> dict[str, Content]:
    """Apply `encode_data` to each data file."""
    return {name: encode_data(data, uploads) for name, data in files.items()}


def add_upload(data: bytes, uploads: Uploads) -> DataAsked:
    """Add a file to `uploads`, and return the reference to it."""
    digest = hashlib.sha256(data).hexdigest()
    uploads[digest] = data
    return DataAsked(sha256=digest)


def create_test(
    name: str,
    args: Iterable[str] = (),
    stdin: Content | Uploaded | None = None,
    expected: Content | Uploaded | None = None,
    points: float | UnsetType = UNSET,
) -> TestInput:
    """Return a test whose input and output are in the fields that their encodings need."""
    fields: dict[str, Any] = {}
    for field, content in (("stdin", stdin), ("expected", expected)):
        if isinstance(content, str | Uploaded):
            fields[field] = content
        elif content is not None and content.sha256:
            fields[field] = Uploaded(content.sha256)
        elif content is not None:
            fields[f"{field}_base64"] = content.base64
    return TestInput(name=name, args=tuple(args), points=points, **fields)


def encode_base64(data: bytes) -> str:
    """Return the text for a field whose name ends in `base64`."""
    return base64.b64encode(data).decode()


@cache
def _list_defaults(kind: type[msgspec.Struct]) -> dict[str, Any]:
    # `msgspec.structs.fields` evaluates all annotations, which is slow for a command.
    names = kind.__struct_fields__
    defaults = zip(reversed(names), reversed(kind.__struct_defaults__), strict=False)
    return dict.fromkeys(names, msgspec.NODEFAULT) | dict(defaults)


def _encode_value(name: str, value: Any) -> Any:
    if isinstance(value, str):
        return value
    if isinstance(value, msgspec.Struct | Mapping):
        return encode_fields(value)
    if isinstance(value, list | tuple):
        return [_encode_value(name, item) for item in value]
    # Bytes are encoded in base64, which only these fields decode.
    if isinstance(value, bytes | bytearray | memoryview) and not name.endswith("base64"):
        raise JobError(f"{name}: must be str, not {type(value).__name__}")
    return value


def _encode_file(name: str, data: Any) -> Any:
    if not isinstance(data, bytes | bytearray):
        return data
    if name.endswith(SOURCE_ENDING):
        return _decode_source(name, bytes(data))
    return encode_data(bytes(data))


def _decode_source(name: str, data: bytes) -> str:
    try:
        return text_of(data)
    except NotText as error:
        raise JobError(f"{name}: {error}") from error


def replace_copies(request: RunRequest) -> RunRequest:
    """Return a request that sends a data file once, although the program finds it at several paths."""
    files = request.files or {}
    copies = _find_copies(files)
    return replace(request, files={**files, **copies}) if copies else request


def _find_copies(files: Mapping[str, Content]) -> dict[str, DataAsked]:
    originals: dict[Content, str] = {}
    counts: Counter[str] = Counter()
    copies = {}
    for name, content in files.items():
        text = content if isinstance(content, str) else content.base64 or ""
        if len(text) < _COPY_MIN or name.endswith(SOURCE_ENDING):
            continue
        original = originals.get(content)
        if original is None or counts[original] == COPIES_MAX:
            originals[content] = name
        else:
            counts[original] += 1
            copies[name] = DataAsked(copy_of=original)
    return copies
