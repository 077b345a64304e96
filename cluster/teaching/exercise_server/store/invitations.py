"""The teachers' links that a token has made with a name. Such a link is valid only while it has a row."""

from __future__ import annotations

from datetime import UTC, datetime

from cluster.gateway.store.engine import Execute
from cluster.teaching.api.gradebook import Invitation


def list_all(execute: Execute, tenant: str, now: float) -> tuple[Invitation, ...]:
    """Return a tenant's invitations that have not expired, by name."""
    rows = execute(
        "SELECT id, exercise, course, name, expires FROM invitations WHERE expires >= ? AND"
        " (exercise IN (SELECT id FROM exercises WHERE tenant = ?)"
        " OR course IN (SELECT id FROM courses WHERE tenant = ?)) ORDER BY name, expires",
        (int(now), tenant, tenant),
    )
    return tuple(
        Invitation(invitation, exercise, course, name, datetime.fromtimestamp(expires, UTC))
        for invitation, exercise, course, name, expires in rows
    )


def exists(execute: Execute, invitation: str) -> bool:
    """Whether an invitation was not revoked."""
    return bool(execute("SELECT 1 FROM invitations WHERE id = ?", (invitation,)).fetchone())


def add(execute: Execute, new: Invitation, now: float) -> None:
    """Store an invitation, and delete those that have expired."""
    execute("DELETE FROM invitations WHERE expires < ?", (int(now),))
    row = new.id, new.exercise, new.course, new.name, int(new.expires.timestamp())
    execute("INSERT INTO invitations VALUES (?, ?, ?, ?, ?)", row)


def delete(execute: Execute, invitation: str) -> None:
    """Revoke an invitation; the caller must check which tenant owns it."""
    execute("DELETE FROM invitations WHERE id = ?", (invitation,))
