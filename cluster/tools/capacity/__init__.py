"""Measures what the cluster itself costs: no-op jobs through one leader, with the Java side simulated.

Everything else is as in production: sockets, TLS, durable records, logs.
"""

WINDOW = "JAVACLUSTER_CAPACITY_WINDOW"
"""Environment variable: how many jobs the simulated gateway keeps in flight."""
