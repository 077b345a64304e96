"""Writes the files of one node in its pod's init container."""

from __future__ import annotations

from pathlib import Path

import yaml

from cluster.config import load
from cluster.ids import Role
from cluster.kubernetes.release import CLUSTER_KEY, Release
from cluster.kubernetes.secrets import CALLBACK_KEY, name_entry
from cluster.local.provision import make_record
from cluster.net.disk.atomic_write import SECRET_MODE, read_file, replace_file
from cluster.net.tls.ca import AUTHORITY, NODE, NODE_KEY

_ADVICE = "run `helm upgrade`, which issues it"


def prepare_pod(release: Release, pod: str, address: str, secret: Path, directory: Path) -> str:
    """Write `node.yml` and the node's own keys to `directory`, and make its record; return a log line.

    Only the init container mounts `secret`, which has the keys of all nodes of this role.

    Raises:
        ConfigError: the pod has no identity, or the settings are invalid.
        EnvironmentFault: a file is missing in the Secret, or the record belongs to another node.
    """
    role, node = release.identify(pod)
    entries = {file: file for file in (AUTHORITY, CLUSTER_KEY)}
    entries |= {file: name_entry(node, file) for file in (NODE, NODE_KEY)}
    if role is Role.GATEWAY:
        entries[CALLBACK_KEY] = CALLBACK_KEY
    for file, entry in entries.items():
        replace_file(directory / file, read_file(secret / entry, "Secret's entry", _ADVICE), SECRET_MODE)
    text = yaml.safe_dump(release.configure(role, node, address), sort_keys=False)
    replace_file(directory / "node.yml", text.encode(), SECRET_MODE)
    make_record(load(directory / "node.yml"))
    return f"{pod} is {role} {node} at {address}"
