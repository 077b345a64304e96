"""Access control for routes. A route needs a token, unless it declares another audience.

`NodeSite.admit` enforces that before the handler runs. The other credentials differ in their form and in
their refusals, so the handler verifies the one that it has declared.
"""

from __future__ import annotations

from collections.abc import Mapping

import attrs


@attrs.frozen(eq=False)
class Audience:
    """The callers of a route, who send one of these credentials, as OpenAPI's security schemes by name."""

    schemes: Mapping[str, Mapping[str, str]]


def describe_bearer(description: str) -> dict[str, str]:
    """Return the scheme of a credential in the header `Authorization`."""
    return {"type": "http", "scheme": "bearer", "description": description}


TOKENS = Audience({"bearer": describe_bearer("A token of `javacluster keys token`, or the owner's token.")})

PROGRAMS = Audience(TOKENS.schemes)
"""The callers that may run programs, also without a token. The handler calls `caller_of`."""

OPERATORS = Audience({})
"""The handler verifies the signature of a challenge, for which OpenAPI has no scheme."""

OPERATORS_OR_TOKENS = Audience(TOKENS.schemes)
"""The handler verifies the signature, or a token in its place."""

PUBLIC = Audience({})
"""Everybody. The handler names no job, tenant or person to a caller without a credential."""
