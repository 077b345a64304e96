"""The unpublished work of teachers. A draft stays until its tenant deletes it, within the quota."""

from __future__ import annotations

from datetime import UTC, datetime

from cluster.gateway.store.engine import Engine, Execute
from cluster.teaching.api.authoring import FolderDraft, FolderDraftChange, FolderDraftSummary
from cluster.teaching.exercise_server.store.exercises import OVERHEAD
from cluster.teaching.exercise_server.store.quota import has_room


def list_all(execute: Execute, tenant: str) -> list[FolderDraftSummary]:
    """Return a tenant's drafts, the newest first."""
    query = "SELECT id, title, revision, saved FROM folder_drafts WHERE tenant = ? ORDER BY saved DESC, id"
    return [
        FolderDraftSummary(draft, title, revision, datetime.fromtimestamp(saved, UTC))
        for draft, title, revision, saved in execute(query, (tenant,)).fetchall()
    ]


def find(execute: Execute, tenant: str, draft: str) -> FolderDraft | None:
    query = "SELECT revision, data FROM folder_drafts WHERE tenant = ? AND id = ?"
    row = execute(query, (tenant, draft)).fetchone()
    return FolderDraft(row[0], bytes(row[1]).decode()) if row else None


def put(engine: Engine, tenant: str, draft: str, change: FolderDraftChange, now: float) -> bool:
    """Store a draft, or replace it; return False if it exceeds the quota."""
    data = change.content.encode()
    size = len(data) + OVERHEAD
    query = "SELECT coalesce(sum(size), 0) FROM folder_drafts WHERE tenant = ? AND id = ?"
    if not has_room(engine, tenant, size - int(engine.execute(query, (tenant, draft)).fetchone()[0])):
        return False
    engine.execute(
        "INSERT INTO folder_drafts VALUES (?, ?, ?, ?, ?, ?, ?) ON CONFLICT (tenant, id) DO UPDATE SET"
        " title = excluded.title, revision = excluded.revision, saved = excluded.saved,"
        " size = excluded.size, data = excluded.data",
        (tenant, draft, change.title, change.revision, now, size, data),
    )
    return True


def delete(execute: Execute, tenant: str, draft: str) -> None:
    execute("DELETE FROM folder_drafts WHERE tenant = ? AND id = ?", (tenant, draft))
