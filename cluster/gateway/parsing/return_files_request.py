"""Parses the `return_files` field of a JSON request."""

from __future__ import annotations

import unicodedata

from cluster.api.returned_files import BYTES_MAX, FILES_MAX, REQUEST_FILES_MAX
from cluster.api.schemas import RunRequest
from cluster.wire.jobs import ReturnFiles


def parse_return_files(request: RunRequest, runs: int) -> ReturnFiles | None:
    """Return the files that each run is to return, with its share of the request's limits."""
    requested = request.return_files
    if not requested:
        return None
    patterns = () if isinstance(requested, bool) else requested
    # The names of data files are normalized, but a program may write either form.
    forms = {form for pattern in patterns for form in (pattern, unicodedata.normalize("NFC", pattern))}
    return ReturnFiles(BYTES_MAX // runs, min(FILES_MAX, REQUEST_FILES_MAX // runs), tuple(sorted(forms)))
