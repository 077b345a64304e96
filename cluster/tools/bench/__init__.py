"""Benchmarks that measure the system from outside, as its users see it, in one run on one machine.

`workloads` and `java` compare a cluster with the plain commands that people would type without it, `survival`
measures what a leader's death costs, and `soak` checks whether anything grows. Each `measure` makes
its own cluster, and removes it. It raises `ClusterError` if the cluster does not start, or a program fails.
"""

HTTP_ABOVE_BASE = 888
"""The gateway's HTTP port above the base port, as 8888 is above 8000."""

SETTLE_S = 20.0
"""Time from the first programs to the measurement: an engine warms up a spare compiler after ten seconds."""
