"""Parameters of a request to Judge0's interface, from its address and its body together, as Rails has them.

A body is JSON or a form.
"""

from __future__ import annotations

import re
from collections.abc import Mapping, Sequence
from io import BytesIO
from typing import IO, Any
from urllib.parse import unquote_to_bytes

import msgspec
from werkzeug.exceptions import RequestEntityTooLarge
from werkzeug.formparser import FormDataParser
from werkzeug.http import parse_options_header

from cluster.gateway.parsing.json_body import CHUNK_BYTES, JsonLimitError, parse_json
from cluster.gateway.parsing.source_request import FORMS
from cluster.text_files import json_of

NO_JSON = "the body is neither JSON nor a form"
UNEVEN = "in a form, each submission of a batch needs the same attributes"

PARTS_MAX = 1000
"""Fields of a form: those of twenty submissions, and more."""

ESCAPES_MAX = 2**20
"""Escaped bytes (`%0A`) of a form."""
URL_ENCODED = "application/x-www-form-urlencoded"
TOO_LONG = f"a form has at most {PARTS_MAX} fields and {ESCAPES_MAX} escaped bytes: send JSON"

_IN_BATCH = re.compile(r"submissions\[\]\[(\w+)\]")
"""The name of a form's field that belongs to a submission of a batch, as Rails writes it."""

Parameters = dict[str, Any]


def parameters_of(
    address: Mapping[bytes, Sequence[bytes]], content_type: str | None = None, body: bytes = b""
) -> Parameters:
    """Return the parameters by name; those of the query (`address`) override the body's.

    Raises:
        ValueError: the body is neither a JSON object nor a form.
    """
    kind, options = parse_options_header(content_type)
    if not body:
        found = {}
    elif kind.lower() in FORMS:
        found = _form(body, kind.lower(), options)
    else:
        found = _decoded(body)
    return found | {name.decode(errors="replace"): _text(values[-1]) for name, values in address.items()}


def _form(body: bytes, kind: str, options: dict[str, str]) -> Parameters:
    """Return a form's fields; that of a file is its text, as with `curl -F source_code=@Main.java`."""
    if kind == URL_ENCODED and (body.count(b"&") >= PARTS_MAX or body.count(b"%") > ESCAPES_MAX):
        raise ValueError(TOO_LONG)
    try:
        lists = _url_encoded(body) if kind == URL_ENCODED else _multipart(body, kind, options)
    except (ValueError, RequestEntityTooLarge) as error:
        raise ValueError(NO_JSON) from error
    batch = {one[1]: texts for name, texts in lists.items() if (one := _IN_BATCH.fullmatch(name))}
    found: Parameters = {name: texts[-1] for name, texts in lists.items()}
    if batch:
        if len(set(map(len, batch.values()))) > 1:
            raise ValueError(UNEVEN)
        rows = zip(*batch.values(), strict=True)
        found["submissions"] = [dict(zip(batch, row, strict=True)) for row in rows]
    return found


def _url_encoded(body: bytes) -> dict[str, list[str]]:
    body.decode()  # refuses unescaped bytes that are not UTF-8
    lists: dict[str, list[str]] = {}
    for field in filter(None, body.split(b"&")):
        name, _, value = field.partition(b"=")
        lists.setdefault(_unquote(name), []).append(_unquote(value))
    return lists


def _unquote(data: bytes) -> str:
    """Decode as Werkzeug does, but in slices: one call for a million escapes would hold the GIL too long."""
    parts = []
    start = 0
    while start < len(data):
        end = data.find(b"%", start + CHUNK_BYTES)
        end = len(data) if end < 0 else end
        parts.append(unquote_to_bytes(data[start:end].replace(b"+", b" ")))
        start = end
    return b"".join(parts).decode(errors="werkzeug.url_quote")


def _multipart(body: bytes, kind: str, options: dict[str, str]) -> dict[str, list[str]]:
    parser = FormDataParser(_in_memory, max_form_memory_size=None, max_form_parts=PARTS_MAX, silent=False)
    _stream, fields, files = parser.parse(BytesIO(body), kind, len(body), options)
    if None in {*fields, *files}:
        raise ValueError("a part has no name")
    lists = {name: list(values) for name, values in fields.lists()}
    for name, uploads in files.lists():
        lists.setdefault(name, []).extend(_text(upload.read()) for upload in uploads)
    return lists


def _in_memory(*_about: object, **_more: object) -> IO[bytes]:
    """Keep a file in memory, where the whole body is already."""
    return BytesIO()


def _text(data: bytes) -> str:
    return data.decode(errors="replace")


def _decoded(body: bytes) -> Parameters:
    try:
        data = parse_json(json_of(body))
    except JsonLimitError as error:
        raise ValueError(error.detail) from error
    except (msgspec.DecodeError, UnicodeDecodeError):
        data = None
    if not isinstance(data, dict):
        raise ValueError(NO_JSON)
    return data
