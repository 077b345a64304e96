"""Clients get the descriptors that everything else leaves."""

from __future__ import annotations

import pytest

from cluster.errors import EnvironmentFault
from cluster.net.fd_limits import CLIENTS_MIN, fit_connections, fit_joined_channels, fit_slots


def test_configured_connections_are_allowed_if_descriptors_suffice() -> None:
    assert fit_connections(20_000, 4000, members=5, joined=2500, slots=2) == 4000


@pytest.mark.parametrize(("members", "slots"), [(4, 0), (4, 2), (100, 0)])
def test_clients_never_get_reserved_descriptors(members: int, slots: int) -> None:
    allowed = fit_connections(1024, 4000, members=members, joined=128, slots=slots)
    assert CLIENTS_MIN <= allowed <= 1024 - 4 * members - 128 - 16 * slots


def test_too_few_descriptors_raise_an_error_with_the_remedy() -> None:
    with pytest.raises(
        EnvironmentFault, match=r"may have 200 files open and needs .* raise `ulimit -n`"
    ) as told:
        fit_connections(200, 4000, members=4, joined=25, slots=2)
    assert "48 for `work.slots: 2`, 16 for members and 25 for workers that join" in str(told.value)
    assert "lower `work.slots`" in str(told.value)
    with pytest.raises(EnvironmentFault) as told:
        fit_connections(100, 4000, members=4, joined=0, slots=0)
    assert "lower" not in str(told.value)


def test_joined_workers_get_a_share_of_the_descriptors() -> None:
    """Up to a thousand workers may join that are no members: their channels are counted and bounded, too."""
    assert fit_joined_channels(1024) == 128
    assert fit_joined_channels(65_536) == 4000


@pytest.mark.parametrize(
    ("files_max", "processors", "slots"), [(1024, 2, 2), (1024, 200, 42), (65_536, 64, 64)]
)
def test_each_core_gets_a_slot_if_descriptors_suffice(files_max: int, processors: int, slots: int) -> None:
    joined = fit_joined_channels(files_max)
    assert fit_slots(files_max, processors, members=4, joined=joined) == slots
    assert fit_connections(files_max, 4000, members=4, joined=joined, slots=slots) >= CLIENTS_MIN


def test_a_worker_has_at_least_one_slot() -> None:
    assert fit_slots(100, 8, members=4, joined=12) == 1
