"""The address of a client behind proxies."""

# mypy: allow-untyped-calls
# Twisted's StringTransport is not annotated.

from __future__ import annotations

import pytest

from twisted.internet.address import IPv4Address, IPv6Address
from twisted.internet.task import Clock

from cluster.config import GatewaySettings
from cluster.gateway.auth.proxies import HOPS_MAX, Proxies
from cluster.gateway.server.site import BoundedSite
from tests.support.gateway.fake_gateway import Gateway
from tests.support.gateway.http_connection import Connection

PROXY = "10.0.0.1"
TRUSTED = (PROXY, "10.1.0.0/16", "fd00::/8")

SENT = [
    # lines of X-Forwarded-For, of Forwarded, and the client's address
    ((), (), PROXY),
    (("192.0.2.7",), (), "192.0.2.7"),
    (("192.0.2.7:4711",), (), "192.0.2.7"),
    (("6.6.6.6, 192.0.2.7",), (), "192.0.2.7"),
    (("6.6.6.6, 192.0.2.7, 10.1.2.3",), (), "192.0.2.7"),
    (("6.6.6.6", "192.0.2.7", "10.1.2.3"), (), "192.0.2.7"),
    (("10.1.0.9, 10.1.2.3",), (), "10.1.0.9"),
    (("6.6.6.6, unknown, 10.1.2.3",), (), "10.1.2.3"),
    (("6.6.6.6, ",), (), PROXY),
    (("2001:db8::1",), (), "2001:db8::1"),
    (("[2001:db8::1]:4711, fd00::2",), (), "2001:db8::1"),
    (("::ffff:192.0.2.7",), (), "192.0.2.7"),
    ((), ("for=192.0.2.7",), "192.0.2.7"),
    ((), ('for=6.6.6.6, For="[2001:db8::1]:4711";proto=https;by=10.1.0.1, for=10.1.2.3',), "2001:db8::1"),
    ((), ('for="6.6.6.6, by=x;for="192.0.2.7:_port"',), "192.0.2.7"),
    ((), ("for=6.6.6.6, for=_hidden",), PROXY),
    (("192.0.2.7",), ("for=6.6.6.6",), "192.0.2.7"),
    (("6.6.6.6" + ", 10.1.2.3" * HOPS_MAX,), (), "10.1.2.3"),
]


@pytest.mark.parametrize(("forwarded_for", "forwarded", "client"), SENT)
def test_a_client_is_who_the_first_proxy_of_ours_says(
    forwarded_for: tuple[str, ...], forwarded: tuple[str, ...], client: str
) -> None:
    assert Proxies(TRUSTED).client(PROXY, forwarded_for, forwarded) == client


def test_only_listed_proxies_are_trusted() -> None:
    proxies = Proxies(TRUSTED)
    assert proxies.trusts(PROXY)
    assert proxies.trusts(f"::ffff:{PROXY}")
    assert proxies.trusts("10.1.2.3")
    assert not proxies.trusts("10.2.2.3")
    assert not proxies.trusts("")
    assert not Proxies(()).trusts(PROXY)


@pytest.mark.parametrize(
    ("peer", "holder"),
    [
        (IPv4Address("TCP", PROXY, 1), "@192.0.2.7"),
        (IPv6Address("TCP", f"::ffff:{PROXY}", 1), "@192.0.2.7"),
        (IPv4Address("TCP", "192.0.2.9", 1), "@192.0.2.9"),
    ],
)
def test_a_body_counts_for_the_client_whom_a_trusted_proxy_names(
    peer: IPv4Address | IPv6Address, holder: str
) -> None:
    gateway = Gateway()
    site = BoundedSite(gateway.resource, GatewaySettings(trusted_proxies=TRUSTED), Clock())
    head = b"POST /v1/run HTTP/1.1\r\nHost: g\r\nX-Forwarded-For: 192.0.2.7\r\nContent-Length: 9\r\n\r\n"
    Connection(site, address=peer).send(head + b"x")
    assert dict(site.bodies.holders) == {holder: 1}
