"""Restores a missing `cluster.json` from the first gateway's `node.yml`.

With the default options, the gateway would serve its data at another address, and without its tokens and LTI.
"""

from __future__ import annotations

from pathlib import Path

from msgspec.structs import replace

from cluster.config import NodeConfig, load
from cluster.config.yaml import read_yaml
from cluster.errors import ConfigError
from cluster.ids import Role
from cluster.local.cluster import GATEWAY, Layout, LocalCluster
from cluster.local.settings import merged


def restore_layout(cluster: LocalCluster, memory_max: int) -> bool:
    """Write the missing layout, if the gateway has a valid `node.yml`; return whether it was written."""
    if cluster.exists:
        return False
    file = cluster.config_file(GATEWAY)
    try:
        config = load(file)
    except ConfigError:
        return False
    layout = replace(_derive_layout(config), memory_max=memory_max)
    defaults = merged(layout.document(GATEWAY), {})
    found = merged(read_yaml(file.read_text(encoding="utf-8")), {})
    settings = {key: value for key, value in found.items() if defaults.get(key) != value}
    if not all(_is_provisioned(cluster.config_file(node)) for node in layout.ids()):
        cluster.mark_unfinished()
    cluster.store_layout(replace(layout, settings=settings))
    return True


def _is_provisioned(file: Path) -> bool:
    """Whether a node has all its files. If not, the next `make` must complete its directory."""
    from cluster.net.disk.state_file import RECORD  # has Twisted, which `up` usually does without

    try:
        config = load(file)
    except ConfigError:
        return False
    record = Path(config.state_directory, RECORD)
    needed = (config.key_file, config.tls.authority, config.tls.certificate, config.tls.key, record)
    return all(Path(each).exists() for each in needed)


def _derive_layout(config: NodeConfig) -> Layout:
    gateways = sorted(member.id for member in config.members if member.role is Role.GATEWAY)
    layout = Layout(
        peers=gateways[1] - 1 if len(gateways) > 1 else len(config.voters),
        base_port=config.me.udp,
        http_port=config.me.http,
        gateways=len(gateways),
        jdks=config.java.lazy_homes,
        serve_early=True,
        shares_cpus=True,
    )
    if layout.peer_ids() == config.voters:
        return layout
    return replace(layout, changed_peers=config.voters)
