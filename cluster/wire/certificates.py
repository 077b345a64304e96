"""The expiry of a node's certificates, as the node publishes it (G5), and the warnings about it."""

from __future__ import annotations

from datetime import UTC, datetime
from typing import Annotated

import msgspec

DAY_S = 86400
WARNING_S = 60 * DAY_S
HTTPS_WARNING_S = 10 * DAY_S
"""Shorter, because public certificates are usually renewed only in their last weeks."""

LATEST_TIME = 253_402_300_799
"""The end of the year 9999, the latest that a certificate or a `datetime` can have."""

RENEWAL = (
    "run `javacluster up`, or on hosts `site.yml` "
    "(for other installations, see docs/operate/maintenance.md#renew-certificates)"
)


class Expiry(msgspec.Struct, frozen=True, array_like=True):
    """The first end in a node's chain of certificates.

    Attributes:
        at: Unix time.
        is_authority: it is that of the authority's certificate.
    """

    at: Annotated[int, msgspec.Meta(ge=0, le=LATEST_TIME)]
    is_authority: bool = False


def describe_expiry(expiry: Expiry, now: float) -> str:
    """Return which certificate ends first, and when."""
    subject = "the authority's certificate" if expiry.is_authority else "the node's certificate"
    return f"{subject} {_describe_end(expiry.at, now)}"


def list_expiry_warnings(expiry: Expiry, now: float) -> tuple[str, ...]:
    """Return the warning about a node's chain, if one is due."""
    if expiry.at - now > WARNING_S:
        return ()
    return (f"{describe_expiry(expiry, now)}, after which nodes can't connect: {RENEWAL}",)


def list_https_warnings(expires_at: float, now: float) -> tuple[str, ...]:
    """Return the warning about a gateway's HTTPS certificate, if one is due."""
    if expires_at - now > HTTPS_WARNING_S:
        return ()
    end = _describe_end(expires_at, now)
    return (f"the HTTPS certificate {end}: renew it (docs/operate/tls.md#renew-the-certificate)",)


def _describe_end(at: float, now: float) -> str:
    verb = "expired" if at < now else "expires"
    return f"{verb} on {datetime.fromtimestamp(at, UTC):%Y-%m-%d}"
