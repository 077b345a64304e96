"""Creates the Secrets of a Helm release, and renews their certificates. Valid content is kept.

Each role has its own Secret, and no pod mounts the one with the CA key.
"""

from __future__ import annotations

import secrets
import tempfile
from collections.abc import Iterator, Mapping
from datetime import datetime
from pathlib import Path

from cluster.config import tokens
from cluster.errors import ConfigError
from cluster.ids import Role
from cluster.kubernetes.api import KubernetesApi, Secret
from cluster.kubernetes.peer_count import PEERS, PeerCount
from cluster.kubernetes.release import CLUSTER_KEY, Release
from cluster.net.disk.atomic_write import SECRET_MODE, make_directory
from cluster.net.tls import ca

CALLBACK_KEY = "callback.key"
FIRST_TENANT = "admin"

_KINDS = ("authority", *Role, "tokens")
"""The suffixes of the Secrets' names. The CA is written first, so that no certificate exists without it."""

Files = Mapping[str, bytes]


def update_secrets(api: KubernetesApi, release: Release) -> Iterator[str]:
    """Create or update the Secrets of a release; yield a line for each.

    Raises:
        ConfigError: see `plan_secrets`; nothing is written then.
        EnvironmentFault: the API refuses a request.
    """
    found = {kind: secret for kind in _KINDS if (secret := api.read(f"{release.name}-{kind}"))}
    wanted = plan_secrets(release, {kind: secret.data for kind, secret in found.items()})
    for kind in _KINDS:
        name = f"{release.name}-{kind}"
        before = found.get(kind, describe_secret(release, kind))
        if before.data == wanted[kind]:
            yield f"kept {name}"
        else:
            api.write(Secret(before.metadata, dict(wanted[kind])))
            yield f"{'updated' if kind in found else 'created'} {name}"


def describe_secret(release: Release, kind: str) -> Secret:
    """Return an empty Secret of the release that does not exist yet."""
    return Secret({"name": f"{release.name}-{kind}", "labels": {"app.kubernetes.io/part-of": release.name}})


def plan_secrets(
    release: Release, found: Mapping[str, Files], at: datetime | None = None
) -> dict[str, Files]:
    """Return the content of each Secret by its kind, given those that exist.

    Raises:
        ConfigError: the release's settings are invalid, or new keys would split the running cluster.
    """
    for role in Role:
        release.configure(role, release.list_ids(role)[0], "127.0.0.1")
    if "authority" not in found and any(role in found for role in Role):
        raise ConfigError(
            f"the Secret {release.name}-authority is missing, and new keys would split the cluster: "
            "restore it, or uninstall the release and delete its other Secrets"
        )
    with tempfile.TemporaryDirectory() as name:
        authority = Path(name, "authority")
        _write_files(authority, found.get("authority", {}))
        ca.create_authority(authority, release.name, at=at)
        ca.create_key_file(authority / CLUSTER_KEY)
        own = {file.name: file.read_bytes() for file in authority.iterdir()}
        if PEERS not in own:
            own |= PeerCount(release.peers).encode()
        own.setdefault(CALLBACK_KEY, secrets.token_hex(32).encode())
        wanted: dict[str, Files] = {"authority": own, "tokens": found.get("tokens") or _create_tokens()}
        for role in Role:
            shared = (ca.AUTHORITY, CLUSTER_KEY, *((CALLBACK_KEY,) if role is Role.GATEWAY else ()))
            identities = _issue_identities(release, role, found.get(role, {}), authority, at)
            wanted[role] = identities | {file: own[file] for file in shared}
    return wanted


def _issue_identities(
    release: Release, role: Role, found: Files, authority: Path, at: datetime | None
) -> dict[str, bytes]:
    issued = dict(found)  # peers and gateways that are being removed may still restart
    for node in release.list_ids(role):
        directory = authority.with_name(str(node))
        entries = {file: name_entry(node, file) for file in (ca.NODE, ca.NODE_KEY)}
        _write_files(directory, {file: found[entry] for file, entry in entries.items() if entry in found})
        ca.issue(authority, release.name, node, role, directory, at=at)
        issued |= {entry: (directory / file).read_bytes() for file, entry in entries.items()}
    return issued


def name_entry(node: int, file: str) -> str:
    """Return the key of a node's own file in the Secret of its role."""
    return f"{node}.{file}"


def _create_tokens() -> Files:
    token = tokens.new_token()
    listed = tokens.render((tokens.Token(name=FIRST_TENANT, sha256=tokens.digest_of(token)),))
    return {"tokens.yml": listed.encode(), FIRST_TENANT: token.encode()}


def _write_files(directory: Path, files: Files) -> None:
    make_directory(directory)
    for name, data in files.items():
        (directory / name).touch(SECRET_MODE)
        (directory / name).write_bytes(data)
