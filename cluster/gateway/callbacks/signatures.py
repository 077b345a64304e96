"""Signatures of callbacks: those of Standard Webhooks, and the header `X-Javacluster-Signature`.

Receivers of the latter know the gateway's key. So a tenant's key also depends on the hash of its
token, which they do not know. Replacing a token thereby rotates the key: both sign while both are valid.
"""

from __future__ import annotations

import base64
import hmac
from collections.abc import Callable, Sequence

SIGNATURE = "X-Javacluster-Signature"
"""`sha256=` and, in hexadecimal, the HMAC-SHA-256 of the body under `gateway.compat.callback_key_file`."""

KEYS_MAX = 32
"""Tokens of a tenant whose keys sign, the newest ones: receivers limit the size of headers."""


class Signer:
    """Derives the keys, and signs.

    Attributes:
        digests_of: returns the hashes of a tenant's tokens, the oldest first.
    """

    def __init__(self, key: bytes) -> None:
        self._key = key
        self.digests_of: Callable[[str], Sequence[str]] = lambda _tenant: ()

    def export_key(self, tenant: str, digest: str) -> str | None:
        """Return a token's key as the libraries of Standard Webhooks take it; None if it does not sign."""
        key = self._derive_keys(tenant).get(digest)
        return None if key is None else f"whsec_{base64.b64encode(key).decode()}"

    def sign(self, tenant: str, message_id: str, now: float, body: bytes) -> dict[str, str]:
        """Return the headers of one attempt. The gateway's own key signs for a tenant without a token."""
        timestamp = str(int(now))
        content = f"{message_id}.{timestamp}.".encode() + body
        keys = self._derive_keys(tenant).values() or (self._key,)
        signatures = (base64.b64encode(hmac.digest(key, content, "sha256")).decode() for key in keys)
        return {
            SIGNATURE: f"sha256={hmac.digest(self._key, body, 'sha256').hex()}",
            "webhook-id": message_id,
            "webhook-timestamp": timestamp,
            "webhook-signature": " ".join(f"v1,{signature}" for signature in signatures),
        }

    def _derive_keys(self, tenant: str) -> dict[str, bytes]:
        return {
            digest: hmac.digest(self._key, f"webhook key\n{tenant}\n{digest}".encode(), "sha256")
            for digest in self.digests_of(tenant)[-KEYS_MAX:]
        }
