"""The Java sources that call Checkstyle. A style job is an ordinary job with the driver as its source."""

from __future__ import annotations

from functools import cache
from importlib import resources

DRIVER = "StyleCheck.java"
"""The only source of a style job."""
SERVER = "StyleServer.java"
"""The loop with which a worker calls the driver for one submission after the other."""
ARCHIVE = "project.zip"
"""The only data file of a style job: the configuration, and the sources of one submission."""


@cache
def read_source(name: str) -> str:
    """Return the text of `DRIVER` or `SERVER`."""
    return (resources.files(__package__) / name).read_text(encoding="utf-8")
