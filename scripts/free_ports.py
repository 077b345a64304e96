"""Prints the options of `javacluster up` for a cluster on free ports other than the default ones."""

from __future__ import annotations

import sys

from cluster.local.cluster import Layout

if __name__ == "__main__":
    layout = Layout().moved()
    if layout is None:
        sys.exit("found no free ports for a cluster; stop another one")
    print(f"--base-port {layout.base_port} --http-port {layout.http_port}")
