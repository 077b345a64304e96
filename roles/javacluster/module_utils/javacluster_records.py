"""Reads and edits the durable record of a node (N3). All releases wrap its fields in the same way."""

from __future__ import annotations

import hashlib
import json
import os
from pathlib import Path
from typing import Any


def read_record(path: Path) -> dict[str, Any]:
    """Return the voters, the right to vote and the epochs; nothing without a sound record."""
    try:
        record = json.loads(path.read_bytes())["record"]
        found = {name: record[name] for name in ("voters", "may_vote", "accepted", "fence_epoch")}
        return found | {"voter_list": record.get("voter_list") or []}
    except (OSError, ValueError, KeyError, TypeError):
        return {}  # `javacluster init` makes a missing record, and explains a damaged one


def grant_vote(path: Path, epoch: int) -> None:
    """Let a peer vote in epochs above this one. It is safe only if no peer has promised a higher one (N5)."""
    record = json.loads(path.read_bytes())["record"]
    accepted = max(epoch, record["accepted"])
    record.update(may_vote=True, accepted=accepted, promised_node=-1, promised_boot=0)
    record.update(fence_epoch=accepted, fence_leader=-1)  # the peer then ignores former lists of voters
    _write_record(path, record)


def store_voter_list(path: Path, voter_list: list[Any]) -> None:
    """Give a stopped peer another peer's list, as a datagram would (R2). Its vote and promises stay."""
    record = json.loads(path.read_bytes())["record"]
    if (record.get("voter_list") or []) >= voter_list:
        return  # it has received a list since the plan was made
    _epoch, _version, voters = voter_list
    hashed = f"{record['cluster']}:{','.join(map(str, voters))}"  # as in `cluster.ids.voters_hash`
    record.update(voter_list=voter_list, voters=hashlib.sha256(hashed.encode()).hexdigest()[:16])
    _write_record(path, record)


def _write_record(path: Path, record: dict[str, Any]) -> None:
    encoded = json.dumps(record, separators=(",", ":"))
    checksum = hashlib.sha256(encoded.encode()).hexdigest()
    owner = path.stat()
    partial = path.with_name(f"{path.name}.granted")
    partial.unlink(missing_ok=True)
    # Root writes into the node's own directory, so it must follow no link that the node has left there.
    with open(os.open(partial, os.O_WRONLY | os.O_CREAT | os.O_EXCL, 0o600), "w", encoding="utf-8") as stream:
        os.fchown(stream.fileno(), owner.st_uid, owner.st_gid)
        stream.write(f'{{"record":{encoded},"checksum":"{checksum}"}}\n')
        stream.flush()
        os.fsync(stream.fileno())
    partial.replace(path)
