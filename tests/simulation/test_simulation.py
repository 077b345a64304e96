"""The simulator in every test run: the corpus, seeds chosen by the sources, and tests of the simulator."""

from __future__ import annotations

import errno
import os
import subprocess
import sys
from collections import Counter
from itertools import pairwise
from pathlib import Path

import attrs
import msgspec
import pytest
from msgspec.structs import replace

from cluster.config import WorkSettings
from cluster.core import effects as fx
from cluster.core.consensus.follower import Follower
from cluster.core.membership.snapshot import MembershipSnapshot, MemberView
from cluster.core.record import Record
from cluster.errors import StorageError
from cluster.ids import Boot, NodeId, Status
from cluster.net.disk.state_file import RECORD
from cluster.wire.jobs import JobResult, Refusal, RefusalReason, Run, Verdict
from tests.scheduling import mark_exhaustive
from tests.simulation import absence_sweep, gossip_sweep, takeover_sweep
from tests.simulation.canaries import CANARIES, search_canary
from tests.simulation.chance import Chance
from tests.simulation.clock import SECOND, Clock
from tests.simulation.cluster import RESTART_NS, Cluster
from tests.simulation.disk import SimulatedDisk
from tests.simulation.generate import generate
from tests.simulation.gossip_scale import next_victim
from tests.simulation.gossip_watch import BURIED_NS, GossipWatch
from tests.simulation.long_chaos import LONG_MS
from tests.simulation.request import Request
from tests.simulation.response_watch import ResponseWatch
from tests.simulation.schedule import BadDisk, Crash, Cut, Fault, Reset, Schedule, dump, load
from tests.simulation.shrink import ddmin, shrink
from tests.simulation.simulation import run
from tests.simulation.sweep import hash_sources, list_sources, resume_sweep, run_seed
from tests.simulation.violation import Violation

HERE = Path(__file__).parent
ROOT = HERE.parent.parent
SEEDS_OF_THE_SOURCES = 8
REPLAY = "python -m tests.simulation replay"


def corpus() -> list[int]:
    """The seeds in the corpus file."""
    lines = (HERE / "corpus" / "seeds.txt").read_text(encoding="utf-8").splitlines()
    return [int(line.split()[0]) for line in lines if line and not line.startswith("#")]


@pytest.mark.exhaustive
@pytest.mark.parametrize("seed", corpus())
def test_a_seed_of_the_corpus_holds(seed: int) -> None:
    report = run_seed(seed)
    assert not report.violation, f"{report.violation}; replay: {REPLAY} {seed}"


@pytest.mark.exhaustive
@pytest.mark.parametrize("path", sorted((HERE / "corpus").glob("*.json")), ids=lambda path: path.stem)
def test_a_schedule_of_the_corpus_holds(path: Path) -> None:
    report = run(load(path.read_bytes()), validate_every=1)
    assert not report.violation, f"{report.violation}; replay: {REPLAY} {path.relative_to(ROOT)}"


@pytest.mark.parametrize("offset", mark_exhaustive(range(SEEDS_OF_THE_SOURCES), quick=2))
def test_a_seed_of_these_sources_holds(offset: int) -> None:
    """The seeds change with the simulated code, so that the search goes on, and with nothing else."""
    report = run_seed(int(hash_sources()[:8], 16) + offset)
    assert not report.violation, f"{report.violation}; replay: {REPLAY} {report.seed}"


def test_a_schedule_survives_json() -> None:
    for seed in range(50):
        assert load(dump(generate(seed))) == generate(seed)


@pytest.mark.exhaustive
def test_a_seed_has_the_same_trace_under_another_hash_seed() -> None:
    """Fresh processes are compared: nothing may depend on the order of a set of strings."""
    command = [sys.executable, "-m", "tests.simulation", "traces", "--seeds", "1"]
    output = [
        subprocess.run(
            command, cwd=ROOT, env={**os.environ, "PYTHONHASHSEED": seed}, capture_output=True, check=True
        ).stdout
        for seed in ("1", "2")
    ]
    assert output[0] == output[1]
    assert len(output[0].splitlines()) == 1


def test_a_trace_depends_on_content_sender_receiver_time_and_order() -> None:
    seen: list[int] = []
    for number, runs in enumerate(
        [
            (("a", 1, 2, 0), ("b", 1, 2, 0)),
            (("b", 1, 2, 0), ("a", 1, 2, 0)),
            (("a", 1, 2, 0), ("a", 1, 2, 0)),
            (("b", 1, 2, 0), ("b", 1, 2, 0)),
            (("a", 1, 2, 0), ("b", 1, 3, 0)),
            (("a", 2, 2, 0), ("b", 1, 2, 0)),
            (("a", 1, 2, 0), ("b", 1, 2, 1)),
            (("a", 1, 2, 0), ("b", 1, 2, 1 << 32)),
        ]
    ):
        cluster = Cluster(generate(0))
        for text, node, to, cluster.now in runs:
            cluster.add_to_trace(text.encode(), node, to)
        assert cluster.trace not in seen, number
        seen.append(cluster.trace)


def _compute_traces(response: fx.Respond, moment: int) -> tuple[int, int]:
    """Return the trace after that response, and the one after a write of the first record at that moment."""
    responding = Cluster(generate(0))
    writing = Cluster(generate(0))
    text = response.result.runs[0].value or b"" if isinstance(response.result, JobResult) else b""
    responding.checks.clients.add(1, Request(101, Boot(1), text.decode(), response.job, 0))
    responding.checks.check_response(responding.hosts[101], response)
    host = writing.hosts[1]
    writing.start(host)
    assert host.incarnation is not None
    host.incarnation.on_disk = host.disk.durable
    host.incarnation.written_at = moment
    writing.now = moment
    writing._on_write_done(host, host.incarnation, moment)
    return responding.trace, writing.trace


def test_a_trace_depends_on_responses_and_on_the_times_of_writes() -> None:
    one, other = (
        _compute_traces(
            fx.Respond(1, "job", JobResult(Verdict.OK, runs=(Run(Verdict.OK, value=value),))), moment
        )
        for value, moment in ((b"ab", SECOND), (b"ba", 2 * SECOND))
    )
    assert one[0] != other[0]
    assert one[1] != other[1]


def test_a_draw_depends_on_its_purpose_and_its_number_alone() -> None:
    one = Chance(7)
    other = Chance(7)
    first = one.stream("datagram", 1, 2)
    other.stream("datagram", 2, 1).bits()
    second = other.stream("datagram", 1, 2)
    assert [first.bits() for _ in range(5)] == [second.bits() for _ in range(5)]
    assert Chance(8).stream("datagram", 1, 2).bits() != Chance(7).stream("datagram", 1, 2).bits()


@pytest.mark.parametrize("ppm", [0, 30_000, -30_000, 400_000, -400_000])
def test_a_clock_shows_a_deadline_at_the_moment_that_it_names_and_not_before(ppm: int) -> None:
    clock = Clock(123_456_789_012_345, ppm)
    draw = Chance(1).stream("deadlines")
    for _ in range(200):
        shown = clock.seconds(draw.between(0, 100 * SECOND)) + draw.unit()
        moment = clock.moment(shown)
        assert clock.seconds(moment) >= shown
        assert clock.seconds(moment - 1) < shown


@pytest.mark.occasional
def test_an_interrupted_sweep_resumes_from_its_progress_file(tmp_path: Path) -> None:
    """The last line may be torn, and more seeds asked for than before; results of other code are refused."""
    progress = tmp_path / "progress"
    first = list(resume_sweep(0, 1, progress, processes=1))
    whole = progress.read_bytes()
    progress.write_bytes(whole + whole[:40])
    assert list(resume_sweep(0, 1, progress, processes=1)) == first
    assert progress.read_bytes() == whole
    assert [part.seeds for part in resume_sweep(0, 2, progress, processes=1)] == [2]
    progress.write_bytes(whole.replace(hash_sources().encode(), b"other"))
    with pytest.raises(ValueError, match="other code"):
        list(resume_sweep(0, 1, progress, processes=1))
    progress.write_bytes(b"something else\n")
    with pytest.raises(ValueError, match="no progress file"):
        list(resume_sweep(0, 1, progress, processes=1))


LOADED = """
import sys
from tests.simulation.__main__ import run_seed
run_seed(0)
names = [name for name in sys.modules if name.partition(".")[0] in {"cluster", "tests"}]
print(*filter(None, (getattr(sys.modules[name], "__file__", None) for name in names)), sep="\\n")
"""


@pytest.mark.exhaustive
def test_the_hash_of_the_sources_covers_every_file_that_a_run_loads() -> None:
    """Otherwise old parts of a sweep would be used for code that has changed."""
    command = [sys.executable, "-c", LOADED]
    output = subprocess.run(command, cwd=ROOT, capture_output=True, text=True, check=True).stdout
    loaded = {Path(line) for line in output.splitlines()}
    assert ROOT / "cluster" / "net" / "disk" / "state_file.py" in loaded
    assert loaded <= set(list_sources())


def _disk(draw: int) -> SimulatedDisk:
    return SimulatedDisk(Record("c", 1, "hash", boot=1), Chance(draw).stream("torn"))


def _accepted(epoch: int) -> Record:
    return Record("c", 1, "hash", boot=1, accepted=epoch)


def test_a_crash_comes_before_each_call_of_a_write_or_after_the_last() -> None:
    """A power cut may also come before the content or the name is synchronised; a durable record stays."""
    rare = Counter[str]()
    for draw in range(300):
        disk = _disk(draw)
        found = disk.crash(_accepted(1), power=draw % 2 == 0)
        done = "crash after the last write step" in found
        assert disk.durable.accepted in ({1} if done else {0, 1})
        rare.update(found)
    steps = {f"crash at write step {step}" for step in range(disk.steps)}
    cuts = {f"power cut before the {what} was synchronised" for what in ("content", "name")}
    assert set(rare) == steps | cuts | {"crash after the last write step"}


@pytest.mark.parametrize("kind", ["error", "full"])
def test_a_bad_disk_takes_no_write_and_lets_no_node_start(kind: str) -> None:
    """The disk's fault lasts until its time is over; a start does not end it."""
    for draw in range(60):
        disk = _disk(draw)
        disk.fault = kind
        assert not disk.write(_accepted(1))
        assert disk.start(1000) is None
        disk.crash(None, power=draw % 2 == 0)
        assert disk.start(1000) is None
        disk.fault = ""
        begun = disk.start(2000)
        assert begun is not None
        assert begun.boot == disk.durable.boot == 2000
        assert disk.write(replace(begun, accepted=2))


def test_only_a_bad_disk_refuses_a_write(monkeypatch: pytest.MonkeyPatch) -> None:
    """A write that fails on a good disk is a finding, and so is a record that can't be read."""

    def fails(_path: Path) -> None:
        raise OSError(errno.EIO, "Input/output error")

    disk = _disk(0)
    with monkeypatch.context() as patch:
        patch.setattr(disk.files, "sync_directory", fails)
        with pytest.raises(StorageError, match="can't be written"):
            disk.write(_accepted(1))
    disk.files.visible[RECORD].visible = b"torn"
    with pytest.raises(StorageError, match="damaged"):
        disk.start(1000)


@pytest.mark.exhaustive
def test_a_node_with_a_bad_disk_retries_its_start_as_its_systemd_unit_does() -> None:
    faults = (Crash(1000, 1, 100), BadDisk(1050, 2500, 1, "full"))
    schedule = Schedule(seed=1, peers=3, faults=faults)
    report = run(schedule)
    assert not report.violation
    assert report.probes["start put off by a bad disk"] == 2
    unit = (ROOT / "roles" / "javacluster" / "templates" / "javacluster.service.j2").read_text()
    assert f"\nRestartSec={RESTART_NS // SECOND}\n" in unit


@pytest.mark.exhaustive
def test_a_bad_disk_is_bad_for_as_long_as_the_last_fault_says() -> None:
    faults = (BadDisk(1000, 500, 1, "full"), BadDisk(1200, 5000, 1, "error"), Crash(2000, 1, 100))
    assert run(Schedule(seed=1, peers=3, faults=faults)).probes["start put off by a bad disk"] >= 2


@pytest.mark.exhaustive
def test_a_few_schedules_are_long_and_lose_one_disk_at_most() -> None:
    """With more lost disks a majority of votes might be missing (N5)."""
    long = [schedule for seed in range(1000) if (schedule := generate(seed)).chaos_ms == LONG_MS]
    assert 15 < len(long) < 45
    for schedule in long:
        assert load(dump(schedule)) == schedule
        wiped = {fault.node for fault in schedule.faults if isinstance(fault, Crash) and fault.wipe}
        assert len(wiped) <= 1
        assert not (wiped and (schedule.broken or schedule.new))


def test_the_response_watch_detects_early_refusals_and_late_responses() -> None:
    """Clients are neither given up early (W11) nor answered late (W4)."""

    def check(result: JobResult | Refusal, waited: float, still_s: float = 1.0) -> None:
        watch = ResponseWatch(WorkSettings(deadline_s=12), Counter())
        watch.on_request(1, 100.0)
        watch.check_response(fx.Respond(1, "job", result), 100.0 + waited, still_s)

    no_leader = Refusal(RefusalReason.NO_LEADER, "none")
    expired = JobResult(Verdict.EXPIRED, "no outcome")
    check(no_leader, 10.0)
    check(expired, 12.0)
    check(expired, 15.0, still_s=0.0)
    for result, waited in ((no_leader, 9.9), (expired, 12.3)):
        with pytest.raises(Violation, match="request 1"):
            check(result, waited)


@pytest.mark.exhaustive
def test_a_schedule_without_a_violation_is_not_shrunk() -> None:
    """Shrinking would leave nothing of the schedule."""
    with pytest.raises(ValueError, match="nothing to shrink"):
        shrink(msgspec.structs.replace(generate(3), faults=(), requests=()))


@pytest.mark.parametrize("fault", [BadDisk(1, 1, 77, "full"), Cut(1, 1, ((1, 9),)), Reset(1, (0, 9))])
def test_a_schedule_that_names_an_unknown_node_is_refused(fault: Fault) -> None:
    with pytest.raises(ValueError, match="there is none"):
        load(dump(msgspec.structs.replace(generate(3, peers=3), faults=(fault,))))


@pytest.mark.parametrize(
    ("field", "value", "why"),
    [
        ("bogus", 1, "unknown field"),
        ("broken", [9], "node 9"),
        ("chaos_ms", -1, "below 0"),
        ("requests", [{"at_ms": 1, "gateway": 101, "run_ms": -5}], "run_ms"),
        ("knobs", {"drift_ppm": [1]}, "for 1 nodes of 4"),
        ("knobs", {"delay_us": [500, 100]}, "500 to 100"),
    ],
)
def test_an_invalid_schedule_is_refused_before_it_runs(field: str, value: object, why: str) -> None:
    """Otherwise a mistake in the schedule would be reported as one of the cores."""
    fields = {"seed": 1, "peers": 3, field: value}
    with pytest.raises(ValueError, match=why):
        load(msgspec.json.encode(fields))


def test_a_schedule_with_an_unknown_fault_is_refused() -> None:
    schedule = msgspec.structs.replace(generate(3), faults=(BadDisk(1, 1, 1, "full"),))
    with pytest.raises(ValueError, match="Invalid enum value 'tired'"):
        load(dump(schedule).replace(b'"full"', b'"tired"'))


def test_delta_debugging_finds_the_two_that_matter() -> None:
    tried: list[tuple[int, ...]] = []

    def fails(items: tuple[int, ...]) -> bool:
        tried.append(items)
        return {3, 17} <= set(items)

    assert sorted(ddmin(tuple(range(20)), fails)) == [3, 17]
    assert len(tried) < 120


def test_a_failing_schedule_is_shrunk_to_what_it_needs() -> None:
    """Here any schedule fails that has a lost disk and at least two requests."""

    def fails(schedule: Schedule) -> bool:
        lost = any(isinstance(fault, Crash) and fault.wipe for fault in schedule.faults)
        return lost and len(schedule.requests) >= 2

    whole = next(schedule for seed in range(400) if fails(schedule := generate(seed)))
    small = shrink(whole, fails)
    assert [type(fault) for fault in small.faults] == [Crash]
    assert len(small.requests) == 2
    assert small.knobs.loss == 0.0
    assert small.knobs.drift_ppm == ()
    assert small.seed == whole.seed


@pytest.mark.exhaustive
@pytest.mark.parametrize("seed", range(10))
def test_gossip_keeps_its_invariants_while_members_join_and_leave(seed: int) -> None:
    """I12, G2, G3: `python -m tests.simulation gossip` for more."""
    assert gossip_sweep.run_seed(seed) == ""


def test_a_stale_mutation_counts_as_missed(monkeypatch: pytest.MonkeyPatch) -> None:
    fitting = CANARIES["boots ignored"]
    unfit = attrs.evolve(fitting, patches=((Follower, "on_heartbeat", lambda: ()),))
    monkeypatch.setitem(CANARIES, "unfit", unfit)
    found = search_canary("unfit", 1)
    assert found.seeds == 0
    assert "TypeError" in found.violation


@pytest.mark.exhaustive
def test_the_table_of_mutations_lists_each_as_found() -> None:
    """After adding a mutation, run `canaries --table tests/simulation/canaries.json`."""
    kept = msgspec.json.decode((HERE / "canaries.json").read_bytes())
    found = {name for name, result in kept.items() if result["seeds"]}
    assert found == set(CANARIES)


def test_the_gossip_endurance_run_kills_no_node_twice_in_a_row() -> None:
    """Some nodes may still show the last one as FAILED, and so can't detect its failure anew."""
    stream = Chance(1).stream("victim")
    victims = [0]
    for _ in range(200):
        victims.append(next_victim(stream, [1, 2, 3], victims[-1]))
    assert set(victims[1:]) == {1, 2, 3}
    assert all(one != other for one, other in pairwise(victims))


def test_the_gossip_watch_detects_a_falling_heartbeat_and_a_dead_node_shown_alive() -> None:
    """I12 in whole clusters."""

    def shown(heartbeat: int, status: Status) -> MembershipSnapshot:
        view = MemberView(NodeId(2), status, Boot(7), heartbeat, 0.0, None)
        return MembershipSnapshot(members=(view,), timeout_multiplier=1.0, counters={})

    watch = GossipWatch()
    watch.check(1, shown(5, Status.ALIVE), 0)
    watch.check(1, shown(6, Status.FAILED), SECOND)
    with pytest.raises(Violation, match="shows 2 at"):
        watch.check(1, shown(5, Status.FAILED), SECOND)
    watch.on_death(2, 2 * SECOND)
    watch.check(1, shown(6, Status.SUSPECT), 3 * SECOND)
    with pytest.raises(Violation, match="the dead 2 as alive"):
        watch.check(1, shown(6, Status.ALIVE), 2 * SECOND + BURIED_NS + 1)
    watch.on_start(1)
    watch.check(1, shown(3, Status.UNKNOWN), 9 * SECOND)


@pytest.mark.exhaustive
@pytest.mark.parametrize("seed", range(8))
def test_a_gateway_that_returns_at_its_absence_timeout_gets_each_result(seed: int) -> None:
    """The gateway sends its jobs again to workers that are just stopping them (W5, W9)."""
    assert absence_sweep.run_seed(seed) == ""


@pytest.mark.exhaustive
@pytest.mark.parametrize("seed", range(2))
def test_jobs_of_a_dead_gateway_are_taken_over_and_run_once(seed: int) -> None:
    """W1, W8, W9."""
    assert takeover_sweep.run_seed(seed) == ""


SHOWN_EARLY = (
    "no fsync",
    "no fsync of the directory",
    "fsync after the rename",
    "left-over not removed",
    "boot not raised",
    "promise not durable",
    "leading shown without lease",
    "acts without lease",
    "vote falls back",
    "attempt not checked",
    "expired with its leader",
    "first loss is the last",
    "nothing withdrawn",
    "leased jobs end with their gateway",
    "a leader's features ignored",
    "a worker's JDKs ignored",
    "one worker's jobs hold up all",
)


@pytest.mark.occasional
@pytest.mark.parametrize("name", SHOWN_EARLY)
def test_a_mutation_is_noticed(name: str) -> None:
    """Only mutations that show early are tested here; `python -m tests.simulation canaries` tests all."""
    assert search_canary(name, 60).seeds, CANARIES[name].breaks
