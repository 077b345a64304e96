"""Sends a data file once, although the program finds it at several paths."""

from __future__ import annotations

from collections import Counter
from collections.abc import Mapping

from msgspec.structs import replace

from cluster.api.requests import Content
from cluster.api.schemas import COPIES_MAX, SOURCE_ENDING, DataAsked, RunRequest

_COPY_MIN = 64
"""Characters from which a reference is shorter than the content."""


def replace_copies(request: RunRequest) -> RunRequest:
    """Return a request in which repeated data files are references (`copy_of`)."""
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
