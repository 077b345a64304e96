"""Measures what the cluster itself costs: no-op jobs through one leader, with the Java side simulated.

Everything else is as in production: sockets, TLS, durable records, logs.
"""

WINDOW = "JAVACLUSTER_CAPACITY_WINDOW"
"""Environment variable: how many jobs the simulated gateway keeps in flight."""

RUN_S = "JAVACLUSTER_CAPACITY_RUN_S"
"""Environment variable: seconds that each run takes at a simulated worker; 0 where it is not set."""
