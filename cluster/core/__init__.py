"""Layer 2: the decisions of a node. Pure: events in, effects out; time and randomness are arguments.

Start with `node.py`, which composes the packages:

- `consensus/`: which peer leads, and when it may act
- `membership/`: which nodes are alive
- `links/`: broken links between live nodes, and duplicate node ids
- `jobs/`: a job's way from the gateway through the leader to a worker
- `health/`: the faults that a status shows

`events.py` and `effects.py` list all input and output. `record.py` is the state on disk, and
`durable_state.py` tracks its writes. Ids such as (L3) cite docs/internals/protocol.md.
"""
