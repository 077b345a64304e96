"""The teacher's link, which `javacluster up` prints."""

from collections.abc import Iterator, Mapping


def list_owner_links(settings: Mapping[str, object], gateway_url: str, token: str) -> Iterator[str]:
    """Yield the lines with links that contain the owner's token. `settings` are those of `up --set`."""
    if settings.get("gateway.exercises", True):
        yield f"Teach (keep this link secret): {gateway_url}/teach#{token}"
