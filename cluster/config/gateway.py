"""The sections of `node.yml` that a gateway reads: its HTTP server, its cache, the drop-in interfaces."""

from __future__ import annotations

import ipaddress
import re
from typing import Annotated, Literal

from msgspec import Meta

from cluster.config.lti import LtiSettings
from cluster.config.section import Bytes, Count, LongSeconds, Port, Seconds, Section
from cluster.limits import MIB


class CacheSettings(Section, frozen=True):
    """The gateway's result cache (protocol C1-C4)."""

    bytes_max: Annotated[int, Meta(ge=0, le=2**40)] = 64 * MIB
    """Size of the cache; 0 switches it off."""
    nondeterministic: bool = False
    """Whether programs that ask for chance or time are cached and share runs like all others, so that a die
    shows the same number each time."""


ANYBODY = "*"
"""The entry of `gateway.compat.callback_allow` that stands for every public address."""


class CompatSettings(Section, frozen=True):
    """The drop-in interfaces for clients of other systems."""

    interfaces: tuple[Literal["jobe", "piston", "judge0", "sandboxfusion"], ...] = ()
    cache: bool = False
    """Whether results may come from the result cache; the other systems run a program each time."""
    protected_tests: bool = False
    """Whether the tests of every `junit` call of SandboxFusion are protected."""
    files_bytes: Bytes = 64 * MIB
    """Bytes of uploaded files (Jobe) that are kept; beyond that the least recently used one is deleted."""
    callback_allow: tuple[str, ...] = ()
    """Allowed targets of callbacks: host names, `*.domain`, addresses, networks, and `*` for every public
    address; empty: none."""
    callback_key_file: str = ""
    """File with the key that callbacks are signed with."""
    callback_tries: Annotated[int, Meta(ge=1, le=10)] = 10
    """Maximum tries of a callback; the backoff starts at 1 s and grows fourfold."""
    callback_timeout_s: Annotated[float, Meta(gt=0, le=60)] = 5.0

    def problems(self) -> list[str]:
        """List what no schema can check: wrong entries, and settings that need each other."""
        found = [
            f"$.gateway.compat.callback_allow: `{entry}` is no host name, `*.domain`, address or network"
            for entry in self.callback_allow
            if entry != ANYBODY and not _HOST.fullmatch(entry) and not is_network(entry)
        ]
        if self.callback_allow and not self.callback_key_file:
            found.append(
                "$.gateway.compat.callback_key_file: callbacks are signed: name the file with the key"
            )
        return found


_HOST = re.compile(r"(\*\.)?([A-Za-z0-9_]([A-Za-z0-9_-]*[A-Za-z0-9])?\.)*[A-Za-z]([A-Za-z0-9-]*[A-Za-z0-9])?")


def is_network(text: str) -> bool:
    """Whether a text is an IP address, or a network such as `10.1.0.0/16`."""
    try:
        ipaddress.ip_network(text, strict=False)
    except ValueError:
        return False
    return True


def _is_address(text: str) -> bool:
    return "/" not in text and is_network(text)


class DatabaseHost(Section, frozen=True):
    """A host of the replicated database, and where it serves its health report."""

    name: Annotated[str, Meta(min_length=1, max_length=253)]
    """Its name in Patroni."""
    host: str
    port: Port = 8009


class GatewaySettings(Section, frozen=True):
    """The HTTP server of a gateway."""

    pending_max: Count = 5000
    """Requests that may wait for a response at once; further ones get 503."""
    pending_bytes: Bytes = 256 * MIB
    source_bytes: Bytes = MIB
    request_bytes: Annotated[int, Meta(ge=1, le=24 * MIB)] = 16 * MIB
    """Bytes of a JSON request, sources and standard input together; a program must fit `FRAME_MAX`."""
    jobs_max: Count = 1_000_000
    jobs_bytes: Bytes = 4096 * MIB
    jobs_s: LongSeconds = 7 * 86400.0
    """`jobs_max`, `jobs_bytes` and `jobs_s` bound the jobs on disk, which clients can ask for later. Beyond
    them ended jobs are deleted: the oldest ones of the tenant that has most."""
    uploads_bytes: Bytes = 4096 * MIB
    """Size of all uploaded files; one client may use half of what the others leave free."""
    exercises_bytes: Bytes = 4096 * MIB
    """Size of all exercises with their submissions; one client may use half of what the others leave free."""
    jobs_store_file: str = ""
    """File with the address of a PostgreSQL database in which several gateways keep their jobs together:
    `host=... dbname=... user=... password=...` or `postgresql://...`. Empty: each has its own on its disk."""
    store_wait_s: Annotated[float, Meta(ge=0, le=60)] = 15.0
    """Seconds for which requests wait while that database is unreachable, as in a switchover; 0: they fail at
    once."""
    database_hosts: Annotated[tuple[DatabaseHost, ...], Meta(max_length=15)] = ()
    """The hosts of that database, if Ansible has installed it. Health then covers each of them."""
    database_standbys: Annotated[int, Meta(ge=0, le=100)] | None = None
    """The standbys that an operator's own database should have; with fewer, the cluster is degraded."""
    virtual_address: str = ""
    """The IP address that keepalived gives to one gateway. Health reports if several have it."""
    connections_max: Count = 6000
    idle_timeout_s: Seconds = 75.0
    tls_certificate_file: str = ""
    """PEM file with the certificate for HTTPS, followed by intermediate certificates. Empty: no TLS."""
    tls_key_file: str = ""
    """PEM file with that certificate's private key."""
    tokens_file: str = ""
    """File with the tokens that clients need to send programs. Empty: none is needed, which is allowed only
    on loopback or with `allow_anonymous`."""
    allow_anonymous: bool = False
    """Whether to accept requests without a token, too, from every client that can reach the port."""
    local_only: bool = False
    """Whether only this machine reaches the port, although the node listens beyond loopback, as in a
    container: browsers' requests are checked as on loopback."""
    anonymous_rate: Annotated[float, Meta(ge=0, le=1_000_000)] = 0.0
    """Programs a second that one address may send without a token; 0: any number."""
    assist_rate: Annotated[float, Meta(ge=0, le=1_000_000)] = 50.0
    """Requests a second for diagnostics and completions that one tenant, or one address without a token, may
    send; 0 switches these endpoints off."""
    cors_origins: tuple[str, ...] = ()
    """Origins of the web pages that may call, such as `https://blog.example`; `*`: all pages. Empty: no page
    but the gateway's own, and where a token is needed, any page may call Jobe's and Judge0's interfaces."""
    trusted_proxies: tuple[str, ...] = ()
    """Addresses and networks of proxies whose `X-Forwarded-For` or `Forwarded` gives a client's address."""
    tenant_metrics: bool = True
    """Whether `/metrics`, which needs no token, names the tenants. False: it shows only their sums."""
    share_jvm: bool = True
    """Whether the fast tests of a program share a JVM if it passes an allowlist. False: each test gets a
    JVM of its own."""

    exercises: bool = True
    """Whether the gateway serves exercises, courses and LTI. False: their stored data stays."""
    mcp: bool = False
    """Whether `/mcp` serves assistants, by the Model Context Protocol; needs `pip install 'mcp>=2.4,<3'`."""
    compat: CompatSettings = CompatSettings()
    lti: LtiSettings = LtiSettings()

    def problems(self) -> list[str]:
        """List what no schema can check: entries that can't match anything."""
        found = []
        for entry in self.cors_origins:
            if entry != "*" and (wanted := origin_of(entry)) != entry:
                hint = f": write `{wanted}`" if wanted else ", such as `https://blog.example`, or `*`"
                found.append(f"$.gateway.cors_origins: `{entry}` is not how a browser writes an origin{hint}")
        found.extend(
            f"$.gateway.trusted_proxies: `{entry}` is no address or network"
            for entry in self.trusted_proxies
            if not is_network(entry)
        )
        if bool(self.tls_certificate_file) != bool(self.tls_key_file):
            missing = "tls_key_file" if self.tls_certificate_file else "tls_certificate_file"
            found.append(f"$.gateway.{missing}: HTTPS needs both a certificate and its key")
        if self.lti.url and not self.exercises:
            found.append("$.gateway.lti: LTI launches exercises: remove it, or `gateway.exercises: false`")
        return [*found, *self._list_layout_problems(), *self.compat.problems(), *self.lti.problems()]

    def _list_layout_problems(self) -> list[str]:
        found = [
            f"$.gateway.database_hosts: `{entry.host}` is no host name or address"
            for entry in self.database_hosts
            if "*" in entry.host or not (_HOST.fullmatch(entry.host) or _is_address(entry.host))
        ]
        if len({entry.name for entry in self.database_hosts}) < len(self.database_hosts):
            found.append("$.gateway.database_hosts: two hosts have the same name")
        if self.database_hosts and self.database_standbys is not None:
            found.append("$.gateway.database_standbys: remove it, as gateway.database_hosts gives the number")
        if self.virtual_address and not _is_address(self.virtual_address):
            found.append(f"$.gateway.virtual_address: `{self.virtual_address}` is no IP address")
        is_described = self.database_hosts or self.database_standbys is not None or self.virtual_address
        if is_described and not self.jobs_store_file:
            found.append(
                "$.gateway.jobs_store_file: database_hosts, database_standbys and virtual_address need a "
                "shared database"
            )
        return found


_PORTS = {"http": ":80", "https": ":443"}


def origin_of(text: str) -> str:
    """Return the origin of a URL as browsers send it; empty if the text is no URL with a host."""
    parts = _ORIGIN.match(text)
    if parts is None:
        return ""
    scheme = parts[1].lower()
    host = parts[2].lower()
    try:
        host = host if host.isascii() else host.encode("idna").decode()
    except UnicodeError:
        return ""
    return f"{scheme}://{host.removesuffix(_PORTS.get(scheme, '/'))}"


_ORIGIN = re.compile(r"([A-Za-z][A-Za-z0-9+.-]*)://([^/?#@\s]+)")
