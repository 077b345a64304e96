"""Each step of a start is reported from where it is done, also while it waits for another node."""

from __future__ import annotations

import fcntl
import threading
from pathlib import Path

from cluster.java.host.startup_steps import next_part, reporting, step
from cluster.java.jdk import artifact_cache, cds_archive


def test_a_step_within_a_step_is_reported_and_the_outer_one_again_afterwards() -> None:
    told: list[tuple[str, str]] = []

    def work(first: int, *, second: int) -> int:
        next_part()
        with step("inner"):
            next_part()
            next_part()
        return first + second

    assert reporting(lambda *one: told.append(one), "outer", work, 1, second=2) == 3
    assert told == [
        ("outer", ""),
        ("outer", "part 1"),
        ("inner", ""),
        ("inner", "part 1"),
        ("inner", "part 2"),
        ("outer", "part 1"),
    ]


def test_work_that_nobody_follows_reports_nothing_and_goes_on() -> None:
    """The receiver of earlier work must not stay behind."""
    reports: list[tuple[str, str]] = []
    reporting(lambda *report: reports.append(report), "earlier", lambda: None)
    with step("unseen"):
        next_part()
    assert reports == [("earlier", "")]


def test_a_node_says_that_it_waits_for_another_one_and_then_what_it_makes(tmp_path: Path) -> None:
    told: list[str] = []
    waits = threading.Event()

    def receive(name: str, how_far: str) -> None:
        told.append(f"{name} {how_far}".strip())
        if name.startswith("waiting"):
            waits.set()

    def make() -> bool:
        with artifact_cache.locked(tmp_path), artifact_cache.building(tmp_path, "archive"):
            return cds_archive.succeeds(["true"])

    with (tmp_path / artifact_cache._LOCK).open("w") as other:
        fcntl.flock(other, fcntl.LOCK_EX)
        node = threading.Thread(target=reporting, args=(receive, "checking", make), daemon=True)
        node.start()
        assert waits.wait(30)
        assert told == ["checking", "waiting for another node of this host"]
        fcntl.flock(other, fcntl.LOCK_UN)
        node.join(30)
    assert told[2:] == [
        "checking",
        "making an archive of classes",
        "making an archive of classes part 1",
        "checking",
    ]
