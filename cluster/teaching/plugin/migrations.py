"""The migration of teaching's tables, for `cluster.migrations.store.steps`, which describes these names."""

from cluster.teaching.migrations.store import (
    STEPS,
    UNUSED_COLUMNS,
    UNUSED_TRIGGERS,
    prepare_copy,
    prepare_postgres,
)

__all__ = ["STEPS", "UNUSED_COLUMNS", "UNUSED_TRIGGERS", "prepare_copy", "prepare_postgres"]
