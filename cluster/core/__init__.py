"""The decisions of a node. Pure: events in, effects out; time and randomness are arguments.

Start with `node.py`, which composes the packages:

- `consensus/`: which peer leads, and when it may act
- `membership/`: which nodes are alive
- `links/`: broken links between live nodes, and duplicate node ids
- `jobs/`: a job's way from the gateway through the leader to a worker
- `health/`: the faults that a status shows

`events.py` and `effects.py` list all input and output. `record.py` is the state on disk, and
`durable_state.py` tracks its writes. Ids such as (L3) cite docs/internals/protocol.md.

Messages, settings and the record on disk keep their released names. These are not the usual terms:

| name | usual term |
| --- | --- |
| `accepted` | the highest epoch that a voter has promised, as ZooKeeper's `acceptedEpoch` |
| `fence_epoch` | the last epoch whose leader the node has obeyed, as ZooKeeper's `currentEpoch` |
| `last_epoch` | a candidate's rank: its `fence_epoch`, or a negative `Priority` |
| `draining`, `drained` | shutting down; cordoned by an operator. In a HELLO, `draining` is either |
| `boot` | incarnation number: it rises with each start of the node |
| `facts` | node metadata |
| `Probe`, `ProbeReply` | a new voter's query for the others' epochs; unrelated to the probes of workers |
| `Assign`, `attempt` | a dispatch of a job, and its number |
| `outcome`, `kept` | a job's result; the results that a worker has stored |
| `Submit.again`, `Submit.lease` | a resubmission; the fencing token of an asynchronous job's gateway |
| `Returned` | a worker's rejection of a job, or its acknowledgement of a cancellation |
| `LossCounted` | the leader's report of a job's lost workers and failed runs |
| `Recount` | a request to send all live output again |
| `work.absence_s` | the grace period for a node to reconnect, or for a gateway to claim a job |
| `work.collect_s` | a new leader's wait for the workers' HELLOs and stored results |
"""
