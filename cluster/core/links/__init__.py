"""Network faults that gossip can't detect, because it relays heartbeats around a broken link.

- `link_monitor.py`: a gateway checks its direct links to the peers. A peer that no live gateway reaches is
  *unreached*: it ranks last in elections, and hands over if it leads (`consensus/handover.py`).
- `duplicate_ids.py`: if two workers use one node id, the first keeps it, and the second is refused.

Ids such as (L9) cite docs/internals/protocol.md.
"""
