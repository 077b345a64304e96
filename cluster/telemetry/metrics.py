"""Metrics for Prometheus: snapshots read at scrape time, and counters updated as responses go out.

Each `Metrics` object has a registry of its own, so that several nodes can run in one process.
"""

from __future__ import annotations

from collections.abc import Callable, Iterable, Iterator, Mapping
from functools import cache
from typing import Any, Literal

import attrs
from prometheus_client import CollectorRegistry, Counter, Gauge, Histogram, generate_latest
from prometheus_client.core import CounterMetricFamily, GaugeMetricFamily
from prometheus_client.registry import Collector

from cluster.core.effects import Respond
from cluster.wire.jobs import JobResult, Refusal

PHASE_BUCKETS_S = (
    0.001,
    0.002,
    0.005,
    0.01,
    0.02,
    0.05,
    0.1,
    0.2,
    0.5,
    1.0,
    2.0,
    5.0,
    10.0,
    20.0,
    60.0,
)
"""Upper bounds, from a cached response (about a millisecond) to a job's deadline (a minute)."""
ENDPOINT_BUCKETS_S = (0.001, 0.01, 0.1, 1.0, 10.0, 60.0)
"""Upper bounds; few, as there are many endpoints. The phases of jobs have finer buckets."""
WORKERS_MAX = 256
"""Workers with a label of their own; further ones, as when ids are never reused, share `other`."""


@attrs.frozen
class Reading:
    """One sample of a snapshot.

    Attributes:
        name: with the unit, without `_total`; readings of one name share kind, help and label names.
        labels: each label has a few fixed values, never a job's id or a path.
    """

    name: str
    help: str
    kind: Literal["gauge", "counter"]
    labels: Mapping[str, str]
    value: float


class _Snapshots(Collector):
    """Collector that gets the readings at each scrape, and groups them by name."""

    def __init__(self, readings: Callable[[], Iterable[Reading]]) -> None:
        self._readings = readings
        self.by_tenant = False

    def describe(self) -> Iterable[GaugeMetricFamily | CounterMetricFamily]:
        """Return nothing: at registration, before the first scrape, the snapshots may not exist yet."""
        return ()

    def collect(self) -> Iterable[GaugeMetricFamily | CounterMetricFamily]:
        """Return one metric family per name, in the order of first appearance."""
        families: dict[str, GaugeMetricFamily | CounterMetricFamily] = {}
        for reading in self._readings() if self.by_tenant else _sum_tenants(self._readings()):
            family = families.get(reading.name)
            if family is None:
                kind = GaugeMetricFamily if reading.kind == "gauge" else CounterMetricFamily
                family = families[reading.name] = kind(
                    reading.name, reading.help, labels=tuple(reading.labels)
                )
            family.add_metric(tuple(reading.labels.values()), reading.value)
        return families.values()


def _sum_tenants(readings: Iterable[Reading]) -> Iterator[Reading]:
    """Yield the readings, those with the label `tenant` summed under the empty name."""
    sums: dict[object, Reading] = {}
    for reading in readings:
        if "tenant" not in reading.labels:
            yield reading
            continue
        labels = {**reading.labels, "tenant": ""}
        key = reading.name, *labels.values()
        before = sums[key].value if key in sums else 0
        sums[key] = attrs.evolve(reading, labels=labels, value=before + reading.value)
    yield from sums.values()


class Metrics:
    """Everything that `/metrics` shows of one node."""

    def __init__(self, readings: Callable[[], Iterable[Reading]]) -> None:
        """Call `readings` at each scrape."""
        self._registry = CollectorRegistry()
        self._snapshots = _Snapshots(readings)
        self._registry.register(self._snapshots)

        def define(kind: Any, name: str, text: str, *labels: str, **options: Any) -> Callable[..., Any]:
            """Return the cached look-up of a family's metrics by their labels, which every request needs."""
            return cache(kind(f"javacluster_{name}", text, labels, registry=self._registry, **options).labels)

        text = "Duration of jobs by phase; cached answers count only in `total`."
        self._phase = define(Histogram, "job_seconds", text, "phase", buckets=PHASE_BUCKETS_S)
        self._job = define(Counter, "jobs", "Answers to clients by verdict or reason of refusal.", "verdict")
        text = "Verdicts by the worker that gave them. Each shard counts; cached answers do not."
        self._verdict = define(Counter, "worker_verdicts", text, "worker", "verdict")
        text = "Answers taken from the cache."
        self._cached = Counter("javacluster_cached_answers", text, registry=self._registry)
        text = "HTTP answers by endpoint and status; a stream counts when it begins."
        self._response = define(Counter, "http_responses", text, "endpoint", "status")
        text = "HTTP requests that are waiting or being answered: programs, long polls, streams."
        self._opened = define(Gauge, "http_open", text, "endpoint")
        text = "Time from an HTTP request to the end of its answer, or until its client disconnected."
        self._duration = define(Histogram, "http_seconds", text, "endpoint", buckets=ENDPOINT_BUCKETS_S)
        self._workers: set[int] = set()
        self._last_job = ""

    def answered(self, result: JobResult | Refusal, cached: bool, seconds: float) -> None:
        """Count a job's response; `seconds` is the time since its request arrived."""
        self._phase("total").observe(seconds)
        if isinstance(result, Refusal):
            self._job(result.reason.value).inc()
            return
        self._job(result.verdict.value).inc()
        if cached:
            self._cached.inc()
            return
        self._phase("queue").observe(result.queue_s)
        if result.compilation is not None:
            self._phase("compile").observe(result.compilation.seconds)
        for run in result.runs:
            self._phase("run").observe(run.wall_s)

    def count_verdict(self, answer: Respond) -> None:
        """Count the verdict of a job or a shard for its worker."""
        result = answer.result
        if answer.cached or isinstance(result, Refusal) or result.worker < 0:
            return
        if result.missing or result.preparing or result.query is not None:  # no program ran
            return
        if answer.job == self._last_job:  # several requests share its run (C4)
            return
        self._last_job = answer.job
        if len(self._workers) < WORKERS_MAX:
            self._workers.add(result.worker)
        worker = str(result.worker) if result.worker in self._workers else "other"
        self._verdict(worker, result.verdict.value).inc()

    def responded(self, endpoint: str, status: int) -> None:
        """Count an HTTP response; `endpoint` is a route, never the path that a client sent."""
        self._response(endpoint, int(status)).inc()

    def opened(self, endpoint: str) -> None:
        """Count a request as open; its response may take a while."""
        self._opened(endpoint).inc()

    def closed(self, endpoint: str, seconds: float) -> None:
        """Count an open request as closed: its response is ready, its stream ended, or its client left."""
        self._opened(endpoint).dec()
        self._duration(endpoint).observe(seconds)

    def exposition(self, *, by_tenant: bool = False) -> bytes:
        """Return all metrics in Prometheus's text format, version 0.0.4; only `by_tenant` names tenants."""
        self._snapshots.by_tenant = by_tenant
        return generate_latest(self._registry)
