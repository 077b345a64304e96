"""Base64 as the other systems read it: padding may be missing, and other characters are skipped."""

from __future__ import annotations

import binascii

_URL_SAFE = bytes.maketrans(b"-_", b"+/")


def from_base64(text: str) -> bytes:
    """Decode a text.

    Raises:
        ValueError: its number of characters is none that any data has.
    """
    return binascii.a2b_base64(text.encode("ascii", "ignore").translate(_URL_SAFE).rstrip(b"=\n ") + b"==")
