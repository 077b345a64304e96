"""Renders a statement that a teacher is writing, as the gateway does for students."""

from __future__ import annotations

import mimetypes

from cluster.teaching.api import authoring as api
from cluster.teaching.scoring.statement.attachments import Attachment
from cluster.teaching.scoring.statement.renderer import render_statement

_MEDIA_TYPES = mimetypes.types_map | {".webp": "image/webp"}


def preview_statement(asked: api.StatementAsked) -> api.StatementPreview:
    """Return the HTML, in which each file has its path as its id."""
    attachments: dict[str, Attachment] = {}
    for path in asked.paths:
        kind = _MEDIA_TYPES.get(f".{path.rpartition('.')[2].lower()}", "")
        attachment = Attachment(path, kind if kind.startswith("image/") else "", b"")
        attachments |= {path: attachment, f"/{path}": attachment}
    rendering = render_statement(asked.markdown, attachments)
    missing = (
        f"The statement names {path}, which the folder lacks"
        for path in rendering.paths
        if path not in attachments
    )
    return api.StatementPreview(rendering.html, (*rendering.warnings, *missing))
