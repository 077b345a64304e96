"""Sends a data file once, although the program finds it at several paths."""

from __future__ import annotations

from collections import Counter
from collections.abc import Callable, Mapping
from http import HTTPStatus
from typing import TypeVar

from msgspec.structs import replace

from cluster.api.requests import Content
from cluster.api.schemas import COPIES_MAX, SOURCE_ENDING, DataAsked, RunRequest
from cluster.errors import Rejected

T = TypeVar("T")

_COPY_MIN = 64
"""Characters from which a reference is shorter than the content."""


def send_without_copies(send: Callable[[RunRequest], T], request: RunRequest) -> T:
    """Send a request with `copy_of`, or as it is if the gateway refuses that, as release 0.7.0 does."""
    files = request.files or {}
    if copies := _find_copies(files):
        try:
            return send(replace(request, files={**files, **copies}))
        except Rejected as error:
            if error.status != HTTPStatus.UNPROCESSABLE_ENTITY:
                raise
    return send(request)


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
