"""Converts the requests that the last release's own client sends.

That client adds `"strict": true` to all protected tests, and so does today's: `cluster.api.requests` has
the reasons. Beside `protected`, this marker has no meaning. Any other `strict` is a user's, and is refused.
"""

from __future__ import annotations

import msgspec

MARKER = b'"strict"'
"""A request without these bytes needs no conversion."""

Fields = dict[str, msgspec.Raw]


def upgrade_request(fields: Fields) -> bytes | None:
    """Return the JSON of a request without the marker; None if it has no marker."""
    encoded = bytes(fields.get("unit_tests", b""))
    tests = msgspec.json.decode(encoded, type=Fields) if encoded.startswith(b"{") else {}
    if bytes(tests.pop("strict", b"")) != b"true" or bytes(tests.get("protected", b"false")) == b"false":
        return None
    return msgspec.json.encode({**fields, "unit_tests": tests})
