"""Turns the files of a package into request fields. Large files are uploaded in parts, read on demand."""

from __future__ import annotations

import hashlib
from collections.abc import Iterator, Mapping
from typing import cast

from cluster.api.requests import UPLOAD_MIN, Content, encode_data
from cluster.api.schemas import DataAsked, Uploaded
from cluster.api.uploads import PART_BYTES
from cluster.teaching.scoring.model.files import File


class Parts(Mapping[str, bytes]):
    """Uploads by their hashes. Only the part that is asked for is in memory."""

    def __init__(self) -> None:
        self._places: dict[str, tuple[File, int]] = {}
        self._references: dict[File, DataAsked | Uploaded] = {}

    def add(self, file: File) -> Content | Uploaded:
        """Return what stands for a test's input or output in a request."""
        if file.size < UPLOAD_MIN:
            return encode_data(file.read())
        if file not in self._references:
            hashes = tuple(hash_parts(file))
            self._places |= {digest: (file, index * PART_BYTES) for index, digest in enumerate(hashes)}
            self._references[file] = Uploaded(hashes) if len(hashes) > 1 else DataAsked(sha256=hashes[0])
        return self._references[file]

    def add_data(self, file: File) -> Content:
        """Return what stands for a data file. The gateway refuses one that needs several parts."""
        return cast(Content, self.add(file))

    def add_jar(self, name: str, data: bytes) -> DataAsked:
        """Return what stands for a jar."""
        return cast(DataAsked, self.add(File.of(name, data)))

    @property
    def size(self) -> int:
        """The bytes of all parts."""
        return sum(min(PART_BYTES, file.size - offset) for file, offset in self._places.values())

    def __getitem__(self, digest: str) -> bytes:
        """Read a part."""
        file, offset = self._places[digest]
        return next(file.stream(PART_BYTES, offset), b"")

    def __contains__(self, digest: object) -> bool:
        """Whether there is such a part, without reading it."""
        return digest in self._places

    def __iter__(self) -> Iterator[str]:
        """Iterate over the hashes."""
        return iter(self._places)

    def __len__(self) -> int:
        """Return the number of parts."""
        return len(self._places)


def hash_parts(file: File) -> list[str]:
    """Return the SHA-256 of each part of a file."""
    return [hashlib.sha256(part).hexdigest() for part in file.stream(PART_BYTES)]
