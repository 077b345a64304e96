"""Reads a token from the headers in which clients of the drop-in APIs send it."""

from __future__ import annotations

from cluster.gateway.auth.tokens import Header

OTHER_HEADERS = ("X-API-KEY", "X-Auth-Token", "X-RapidAPI-Key")
"""Headers in which clients of Jobe, of Judge0 and of Judge0's public service send their token."""


def authorization_of(header: Header) -> str | None:
    """Return the request's token in the form of an `Authorization` header.

    The token may be sent as a bearer token, or as clients of the other systems send theirs.
    """
    authorization = header("Authorization")
    for name in OTHER_HEADERS:
        if authorization is None and (sent := header(name)):
            authorization = sent
    if authorization is not None and " " not in authorization.strip():
        authorization = f"Bearer {authorization}"
    return authorization
