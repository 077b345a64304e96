"""The job store's tables, in SQLite's types. `cluster.migrations.store` creates what a store lacks."""

from __future__ import annotations

from collections.abc import Mapping

import attrs

APPLICATION = 0x6A636C6A
"""SQLite's `application_id`, which identifies the file type: `jclj`."""


def _split_columns(definitions: str) -> dict[str, str]:
    columns = (each.strip().partition(" ") for each in definitions.split(","))
    return {name: definition for name, _space, definition in columns}


@attrs.frozen
class Table:
    """A table's definition.

    Attributes:
        columns: the definitions by name. They are given as SQL, in which commas only separate columns.
        keys: the constraints on several columns.
        indexes: the definitions by name.
    """

    columns: dict[str, str] = attrs.field(converter=_split_columns)
    keys: str = ""
    indexes: Mapping[str, str] = attrs.field(factory=dict)


_JOB_DATA = Table("job INTEGER PRIMARY KEY REFERENCES jobs ON DELETE CASCADE, data BLOB NOT NULL")

TABLES = {
    "jobs": Table(
        """seq INTEGER PRIMARY KEY, id TEXT NOT NULL UNIQUE, tenant TEXT NOT NULL, share INTEGER NOT NULL,
        key TEXT UNIQUE, digest TEXT NOT NULL, needs TEXT NOT NULL, turn INTEGER NOT NULL,
        size INTEGER NOT NULL, created REAL NOT NULL, ended REAL, verdict TEXT, accepted INTEGER NOT NULL,
        deleted INTEGER NOT NULL DEFAULT 0, label TEXT NOT NULL DEFAULT ''""",
        indexes={
            "jobs_by_turn": "(needs, turn, seq) WHERE ended IS NULL",
            "jobs_by_tenant": "(tenant, turn) WHERE ended IS NULL",
            "jobs_by_end": "(ended) WHERE ended IS NOT NULL",
            "jobs_by_age": "(created, seq)",
            "jobs_by_owner": "(tenant, created, seq)",
            "jobs_by_label": "(label, created, seq) WHERE label <> ''",
            "jobs_by_eviction": "(tenant, ended, seq) WHERE ended IS NOT NULL",
            "jobs_by_backlog": "(created) WHERE ended IS NULL",
            # With an expression, no plan can prefer `jobs_by_turn`, and scan the backlogs of other tenants.
            "jobs_by_tenant_and_kind": "((tenant || ' ' || needs), turn, seq) WHERE ended IS NULL",
            # Only lists ask for `deleted`, so no query of the queue can choose this index instead of its own.
            "pending_jobs_by_owner": "(tenant, created, seq) WHERE ended IS NULL AND deleted = 0",
        },
    ),
    "orders": _JOB_DATA,
    "endings": _JOB_DATA,
    "notes": _JOB_DATA,
    "progress": Table("life INTEGER NOT NULL, clock INTEGER NOT NULL"),
    "calls": Table(
        """job INTEGER PRIMARY KEY REFERENCES jobs ON DELETE CASCADE, url TEXT NOT NULL, state TEXT NOT NULL,
        tries INTEGER NOT NULL DEFAULT 0, due REAL, method TEXT NOT NULL DEFAULT 'PUT'""",
        indexes={"calls_by_due": "(due) WHERE due IS NOT NULL"},
    ),
    "files": Table(
        """id INTEGER PRIMARY KEY, sha256 TEXT NOT NULL, tenant TEXT NOT NULL, size INTEGER NOT NULL,
        used REAL NOT NULL""",
        "UNIQUE (sha256, tenant)",
        {"files_by_use": "(used)", "files_by_tenant": "(tenant, used, size)"},
    ),
    "contents": Table("file INTEGER PRIMARY KEY REFERENCES files ON DELETE CASCADE, data BLOB NOT NULL"),
    "named": Table(
        "job INTEGER NOT NULL REFERENCES orders ON DELETE CASCADE, sha256 TEXT NOT NULL",
        "PRIMARY KEY (job, sha256)",
        {"named_by_hash": "(sha256)"},
    ),
    "exercise_key": Table("data BLOB NOT NULL"),
    "exercises": Table(
        """id TEXT PRIMARY KEY, tenant TEXT NOT NULL, name TEXT NOT NULL, title TEXT NOT NULL,
        version INTEGER NOT NULL, points_max REAL NOT NULL, protected INTEGER NOT NULL, rules BLOB NOT NULL,
        size INTEGER NOT NULL, id_column TEXT NOT NULL DEFAULT '', pinned_version INTEGER, pinned BLOB""",
        "UNIQUE (tenant, name)",
    ),
    "versions": Table(
        """exercise TEXT NOT NULL REFERENCES exercises ON DELETE CASCADE, number INTEGER NOT NULL,
        data BLOB NOT NULL""",
        "PRIMARY KEY (exercise, number)",
    ),
    "students": Table(
        """id INTEGER PRIMARY KEY, exercise TEXT NOT NULL REFERENCES exercises ON DELETE CASCADE,
        platform TEXT NOT NULL, context TEXT NOT NULL, external TEXT NOT NULL, name TEXT NOT NULL,
        generation INTEGER NOT NULL DEFAULT 0, revoked INTEGER NOT NULL DEFAULT 0, adjustments BLOB,
        manual_max REAL, grade_points REAL, grade_max REAL, grade_source TEXT NOT NULL DEFAULT '',
        grade_count INTEGER NOT NULL DEFAULT 0, is_stale INTEGER NOT NULL DEFAULT 1,
        merged_links TEXT NOT NULL DEFAULT ''""",
        "UNIQUE (exercise, platform, context, external)",
        {
            "stale_students": "(exercise, id) WHERE is_stale = 1",
            "sealed_grades": "(is_stale) WHERE is_stale > 1",
        },
    ),
    "attempts": Table(
        """id INTEGER PRIMARY KEY, student INTEGER NOT NULL REFERENCES students ON DELETE CASCADE,
        number INTEGER NOT NULL, version INTEGER NOT NULL, key TEXT, created REAL NOT NULL, due REAL,
        tries INTEGER NOT NULL DEFAULT 0, points REAL, points_max REAL, kept REAL,
        is_returned INTEGER NOT NULL DEFAULT 0, valid_version INTEGER NOT NULL DEFAULT 0, higher_share REAL,
        timeout_location TEXT""",
        "UNIQUE (student, number), UNIQUE (student, key)",
        {"attempts_by_due": "(due) WHERE due IS NOT NULL"},
    ),
    "submissions": Table(
        "attempt INTEGER PRIMARY KEY REFERENCES attempts ON DELETE CASCADE, files BLOB NOT NULL, results BLOB"
    ),
    "lti_key": Table("data BLOB NOT NULL"),
    "lti_nonces": Table(
        "nonce TEXT PRIMARY KEY, expires REAL NOT NULL", indexes={"lti_nonces_by_expiry": "(expires)"}
    ),
    "grades": Table(
        """student INTEGER NOT NULL REFERENCES students ON DELETE CASCADE, line_item TEXT NOT NULL,
        client_id TEXT NOT NULL, points REAL, points_max REAL, stamp REAL NOT NULL DEFAULT 0, since REAL,
        due REAL, held REAL NOT NULL DEFAULT 0, tries INTEGER NOT NULL DEFAULT 0,
        error TEXT NOT NULL DEFAULT '', refused INTEGER NOT NULL DEFAULT 0, submitted REAL, reported REAL""",
        "PRIMARY KEY (student, line_item)",
        {
            "grades_by_due": "(due) WHERE due IS NOT NULL",
            "grades_by_column": "(rtrim(line_item, '0123456789'))",
        },
    ),
    "courses": Table(
        """id TEXT PRIMARY KEY, tenant TEXT NOT NULL, platform TEXT NOT NULL, context TEXT NOT NULL,
        name TEXT NOT NULL, id_column TEXT NOT NULL DEFAULT '', size INTEGER NOT NULL,
        is_archived INTEGER NOT NULL DEFAULT 0""",
        "UNIQUE (tenant, platform, context)",
    ),
    "members": Table(
        """id INTEGER PRIMARY KEY, course TEXT NOT NULL REFERENCES courses ON DELETE CASCADE,
        external TEXT NOT NULL, name TEXT NOT NULL, generation INTEGER NOT NULL,
        revoked INTEGER NOT NULL DEFAULT 0""",
        "UNIQUE (course, external)",
    ),
    "offerings": Table(
        """id INTEGER PRIMARY KEY, course TEXT NOT NULL REFERENCES courses ON DELETE CASCADE,
        exercise TEXT NOT NULL REFERENCES exercises ON DELETE CASCADE, own_rules BLOB NOT NULL,
        pinned_version INTEGER, pinned BLOB, unarchived_rules BLOB""",
        "UNIQUE (exercise, course)",
        {"offerings_by_course": "(course)"},
    ),
    "grade_changes": Table(
        """student INTEGER NOT NULL REFERENCES students ON DELETE CASCADE, number INTEGER NOT NULL,
        created REAL NOT NULL, points REAL, points_max REAL, cause TEXT NOT NULL,
        description TEXT NOT NULL""",
        "PRIMARY KEY (student, number)",
    ),
    "outcomes": Table(
        "student INTEGER PRIMARY KEY REFERENCES students ON DELETE CASCADE, data BLOB NOT NULL"
    ),
    "drafts": Table(
        """student INTEGER PRIMARY KEY REFERENCES students ON DELETE CASCADE, revision TEXT NOT NULL,
        saved REAL NOT NULL, data BLOB NOT NULL, compared REAL, is_submitted INTEGER NOT NULL DEFAULT 0,
        punctual_revision TEXT, punctual_saved REAL, punctual_data BLOB"""
    ),
    "regrades": Table(
        """attempt INTEGER PRIMARY KEY REFERENCES attempts ON DELETE CASCADE, version INTEGER NOT NULL,
        due REAL, tries INTEGER NOT NULL DEFAULT 0, points REAL, points_max REAL,
        is_confirmed INTEGER NOT NULL DEFAULT 0, keep_higher INTEGER NOT NULL DEFAULT 0,
        give_back INTEGER NOT NULL DEFAULT 0, results BLOB""",
        indexes={"regrades_by_due": "(due) WHERE due IS NOT NULL"},
    ),
    "folder_drafts": Table(
        """tenant TEXT NOT NULL, id TEXT NOT NULL, title TEXT NOT NULL, revision TEXT NOT NULL,
        saved REAL NOT NULL, size INTEGER NOT NULL, data BLOB NOT NULL""",
        "PRIMARY KEY (tenant, id)",
    ),
    "invitations": Table(
        """id TEXT PRIMARY KEY, exercise TEXT NOT NULL, course TEXT NOT NULL, name TEXT NOT NULL,
        expires INTEGER NOT NULL"""
    ),
}
"""A table follows those that it refers to. The seals of backups depend on this order (`checksums`).

* `jobs`: `turn` orders the queue (`store`), `needs` is the job's kind. `accepted` is 0 while its client waits
  for the response, so that it may still be refused.
* `orders`, `endings`, `notes`: an encoded `JobSpec`, a `StoredResult`, and data of the drop-in APIs. They are
  separate tables because SQLite rewrites a row when any of its columns changes.
* `progress`: the store's generation (`life`), and the turn of the job that was claimed last.
* `calls`: callbacks; `due` is the time of the next attempt, or null.
* `files`, `contents`: uploads; `named`: which pending jobs refer to them.
* `exercises`: `size` is the bytes of all its rows in the following tables. `versions`: encoded `Version`s.
* `pinned_version`, `pinned`: the number and the `VersionRecord` of the version that a course keeps, or in
  `exercises` the students in no course; null if they get the newest.
* `students`: for `grade_*` see `standings.RecordedGrade`. `is_stale`: they may not match their inputs.
  A higher value is the Unix time at which a platform may get the sealed grade. `adjustments` also has the
  marks, and `exercises.rules` the parts and the seal of the newest version. For `merged_links` see `merges`.
* `attempts`: `due` is when a gateway may claim it, or null once it has a result. `valid_version` is a later
  version for which its result stands, or `outdated.HELD`. `higher_share` is its share of the points before
  a regrade that lowered it, and did not keep it. For `timeout_location` see `AttemptTimeout`. With a
  result, `tries` has one of `attempts.DOUBT_MARKS`.
* `grades`: scores for learning platforms. `since` and `due` are null once the platform has the score.
* `courses`: `platform` and `context` are those of its rows in `students`. `size` is the bytes of its own row
  and its `members`, which are its class list.
* `offerings`: a course's exercises, with the rules that it overrides. Archiving makes all rules the course's
  own, and saves the previous ones as `unarchived_rules`.
* `grade_changes`: the history of a student's grade. `outcomes`: the tests of the attempt that counts.
* `drafts`: a student's encoded `Draft`. `is_submitted`: it repeats the last attempt or the starter code, as
  of the time `compared`, which equals `saved`. `punctual_*`: the draft that the first edit after the
  student's deadline has replaced.
* `regrades`: new results that are not applied yet. `due` and `tries` are as in `attempts`.
* `folder_drafts`: teachers' unpublished work. It refers to no exercise, so that it outlasts a deleted one.
* `invitations`: the teachers' links with a name. Deleting a row revokes its link. With foreign keys, the
  last release's restore could not empty the tables that they refer to.
"""
