"""Unpacks the zip, jar or tar file that a student submits."""

from __future__ import annotations

import posixpath
import tempfile
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path

from cluster.errors import JobError
from cluster.teaching.scoring.files.contents import is_valid_path, unpack
from cluster.teaching.scoring.files.trees import ARCHIVES_BYTES_MAX, entry_of, strip_archive_ending
from cluster.teaching.scoring.model.files import Entry


def is_archive(path: Path) -> bool:
    return strip_archive_ending(path.name) != path.name


@contextmanager
def extract(archive: Path) -> Iterator[Path]:
    """Write the files to a temporary folder, and yield the innermost folder that has them all."""
    unread: list[Entry] = []
    files = [file for file in unpack([entry_of(archive)], unread) if is_valid_path(file.name)]
    if unread or sum(file.size for file in files) > ARCHIVES_BYTES_MAX:
        raise JobError(f"{archive}: it can't be unpacked, or is too large: name the folder of your project")
    if not any(file.name.endswith(".java") for file in files):
        raise JobError(f"{archive}: there is no Java source: name the folder of your project")
    with tempfile.TemporaryDirectory(prefix="javacluster-") as directory:
        for file in files:
            Path(directory, file.name).parent.mkdir(parents=True, exist_ok=True)
            Path(directory, file.name).write_bytes(file.read(ARCHIVES_BYTES_MAX))
        yield Path(directory, posixpath.commonpath([posixpath.dirname(file.name) for file in files]))
