"""Consensus: which peer leads, and when it may act. No log is replicated; only the leadership is agreed on.

The *voters* are the configured peers, until a leader changes them. Each leadership has an *epoch*, like a
term in Raft. A node's *boot* numbers its starts. `consensus.Consensus` is the entry point, and composes these
steps:

1. Election (`election.py`). Voters without a leader are LOOKING. They exchange notifications until a quorum
   votes for one candidate. The vote is only a nomination, like Raft's pre-vote.
2. Handshake (`leadership.py`, and `follower.py` for the voters). The candidate proposes a new epoch. A voter
   *promises* an epoch to one candidate only, and writes that to disk first. A quorum of promises makes the
   candidate the leader, so an epoch has at most one.
3. Lease (`leadership.py`). The leader sends heartbeats. It may act for `lease_s` after it sent a heartbeat
   that a quorum has acknowledged.
4. Guard (`follower.py`). The voter's half of the lease: after it acknowledges a heartbeat, a voter promises
   nothing to others for `guard_s`, which outlasts the lease. Therefore two leaders never act at once.
5. Failover (`follower.py`). After `follower_timeout_s` without a heartbeat, a follower is LOOKING again.

`handover.py` lets a leader resign for a better peer, `rejoin.py` restores the vote of a peer that lost its
disk, and `epoch_validator.py` rejects implausible epochs. `reconfiguration.py` changes the voters, in the
steps that `voter_plan.py` chooses. `fitness.py` keeps slow peers from leading.
Ids such as (L3) cite docs/internals/protocol.md.
"""
