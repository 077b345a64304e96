"""The audit of partial failures."""

import msgspec
import pytest

from cluster.client import ClusterView
from cluster.tools.drill.load import Attempt, Request
from cluster.tools.drill.partial_audit import CAUSES, Degradation, audit_degradation, names_fault
from cluster.tools.drill.schedule import PARTIAL, Kind

FULL_DISK = Degradation(1, Kind.FILL_DISK, (2,), begin=100, end=125, named=108, leaders=(3,))


def make_request(begin, end, status=200):
    return Request(0, 1, "right", (Attempt(0, begin, end, status, "right"),))


def list_violations(requests=(), **changes):
    degradation = msgspec.structs.replace(FULL_DISK, **changes)
    return list(audit_degradation(degradation, requests).list_violations())


def test_each_partial_failure_has_causes():
    assert CAUSES.keys() == {kind.family for kind in PARTIAL}


def test_a_named_fault_with_steady_service_is_no_violation():
    assert list_violations([make_request(at, at + 1) for at in range(90, 130)], leaders=(3, 1)) == []


@pytest.mark.parametrize("named", [None, 131])
def test_a_fault_that_status_does_not_name_in_time_is_a_violation(named):
    (violation,) = list_violations(named=named)
    assert "did not show the cause disk within 30 s" in violation


def test_a_request_that_is_refused_to_the_end_is_a_violation_only_during_the_fault():
    (violation,) = list_violations([make_request(90, 91, 503), make_request(101, 102, 503)])
    assert "1 requests failed" in violation


def test_a_leadership_that_returns_is_a_violation():
    (violation,) = list_violations(leaders=(3, 1, 3))
    assert "the leader changed 2 times" in violation


@pytest.mark.parametrize(
    ("times", "silence_s"),
    [
        pytest.param([(101, 102), (120, 121)], 1, id="no request is pending in between"),
        pytest.param([(101, 113)], 12, id="one request waits"),
        pytest.param([(101, 113), (105, 106)], 7, id="another one is answered meanwhile"),
        pytest.param([(80, 104)], 4, id="the time before the fault does not count"),
        pytest.param([(120, 140)], 20, id="the response comes after the repair"),
    ],
)
def test_silence_is_the_longest_wait_without_any_correct_response(times, silence_s):
    requests = [make_request(begin, end) for begin, end in times]
    assert audit_degradation(FULL_DISK, requests).silence_s == silence_s
    assert bool(list_violations(requests)) == (silence_s > 10)


@pytest.mark.parametrize(
    ("health", "node", "fault", "is_named"),
    [
        ("degraded", 2, {"cause": "disk"}, True),
        ("degraded", 1, {"cause": "disk"}, False),
        ("degraded", 2, {"cause": "host", "detail": "disk"}, False),
        ("healthy", 2, {"cause": "disk"}, False),
    ],
)
def test_status_names_a_fault_by_its_cause_at_its_node(health, node, fault, is_named):
    view = msgspec.convert({"health": health, "nodes": [{"id": node, "faults": [fault]}]}, ClusterView)
    assert names_fault(view, Kind.FILL_DISK, (2,)) == is_named
