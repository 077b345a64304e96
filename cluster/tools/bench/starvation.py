"""Measures verdicts and response times while one of three workers is starved of CPU time."""

from __future__ import annotations

import time
from collections import Counter
from collections.abc import Sequence
from functools import partial

import attrs
import msgspec

from cluster import client
from cluster.errors import EnvironmentFault, Unavailable
from cluster.tools import busy_core, http_client
from cluster.tools.bench import SETTLE_S, submissions
from cluster.tools.bench.temporary import temporary_cluster
from cluster.tools.bench.usage import load
from cluster.tools.load_driver import Log, drive
from cluster.tools.reports import Measured, Percentiles, describe_run, join_page, machine, table
from tests.manual.benchmarks.ejection_watch import EjectionWatch

PEERS = 4
"""A leader and three workers."""
CLIENTS = 4
"""Two for each healthy worker, so that jobs wait while the starved worker has a free slot."""
WARM_UP_PROGRAMS = 30

CPU_S = 0.2
WALL_LIMIT_S = 1.5
"""Enough for the healthy workers even if they share one core, and too little on the busy core."""
CALIBRATION_STEPS = 100_000_000


@attrs.frozen
class Sample:
    """One request; `result` is its verdict, or its HTTP status if it has none."""

    begin: float
    seconds: float
    result: str
    cpu_s: float = 0.0


class Phase(msgspec.Struct, frozen=True):
    """The response times of some programs, and how often each result other than `ok` occurred."""

    times: Percentiles
    failures: dict[str, int]


class Report(Measured, frozen=True):
    """The results of one run.

    Attributes:
        starved: all programs from the beginning of the starvation.
        ejected: those of them that were sent after the ejection; None if there were none.
        two_workers: as many programs after the starved worker has been stopped.
        ejected_after_s: until status showed the ejection; None if it never did.
        healthy_ejected: the other nodes that status showed as ejected.
    """

    starved: Phase
    ejected: Phase | None
    two_workers: Phase
    ejected_after_s: float | None
    healthy_ejected: tuple[int, ...]


def measure(programs: int, base_port: int, log: Log) -> Report:
    """Starve a worker of a temporary cluster, and then stop it."""
    if missing := busy_core.describe_missing():
        raise EnvironmentFault(f"no worker can be starved alone: {missing}")
    before = load()
    log(f"starting a cluster with {PEERS} peers")
    with temporary_cluster(base_port, {"work.slots": 1}, PEERS) as cluster:
        gateway = cluster.gateway_url
        _send_all(gateway, 1, WARM_UP_PROGRAMS)
        time.sleep(SETTLE_S)
        steps = _calibrate(gateway)
        pids = cluster.pids()
        victim = min(set(range(1, PEERS + 1)) - {client.look(gateway).leader})
        watch = EjectionWatch(gateway)
        with busy_core.occupy_core(pids.values()) as starve, watch.observe():
            log(f"{programs} programs while node {victim} is starved")
            starve(pids[victim])
            begin = time.monotonic()
            starved = _send_all(gateway, steps, programs)
            cluster.stop(victim)
            log(f"{programs} programs without node {victim}")
            reference = _send_all(gateway, steps, programs)
    ejection = watch.ejected.get(victim)
    later = [each for each in starved if ejection is not None and each.begin >= ejection]
    return Report(
        machine(),
        (before, load()),
        starved=summarise_phase(starved),
        ejected=summarise_phase(later) if later else None,
        two_workers=summarise_phase(reference),
        ejected_after_s=None if ejection is None else round(ejection - begin, 1),
        healthy_ejected=tuple(sorted(watch.ejected.keys() - {victim})),
    )


def _calibrate(gateway: str) -> int:
    """Return the number of steps that take `CPU_S` on this host."""
    sample = _send(gateway, CALIBRATION_STEPS, {})
    if sample.result != "ok" or not sample.cpu_s:
        raise Unavailable(f"a program failed on the healthy cluster: {sample.result}")
    return round(CALIBRATION_STEPS * CPU_S / sample.cpu_s)


def _send_all(gateway: str, steps: int, count: int) -> list[Sample]:
    return drive(partial(_send, gateway, steps), [{"wall_s": WALL_LIMIT_S}] * count, CLIENTS).results


def _send(gateway: str, steps: int, limits: dict[str, float]) -> Sample:
    request = {**submissions.make_busy(steps).request, "limits": limits}
    begin = time.monotonic()
    response = http_client.post_json(f"{gateway}/v1/run", request)
    seconds = time.monotonic() - begin
    if not (result := response.read_result()):
        return Sample(begin, seconds, f"HTTP {response.status}")
    return Sample(begin, seconds, result["verdict"], sum(run["cpu_s"] for run in result.get("runs", ())))


def summarise_phase(samples: Sequence[Sample]) -> Phase:
    """Return the statistics of samples, of which there is at least one."""
    failures = Counter(each.result for each in samples if each.result != "ok")
    return Phase(Percentiles.of([each.seconds for each in samples]), dict(failures))


def format_page(report: Report) -> str:
    phases = {
        "one of three workers is starved": report.starved,
        "of these, sent after its ejection": report.ejected,
        "two healthy workers": report.two_workers,
    }
    rows = (
        (
            title,
            phase.times.count,
            _format_failures(phase),
            f"{phase.times.p50_ms:.0f}",
            f"{phase.times.p99_ms:.0f}",
        )
        for title, phase in phases.items()
        if phase
    )
    findings = ["Status did not show the ejection."]
    if report.ejected_after_s is not None:
        findings = [f"Status showed the ejection after {report.ejected_after_s:g} s."]
    if report.ejected:
        ratio = report.ejected.times.p99_ms / report.two_workers.times.p99_ms
        findings.append(f"Afterwards, p99 was {ratio:.2f} times that of two healthy workers.")
    findings.append(f"Healthy workers ejected: {len(report.healthy_ejected)}.")
    return join_page(
        "A starved worker, measured",
        f"{CLIENTS} clients send correct programs that need {CPU_S:g} s of CPU time, with a limit of "
        f"{WALL_LIMIT_S:g} s of wall time, to three workers with one slot each. One worker shares a core "
        f"with {busy_core.BUSY_PROCESSES} busy processes. The other nodes and the clients have the remaining "
        "cores, also after that worker has been stopped. No client retries.",
        describe_run(report, f"starvation --programs {report.starved.times.count}"),
        table(("phase", "programs", "results other than `ok`", "p50, ms", "p99, ms"), rows),
        " ".join(findings),
    )


def _format_failures(phase: Phase) -> str:
    return ", ".join(f"{count} {result}" for result, count in phase.failures.items()) or "0"
