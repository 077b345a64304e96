"""The documented import path of `read_assignment`. The code is in `cluster.teaching`."""
