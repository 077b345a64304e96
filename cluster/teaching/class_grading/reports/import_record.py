"""Records the rows of import files, to tell them from those that a person has entered on a platform."""

from __future__ import annotations

import hashlib
import json
from collections.abc import Iterable
from pathlib import Path

import msgspec

from cluster.errors import ConfigError

FILE = "imports.json"


class ImportRecord:
    """The digests of the contents that an import may replace, by the platform's id of each row."""

    def __init__(self, folder: Path) -> None:
        path = folder / FILE
        try:
            text = path.read_bytes() if path.exists() else b"{}"
            self._digests = msgspec.json.decode(text, type=dict[str, set[str]])
        except (OSError, msgspec.DecodeError) as error:
            raise ConfigError(f"{path} can't be read ({error}): delete it") from error

    def has(self, key: str, content: object) -> bool:
        """Whether a row has this content among its recorded ones."""
        return _digest(content) in self._digests.get(key, ())

    def put(self, key: str, contents: Iterable[object]) -> None:
        """Replace the recorded contents of a row."""
        self._digests[key] = set(map(_digest, contents))

    def encode(self) -> bytes:
        """Return the content of `FILE`."""
        return msgspec.json.encode(self._digests, order="sorted")


def _digest(content: object) -> str:
    return hashlib.sha256(json.dumps(content).encode()).hexdigest()[:16]
