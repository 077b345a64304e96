"""A file of an archive or a folder, and the limits of its path. This module opens nothing itself."""

from __future__ import annotations

import io
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from functools import partial
from typing import IO

import attrs

from cluster.errors import ClusterError
from cluster.limits import MIB

DEPTH_MAX = 256
"""Components of a member's path."""

PATH_MAX = 4096
"""Characters of a member's path."""


class ArchiveError(ClusterError):
    """An archive or a member can't be read. The message is the reason, without the file's name."""


@attrs.frozen
class Member:
    """A file of an archive or a folder, which is read on demand.

    Attributes:
        name: its path as the archive states it. That of a folder ends in a slash.
        size: bytes. A member of an archive never yields more.
        modified: seconds since 1970, by the clock of the machine that wrote it.
        is_link: it is a symbolic link, and its content is the target.
        is_basic: it is stored or deflated without a password, which is all that Java reads.
        is_cut: `name` is only the beginning of a path that exceeds a limit or can't be listed.
        fault: why it can't be read, if the listing already shows that.
    """

    name: str
    size: int = 0
    _open: Callable[[], IO[bytes]] = io.BytesIO
    modified: float = 0.0
    is_link: bool = False
    is_basic: bool = True
    is_cut: bool = False
    fault: str = ""

    @property
    def is_folder(self) -> bool:
        """Whether it is a folder. Some programs on Windows write backslashes."""
        return self.name.endswith(("/", "\\"))

    def stream(self, chunk_bytes: int = MIB, offset: int = 0) -> Iterator[bytes]:
        """Yield the content in chunks; all but the last have `chunk_bytes`.

        Raises:
            ArchiveError: it can't be read.
        """
        if self.fault:
            raise ArchiveError(self.fault)
        with translate_errors(), self._open() as opened:
            if opened.seekable():
                opened.seek(offset)
            else:
                for start in range(0, offset, MIB):
                    opened.read(min(MIB, offset - start))
            yield from iter(partial(opened.read, chunk_bytes), b"")

    def read(self, limit: int) -> bytes:
        """Return the content.

        Raises:
            ArchiveError: it can't be read, or has more than `limit` bytes.
        """
        content = io.BytesIO()
        for chunk in self.stream() if self.size <= limit else ():
            content.write(chunk)
            if content.tell() > limit:  # a file on disk may have grown
                break
        if max(self.size, content.tell()) > limit:
            raise ArchiveError(f"it is larger than {limit / MIB:.3g} MiB")
        return content.getvalue()


def limit_path(path: str) -> tuple[str, str]:
    """Return a path that is cut to the limits, and the limit that it exceeded, if any."""
    parts = path[:PATH_MAX].replace("\\", "/").rstrip("/").split("/", DEPTH_MAX)
    if len(parts) > DEPTH_MAX:
        return "/".join(parts[:DEPTH_MAX]).rstrip("/"), f"it is more than {DEPTH_MAX} folders deep"
    if len(path) > PATH_MAX:
        return "/".join(parts), f"its path has more than {PATH_MAX} characters"
    return path, ""


@contextmanager
def translate_errors() -> Iterator[None]:
    """Turn each error of reading into an `ArchiveError`."""
    try:
        yield
    except ClusterError:
        raise
    except Exception as error:  # `zipfile` and each decompressor have their own, and pass on any of Python's
        raise ArchiveError(getattr(error, "strerror", None) or str(error) or type(error).__name__) from error
