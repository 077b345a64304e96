"""The durable record of a node (N3).

Decisions read `DurableState.record`, the newest value requested; everything *sent* reads
`DurableState.durable`, because no message that depends on a record leaves before the record is durable (N4).
"""

from __future__ import annotations

import msgspec

from cluster.wire.voters import VoterList


class Record(msgspec.Struct, frozen=True, forbid_unknown_fields=True):
    """The state that a node must never forget (N3). It is written as a whole.

    `boot`, `accepted`, `fence_epoch` and the stamp of `voter_list` never decrease.

    Attributes:
        cluster, node: the owner of the record; a node configured differently refuses to start.
        voters: hash of the voter list (N1).
        boot: numbers this node's starts (its incarnation): max(stored + 1, UTC seconds).
        may_vote: false in a new record, until no forgotten promise can matter (`consensus/rejoin.py`, N5).
        accepted: highest epoch promised or followed.
        promised_node, promised_boot: node and boot that `accepted` was promised to; -1 and 0 for none.
        fence_epoch, fence_leader: the highest epoch followed, led or worked for, and its leader. The node
            refuses jobs of lower epochs (L6).
        voter_list: a peer's voters, once a leader has stamped them (R1); until then, those of `members`.
    """

    cluster: str
    node: int
    voters: str
    boot: int
    may_vote: bool = False
    accepted: int = 0
    promised_node: int = -1
    promised_boot: int = 0
    fence_epoch: int = 0
    fence_leader: int = -1
    voter_list: VoterList | None = None


def encode_record(record: Record) -> bytes:
    """Return the record as JSON. It has `voter_list` only if that is set: the roles read the file too."""
    fields = msgspec.structs.asdict(record)
    if record.voter_list is None:
        del fields["voter_list"]
    return msgspec.json.encode(fields)
