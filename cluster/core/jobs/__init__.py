"""The path of a job through its three roles: `gateway`, `leader` and `worker`.

| step | module | frame sent |
| --- | --- | --- |
| A client's request becomes a pending job | `gateway.requests` | |
| The gateway sends the job to the leader | `gateway.job_sender` | `Submit` |
| The leader queues the job | `leader.job_lifecycle` | or `Refused` |
| The leader dispatches it to a worker | `leader.dispatcher` | `Assign` |
| The worker runs it, and stores the result | `worker.executor` | `Finished`, or `Returned` |
| The leader delivers the result | `leader.result_delivery` | `Result` |
| The gateway responds to the client | `gateway.requests` | `ResultAck` |
| The leader lets the worker drop the result | `leader.result_delivery` | `Release` |

The gateway keeps the job and the worker keeps the result until the last two steps, so a leader needs no
durable state for jobs: both send theirs again to the next one. If a worker is lost or fails a job, the leader
retries the job on another. For an *asynchronous* job, which the gateway has stored, no client waits.

`router` passes each event of a node to the roles that the node has. `connections` tracks its channels, and
`handshake` builds and checks the HELLO that begins each. Ids such as (W4) name the rules of
docs/internals/protocol.md.
"""
