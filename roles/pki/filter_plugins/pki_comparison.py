"""Compares the controller's secrets with those of the hosts, before a playbook changes any."""

from __future__ import annotations

import enum
import hashlib
import re
from collections.abc import Callable, Mapping
from pathlib import Path
from typing import Any

import yaml
from cryptography import x509
from cryptography.hazmat.primitives.serialization import load_pem_private_key

KEY_IDS = 255
"""A rotation gives the new key the next id, and this one is followed by 1."""

FILES = ("authority.key", "authority.pem", "cluster.key")

_CLEAR_VALUE = re.compile(r"""^\w+: +(?!!vault|""|''|#)\S""", re.MULTILINE)
"""A variable whose value is neither empty nor encrypted."""

_REMEDY = (
    "Nothing was changed. Get the current files from the controller that last changed the cluster. "
    "If they are lost, playbooks/replace_secrets.yml makes new ones and keeps all data "
    "(docs/operate/ansible.md#secrets-on-the-controller)."
)


class State(enum.Enum):
    """A host's secrets, compared with the controller's."""

    BARE = enum.auto()
    CURRENT = enum.auto()
    OLDER_KEY = enum.auto()
    REPLACED_AUTHORITY = enum.auto()
    OTHER_KEY = enum.auto()
    OTHER_AUTHORITY = enum.auto()


def _load_certificates(pem: str) -> list[x509.Certificate]:
    try:
        return x509.load_pem_x509_certificates(pem.encode())
    except ValueError:
        return []


def _identify_authorities(pem: str) -> list[object]:
    """Return the name and key of each certificate, which a renewal keeps."""
    return [(each.subject, each.public_key()) for each in _load_certificates(pem)]


def _digest_keys(text: str) -> dict[int, str]:
    """Return the digest of each key by its id, as the survey of a host does; empty for malformed text."""
    lines = (line.partition("#")[0].lower().split() for line in text.splitlines())
    try:
        return {
            int(id_): hashlib.sha256(f"{id_} {key}".encode()).hexdigest() for id_, key in filter(None, lines)
        }
    except ValueError:
        return {}


def _classify(files: Mapping[str, str], found: Mapping[str, Any]) -> State:
    authority = _identify_authorities(found["authority"])
    if authority and authority != _identify_authorities(files["authority.pem"]):
        is_replaced = authority[0] in _identify_authorities(files["replaced.pem"])
        return State.REPLACED_AUTHORITY if is_replaced else State.OTHER_AUTHORITY
    ours = _digest_keys(files["cluster.key"])
    theirs = dict(zip(found["key_ids"], found["key_digests"], strict=True))
    if not theirs:
        return State.BARE
    unknown = [id_ for id_, digest in theirs.items() if ours.get(id_) != digest]
    if not all(0 < (own - id_) % KEY_IDS < KEY_IDS / 2 for id_ in unknown for own in ours):
        return State.OTHER_KEY
    return State.CURRENT if len(unknown) < len(theirs) else State.OLDER_KEY


def _check_files(files: Mapping[str, str], passphrase: str) -> str:
    """Return why the controller's files don't fit together, or an empty text."""
    if files["cluster.key"] and not _digest_keys(files["cluster.key"]):
        return "cluster.key is malformed"
    certificates = _load_certificates(files["authority.pem"])
    if files["authority.pem"] and not certificates:
        return "authority.pem is malformed"
    if not files["authority.key"]:
        return "authority.key not found" if certificates else ""
    try:
        key = load_pem_private_key(files["authority.key"].encode(), passphrase.encode() or None)
    except (TypeError, ValueError):
        return "pki_passphrase does not open authority.key"
    if certificates and certificates[0].public_key() != key.public_key():
        return "authority.key does not belong to authority.pem"
    return ""


def _check_states(states: Mapping[str, State], *, is_limited: bool) -> str:
    def name_hosts(*wanted: State) -> str:
        return ", ".join(host for host, state in states.items() if state in wanted)

    if hosts := name_hosts(State.OTHER_AUTHORITY):
        return f"authority.pem is not the certificate authority of {hosts}"
    if hosts := name_hosts(State.OTHER_KEY):
        return f"cluster.key is not the key of {hosts}, or is an older one"
    if name_hosts(State.CURRENT):  # so the cluster uses the controller's secrets, and the others missed them
        return ""
    if hosts := name_hosts(State.OLDER_KEY):
        return f"cluster.key is not the key of {hosts}"
    if is_limited and name_hosts(State.REPLACED_AUTHORITY):
        return "no host has the new authority yet, so finish its replacement: run site.yml without --limit"
    return ""


def check_name(hosts: Mapping[str, Mapping[str, Any]], name: str) -> str:
    """Return a message if a host belongs to a cluster of another name, or else an empty text."""
    for host, found in hosts.items():
        try:
            installed = str(yaml.safe_load(found["config"])["cluster"])
        except (yaml.YAMLError, TypeError, KeyError):  # a bare host, or a damaged file that the run replaces
            continue
        if installed != str(name):
            return (
                f"{host} belongs to the cluster `{installed}`, but javacluster_name is `{name}`. Nothing was "
                "changed. Correct the name or the host's address: an installed cluster can't be renamed."
            )
    return ""


def check_authority(hosts: Mapping[str, Mapping[str, Any]], own: str, replaced: str, directory: str) -> str:
    """Return a message if a host's authority is not one of the controller's. Clusters may share a name."""
    known = _identify_authorities(own) + _identify_authorities(replaced)
    foreign = ", ".join(
        host
        for host, found in hosts.items()
        if any(first not in known for first in _identify_authorities(found["authority"])[:1])
    )
    if not foreign:
        return ""
    problem = "is not the certificate authority of" if own else "not found, but a cluster is installed on"
    return (
        f"{directory}: authority.pem {problem} {foreign}. If that is another cluster's host, correct the "
        f"inventory. {_REMEDY}"
    )


def compare(
    files: Mapping[str, str],
    hosts: Mapping[str, Mapping[str, Any]],
    *,
    directory: str,
    passphrase: str,
    is_limited: bool,
) -> dict[str, Any]:
    """Compare the controller's files, which are empty if missing, with the survey of each host.

    Returns:
        `problem`: why the run must stop, with the remedy; empty if it may go on.
        `current`: the hosts that share the authority and a key with the controller.
        `outdated`: the hosts whose key or authority the controller has replaced since.
    """
    states = {host: _classify(files, found) for host, found in hosts.items()}
    installed = [host for host, state in states.items() if state is not State.BARE]
    missing = [name for name in FILES if not files[name]]
    if installed and missing:
        problem = f"{', '.join(missing)} not found, but a cluster is installed on {', '.join(installed)}"
    else:
        problem = _check_files(files, str(passphrase)) or _check_states(states, is_limited=is_limited)
    return {
        "problem": problem and f"{directory}: {problem}. {_REMEDY}",
        "current": [host for host, state in states.items() if state is State.CURRENT],
        "outdated": [
            host for host, state in states.items() if state in {State.OLDER_KEY, State.REPLACED_AUTHORITY}
        ],
    }


def list_open_vaults(inventory: str) -> list[str]:
    """Return the files `vault.yml` of an inventory's directory that have a secret in clear text."""
    files = Path(inventory).glob("*_vars/*/vault.yml") if inventory else ()
    return sorted(str(file) for file in files if _CLEAR_VALUE.search(file.read_text(errors="replace")))


class FilterModule:
    """Ansible's entry point."""

    def filters(self) -> dict[str, Callable[..., Any]]:
        return {
            "pki_check_authority": check_authority,
            "pki_check_name": check_name,
            "pki_compare": compare,
            "pki_list_open_vaults": list_open_vaults,
        }
