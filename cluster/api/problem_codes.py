"""Gives the problems of the last release, whose gateways send no `code`, the code that they have today."""

from __future__ import annotations

import re

from cluster.errors import ProblemCode

RECEIPT = "Arrival-Receipt"
"""The header of a 503 that proves when a submission or draft arrived, and of its retry."""

# Anchored, so that a name which a client has chosen, and which a detail quotes, can't cause a match.
_DETAILS = {
    ProblemCode.STORE_UNAVAILABLE: re.compile(r"jobs can't be stored now: "),
    ProblemCode.NOT_UPLOADED: re.compile(
        r"\$.*: this file was not uploaded: send it with PUT /v1/files/\w+\Z"
    ),
    ProblemCode.UNKNOWN_FIELD: re.compile(r"\$[\w.\[\]]*: there is no field "),
    ProblemCode.UNKNOWN_ROUTE: re.compile(r"unknown path: |use [A-Z, ]+ here\Z"),
}


def find_code(code: str, detail: str) -> str:
    """Return a problem's own code, or else the code that its detail implies; empty if there is none."""
    return code or next((name for name, words in _DETAILS.items() if words.match(detail)), "")
