"""Derives node ids, addresses and `node.yml` from the description of a Helm release."""

from __future__ import annotations

from typing import Annotated, Any

import msgspec
from msgspec import Meta

from cluster.config.node import config_of
from cluster.errors import ConfigError
from cluster.ids import NodeId, Role
from cluster.net.tls.ca import AUTHORITY, NODE, NODE_KEY

WORKERS_MAX = 500
"""Number of worker identities. They fill half of a Secret, which has at most 1 MiB."""

CLUSTER_KEY = "cluster.key"
HTTP_PORT = 8888

_FIRST_ID = {Role.PEER: 1, Role.GATEWAY: 100, Role.WORKER: 1000}
_UDP_PORT = 8000
_TCP_PORT = 8002
_REMEDIES = {
    Role.PEER: "change `peers.replicas` with helm",
    Role.GATEWAY: "change `gateway.replicas` with helm",
    Role.WORKER: "scale down",
}


class Release(msgspec.Struct, frozen=True, forbid_unknown_fields=True):
    """A Helm release, as the chart describes it to its containers.

    Attributes:
        name: the prefix of its resources, and the cluster's name.
        domain: the DNS name of its headless Service.
        settings: sections of `node.yml` by role. A pod gets only those of its role.
    """

    name: str
    domain: str
    peers: Annotated[int, Meta(ge=1, le=9)]
    gateways: Annotated[int, Meta(ge=1, le=100)]
    settings: dict[Role, dict[str, Any]]

    def list_ids(self, role: Role) -> list[NodeId]:
        """Return the node ids of a role, in the order of its pods."""
        count = {Role.PEER: self.peers, Role.GATEWAY: self.gateways, Role.WORKER: WORKERS_MAX}[role]
        return [NodeId(_FIRST_ID[role] + ordinal) for ordinal in range(count)]

    def name_host(self, role: Role, ordinal: int) -> str:
        """Return the DNS name of a pod."""
        return f"{self.name}-{role}-{ordinal}.{self.domain}"

    def identify(self, pod: str) -> tuple[Role, NodeId]:
        """Return the role and node id of the pod with this name.

        Raises:
            ConfigError: the release has no identity for it.
        """
        prefix, _, ordinal = pod.rpartition("-")
        role = next((role for role in Role if prefix == f"{self.name}-{role}"), None)
        if role is None or not ordinal.isdecimal():
            raise ConfigError(f"{pod} is not a pod of the release {self.name}")
        ids = self.list_ids(role)
        if int(ordinal) >= len(ids):
            remedy = _REMEDIES[role]
            raise ConfigError(f"{pod} has no identity: the release has at most {len(ids)} {role}s; {remedy}")
        return role, ids[int(ordinal)]

    def configure(self, role: Role, node: NodeId, address: str) -> dict[str, Any]:
        """Return the `node.yml` of a pod with this IP address.

        Raises:
            ConfigError: the settings are invalid, or contain a key that the chart sets.
        """
        members = [
            _describe(each, member, self.name_host(each, ordinal))
            for each in (Role.PEER, Role.GATEWAY)
            for ordinal, member in enumerate(self.list_ids(each))
        ]
        if role is Role.WORKER:
            members.append(_describe(role, node, address))
        fixed = {
            "cluster": self.name,
            "node": node,
            "members": members,
            "key_file": CLUSTER_KEY,
            "tls": {"authority": AUTHORITY, "certificate": NODE, "key": NODE_KEY},
            "listen": "::" if ":" in address else "0.0.0.0",  # noqa: S104 (port forwarding uses loopback)
            "dynamic_addresses": True,
            "sandbox": {"require": ["namespaces", "seccomp"]},
        }
        settings = self.settings.get(role, {})
        if reserved := sorted(fixed.keys() & settings.keys()):
            raise ConfigError(*(f"settings.{key}: the chart sets this; remove it" for key in reserved))
        document = fixed | settings
        try:
            config_of(document)
        except ConfigError as error:
            raise ConfigError(*(f"settings of the {role}s: {each}" for each in error.problems)) from error
        return document


def list_peer_ids(count: int) -> list[NodeId]:
    """Return the ids of a release's peers if it has this many."""
    return [NodeId(_FIRST_ID[Role.PEER] + ordinal) for ordinal in range(count)]


def parse_release(text: str, peers: int | None = None) -> Release:
    """Decode the chart's description of a release.

    That of a node's pod lacks `peers`, because Kubernetes replaces a pod whose description changes.

    Raises:
        ConfigError: it is invalid.
    """
    try:
        fields = msgspec.json.decode(text, type=dict[str, Any])
        return msgspec.convert(fields if peers is None else fields | {"peers": peers}, Release)
    except msgspec.DecodeError as error:
        raise ConfigError(f"invalid release: {error}; use the chart of the image's version") from error


def _describe(role: Role, node: NodeId, host: str) -> dict[str, Any]:
    tcp = _TCP_PORT if role is Role.PEER else 0
    return {"id": node, "role": role.value, "host": host, "udp": _UDP_PORT, "tcp": tcp, "http": HTTP_PORT}
