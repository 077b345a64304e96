"""The output of `/metrics`."""

from __future__ import annotations

import pytest
from prometheus_client.parser import text_string_to_metric_families

from cluster.core.effects import Respond
from cluster.telemetry.metrics import WORKERS_MAX, Metrics, Reading
from cluster.telemetry.readings import access_readings
from cluster.wire.jobs import Compilation, JobResult, Refusal, RefusalReason, Run, Verdict

OK = JobResult(
    Verdict.OK,
    compilation=Compilation(seconds=0.004),
    runs=(Run(Verdict.OK, wall_s=0.02), Run(Verdict.OK, wall_s=0.03)),
    queue_s=0.001,
)


def samples(metrics: Metrics) -> dict[tuple[str, tuple[tuple[str, str], ...]], float]:
    text = metrics.exposition().decode()
    return {
        (sample.name, tuple(sorted(sample.labels.items()))): sample.value
        for family in text_string_to_metric_families(text)
        for sample in family.samples
    }


def test_snapshots_are_read_at_each_scrape() -> None:
    slots = [1.0]
    metrics = Metrics(
        lambda: (
            Reading("javacluster_slots", "Slots.", "gauge", {"state": "free"}, slots[0]),
            Reading("javacluster_drops", "Datagrams dropped.", "counter", {"reason": "replayed"}, 4),
            Reading("javacluster_slots", "Slots.", "gauge", {"state": "used"}, 2),
        )
    )
    assert samples(metrics)["javacluster_slots", (("state", "free"),)] == 1
    slots[0] = 5
    found = samples(metrics)
    assert found["javacluster_slots", (("state", "free"),)] == 5
    assert found["javacluster_slots", (("state", "used"),)] == 2
    assert found["javacluster_drops_total", (("reason", "replayed"),)] == 4


def count_by_worker(metrics):
    name = "javacluster_worker_verdicts_total"
    return {(key[1][1][1], key[1][0][1]): value for key, value in samples(metrics).items() if key[0] == name}


def test_verdicts_are_counted_by_worker_once_for_each_run():
    metrics = Metrics(tuple)
    slow = JobResult(Verdict.TIME_LIMIT, worker=2)
    metrics.count_verdict(Respond(1, "a", JobResult(Verdict.OK, worker=1)))
    metrics.count_verdict(Respond(2, "b", slow))
    metrics.count_verdict(Respond(3, "b", slow))
    metrics.count_verdict(Respond(4, "c", slow, cached=True))
    metrics.count_verdict(Respond(5, "d", JobResult(Verdict.INTERNAL_ERROR, worker=1, missing=("hash",))))
    metrics.count_verdict(Respond(6, "e", Refusal(RefusalReason.OVERLOADED, "full")))
    assert count_by_worker(metrics) == {("1", "ok"): 1, ("2", "time_limit"): 1}


def test_the_number_of_worker_labels_is_bounded():
    metrics = Metrics(tuple)
    for worker in range(WORKERS_MAX + 10):
        metrics.count_verdict(Respond(worker, str(worker), JobResult(Verdict.OK, worker=worker)))
    counts = count_by_worker(metrics)
    assert len(counts) == WORKERS_MAX + 1
    assert counts["other", "ok"] == 10


def test_answers_are_counted_by_verdict_and_phase() -> None:
    metrics = Metrics(tuple)
    metrics.answered(OK, cached=False, seconds=0.06)
    metrics.answered(OK, cached=True, seconds=0.001)
    metrics.answered(Refusal(RefusalReason.OVERLOADED, "full"), cached=False, seconds=0.002)
    found = samples(metrics)
    assert found["javacluster_jobs_total", (("verdict", "ok"),)] == 2
    assert found["javacluster_jobs_total", (("verdict", "overloaded"),)] == 1
    assert found["javacluster_cached_answers_total", ()] == 1
    counts = {"queue": 1, "compile": 1, "run": 2, "total": 3}
    for phase, count in counts.items():
        assert found["javacluster_job_seconds_count", (("phase", phase),)] == count
    assert found["javacluster_job_seconds_sum", (("phase", "run"),)] == pytest.approx(0.05)


def test_responses_are_counted_by_endpoint_and_status() -> None:
    metrics = Metrics(tuple)
    for _ in range(2):
        metrics.responded("/livez", 200)
    assert (
        samples(metrics)["javacluster_http_responses_total", (("endpoint", "/livez"), ("status", "200"))] == 2
    )


def test_requests_under_way_are_told_by_endpoint_and_timed_when_they_end() -> None:
    """Long polls and streams are counted, too, while they last."""
    metrics = Metrics(tuple)
    events = (("endpoint", "/v1/jobs/<job>/events"),)
    for _ in range(3):
        metrics.opened("/v1/jobs/<job>/events")
    metrics.closed("/v1/jobs/<job>/events", 30.0)
    found = samples(metrics)
    assert found["javacluster_http_open", events] == 2
    assert found["javacluster_http_seconds_count", events] == 1
    assert found["javacluster_http_seconds_sum", events] == 30


def test_two_nodes_in_one_process_do_not_mix() -> None:
    one, other = Metrics(tuple), Metrics(tuple)
    one.responded("/", 200)
    assert not any(name.startswith("javacluster_http_responses") for name, _ in samples(other))


@pytest.mark.parametrize(("by_tenant", "expected"), [(True, {"": 1, "ann": 2, "bob": 4}), (False, {"": 7})])
def test_tenants_are_named_or_summed(by_tenant, expected):
    counters = {("", "taken"): 1, ("ann", "taken"): 2, ("bob", "taken"): 4}
    text = Metrics(lambda: access_readings(2, counters)).exposition(by_tenant=by_tenant).decode()
    (requests,) = (each for each in text_string_to_metric_families(text) if "tenant" in each.name)
    assert {sample.labels["tenant"]: sample.value for sample in requests.samples} == expected
