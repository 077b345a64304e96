"""An Ansible filter that numbers releases. Only releases with adjacent levels share a cluster."""

from __future__ import annotations

import re
from collections.abc import Callable


def read_level(version_file: str | None) -> int:
    """Return the `LEVEL` in the text of `cluster/version.py`, or else its minor version; 0 without a text."""
    for pattern in (r"^LEVEL = (\d+)", r'^__version__ = "\d+\.(\d+)'):
        if found := re.search(pattern, version_file or "", re.MULTILINE):
            return int(found[1])
    return 0


class FilterModule:
    """Ansible's entry point."""

    def filters(self) -> dict[str, Callable[..., int]]:
        """Return the filters by name."""
        return {"javacluster_level": read_level}
