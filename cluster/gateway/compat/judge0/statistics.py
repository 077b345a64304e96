"""Numbers of submissions, by day, language and status, as Judge0's `/statistics` has them. Pure.

They count what a gateway has finished since its start.
"""

from __future__ import annotations

from collections import Counter
from datetime import UTC, date, datetime, timedelta
from typing import Any

from cluster.gateway.compat.judge0.attributes import language_name
from cluster.gateway.compat.judge0.results import STATUSES, format_time

DAYS = 30
_UNITS = ("bytes", "kB", "MB", "GB", "TB")
_STEP = 1024
_MOST = 10 * _STEP
"""A size is written in the next unit from here on, as PostgreSQL does."""


class Statistics:
    """The numbers of one gateway."""

    def __init__(self) -> None:
        self._days = Counter[date]()
        self._languages = Counter[int]()
        self._statuses = Counter[int]()

    def count(self, created_s: float, language: int, status: int) -> None:
        """Count a submission that has ended; `created_s` is in Unix time."""
        day = datetime.fromtimestamp(created_s, UTC).date()
        if day not in self._days:
            for old in [one for one in self._days if one < day - timedelta(DAYS)]:
                del self._days[old]
        self._days[day] += 1
        self._languages[language] += 1
        self._statuses[status] += 1

    def document(self, now_s: float, version: str, size: int) -> dict[str, Any]:
        """Return the response; `now_s` is Unix time, `version` the default JDK's, `size` the stored bytes."""
        today = datetime.fromtimestamp(now_s, UTC).date()
        moment = format_time(now_s)
        earlier = [today - timedelta(days) for days in range(1, DAYS + 1)]
        return {
            "created_at": moment,
            "cached_until": moment,
            "submissions": {
                "total": self._statuses.total(),
                "today": self._days[today],
                "last_30_days": {day.isoformat(): self._days[day] for day in earlier},
            },
            "languages": [
                {"language": {"id": number, "name": language_name(number, version)}, "count": count}
                for number, count in self._languages.most_common()
            ],
            "statuses": [
                {"status": {"id": number, "name": STATUSES[number]}, "count": count}
                for number, count in self._statuses.most_common()
            ],
            "database": {"size_pretty": _written(size), "size_in_bytes": size},
        }


def _written(size: int) -> str:
    """Return a size such as `17 MB`."""
    unit = 0
    while size >= _MOST and unit < len(_UNITS) - 1:
        size //= _STEP
        unit += 1
    return f"{size} {_UNITS[unit]}"
