"""The store format of release 0.11.0, which every store has until data locks that release out.

A store's format is the oldest `LEVEL` that may open it: SQLite's `user_version`, and `javacluster.oldest` in
PostgreSQL. Each release refuses a higher format than its own.
"""

from __future__ import annotations

FORMAT = 11
"""The highest format that 0.11.0 opens.

A migration raises each store to it. Earlier releases then refuse the store, so today's code may write all
that 0.11.0 reads, such as marks and seals, without a lock-out.
"""
