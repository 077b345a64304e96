"""The store format that release 0.10.0 accepts, and the schema objects that it adds.

A store's format is the oldest `LEVEL` that may open it: SQLite's `user_version`, and `javacluster.oldest` in
PostgreSQL. Each release refuses a higher format than its own.
"""

from __future__ import annotations

FORMAT = 3
"""The highest format that releases 0.2.1 to 0.10.0 open. A store has it until they are locked out."""

COLUMNS = (("exercises", "late_rules"), ("students", "is_corrected"))
"""Columns that only 0.10.0 uses. It adds them and its triggers whenever it opens a store without them."""

TRIGGERS = (
    "mark_result",
    "mark_rules",
    "keep_corrected_grade",
    "keep_pinned_version",
    "delete_offerings",
    "delete_grade_changes",
    "delete_outcomes",
    "delete_drafts",
    "delete_regrades",
)
"""They must stay while a gateway of 0.10.0 shares the store. This release works with them and without."""

FORGET_LATE_RULES = (
    "DO $$ BEGIN UPDATE exercises SET late_rules = NULL WHERE late_rules IS NOT NULL;"
    " EXCEPTION WHEN undefined_column THEN NULL; END $$"
)
"""Must follow a change of `rules` in a shared store: 0.10.0 prefers its own copy of the late period."""
