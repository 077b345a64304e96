"""The worker's side of jobs: it runs them, and stores their results until a leader releases them.

`executor` handles all events, with these parts:

| module | job |
| --- | --- |
| `active_run` | the state of a running job, and of its slot |
| `drain` | whether the worker accepts jobs |
| `result_store` | the stored results, and those that are still to be sent |
| `deadline` | the time that a job may run, and its result if it is stopped then |
"""
