"""The files that a statement names: the paths of its links, and the formats of images."""

from __future__ import annotations

import hashlib
import posixpath
import re
from urllib.parse import unquote

import attrs

_SIGNATURES = {
    "image/png": rb"\x89PNG\r\n\x1a\n",
    "image/jpeg": rb"\xff\xd8\xff",
    "image/gif": rb"GIF8[79]a",
    "image/webp": rb"RIFF....WEBP",
    "image/avif": rb"....ftypavi[fs]",
    "image/bmp": rb"BM....\0\0\0\0",
    "image/svg+xml": rb"(\xef\xbb\xbf)?\s*+(?=<).*?<svg[\s>]",
}
"""The formats that browsers show. The content decides, because many a `.png` is a JPEG."""

_SIGNATURE_BYTES = 4096
_ABSOLUTE = re.compile(r"[A-Za-z][A-Za-z0-9+.-]*:|//")


@attrs.frozen
class Attachment:
    """An image or a handout. `id` is the SHA-256 of its content; `image_type` is empty for a handout."""

    id: str
    image_type: str
    content: bytes = attrs.field(repr=False)

    @classmethod
    def of(cls, content: bytes) -> Attachment:
        return cls(hashlib.sha256(content).hexdigest(), detect_image_type(content), content)


def detect_image_type(content: bytes) -> str:
    """Return the media type of an image; empty if it is none."""
    start = content[:_SIGNATURE_BYTES]
    return next((name for name, each in _SIGNATURES.items() if re.match(each, start, re.DOTALL)), "")


def parse_local_path(url: str) -> str:
    """Return the normalised path that a URL names; empty if it has a scheme, a host or only a fragment."""
    path = unquote(re.split("[?#]", url, maxsplit=1)[0]).replace("\\", "/")
    return posixpath.normpath(path) if path and not _ABSOLUTE.match(url) else ""
