"""The workloads of `javacluster bench`, which compare a cluster with the plain commands of the JDK.

The benchmark starts its own cluster, and removes it. It raises `ClusterError` if the cluster does not start,
or a program fails.
"""

from cluster.local.cluster import PEERS_MAX

BASE_PORT_MAX = 65535 - 10 * PEERS_MAX - 1000
"""The highest base port that leaves room for the ports of all nodes."""

HTTP_ABOVE_BASE = 888
"""The gateway's HTTP port above the base port, as 8888 is above 8000."""

SETTLE_S = 20.0
"""Time from the first programs to the measurement: an engine warms up a spare compiler after ten seconds."""
