"""Make what a node needs before its first start: the cluster's key, a certificate, and its durable record.

Each is made only where it is missing or not valid, so that a repetition changes nothing. With a record made
here a node may not vote yet; it gains the vote by itself (N5).
"""

from __future__ import annotations

import shlex
from contextlib import closing
from pathlib import Path

from cluster.config import NodeConfig
from cluster.errors import ConfigError, EnvironmentFault
from cluster.ids import NodeId, voters_hash
from cluster.net.disk.state_file import RECORD, RecordStore
from cluster.net.tls.ca import (
    AUTHORITY,
    NODE,
    NODE_KEY,
    create_authority,
    create_key_file,
    is_foreign,
    is_valid,
    issue,
)
from cluster.net.tls.identity import Identity
from cluster.wire.voters import VoterList

MANAGED = "# Ansible managed"
"""A line of each `node.yml` that Ansible wrote."""


def provision(config: NodeConfig, authority: Path, *, named: bool = True) -> list[str]:
    """Make the files that this node lacks; `authority` is the directory of the cluster's own authority.

    Args:
        config: the node's settings.
        authority: where the authority is, or is made.
        named: the user chose this authority. Otherwise a certificate of another one is left alone.

    Returns:
        the files that were made or replaced.

    Raises:
        ConfigError: the settings in `tls` name other files than this function would make.
        EnvironmentFault: a file can't be written, an existing one belongs to another node, or the certificate
            must be replaced and only an authority elsewhere can do that.
    """
    record = Path(config.state_directory, RECORD)
    secrets = map(Path, (config.key_file, config.tls.certificate, config.tls.authority))
    before = {path: _content(path) for path in (authority / AUTHORITY, *secrets, record)}
    certificates = Path(config.tls.certificate).parent
    expected = tuple(str(certificates / name) for name in (AUTHORITY, NODE, NODE_KEY))
    if (config.tls.authority, config.tls.certificate, config.tls.key) != expected:
        raise ConfigError(
            f"$.tls: `init` makes {AUTHORITY}, {NODE} and {NODE_KEY} in one directory: name them so"
        )

    if not named and is_foreign(certificates, authority):
        _require_secrets(config, certificates)
    else:
        create_authority(authority, config.cluster)
        create_key_file(Path(config.key_file))
        issue(authority, config.cluster, NodeId(config.node), config.me.role, certificates)
    make_record(config)
    return [str(path) for path, content in before.items() if _content(path) != content]


def _content(path: Path) -> bytes | None:
    try:
        return path.read_bytes()
    except OSError:  # whoever needs the file says what is wrong with it
        return None


def _require_secrets(config: NodeConfig, certificates: Path) -> None:
    """Check what a node has from a cluster whose authority is elsewhere: new secrets would shut it out."""
    if not is_valid(certificates, Identity(config.cluster, config.me.role, NodeId(config.node))):
        raise EnvironmentFault(
            f"{config.tls.certificate}: missing or not valid, and the authority that issues it is not here: "
            "name its directory with --authority"
        )
    if not Path(config.key_file).exists():
        raise EnvironmentFault(f"{config.key_file}: no cluster key there; copy it from another node")


def require_record(config: NodeConfig, file: Path) -> None:
    """Check that the node whose `node.yml` is `file` has a state file.

    Raises:
        EnvironmentFault: it has none; the text names the command that makes one for this node.
    """
    record = Path(config.state_directory) / RECORD
    try:
        record.stat()
    except FileNotFoundError:
        remedy = _remedy(config, file)
        raise EnvironmentFault(
            f"{record}: this node has no state file, as it is new or lost its disk: {remedy}"
        ) from None
    except OSError:  # which the node reports when it reads the record
        return


def _remedy(config: NodeConfig, file: Path) -> str:
    if MANAGED in file.read_text(encoding="utf-8"):
        return "run `ansible-playbook site.yml --limit NAME` with this host's name on the controller"
    command = f"javacluster init --config {shlex.quote(str(file))}"
    if Path(config.tls.certificate).exists():
        return f"run `{command} --record-only`"
    return f"run `{command}`, for a cluster that exists with --authority and the directory of its authority"


def make_record(config: NodeConfig) -> list[str]:
    """Make the durable record alone, for a node whose secrets come from elsewhere.

    Returns:
        the record, if it was not there before.

    Raises:
        EnvironmentFault: the record can't be written, or the existing one belongs to another node.
    """
    path = Path(config.state_directory) / RECORD
    missing = not path.exists()
    with closing(RecordStore(Path(config.state_directory))) as store:
        store.create(config.cluster, config.node, voters_hash(config.cluster, config.voters))
    return [str(path)] if missing else []


def accept_voters(config: NodeConfig) -> str:
    """Put the configuration's current list of peers into the record (N1); return a message for the user.

    Raises:
        EnvironmentFault: the node runs, or was never set up.
    """
    with closing(RecordStore(Path(config.state_directory))) as store:
        store.change_voters(config.cluster, config.node, voters_hash(config.cluster, config.voters))
    return f"node {config.node} accepts the peers {', '.join(map(str, config.voters))}"


def give_up_vote(config: NodeConfig) -> str:
    """Let a peer get its vote and the voters from a leader again (N5, R7); return a message for the user.

    Raises:
        EnvironmentFault: the node runs, or was never set up.
    """
    with closing(RecordStore(Path(config.state_directory))) as store:
        store.give_up_vote(config.cluster, config.node, voters_hash(config.cluster, config.voters))
    return f"node {config.node} votes again when it has followed a leader for {config.timing.rejoin_s:g} s"


def store_missed_stamp(config: NodeConfig, voter_list: VoterList) -> None:
    """Give a stopped peer the leader's list if it missed the first stamp, to let it start with new peers."""
    with closing(RecordStore(Path(config.state_directory))) as store:
        if store.has_other_voters(config.cluster, config.node, voters_hash(config.cluster, config.voters)):
            store.store_voter_list(config.cluster, config.node, voter_list)
