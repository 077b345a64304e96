"""The leader's side of jobs: it queues them, dispatches them to workers, and delivers their results.

`lease_gate` buffers frames while the leader has no lease, and passes all others to `scheduler`, which
routes each event to one of these parts:

| module | job |
| --- | --- |
| `admission` | decides whether a new job may wait, and builds refusals |
| `job_lifecycle` | follows a job from its submission to its end, and handles its timeouts |
| `dispatcher` | gives queued jobs to workers |
| `turns`, `slot_shares`, `express_throttle` | choose the job for the next ordinary or express slot |
| `extensions` | extends the timeouts of jobs that express runs have delayed |
| `worker_reports` | handles workers' results, progress and returned jobs |
| `retry_policy`, `retry_throttle` | decide whether a job that its worker has failed runs again |
| `ejections`, `probes`, `latencies`, `failure_rates` | take a bad worker out of the round robin |
| `lost_workers` | decides whether a lost worker counts against its jobs |
| `result_delivery`, `offer_announcer` | send results, and the workers' JDKs and libraries, to gateways |

The parts share a `context`, with the `job_table` and the `worker_table`. Ids such as (W4) name the rules of
docs/internals/protocol.md.
"""
