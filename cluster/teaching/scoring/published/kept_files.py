"""The folder that a version keeps for editing.

It is a part of the stored version. So it counts against the quota, is backed up, is pinned by courses and is
deleted with that version.
"""

from __future__ import annotations

import attrs
import msgspec

from cluster.errors import ConfigError
from cluster.teaching.api.authoring import Folder
from cluster.teaching.scoring.published.version import Version, decode_version


def keep_folder(version: Version, folder: Folder) -> Version:
    """Return a version with the folder from which it was made."""
    return attrs.evolve(version, kept_folder=msgspec.msgpack.encode(folder))


def read_kept_folder(content: bytes) -> Folder | None:
    """Return the folder of a stored version; None if it has kept none. It raises as `decode_version` does."""
    kept = decode_version(content).kept_folder
    try:
        return msgspec.msgpack.decode(kept, type=Folder) if kept else None
    except (msgspec.DecodeError, TypeError, UnicodeDecodeError) as error:
        raise ConfigError(f"its files are damaged ({error!r:.100})") from error
