"""Group commit: all requests made during a write become one further write, however many they are (N4)."""

from __future__ import annotations

from cluster.net.disk.state_file import GroupCommit


def test_n4_a_slow_disk_is_two_writes_behind_and_never_a_dozen() -> None:
    """When each of a dozen promises took a write of one second, the cluster had no leader for as long."""
    commit: GroupCommit[int] = GroupCommit()
    assert [commit.ask(epoch) for epoch in range(1, 13)] == [1] + 11 * [None]
    assert commit.done() == ([1], 12)
    assert commit.ask(13) is None
    assert commit.done() == (list(range(2, 13)), 13)
    assert commit.done() == ([13], None)
    assert commit.ask(14) == 14
