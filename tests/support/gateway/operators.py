"""An operator of a fake gateway and of its peer 1, with requests and with commands."""

from __future__ import annotations

import attrs
from cryptography.hazmat.primitives import serialization

from cluster.api.operators import SCHEME, parse_challenge
from cluster.client.encoding import decode_response
from cluster.client.errors import Response
from cluster.client.operators import sign
from cluster.core.health.model import ClusterHealth, NodeHealth
from cluster.gateway.routes.app import node_resource
from cluster.ids import Role
from tests.support.gateway.fake_gateway import AUTHORITY_KEY, a_view, client_of, header

URL = "http://gateway.test"


def sign_request(gateway, method, target, key=AUTHORITY_KEY):
    """Fetch a challenge, and return the headers of the signed request."""
    response, _body = gateway.fetch(method, target, headers={"Authorization": SCHEME})
    challenge = parse_challenge(header(response, "WWW-Authenticate"))
    return {"Authorization": sign(key, challenge, method, target)}


def fetch_signed(gateway, method, target):
    return gateway.fetch(method, target, headers=sign_request(gateway, method, target))


def set_peer_view(gateway, *, slots=(1, 1), running=0, leader=3):
    """Let peer 1 see these slots on itself and on the next peers, and run so many jobs."""
    nodes = {node: NodeHealth(node, Role.PEER, offered_slots=count) for node, count in enumerate(slots, 1)}
    rows = tuple(attrs.evolve(row, running=running) for row in a_view().nodes)
    view = a_view(me=1, leader=leader, nodes=rows, health=ClusterHealth(nodes=nodes))
    set_peer(gateway, node_resource(attrs.evolve(gateway.node_context, view=lambda: view)))


def set_peer(gateway, resource):
    gateway.peer = client_of(resource)
    gateway.context.peers._agent = gateway.peer._agent


def connect_commands(gateway, monkeypatch):
    """Send the requests of all commands to the fake gateway."""

    def send(_sender, call):
        sent, body = gateway.fetch(call.method, call.path, headers=dict(call.headers))
        raw = sent.headers.getAllRawHeaders()
        headers = {name.decode().lower(): values[-1].decode() for name, values in raw}
        return decode_response(Response(sent.code, headers, body), call.response_type, call.path)

    monkeypatch.setattr("cluster.client.sender.Sender._send_one", send)


def write_key(directory, passphrase=b"", key=AUTHORITY_KEY):
    """Write the authority's key, and return its directory."""
    encryption = (
        serialization.BestAvailableEncryption(passphrase) if passphrase else serialization.NoEncryption()
    )
    path = directory / "authority.key"
    path.write_bytes(
        key.private_bytes(serialization.Encoding.PEM, serialization.PrivateFormat.PKCS8, encryption)
    )
    path.chmod(0o600)
    return str(directory)
