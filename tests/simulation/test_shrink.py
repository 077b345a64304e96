"""Shrinking keeps the way in which a schedule fails, and leaves out all that this does not need."""

from __future__ import annotations

import pytest

from tests.simulation import shrink as shrinking
from tests.simulation.generate import generate
from tests.simulation.schedule import (
    Crash,
    Cut,
    Freeze,
    Knobs,
    Reset,
    Schedule,
    ScheduledRequest,
    Slow,
    dump,
    load,
)
from tests.simulation.shrink import classify_failure, remove_nodes, shrink
from tests.simulation.simulation import SimulationReport

PLACE = 'File "/x/cluster/core/{}.py", line {}, in {}\n'


def classify(violation: str, where: str = "") -> str:
    report = SimulationReport(1, violation, events=0, settled_ms=0, epochs=0, trace=0, probes={}, where=where)
    return classify_failure(report)


def test_a_failure_class_ignores_numbers_names_and_states() -> None:
    late = "liveness: no settled leader 5 s after healing: "
    assert classify(f"{late}1 down, 2 LOOKING") == classify(f"{late}1 LEADING of 1@4 accepted 4")
    ended = "liveness: request {} of quiet times ended with Refusal(reason=<Reason.{}: 'x'>, message='{}')"
    assert classify(ended.format(8, "NO_WORKER", "a")) == classify(ended.format(31, "NO_WORKER", "b"))
    assert classify("I2 node 1 proposes 3, on disk Record(a='x', b=(1,))") == classify(
        "I2 node 2 proposes 9, on disk Record(a='y', b=())"
    )
    assert classify("liveness: node 3 still runs (A(job='ab'),)") == classify(
        "liveness: node 51 still runs ()"
    )
    assert classify("I10 'sleep 5 1' is answered with b'x'") == classify(
        "I10 'sleep 50 17' is answered with b''"
    )
    assert classify("") == ""


def test_different_violations_of_one_invariant_have_different_classes() -> None:
    ended = "liveness: request 8 of quiet times ended with Refusal(reason=<Reason.{}: 'x'>)"
    kinds = [
        classify("liveness: no settled leader 5 s after healing: 1 down"),
        classify("liveness: request 8 got no answer"),
        classify(ended.format("NO_WORKER")),
        classify(ended.format("OVERLOADED")),
        classify("I2 node 1 proposes 3, on disk 2"),
        classify("I2 node 1 tells 3"),
        classify("raised: KeyError: 3", PLACE.format("job_table", 7, "take")),
        classify("raised: ValueError: 3", PLACE.format("job_table", 7, "take")),
        classify("raised: KeyError: 3", PLACE.format("job_table", 9, "take")),
        classify(
            "raised: KeyError: 3", PLACE.format("job_table", 7, "take") + PLACE.format("queue", 7, "take")
        ),
        classify("core: an assertion without words", PLACE.format("job_table", 7, "validate")),
        classify("core: an assertion without words", PLACE.format("queue", 7, "validate")),
    ]
    assert len(set(kinds)) == len(kinds)
    again = classify("raised: KeyError: 88", "Traceback\n" + PLACE.format("job_table", 7, "take"))
    assert again == classify("raised: KeyError: 3", PLACE.format("job_table", 7, "take"))


def test_shrinking_keeps_the_failure_class(monkeypatch: pytest.MonkeyPatch) -> None:
    """Each schedule fails here: without its crash no leader is settled, with it a client gets no answer."""

    def fake(schedule: Schedule, *, validate_every: int) -> SimulationReport:
        del validate_every
        crash = any(isinstance(fault, Crash) for fault in schedule.faults)
        words = "liveness: request 3 got no answer" if crash else "liveness: no settled leader 5 s after"
        return SimulationReport(1, words, events=0, settled_ms=0, epochs=0, trace=0, probes={})

    monkeypatch.setattr(shrinking, "run", fake)
    crash = Crash(500, 1, 100)
    whole = Schedule(1, 3, faults=(Freeze(100, 2, 50), crash, Reset(700, (1, 2))))
    assert shrink(whole).faults == (crash,)


def test_shrinking_removes_needless_nodes_knobs_and_time() -> None:
    crash = Crash(600, 102, 100)
    whole = Schedule(
        5,
        5,
        workers=2,
        gateways=2,
        knobs=Knobs(
            loss=0.1,
            duplicate=0.1,
            delay_us=(1, 2),
            tail=0.1,
            tail_ms=3000,
            queue=20,
            buffer=10,
            disk_us=(5000, 6000),
            drift_ppm=tuple(range(9)),
            event_us=tuple(range(9)),
            stuck_s=3,
        ),
        faults=(crash,),
        requests=(ScheduledRequest(100, 101, 5),),
        broken=(4, 5),
    )

    def fails(schedule: Schedule) -> bool:
        gateways = schedule.gateway_ids
        return any(isinstance(fault, Crash) and fault.node in gateways for fault in schedule.faults)

    small = shrink(whole, fails)
    assert small == Schedule(5, 3, faults=(Crash(600, 101, 100),), chaos_ms=601)

    def only_slow(schedule: Schedule) -> bool:
        return fails(schedule) and schedule.knobs.tail_ms == 3000 and schedule.chaos_ms >= 2000

    small = shrink(whole, only_slow)
    assert small.knobs == Knobs(tail_ms=3000)
    assert 2000 <= small.chaos_ms < whole.chaos_ms


def test_shrinking_keeps_a_healed_majority_of_voters() -> None:
    tried: list[Schedule] = []

    def fails(schedule: Schedule) -> bool:
        tried.append(schedule)
        return schedule.broken == (1, 2)

    small = shrink(Schedule(1, 5, broken=(1, 2)), fails)
    assert small.peers == 5
    assert all(len(schedule.broken) <= (schedule.peers - 1) // 2 for schedule in tried)


def test_removing_a_node_keeps_the_knobs_faults_and_clients_of_the_others() -> None:
    both = ((1, 101), (51, 102), (0, 2))
    whole = Schedule(
        1,
        3,
        workers=1,
        gateways=2,
        knobs=Knobs(drift_ppm=(1, 2, 3, 51, 101, 102)),
        faults=(Crash(1, 101, 5), Freeze(2, 102, 5), Cut(3, 5, both), Slow(4, 5, ((101, 1),), 9)),
        requests=(ScheduledRequest(1, 101, 5), ScheduledRequest(2, 102, 5)),
    )
    small = remove_nodes(whole, 101)
    assert small.gateways == 1
    assert small.knobs.drift_ppm == (1, 2, 3, 51, 102)
    assert small.faults == (Freeze(2, 101, 5), Cut(3, 5, ((51, 101), (0, 2))))
    assert [request.gateway for request in small.requests] == [101, 101]


@pytest.mark.parametrize("seed", range(20))
def test_a_schedule_stays_valid_without_any_one_node(seed: int) -> None:
    whole = generate(seed)
    for node in whole.node_ids if whole.gateways > 1 else (*whole.peer_ids, *whole.worker_ids):
        small = remove_nodes(whole, node)
        assert len(small.node_ids) == len(whole.node_ids) - 1
        assert len(small.knobs.drift_ppm) in {0, len(small.node_ids)}
        assert load(dump(small)) == small
