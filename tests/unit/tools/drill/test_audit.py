"""What the audit of a drill counts as a violation, the programs that it checks, and its timeline."""

from __future__ import annotations

from xml.etree import ElementTree as ET

import pytest

from cluster.tools.drill import history, timeline
from cluster.tools.drill.audit import Outage, audit_requests
from cluster.tools.drill.load import Attempt, Request, program
from tests.support.drill import judged


def correct(
    number: int = 1, begin: float = 10.0, end: float = 11.0, *before: Attempt, job: str = ""
) -> Request:
    last = Attempt(0, begin, end, 200, "answer", job=job or f"job{number}")
    return Request(0, number, "answer", (*before, last))


def refused(
    retry_after: str = "1", message: str = "the leader's queue is full (12 jobs): try again later"
) -> Attempt:
    return Attempt(0, 9.0, 9.1, 503, message, retry_after)


def broken(gateway: int = 0, begin: float = 9.0, end: float = 9.5) -> Attempt:
    return Attempt(gateway, begin, end, 0, "ConnectionResetError")


def test_correct_responses_are_no_violation() -> None:
    account = judged(correct(1), correct(2))
    assert (account.sent, account.answered, account.violations) == (2, 2, ())
    assert account.latency is not None
    assert account.latency.p50_ms == 1000


def test_refusal_with_reason_and_retry_after_is_valid() -> None:
    given_up = Request(0, 2, "answer", (refused(),))
    account = judged(correct(1, 10.0, 11.0, refused()), given_up)
    assert (account.answered, account.refused, account.violations) == (1, 1, ())


@pytest.mark.parametrize(
    ("request_", "what"),
    [
        (Request(0, 5, "answer", (Attempt(0, 1, 2, 200, "another"),)), "wrong response"),
        (Request(0, 5, "answer", (Attempt(0, 1, 2, 400, "answer"),)), "wrong response"),
        (Request(0, 5, "answer", (Attempt(0, 1, 62, 504, "no outcome within 60 s"),)), "was lost"),
        (Request(0, 5, "answer", (broken(),)), "was lost"),
        (correct(5, 10.0, 11.0, refused(retry_after="")), "without Retry-After"),
        (correct(5, 10.0, 11.0, refused(message="")), "without Retry-After"),
        (correct(5, 10.0, 11.0, broken()), "gateway 0 was healthy"),
    ],
)
def test_every_violated_guarantee_is_reported(request_: Request, what: str) -> None:
    violations = judged(request_).violations
    assert violations
    assert any(what in text and "request 5" in text for text in violations)


def test_a_connection_may_end_with_its_own_gateway_and_no_other() -> None:
    request = correct(1, 10.0, 11.0, broken(gateway=6))
    for node, excused in ((6, True), (0, False)):
        outage = Outage(node, "SIGKILL", 9.4, 12.0)
        assert (judged(request, outages=[outage]).violations == ()) is excused


def test_one_job_for_two_requests_is_a_violation() -> None:
    account = judged(correct(1, job="same"), correct(2, job="same"))
    assert account.doubled == 1
    assert "same" in account.violations[0]


def test_rerun_needs_a_worker_outage() -> None:
    runs = (history.Start("aa", 1, 10, (3, 1)), history.Start("aa", 2, 12, (3, 2)))
    logs = history.History((), (), runs)
    affected = judged(outages=[Outage(1, "SIGKILL", 11.0, 15.0)], logs=logs)
    assert (affected.reruns, affected.unexplained_reruns, affected.violations) == (1, 0, ())
    for outages in ([], [Outage(2, "SIGKILL", 11.0, 15.0)], [Outage(1, "SIGKILL", 13.0, 15.0)]):
        account = judged(outages=outages, logs=logs)
        assert (account.reruns, account.unexplained_reruns, len(account.violations)) == (0, 1, 1)


def test_a_failover_lasts_until_another_leader_assigns_and_a_later_request_is_answered() -> None:
    outages = [Outage(3, "SIGKILL", 20.0, 25.0, leader=True), Outage(4, "SIGKILL", 30.0, 35.0)]
    assigned = (
        history.Start("aa", 3, 19.9),
        history.Start("bb", 5, 20.4),
        history.Start("cc", 5, 21.0),
    )
    account = judged(
        correct(1, 19.5, 20.2),
        correct(2, 20.1, 20.6),
        outages=outages,
        logs=history.History((), assigned, ()),
    )
    assert account.to_assignment is not None
    assert account.to_answer is not None
    assert account.to_assignment.p50_ms == pytest.approx(400, abs=0.1)
    assert account.to_answer.p50_ms == pytest.approx(600, abs=0.1)


@pytest.mark.parametrize(("other", "alone"), [(20.0, False), (21.0, False), (30.0, True)])
def test_double_failure_is_reported_separately(other: float, alone: bool) -> None:
    outages = [Outage(3, "SIGKILL", 20.0, 25.0, leader=True), Outage(4, "SIGKILL", other, other + 5)]
    assigned = (history.Start("bb", 5, 20.4),)
    account = judged(correct(), outages=outages, logs=history.History((), assigned, ()))
    assert (account.to_assignment is not None, account.double_to_assignment is None) == (alone, alone)


def test_a_job_cancelled_with_its_gateway_may_run_again() -> None:
    """W9: the job's gateway was cut off for long, and sends the job again when it is back."""
    runs = (
        history.Start("aaaaaaaa", 1, 20, (1, 1)),
        history.Start("aaaaaaaa", 2, 28, (2, 1)),
    )
    asked = correct(1, 20.0, 29.0, job="aaaaaaaa" + 24 * "0")
    logs = history.History((), (), runs)
    affected = judged(asked, outages=[Outage(0, "cut off gateway", 21.0, 27.0)], logs=logs)
    assert (affected.reruns, affected.violations) == (1, ())
    assert judged(asked, logs=logs).unexplained_reruns == 1


def test_gateway_outage_explains_a_rerun() -> None:
    runs = (history.Start("aa", 1, 20, (1, 1)), history.Start("aa", 2, 28, (2, 1)))
    logs = history.History((), (), runs)
    for gateway, violations in ((6, 0), (0, 1)):
        account = audit_requests([], [Outage(6, "SIGKILL", 21, 27)], logs, lambda _job, at=gateway: (at,))
        assert len(account.violations) == violations


def test_programs_and_their_results_are_distinct() -> None:
    programs = [program(1, number) for number in range(50)]
    assert len({source for source, _ in programs}) == len({answer for _, answer in programs}) == 50


def test_timeline_is_well_formed_and_complete() -> None:
    line = timeline.Timeline(
        "a <title> & more",
        5.0,
        60.0,
        {1: "peer 1", 2: "peer 2"},
        [history.Term(1, 1, 0.0), history.Term(2, 2, 20.5, 40.0)],
        [Outage(1, "SIGKILL", 20.0, 25.0, leader=True)],
        [timeline.Mark(1, "kill -9 leader", 20.0, 25.0)],
        [correct(1, 10.0, 11.0, refused()), Request(0, 2, "answer", (broken(),))],
    )
    root = ET.fromstring(timeline.draw(line))
    texts = {element.text for element in root.iter("{http://www.w3.org/2000/svg}text")}
    assert {"a <title> & more", "peer 2", "1: kill -9 leader, 15 to 20 s"} <= texts
    tips = {element.text for element in root.iter("{http://www.w3.org/2000/svg}title")}
    assert {"node 1 leads epoch 1", "node 2 leads epoch 2", "SIGKILL, node 1"} <= tips
