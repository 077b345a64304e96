"""Names for whatever a test stores on a cluster that other tests use too."""

import secrets


def make_unique_name(prefix: str = "test") -> str:
    return f"{prefix}-{secrets.token_hex(8)}"
