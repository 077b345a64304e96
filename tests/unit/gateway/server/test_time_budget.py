"""Time budget: many requests at once are handled in short turns (W12)."""

from __future__ import annotations

from collections.abc import Callable

import pytest

from twisted.internet.task import Clock

from cluster.config import GatewaySettings
from cluster.gateway.server.connection import INTERIM
from cluster.gateway.server.site import BoundedSite
from cluster.gateway.server.time_budget import TURN_S, WINDOW_S, TimeBudget
from tests.support.gateway.fake_gateway import Gateway
from tests.support.gateway.http_connection import Connection


class Busy:
    """A time budget with a fake clock, and the order in which its work was done."""

    def __init__(self) -> None:
        self.clock = Clock()
        self.time_budget = TimeBudget(self.clock)
        self.done: list[int] = []

    def ask(self, number: int, seconds: float = TURN_S / 4) -> None:
        def work() -> None:
            self.clock.rightNow += seconds
            self.done.append(number)

        self.time_budget.do(work)


def test_a_few_are_done_at_once() -> None:
    busy = Busy()
    for number in range(4):
        busy.ask(number)
    assert busy.done == [0, 1, 2, 3]
    assert busy.clock.getDelayedCalls() == []


def test_many_are_done_in_order_a_turn_a_round() -> None:
    busy = Busy()
    for number in range(12):
        busy.ask(number)
    assert busy.done == [0, 1, 2, 3]
    assert len(busy.clock.getDelayedCalls()) == 1
    busy.time_budget._turn()
    assert busy.done == [0, 1, 2, 3, 4, 5, 6, 7]
    busy.ask(12)
    assert len(busy.time_budget) == 5
    busy.time_budget._turn()
    busy.time_budget._turn()
    assert busy.done == list(range(13))


def test_a_quiet_while_ends_the_turn() -> None:
    busy = Busy()
    busy.ask(0, TURN_S)
    busy.clock.advance(WINDOW_S * 1.01)
    busy.ask(1)
    assert busy.done == [0, 1]


def test_what_fails_holds_up_nobody() -> None:
    busy = Busy()

    def fail() -> None:
        raise RuntimeError

    with pytest.raises(RuntimeError):
        busy.time_budget.do(fail)
    busy.ask(1, TURN_S)
    busy.time_budget.do(fail)
    busy.ask(2)
    with pytest.raises(RuntimeError):
        busy.time_budget._turn()
    busy.clock.advance(0)
    assert busy.done == [1, 2]


def test_a_client_that_waits_for_its_turn_may_send_on_and_may_leave(gateway: Gateway) -> None:
    """Data from a waiting client is kept until its turn; requests of a client that left are dropped."""
    clock = Clock()
    site = BoundedSite(gateway.resource, GatewaySettings(), clock)
    held: list[Callable[[], None]] = []
    site.time_budget.do = held.append
    stays, leaves = Connection(site), Connection(site)
    one = b"GET /livez HTTP/1.1\r\nHost: g\r\n\r\n"
    stays.send(one)
    stays.send(one + one[:10])
    leaves.send(one)
    leaves.gone()
    assert len(held) == 2
    while held:
        held.pop(0)()
    stays.send(one[10:])
    held.pop(0)()
    assert stays.send(b"").count(b"alive\n") == 3
    assert leaves.send_nothing() == b""


@pytest.mark.parametrize(("version", "cut"), [(b"1.1", False), (b"1.0", True)])
def test_a_client_that_closes_its_sending_side_while_it_waits_gets_its_response(
    gateway: Gateway, version: bytes, *, cut: bool
) -> None:
    """A client that waits for its turn is treated like one whose request is being handled."""
    site = BoundedSite(gateway.resource, GatewaySettings(), Clock())
    held: list[Callable[[], None]] = []
    site.time_budget.do = held.append
    client = Connection(site)
    client.send(b"GET /livez HTTP/%b\r\nHost: g\r\n\r\n" % version)
    client.close_sending()
    assert client.transport.aborting == cut
    if not cut:
        assert client.send_nothing() == INTERIM
        held.pop()()
        assert client.send_nothing().endswith(b"alive\n")
        assert client.transport.disconnecting
