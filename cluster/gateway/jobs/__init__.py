"""Asynchronous jobs: stored in a database, and dispatched to the core by fair queuing."""
