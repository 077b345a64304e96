"""A program with several tests is run in shards, and answered as one job (W1, W8, W9, C4)."""

from __future__ import annotations

from collections.abc import Sequence
from itertools import count

import msgspec
import pytest

from twisted.internet.defer import CancelledError, Deferred, execute, fail, succeed
from twisted.internet.task import Clock

from cluster.core.effects import ReportProlonged, Respond, StreamProgress
from cluster.core.events import Event, RequestAbandoned, RequestArrived
from cluster.errors import StorageError
from cluster.gateway.core_bridge import CoreBridge, JobResponse, SubmitOptions
from cluster.gateway.dialogue import Dialogue
from cluster.gateway.server.offloader import Offloader
from cluster.gateway.sharding.preparations import KEEP_S
from cluster.gateway.sharding.shards import SHARD_BYTES_MAX, shard_id, shard_program, split_tests
from cluster.gateway.sharding.submitter import (
    BUSY_FACTOR,
    PREPARATION_PAUSE_MAX_S,
    PREPARATION_S,
    VERY_LONG_S,
    ShardingSubmitter,
)
from cluster.gateway.sharding.transfer_table import BATCH_BYTES
from cluster.wire.jobs import (
    Compilation,
    Input,
    JobResult,
    Judging,
    Piece,
    Program,
    Refusal,
    RefusalReason,
    Run,
    Sharing,
    Source,
    Stream,
    TestCase,
    Upload,
    Verdict,
)
from cluster.wire.messages import DispatchKey, Progressed
from tests.support.deferreds import assert_no_result, failure_result_of, success_result_of

JOB = "0123456789abcdef0123456789abcdef"
COMPILED = Compilation(seconds=0.1, main_class="A", entry="main")


def program(tests: int = 7, *, stop: bool = False, points: float | None = 1.0) -> Program:
    """A program whose test number N has N as its input."""
    cases = tuple(TestCase(b"", f"t{number}", points) for number in range(tests))
    inputs = tuple(Input((), b"%d" % number) for number in range(tests))
    return Program((Source("", "class A {}"),), inputs=inputs, judging=Judging(cases, stop=stop))


def run_of(given: Input, wrong: frozenset[bytes] = frozenset()) -> Run:
    """A run that writes its input."""
    right = given.stdin not in wrong
    verdict = Verdict.OK if right else Verdict.WRONG_ANSWER
    message = "" if right else f"{given.stdin.decode()} is wrong"
    return Run(verdict, message=message, stdout=given.stdin, points=float(right), points_max=1.0)


class Scene:
    """Submissions on a core that only notes what it is asked for."""

    def __init__(self, slots: int = 3, *, share_jvm: bool = False) -> None:
        self.events: list[Event] = []
        ids = count(1)
        self.clock = Clock()
        self.core = CoreBridge(self.events.append, lambda: f"{next(ids):032x}")
        self.files: dict[str, bytes] = {}
        self.submissions = ShardingSubmitter(
            self.core,
            self.clock,
            lambda: slots,
            60.0,
            self._contents,
            Offloader(self.clock, execute),
            share_jvm=share_jvm,
        )

    def _contents(self, hashes: Sequence[str]) -> Deferred[Sequence[bytes]]:
        try:
            return succeed([self.files[one] for one in hashes])
        except KeyError:
            return fail(StorageError("gone"))

    def submit(self, what: Program, job: str = JOB) -> Deferred[JobResponse]:
        return self.submissions.submit(what, SubmitOptions(job_id=job, tenant="ann", share=2))

    @property
    def shards(self) -> list[RequestArrived]:
        """The jobs that the core was given and that nobody has abandoned."""
        gone = {event.request for event in self.events if isinstance(event, RequestAbandoned)}
        return [e for e in self.events if isinstance(e, RequestArrived) and e.request not in gone]

    def end(self, shard: RequestArrived, *wrong: int, cached: bool = False) -> None:
        """Run a shard; the tests with these numbers are wrong."""
        runs = []
        for given in shard.program.inputs:
            runs.append(run_of(given, frozenset(b"%d" % number for number in wrong)))
            judging = shard.program.judging
            if runs[-1].verdict is not Verdict.OK and judging is not None and judging.stop:
                break
        telling = next((run for run in runs if run.verdict is not Verdict.OK), Run(Verdict.OK))
        self.answer(shard, JobResult(telling.verdict, telling.message, COMPILED, tuple(runs), 1), cached)

    def answer(self, shard: RequestArrived, result: JobResult | Refusal, cached: bool = False) -> None:
        self.core.answered(Respond(shard.request, shard.job_id, result, cached, 2.0 * cached))


def outcome_of(answer: Deferred[JobResponse]) -> JobResult:
    result = success_result_of(answer).result
    assert isinstance(result, JobResult)
    return result


def test_tests_are_shared_out_among_all_slots_and_come_back_in_order() -> None:
    scene = Scene(slots=3)
    answer = scene.submit(program(7))
    assert [[one.stdin for one in shard.program.inputs] for shard in scene.shards] == [
        [b"0", b"3", b"6"],
        [b"1", b"4"],
        [b"2", b"5"],
    ]
    assert {(shard.tenant, shard.share) for shard in scene.shards} == {("ann", 2)}
    for shard in reversed(scene.shards):
        assert_no_result(answer)
        scene.end(shard, 4, 5)
    outcome = outcome_of(answer)
    assert [run.stdout for run in outcome.runs] == [b"%d" % number for number in range(7)]
    assert (outcome.verdict, outcome.message) == (Verdict.WRONG_ANSWER, "4 is wrong")
    assert (outcome.points_max, outcome.compilation) == (7, COMPILED)


@pytest.mark.parametrize("tests", range(1, 20))
@pytest.mark.parametrize("stop", [True, False])
def test_every_test_is_in_one_shard(tests: int, stop: bool) -> None:
    whole = program(tests, stop=stop)
    for shards in range(1, 25):
        found = split_tests(whole, shards)
        assert sorted(number for shard in found for number in shard) == list(range(tests))
        assert len(found) == min(shards, tests)
        for shard in found:
            some = shard_program(whole, shard)
            assert some.judging is not None
            assert [case.name for case in some.judging.cases] == [f"t{number}" for number in shard]


@pytest.mark.parametrize("what", [program(1), Program((Source("", "x"),), inputs=(Input(), Input()))])
def test_one_test_and_equal_runs_are_one_job(what: Program) -> None:
    scene = Scene()
    answer = scene.submit(what)
    (shard,) = scene.shards
    assert (shard.job_id, shard.program) == (JOB, what)
    scene.end(shard)
    assert success_result_of(answer).job == JOB


def test_on_one_slot_nothing_is_sharded() -> None:
    scene = Scene(slots=1)
    scene.submit(program())
    assert [shard.job_id for shard in scene.shards] == [JOB]


def test_a_busy_cluster_compiles_each_program_once() -> None:
    scene = Scene(slots=2)
    for number in range(BUSY_FACTOR * 2):
        scene.submit(Program((Source("", f"class A{number} {{}}"),)), f"{number:032x}")
    before = len(scene.shards)
    scene.submit(program())
    assert len(scene.shards) == before + 1


def test_the_shards_have_the_same_ids_after_a_restart() -> None:
    ids = []
    for slots in (4, 1):  # a gateway that has just started knows no workers yet
        scene = Scene(slots)
        scene.submissions.submit(program(), SubmitOptions(job_id=JOB, shards_max=4))
        ids.append([shard.job_id for shard in scene.shards])
    assert ids[0] == ids[1]
    assert len(set(ids[0])) == 4
    assert all(one != JOB and one[:24] == JOB[:24] for one in ids[0])


def test_no_two_shards_have_the_same_id() -> None:
    found = [
        shard_id(JOB, range(first, 100, shards), shards, again)
        for again in (0, 1)
        for shards in range(1, 101)
        for first in range(shards)
    ]
    assert len(set(found)) == len(found)


def test_who_cancels_the_whole_cancels_all_shards() -> None:
    scene = Scene()
    answer = scene.submit(program())
    scene.end(scene.shards[0])
    answer.cancel()
    assert len(scene.shards) == 1
    assert scene.core.pending == 0
    failure_result_of(answer).trap(CancelledError)


def test_nothing_behind_the_first_failure_is_run() -> None:
    scene = Scene(slots=3)
    answer = scene.submit(program(9, stop=True))
    first, second, third = scene.shards
    assert [one.stdin for one in second.program.inputs] == [b"3", b"4", b"5"]
    scene.end(second, 4)
    assert third not in scene.shards
    assert_no_result(answer)  # an earlier test may be wrong
    scene.end(first)
    outcome = outcome_of(answer)
    assert [run.stdout for run in outcome.runs] == [b"0", b"1", b"2", b"3", b"4"]
    assert (outcome.verdict, outcome.points_max) == (Verdict.WRONG_ANSWER, 9)


def test_an_earlier_failure_counts_whichever_is_reported_first() -> None:
    scene = Scene(slots=3)
    answer = scene.submit(program(9, stop=True))
    first, second, third = scene.shards
    scene.end(third, 6)
    scene.end(second)
    scene.end(first, 0)
    assert [run.stdout for run in outcome_of(answer).runs] == [b"0"]


def test_a_program_that_does_not_compile_is_reported_once() -> None:
    scene = Scene()
    answer = scene.submit(program())
    scene.answer(scene.shards[1], JobResult(Verdict.COMPILE_ERROR, "';' expected", COMPILED))
    outcome = outcome_of(answer)
    assert (outcome.verdict, outcome.runs, outcome.points_max) == (Verdict.COMPILE_ERROR, (), 7)
    assert scene.core.pending == 0


def test_a_refusal_costs_only_the_shard() -> None:
    scene = Scene(slots=2)
    answer = scene.submit(program())
    first, second = scene.shards
    scene.answer(first, Refusal(RefusalReason.OVERLOADED, "full", 5.0))
    scene.clock.advance(4.9)
    assert len(scene.shards) == 2
    scene.clock.advance(0.2)
    again = scene.shards[-1]
    assert (again.job_id, again.program) == (first.job_id, first.program)
    assert again.run_s == pytest.approx(60 - 5.1), "the whole has one deadline"
    scene.end(second)
    scene.end(again)
    assert outcome_of(answer).verdict is Verdict.OK


def test_a_shard_that_found_no_place_gets_that_of_the_next_one_that_ends() -> None:
    scene = Scene(slots=2)
    scene.submit(program())
    first, second = scene.shards
    scene.answer(first, Refusal(RefusalReason.OVERLOADED, "full", 5.0))
    scene.end(second)
    assert scene.shards[-1].job_id == first.job_id


def test_where_nothing_is_accepted_the_whole_is_refused() -> None:
    scene = Scene()
    answer = scene.submit(program())
    refusal = Refusal(RefusalReason.NO_WORKER, "none")
    for shard in scene.shards:
        scene.answer(shard, refusal)
    assert success_result_of(answer) == JobResponse(JOB, refusal)
    scene.clock.advance(100)
    assert len(scene.shards) == 3


def test_a_shard_is_not_sent_again_past_the_deadline() -> None:
    scene = Scene(slots=2)
    answer = scene.submit(program())
    scene.clock.advance(61)
    scene.answer(scene.shards[0], Refusal(RefusalReason.OVERLOADED, "full"))
    assert isinstance(success_result_of(answer).result, Refusal)


PREPARING = JobResult(Verdict.EXPIRED, "Java 25 is being prepared", preparing=True)


@pytest.mark.parametrize("tests", [1, 3])
def test_a_program_waits_for_its_jdk_beyond_the_deadline(tests):
    scene = Scene()
    answer = scene.submit(program(tests))
    for _ in range(3):
        scene.clock.advance(30)
        for shard in scene.shards[-tests:]:
            scene.answer(shard, PREPARING)
        assert scene.core.pending == 0
        scene.clock.advance(PREPARATION_PAUSE_MAX_S)
    assert_no_result(answer)
    assert len({shard.job_id for shard in scene.shards}) == 4 * tests
    assert {shard.run_s for shard in scene.shards} == {0.0}, "each attempt has the whole deadline"
    for shard in scene.shards[-tests:]:
        scene.end(shard)
    response = success_result_of(answer)
    assert (response.job, response.result.verdict, len(response.result.runs)) == (JOB, Verdict.OK, tests)


def test_the_wait_for_a_jdk_is_bounded_and_can_be_cancelled():
    scene = Scene()
    expired, cancelled = scene.submit(program(1)), scene.submit(program(1), "f" * 32)
    for shard in scene.shards:
        scene.answer(shard, PREPARING)
    cancelled.cancel()
    failure_result_of(cancelled, CancelledError)
    scene.clock.advance(PREPARATION_S)
    (waiting,) = scene.shards[2:]
    scene.answer(waiting, PREPARING)
    assert outcome_of(expired).message == PREPARING.message


@pytest.mark.parametrize("tests", [1, 3])
def test_the_time_in_the_queue_does_not_shorten_the_wait_for_a_jdk(tests):
    scene = Scene()
    answer = scene.submissions.submit(program(tests), SubmitOptions(queue_s=300.0))
    scene.clock.advance(PREPARATION_S + 1)
    for shard in scene.shards:
        scene.answer(shard, PREPARING)
    scene.clock.advance(PREPARATION_PAUSE_MAX_S)
    for shard in scene.shards[tests:]:
        scene.end(shard)
    assert outcome_of(answer).verdict is Verdict.OK


def test_an_interactive_program_waits_for_its_jdk():
    scene = Scene()
    answer = scene.submissions.submit(Program(()), SubmitOptions(dialogue=Dialogue(print)))
    scene.answer(scene.shards[0], PREPARING)
    scene.clock.advance(PREPARATION_PAUSE_MAX_S)
    assert scene.shards[1].interactive
    scene.end(scene.shards[1])
    assert outcome_of(answer).verdict is Verdict.OK


def test_a_preparation_is_listed_for_as_long_as_programs_wait_for_it():
    scene = Scene()
    scene.submit(program(1))
    for _ in range(20):
        scene.answer(scene.shards[-1], JobResult(Verdict.EXPIRED, "Java 25: retry", preparing=True))
        scene.clock.advance(PREPARATION_PAUSE_MAX_S)
        assert scene.submissions.preparations.list_current() == ("Java 25",)
    scene.clock.advance(KEEP_S)
    assert scene.submissions.preparations.list_current() == ()


def test_a_lost_shard_keeps_the_runs_of_the_others_in_their_places() -> None:
    scene = Scene(slots=2)
    answer = scene.submit(program(5))
    first, second = scene.shards
    scene.end(first)
    scene.answer(second, JobResult(Verdict.WORKER_LOST, "three workers died"))
    outcome = outcome_of(answer)
    assert outcome.verdict is Verdict.WORKER_LOST
    lost = Verdict.WORKER_LOST
    assert [run.verdict for run in outcome.runs] == [Verdict.OK, lost, Verdict.OK, lost, Verdict.OK]
    assert (outcome.runs[1].name, outcome.runs[1].points, outcome.runs[1].points_max) == ("t1", None, 1)


def test_at_the_deadline_the_response_says_how_many_runs_there_were() -> None:
    scene = Scene(slots=2)
    answer = scene.submit(program(5))
    first, second = scene.shards
    scene.end(first)
    scene.answer(second, JobResult(Verdict.EXPIRED, "late", COMPILED, (run_of(second.program.inputs[0]),)))
    outcome = outcome_of(answer)
    assert (outcome.verdict, outcome.message) == (
        Verdict.EXPIRED,
        "stopped at the job's deadline after 4 of 5 runs",
    )


# --- the cache (C1 to C4) ---------------------------------------------------------------------------------


def test_an_equal_program_is_sharded_in_the_same_way_so_that_its_shards_are_found() -> None:
    scene = Scene(slots=3)
    scene.submit(program())
    ours = list(scene.shards)
    for number in range(10):  # the cluster is busy meanwhile
        scene.submit(Program((Source("", f"class A{number} {{}}"),)), f"{number:032x}")
    scene.submit(program(), "f" * 32)
    assert [shard.program for shard in scene.shards[-3:]] == [shard.program for shard in ours]


def test_a_response_is_cached_if_all_its_shards_are() -> None:
    scene = Scene(slots=2)
    answers = [scene.submit(program(), f"{number:032x}") for number in range(2)]
    for number, shard in enumerate(scene.shards):
        scene.end(shard, cached=number != 1)
    told = [success_result_of(one) for one in answers]
    assert [(one.cached, one.age_s) for one in told] == [(False, 0), (True, 2)]


def test_a_program_whose_outcome_is_not_kept_is_sharded_anew() -> None:
    scene = Scene(slots=3)
    others = [
        scene.submit(Program((Source("", f"class A{number} {{}}"),)), f"{number:032x}") for number in range(6)
    ]
    first = scene.submit(program())
    shard = scene.shards[-1]
    assert len(shard.program.inputs) == 7
    compilation = msgspec.structs.replace(COMPILED, varies=True)
    runs = tuple(map(run_of, shard.program.inputs))
    scene.answer(shard, JobResult(Verdict.OK, "", compilation, runs))
    assert first.called
    for other in others:
        other.cancel()
        failure_result_of(other).trap(CancelledError)
    scene.submit(program())
    assert len(scene.shards[-1].program.inputs) < 7


# --- live output (W13) ------------------------------------------------------------------------------------


def test_live_output_has_the_numbers_of_the_whole() -> None:
    scene = Scene(slots=2)
    told: list[Progressed] = []
    scene.submissions.submit(program(5), SubmitOptions(job_id=JOB, watch=told.append))
    for shard, attempt in zip((*scene.shards, scene.shards[1]), (3, 1, 2), strict=True):
        progress = Progressed(
            9, 4, DispatchKey(shard.job_id, 9, attempt), None, (Piece(1, Stream.STDOUT, 0, b"x"),)
        )
        scene.core.show(StreamProgress((shard.request,), progress))
    assert [(one.key, one.pieces[0].run) for one in told] == [
        (DispatchKey(JOB, 9, 1), 2),
        (DispatchKey(JOB, 9, 1), 3),
        (DispatchKey(JOB, 9, 2), 3),  # a shard began anew, and so did the whole
    ]


# --- uploads ----------------------------------------------------------------------------------------------


def with_uploads(size: int = 10, tests: int = 4) -> Program:
    uploads = [Upload("stdin", f"{number}" * 64, number, size=size) for number in range(tests)]
    uploads.append(Upload("files", "f" * 64, name="data", size=size))
    return msgspec.structs.replace(program(tests), uploads=tuple(uploads))


def test_each_shard_names_its_own_uploads() -> None:
    scene = Scene(slots=2)
    scene.submit(with_uploads())
    named = [[(one.sha256[0], one.number) for one in shard.program.uploads] for shard in scene.shards]
    assert named == [[("0", 0), ("2", 1), ("f", 0)], [("1", 0), ("3", 1), ("f", 0)]]


@pytest.mark.parametrize("slots", [1, 2])
def test_a_worker_gets_the_uploads_that_it_lacks(slots: int) -> None:
    scene = Scene(slots)
    scene.files = {"0" * 64: b"zero", "f" * 64: b"data"}
    answer = scene.submit(with_uploads())
    first, *others = scene.shards
    missing = ("0" * 64, "f" * 64)
    scene.answer(first, JobResult(Verdict.INTERNAL_ERROR, "uploads are missing", worker=7, missing=missing))
    again = scene.shards[-1]
    assert (first.worker, again.worker) == (-1, 7), "round-robin would never let this worker cache them"
    assert again.program == msgspec.structs.replace(first.program, contents=(b"zero", b"data"))
    assert again.job_id not in {first.job_id, *(other.job_id for other in others)}
    for shard in (*others, again):
        scene.end(shard)
    assert len(outcome_of(answer).runs) == 4


def test_another_worker_that_lacks_others_gets_all() -> None:
    scene = Scene(slots=1)
    names = [f"{number}" * 64 for number in range(2)]
    scene.files = {name: name[:1].encode() for name in (*names, "f" * 64)}
    answer = scene.submit(with_uploads(tests=2))
    for missing in (names[:1], names[1:], names[1:]):
        lacking = JobResult(Verdict.INTERNAL_ERROR, "lacking", missing=tuple(missing))
        scene.answer(scene.shards[-1], lacking)
    assert [shard.program.contents for shard in scene.shards] == [(), (b"0",), (b"0", b"1", b"f")]
    assert len({shard.job_id for shard in scene.shards}) == 3
    assert outcome_of(answer).message == "lacking", "no worker lacks what it was sent"


def test_an_upload_that_is_gone_ends_the_whole() -> None:
    scene = Scene()
    answer = scene.submit(with_uploads())
    scene.answer(scene.shards[0], JobResult(Verdict.INTERNAL_ERROR, "", missing=("0" * 64,)))
    assert outcome_of(answer).message == "an uploaded file can't be read: gone"
    assert scene.core.pending == 0


def test_no_shard_has_more_uploads_than_fit_a_frame() -> None:
    scene = Scene(slots=1)
    scene.submit(with_uploads(size=SHARD_BYTES_MAX // 3))
    assert [len(shard.program.inputs) for shard in scene.shards] == [2, 2]


def test_uploads_wait_until_there_is_capacity_for_them_in_memory(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr("cluster.gateway.sharding.submitter.CONTENTS_BYTES", 25)
    scene = Scene(slots=4)
    scene.files = {f"{number}" * 64: b"%d" % number for number in range(4)}
    answer = scene.submit(with_uploads(size=10))
    shards = list(scene.shards)
    for number, shard in enumerate(shards):
        scene.answer(shard, JobResult(Verdict.INTERNAL_ERROR, "", missing=(f"{number}" * 64,)))
    assert [shard.program.contents for shard in scene.shards[4:]] == [(b"0",), (b"1",)]
    scene.end(scene.shards[4])
    assert [shard.program.contents for shard in scene.shards[4:]] == [(b"0",), (b"1",), (b"2",)]
    answer.cancel()
    failure_result_of(answer).trap(CancelledError)
    assert (scene.core.pending, scene.submissions.upload_budget.held) == (0, 0)


def with_large_input(parts):
    uploads = tuple(Upload("stdin", f"{number}" * 64, size=BATCH_BYTES) for number in range(parts))
    return Program((Source("M.java", ""),), uploads=uploads)


def test_a_large_input_goes_to_one_worker_part_by_part():
    scene = Scene()
    scene.files = {f"{number}" * 64: b"%d" % number for number in range(3)}
    scene.submit(with_large_input(3))
    hashes = tuple(scene.files)
    for worker, missing in ((7, hashes), (7, hashes[1:]), (8, hashes), (8, hashes[1:]), (8, hashes[2:])):
        scene.answer(scene.shards[-1], JobResult(Verdict.INTERNAL_ERROR, worker=worker, missing=missing))
        assert scene.submissions.upload_budget.held == BATCH_BYTES
    sent = [(shard.worker, *shard.program.contents) for shard in scene.shards]
    assert sent == [(-1,), (7, b"0"), (7, b"1"), (8, b"0"), (8, b"1"), (8, b"2")]
    assert set(scene.submissions.uploads_in_use) == set(hashes)
    scene.answer(scene.shards[-1], JobResult(Verdict.OK, runs=(Run(Verdict.OK),)))
    assert (scene.submissions.upload_budget.held, scene.submissions.uploads_in_use) == (0, {})


def test_a_worker_that_stores_no_parts_ends_the_transfer():
    scene = Scene()
    scene.files = {f"{number}" * 64: b"" for number in range(2)}
    answer = scene.submit(with_large_input(2))
    while scene.core.pending:
        assert len(scene.shards) < 20
        scene.answer(scene.shards[-1], JobResult(Verdict.INTERNAL_ERROR, "lacks", missing=tuple(scene.files)))
    assert outcome_of(answer).message == "lacks"


def test_no_shard_has_more_tests_than_a_job_may():
    program = Program((Source("M.java", ""),), inputs=(Input(),) * 1000)
    scene = Scene(slots=1)
    scene.submit(program)
    assert [len(shard.program.inputs) for shard in scene.shards] == [100] * 10
    assert len({shard.job_id for shard in scene.shards}) == 10


def _end_early(scene: Scene, shard: RequestArrived, done: int, verdict: Verdict = Verdict.OK) -> None:
    scene.answer(shard, JobResult(verdict, "", COMPILED, tuple(map(run_of, shard.program.inputs[:done])), 1))


@pytest.mark.parametrize(("slots", "sharing"), [(1, Sharing.ON), (20, Sharing.WHILE_FAST)])
def test_tests_that_may_share_a_jvm_start_as_one_shard(slots: int, sharing: Sharing) -> None:
    scene = Scene(slots, share_jvm=True)
    answer = scene.submit(program(50))
    (shard,) = scene.shards
    assert shard.program.sharing is sharing
    scene.end(shard)
    assert len(outcome_of(answer).runs) == 50


@pytest.mark.parametrize("stop", [False, True])
@pytest.mark.parametrize("done", [0, 3])
def test_the_tests_that_a_worker_leaves_are_spread_over_all_slots(done: int, stop: bool) -> None:
    scene = Scene(20, share_jvm=True)
    answer = scene.submit(program(50, stop=stop))
    _end_early(scene, scene.shards[0], done)
    first, *rest = scene.shards
    assert [shard.program.sharing for shard in rest] == [Sharing.ON] * 20
    assert len({JOB, *(shard.job_id for shard in (first, *rest))}) == 22
    for shard in reversed(rest):
        scene.end(shard)
    assert [run.stdout for run in outcome_of(answer).runs] == [b"%d" % number for number in range(50)]


def test_a_shard_that_stops_at_a_failure_or_does_not_compile_leaves_no_rest() -> None:
    for verdict, stop, done in ((Verdict.WRONG_ANSWER, True, 2), (Verdict.COMPILE_ERROR, False, 0)):
        scene = Scene(20, share_jvm=True)
        answer = scene.submit(program(50, stop=stop))
        _end_early(scene, scene.shards[0], done, verdict)
        assert (outcome_of(answer).verdict, len(scene.shards)) == (verdict, 1)


@pytest.mark.parametrize(("setting", "asked"), [(False, Sharing.AUTO), (True, Sharing.OFF)])
def test_the_setting_and_the_request_each_turn_sharing_off(setting: bool, asked: Sharing) -> None:
    scene = Scene(3, share_jvm=setting)
    scene.submit(msgspec.structs.replace(program(), sharing=asked))
    assert [shard.program.sharing for shard in scene.shards] == [asked] * 3


def _occupy(scene: Scene, jobs: int) -> None:
    """Submit other programs, which do not appear in `scene.shards`."""
    events = len(scene.events)
    for number in range(jobs):
        scene.submit(Program((Source("", f"class A{number} {{}}"),)), f"{number:032x}")
    del scene.events[events:]


def _make_local_scene(*, share_jvm: bool = True) -> Scene:
    """Return eight slots on four cores."""
    scene = Scene(8, share_jvm=share_jvm)
    scene.submissions.cores = lambda: 4
    return scene


@pytest.mark.parametrize(("others", "shards"), [(0, 8), (2, 8), (3, 1), (7, 1)])
def test_tests_are_split_only_while_a_second_core_is_free_whatever_slots_are(
    others: int, shards: int
) -> None:
    scene = _make_local_scene(share_jvm=False)
    _occupy(scene, others)
    answer = scene.submit(program(50))
    assert len(scene.shards) == shards
    for shard in scene.shards:
        scene.end(shard)
    assert len(outcome_of(answer).runs) == 50


@pytest.mark.parametrize(("share_jvm", "sharing"), [(True, Sharing.ON), (False, Sharing.AUTO)])
def test_very_long_tests_are_split_without_a_free_core(share_jvm: bool, sharing: Sharing) -> None:
    scene = _make_local_scene(share_jvm=share_jvm)
    _occupy(scene, 3)
    answer = scene.submit(program(50))
    (first,) = scene.shards
    assert first.program.sharing is sharing
    assert first.program.return_above_s == VERY_LONG_S
    _end_early(scene, first, 5)
    rest = scene.shards[1:]
    assert [shard.program.sharing for shard in rest] == [sharing] * 8
    assert {shard.program.return_above_s for shard in rest} == {msgspec.UNSET}
    for shard in rest:
        scene.end(shard)
    assert [run.stdout for run in outcome_of(answer).runs] == [b"%d" % number for number in range(50)]


@pytest.mark.parametrize("stop", [False, True])
@pytest.mark.parametrize("done", [0, 3])
def test_returned_tests_stay_together_if_the_cores_were_taken_meanwhile(done: int, stop: bool) -> None:
    scene = _make_local_scene()
    answer = scene.submit(program(50, stop=stop))
    _occupy(scene, 3)
    _end_early(scene, scene.shards[0], done)
    _first, rest = scene.shards
    assert rest.program.sharing is Sharing.ON
    assert len(rest.program.inputs) == 50 - done
    _end_early(scene, rest, 5)
    assert len({shard.job_id for shard in scene.shards}) == 2 + 8
    for shard in scene.shards[2:]:
        scene.end(shard)
    assert [run.stdout for run in outcome_of(answer).runs] == [b"%d" % number for number in range(50)]


def test_an_equal_program_gets_the_same_shards_after_the_cores_were_taken() -> None:
    scene = _make_local_scene()
    programs = []
    for job in (JOB, "f" * 32):
        scene.events.clear()
        scene.submit(program(50), job)
        _end_early(scene, scene.shards[0], 3)
        programs.append([shard.program for shard in scene.shards])
    assert scene.submissions.is_busy()
    assert programs[0] == programs[1]


@pytest.mark.parametrize(("extension_s", "run_s"), [(0.0, 9.0), (20.0, 29.0)])
def test_t5_a_later_shard_gets_the_extension_of_its_siblings_once(extension_s, run_s) -> None:
    scene = Scene(slots=3)
    scene.submit(program(7))
    first, second, third = scene.shards
    scene.clock.advance(50)
    scene.core.report_prolonged(ReportProlonged((first.request, second.request), True, extension_s))
    scene.answer(third, Refusal(RefusalReason.OVERLOADED, "busy", 1.0))
    scene.clock.advance(1)
    assert scene.shards[-1].run_s == run_s
