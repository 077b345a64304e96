"""The list of voters that a leader has stamped, as datagrams and the record carry it (R1)."""

from __future__ import annotations

from typing import Annotated

import msgspec

VOTERS_MAX = 99
"""The length of a list that still fits every datagram."""

Stamp = tuple[int, int]
"""The epoch and the version of a list. Of two lists, the one with the higher stamp is newer."""

NO_STAMP: Stamp = (0, 0)
"""The stamp of the voters that a new cluster takes from `members`."""

_Number = Annotated[int, msgspec.Meta(ge=0, le=2**62)]


class VoterList(msgspec.Struct, frozen=True, array_like=True):
    """The voters that the leader of `epoch` has decided on; `version` rises with each change."""

    epoch: _Number
    version: _Number
    voters: Annotated[tuple[_Number, ...], msgspec.Meta(min_length=1, max_length=VOTERS_MAX)]


def get_stamp(voter_list: VoterList | None) -> Stamp:
    """Return the stamp of a list, or `NO_STAMP` without one."""
    return NO_STAMP if voter_list is None else (voter_list.epoch, voter_list.version)
