"""Which requests a gateway with TLS still serves as plain HTTP.

HTTPS and HTTP share one port, so that health checks and Prometheus need no certificate authority.
"""

from __future__ import annotations

import ipaddress

from cluster.gateway.problems import BadRequest

TLS_HANDSHAKE = b"\x16"
"""The first byte of a TLS connection; no HTTP request begins with it."""

_PROBES = frozenset({b"/livez", b"/readyz", b"/metrics", b"/cluster-info", b"/v1/cluster"})
"""Paths that take no token, and that every node serves without TLS."""

HTTPS_REQUIRED = BadRequest(
    "this gateway needs HTTPS: use https:// with the same port. "
    "If this request had a token, it was sent unencrypted: replace it",
)


OWNER_NEEDS_HTTPS = BadRequest(
    "the owner's token has travelled unencrypted: replace it, and set gateway.tls_certificate_file, "
    "gateway.trusted_proxies behind a proxy, or gateway.allow_plain_http",
)
"""For a gateway without a tokens file, which starts without HTTPS because its programs need no token."""


def is_from_this_host(peer: str, local: str) -> bool:
    """Whether a connection never left this host; `peer` and `local` are the socket's ends."""
    address = ipaddress.ip_address(peer)
    return peer == local or (getattr(address, "ipv4_mapped", None) or address).is_loopback


def allows_plain(path: bytes, peer: str, local: str, *, has_token: bool) -> bool:
    """Whether a request is a probe, or never left this host.

    A probe with a token is refused, or its sender would never learn that it exposes the token.
    """
    return (path.partition(b"?")[0] in _PROBES and not has_token) or is_from_this_host(peer, local)
