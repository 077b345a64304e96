"""The larger parts that `cluster.node_process` connects, each with its own wiring and metrics."""
