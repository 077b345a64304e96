"""Membership: which nodes are alive, by heartbeat gossip with the suspicion and local health of memberlist.

In each *round*, a node increments its heartbeat counter and sends its table of members to a few others. A
*sign of life* of a member is a higher (boot, heartbeat), or any datagram directly from it; `boot` numbers the
member's starts, like memberlist's incarnation. Each node derives the status by its own clock, and never
copies another's:

    UNKNOWN -> ALIVE      a direct datagram, or two signs of life through others; likewise from FAILED
    ALIVE   -> SUSPECT    no sign of life for `suspect_rounds`. The suspect is probed directly
    SUSPECT -> ALIVE      a sign of life, as when the suspect refutes by incrementing its heartbeat
    SUSPECT -> FAILED     no sign of life for `fail_rounds`
    FAILED  -> removed    after `cleanup_rounds`, leaving a tombstone, unless the member is configured

| module                | job                                                                       |
| --------------------- | ------------------------------------------------------------------------- |
| `membership.py`       | the entry point: rounds, probes and replies                               |
| `member_table.py`     | the members and tombstones, and the rules for merging entries             |
| `failure_detector.py` | the timeouts, which grow while this node itself lags or is isolated       |
| `gossip_round.py`     | the targets of a round, and the division of the table into datagrams      |
| `node_metadata.py`    | each node's description of itself; the wire format calls it *facts*       |
| `snapshot.py`         | read-only views for status and metrics                                    |

Ids such as (G3) cite docs/internals/protocol.md.
"""
