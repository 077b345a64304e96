"""`javacluster tail`."""

import pytest

from cluster.cli.status import OVERLAP, followed


def test_a_log_is_followed_by_polling_its_tail(monkeypatch: pytest.MonkeyPatch) -> None:
    """A line is told once, even if the log says the same again, and a quiet log says nothing."""
    ends = iter([["a", "b", "b"], ["a", "b", "b"], ["b", "b", "c", "b"], ["x", "y"]])
    asked: list[int] = []

    def tail(count: int) -> list[str]:
        asked.append(count)
        return next(ends)

    naps: list[float] = []
    monkeypatch.setattr("cluster.cli.status.time.sleep", naps.append)
    told = followed(tail, 2)
    assert [next(told) for _line in range(6)] == ["b", "b", "c", "b", "x", "y"]
    assert (asked, len(naps)) == ([OVERLAP] * 4, 3)
