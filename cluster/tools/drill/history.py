"""The history of a drill, from the nodes' own logs: which node led when, and which job ran where.

A node that was killed has lost the last quarter of a second of its log. So a missing entry proves nothing,
but everything that is logged did happen.
"""

from __future__ import annotations

import datetime as dt
import itertools
import re
from collections import defaultdict
from collections.abc import Iterable, Iterator, Mapping
from pathlib import Path

import msgspec

TICK_S = 0.001
"""The logs' times are cut to milliseconds."""

_LINE = re.compile(r"^(\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d\.\d{3}Z) (\d+): (.*)$")
_LEADING = re.compile(r"leading epoch (\d+)$")
_NO_LONGER = re.compile(r"no longer leading epoch (\d+)")
_ASSIGNED = re.compile(r"job ([0-9a-f]{8}) assigned to node (\d+), attempt (\d+), epoch (\d+)$")
_RUNNING = re.compile(r"running job ([0-9a-f]{8}), attempt (\d+), epoch (\d+)$")
_NOT_RUN = re.compile(r"finished job ([0-9a-f]{8}): (?:missing_uploads|internal_error)$")
"""A worker that lacks an upload runs nothing and reports this; the gateway resends the job with the file.
After an internal error, as on a starved host, the leader retries the job (W16)."""
_PREEMPTED = re.compile(r"job ([0-9a-f]{8}) left its express slot$")
"""Such a job starts again without a fault (T3). The worker logs this even if its leader is dead."""
_CANCELLED = re.compile(r"job [0-9a-f]{8} cancelled by its client$")
_WORKER_LOST = re.compile(r"lost the connection to worker \d+, which has [1-9]\d* jobs")


class Term(msgspec.Struct, frozen=True):
    """The time in which a node led an epoch; `end` is None where its log does not say."""

    node: int
    epoch: int
    begin: float
    end: float | None = None


class Start(msgspec.Struct, frozen=True):
    """A job's start at a node, or its assignment by a leader; `assignment` is its epoch and attempt (W5)."""

    job: str
    node: int
    at: float
    assignment: tuple[int, int] = (0, 0)
    worker: int = 0


class History(msgspec.Struct, frozen=True):
    terms: tuple[Term, ...]
    assigned: tuple[Start, ...]
    """`node` is the leader that assigned it to `worker`."""
    runs: tuple[Start, ...]
    cancellations: tuple[float, ...] = ()
    """When a leader cancelled a job because its client had left."""
    worker_losses: tuple[float, ...] = ()
    """When a leader noticed that it had lost a worker with jobs."""

    def reruns(self) -> list[tuple[Start, Start]]:
        """Return pairs of one job's consecutive runs, in the order in which they were assigned.

        That may differ from the order of time: a worker that was paused receives an old assignment when it
        goes on.
        """
        by_job: dict[str, list[Start]] = defaultdict(list)
        for run in sorted(self.runs, key=lambda run: run.assignment):
            by_job[run.job].append(run)
        return [pair for runs in by_job.values() for pair in itertools.pairwise(runs)]


def read(
    directories: Iterable[Path],
    sizes: Mapping[Path, int] | None = None,
    since: float = 0.0,
    *,
    utc_offset: float = 0.0,
) -> History:
    """Read the verbose logs below these nodes' directories, rotated ones included.

    Only the lines from the time `since` on count. The `sizes` of files before then save reading them again.
    Times are Unix times less `utc_offset`, which converts them to another clock.
    """
    lines: list[tuple[float, int, str]] = []
    for file in list_logs(directories):
        with file.open(encoding="utf-8", errors="replace") as stream:
            stream.seek((sizes or {}).get(file, 0))
            entries = ((at - utc_offset, node, text) for at, node, text in _entries(stream))
            lines.extend(line for line in entries if line[0] >= since - TICK_S)
    return parse(sorted(lines, key=lambda line: line[0]))  # stable: a node logs several lines a millisecond


def list_logs(directories: Iterable[Path]) -> list[Path]:
    """Return the verbose logs below these nodes' directories."""
    return [file for directory in directories for file in sorted((directory / "log").glob("verbose.log*"))]


def parse(lines: Iterable[tuple[float, int, str]]) -> History:
    """Find the leaders, assignments and runs in these lines, which are in the order of time."""
    terms: dict[tuple[int, int], Term] = {}
    assigned: list[Start] = []
    runs: list[Start] = []
    latest: dict[tuple[str, int], int] = {}
    not_run: set[int] = set()
    cancellations: list[float] = []
    worker_losses: list[float] = []
    for at, node, text in lines:
        if found := _LEADING.match(text):
            terms[node, int(found[1])] = Term(node, int(found[1]), at)
        elif found := _NO_LONGER.match(text):
            term = terms.get((node, int(found[1])))
            if term is not None:
                terms[node, int(found[1])] = msgspec.structs.replace(term, end=at)
        elif found := _ASSIGNED.match(text):
            assigned.append(Start(found[1], node, at, (int(found[4]), int(found[3])), int(found[2])))
        elif found := _RUNNING.match(text):
            runs.append(Start(found[1], node, at, (int(found[3]), int(found[2]))))
            latest[found[1], node] = len(runs) - 1
        elif (found := _NOT_RUN.match(text) or _PREEMPTED.match(text)) and (found[1], node) in latest:
            not_run.add(latest.pop((found[1], node)))
        elif _CANCELLED.match(text):
            cancellations.append(at)
        elif _WORKER_LOST.match(text):
            worker_losses.append(at)
    started = tuple(run for index, run in enumerate(runs) if index not in not_run)
    return History(
        tuple(terms.values()), tuple(assigned), started, tuple(cancellations), tuple(worker_losses)
    )


def _entries(lines: Iterable[str]) -> Iterator[tuple[float, int, str]]:
    for line in lines:
        # Most of a verbose log is gossip, so a cheap check comes before the regular expression.
        if ("leading epoch" in line or " job" in line) and (found := _LINE.match(line.rstrip("\n"))):
            moment = dt.datetime.fromisoformat(found[1])
            yield moment.timestamp(), int(found[2]), found[3]
