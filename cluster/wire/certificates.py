"""The expiry of a node's certificates, as the node publishes it (G5)."""

from __future__ import annotations

from typing import Annotated

import msgspec

LATEST_TIME = 253_402_300_799
"""The end of the year 9999, the latest that a certificate or a `datetime` can have."""


class Expiry(msgspec.Struct, frozen=True, array_like=True):
    """The first end in a node's chain of certificates.

    Attributes:
        at: Unix time.
        is_authority: it is that of the authority's certificate.
    """

    at: Annotated[int, msgspec.Meta(ge=0, le=LATEST_TIME)]
    is_authority: bool = False
