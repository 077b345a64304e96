"""Tests a disk by writing to it: only a write reveals that it is full, read-only or broken."""

from __future__ import annotations

import errno
import os
import tempfile
from pathlib import Path

BLOCK_BYTES = 4096
"""Size of the test file. The record needs one free block, too."""

_PROCESS_ERRORS = frozenset({errno.EMFILE, errno.ENFILE, errno.ENOMEM})
"""Errors that say nothing about the disk."""


def check_writable(directory: Path) -> str:
    """Write a file without a name durably; return why that failed, or "". Blocks."""
    try:
        with tempfile.TemporaryFile(dir=directory) as file:
            file.write(os.urandom(BLOCK_BYTES))  # a file system that compresses needs no space for zeros
            file.flush()
            os.fsync(file.fileno())
    except OSError as error:
        if error.errno not in _PROCESS_ERRORS:
            return f"can't write to {directory}: {error.strerror or error}"
    return ""
