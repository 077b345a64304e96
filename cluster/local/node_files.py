"""The files of a node of an embedded cluster: its `node.yml`, and what the node needs before its first start.

`LocalCluster` imports this module when it makes, changes or starts a cluster. The other commands do without
PyYAML, whose import takes a tenth of their start.
"""

from __future__ import annotations

from pathlib import Path
from typing import Any

import yaml

from cluster.config import NodeConfig, load
from cluster.config.tokens import OWNER_FILE, ensure_owner_token
from cluster.net.disk.atomic_write import PUBLIC_MODE, make_directory, replace_file


def write_config(file: Path, document: dict[str, Any]) -> None:
    replace_file(file, yaml.safe_dump(document, sort_keys=False).encode(), PUBLIC_MODE)


def make_node(file: Path, document: dict[str, Any], authority: Path) -> None:
    """Make the files of a new member: `node.yml`, key, certificate and record. Other files stay."""
    from cluster.local.provision import provision  # has most of Twisted, which `up --set` does without

    file.parent.mkdir(exist_ok=True)
    write_config(file, document)
    config = load(file)
    forget_membership(config)
    provision(config, authority)


def share_owner_token(directory: Path, file: Path) -> None:
    """Give the gateway of a `node.yml` the owner's token of the cluster in `directory`, if it needs one."""
    config = load(file)
    if not config.gateway.tokens_file:
        state = Path(config.state_directory)
        make_directory(state)
        replace_file(state / OWNER_FILE, f"{ensure_owner_token(directory)}\n".encode())


def forget_membership(config: NodeConfig) -> None:
    """Delete a stopped node's record and drain mark, which belong to a former list of members."""
    from cluster.net.disk import drain_mark, state_file  # these have Twisted, too

    for name in (state_file.RECORD, drain_mark.FILE):
        Path(config.state_directory, name).unlink(missing_ok=True)
