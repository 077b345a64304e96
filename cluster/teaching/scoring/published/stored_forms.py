"""The fields whose stored form differs from the model. The gateways of release 0.11.0 read the same bytes.

- A file's `reason` and `subject` are stored together as one string, under `reason`.
- An assignment's `is_exercise` is not stored: only an exercise has the field `shown`, even if that is empty.
- An environment's `prefers_run` is stored as an empty `identity`, which is what 0.11.0 has written there.
"""

from __future__ import annotations

from typing import Any

import attrs

from cluster.teaching.scoring.model.assignment import Assignment, Environment, FileRole, SourceFile
from cluster.teaching.scoring.model.file_reasons import decode_reason, encode_reason


def store_fields(value: object, fields: dict[str, Any]) -> dict[str, Any]:
    """Return the stored fields of an object, given those of its fields that differ from their defaults."""
    if isinstance(value, FileRole | SourceFile):
        fields = {**fields, "reason": encode_reason(value.reason, value.subject)}
        fields.pop("subject", None)
    elif isinstance(value, Assignment) and value.is_exercise:
        fields = {**fields, "shown": value.shown}
        del fields["is_exercise"]
    elif isinstance(value, Environment):
        fields = {**fields, "identity": "" if value.prefers_run else "main"}
        fields.pop("prefers_run", None)
    else:
        return fields
    # Versions are compared by their bytes, so the fields keep the order of their declaration.
    return {name: fields[name] for name in attrs.fields_dict(type(value)) if name in fields}


def load_fields(kind: type, fields: dict[str, Any]) -> dict[str, Any]:
    """Return the arguments that create an object from its stored fields."""
    if kind in {FileRole, SourceFile}:
        reason, subject = decode_reason(fields["reason"])
        return {**fields, "reason": reason, "subject": subject}
    if kind is Environment:
        return {**fields, "identity": "", "prefers_run": not fields["identity"]}
    if kind is Assignment:
        shown = fields.get("shown")
        return {**fields, "is_exercise": shown is not None, "shown": shown or ()}
    return fields
