"""Splits large inputs into uploads, so that no request to a gateway is larger than one part."""

from __future__ import annotations

import hashlib

from cluster.api.schemas import STDIN_MAX, Uploaded

PART_BYTES = STDIN_MAX


def split_upload(data: bytes) -> tuple[Uploaded, dict[str, bytes]]:
    """Return the reference for a request, and the parts to upload by their hashes.

    Data that fits one part gets a single hash, which gateways of all releases with uploads accept.
    """
    parts = [data[start : start + PART_BYTES] for start in range(0, len(data) or 1, PART_BYTES)]
    hashes = tuple(hashlib.sha256(part).hexdigest() for part in parts)
    return Uploaded(hashes if len(hashes) > 1 else hashes[0]), dict(zip(hashes, parts, strict=True))
