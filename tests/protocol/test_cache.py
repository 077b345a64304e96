"""The cache rules C1-C4, one by one (docs: protocol, Result cache)."""

from __future__ import annotations

import msgspec
import pytest

from cluster.config import CacheSettings, GatewaySettings, WorkSettings
from cluster.core.effects import StreamProgress
from cluster.core.events import RequestArrived, RunnerOfferChanged
from cluster.core.jobs.gateway.cache import ResultCache, cache_key
from cluster.core.jobs.gateway.requests import ClientRequests
from cluster.ids import Epoch
from cluster.limits import Limits
from cluster.wire.features import FEATURES
from cluster.wire.jobs import (
    ANONYMOUS,
    Compilation,
    DataFile,
    Input,
    JobResult,
    Refusal,
    RefusalReason,
    Run,
    Source,
    Upload,
    Verdict,
)
from cluster.wire.messages import DispatchKey, Progressed, Refused, Result, Submit, Withdraw
from tests.support.core.work import GATEWAY, LEADER, build_result, frames, list_responses, program, request
from tests.support.core.world import World


def make_connected_gateway(cache: int = 10_000) -> ClientRequests:
    """A gateway that leader 5 of epoch 1 welcomed on channel 4."""
    client_requests = ClientRequests(
        WorkSettings(), GatewaySettings(), CacheSettings(bytes_max=cache), GATEWAY
    )
    client_requests.on_epoch_changed(Epoch(1))
    client_requests.on_welcome(4, LEADER, Epoch(1), 0.0, frozenset(FEATURES))
    return client_requests


def run(
    client_requests: ClientRequests, number: int, text: str, result: JobResult | None = None, **flags: bool
) -> None:
    """One request that runs to its end at second `number`."""
    name = f"job{number}"
    assert frames(client_requests.on_request(request(number, name, text, **flags), float(number)), Submit)
    client_requests.on_frame(4, Result(1, name, result or build_result()), float(number))


# --- C1 ----------------------------------------------------------------------------------------------


def test_c1_cache_key_covers_everything_that_decides_the_result() -> None:
    base = program()
    variants = [
        base,
        msgspec.structs.replace(base, sources=(Source("B.java", "class A {}"),)),
        msgspec.structs.replace(base, sources=(Source("A.java", "class A { }"),)),
        msgspec.structs.replace(base, main_class="A"),
        msgspec.structs.replace(base, inputs=(Input(args=("x",)),)),
        msgspec.structs.replace(base, inputs=(Input(stdin=b"x"),)),
        msgspec.structs.replace(base, inputs=(Input(), Input())),
        msgspec.structs.replace(base, limits=Limits(cpu_s=1.0)),
        msgspec.structs.replace(base, files=(DataFile("a.txt", b"x"),)),
        msgspec.structs.replace(base, files=(DataFile("a.txt", b"y"),)),
    ]
    keys = [cache_key(variant, "17") for variant in variants] + [cache_key(base, "21")]
    assert len(set(keys)) == len(keys)
    assert cache_key(program(), "17") == keys[0], "equal programs have equal keys"
    assert {len(key) for key in keys} == {32}


def test_c1_cache_key_ignores_the_bytes_of_uploads() -> None:
    """The first worker may lack an upload, and the next one have it: the response is the same."""
    named = msgspec.structs.replace(program(), uploads=(Upload("stdin", "a" * 64, size=1),))
    along = msgspec.structs.replace(named, contents=(b"x",))
    client_requests = make_connected_gateway()
    client_requests.on_request(RequestArrived(1, "job1", named), 0.0)
    # The job in flight may be on the worker that lacks the upload.
    assert frames(client_requests.on_request(RequestArrived(2, "job2", along), 0.0), Submit)
    client_requests.on_frame(4, Result(1, "job2", build_result()), 1.0)
    (found,) = list_responses(client_requests.on_request(RequestArrived(3, "job3", named), 2.0))
    assert found.cached


def test_c1_cache_evicts_the_least_recently_used_entry_at_its_byte_limit() -> None:
    cache = ResultCache(CacheSettings(bytes_max=4000))
    keys = [cache_key(program(str(number)), "17") for number in range(3)]
    cache.put(keys[0], build_result(stdout=b"x" * 1000), 0.0)
    cache.put(keys[1], build_result(stdout=b"x" * 1000), 1.0)
    assert cache.get(keys[0], 2.0) is not None
    cache.put(keys[2], build_result(stdout=b"x" * 1000), 3.0)
    cache.validate()
    assert [cache.get(key, 4.0) is not None for key in keys] == [True, False, True]
    assert cache.snapshot().evictions == 1


def test_c1_cache_skips_oversized_results_and_size_zero_disables_it() -> None:
    for size, kept in ((10_000, b"x" * 20_000), (0, b"")):
        cache = ResultCache(CacheSettings(bytes_max=size))
        cache.put(b"key", build_result(stdout=kept), 0.0)
        cache.validate()
        assert cache.get(b"key", 0.0) is None


def test_c1_cache_key_covers_the_workers_jdks() -> None:
    """A gateway has no JDK of its own; an upgraded worker may answer otherwise than before."""
    world = World(3, seed=4)
    for node in world.peers:
        world.feed(node, RunnerOfferChanged("17.0.1", "full"))
    assert world.run_until(world.settled, 20)
    world.run(3.0)

    def cached() -> bool:
        asked = world.ask("sleep 0", use_cache=True)
        assert world.run_until(world.answered(asked), 5)
        return world.answers[asked].cached

    assert [cached(), cached()] == [False, True]
    world.feed(
        next(node for node in world.peers if node != world.leader()), RunnerOfferChanged("21.0.2", "full")
    )
    world.run(3.0)
    assert [cached(), cached()] == [False, True]


# --- C2 ----------------------------------------------------------------------------------------------


@pytest.mark.parametrize("verdict", list(Verdict))
def test_c2_only_deterministic_results_are_cached(verdict: Verdict) -> None:
    client_requests = make_connected_gateway()
    run(client_requests, 1, "same", build_result(verdict))
    steps = client_requests.on_request(request(2, "job2", "same"), 2.0)
    kept = verdict in {Verdict.OK, Verdict.WRONG_ANSWER, Verdict.COMPILE_ERROR, Verdict.RUNTIME_ERROR}
    assert [response.cached for response in list_responses(steps)] == ([True] if kept else [])


def test_c2_compiler_crash_is_not_cached() -> None:
    """A crashed compiler is a compile error to the client, but the host may have caused it."""
    client_requests = make_connected_gateway()
    crashed = JobResult(Verdict.COMPILE_ERROR, "it gave up", Compilation(crashed=True))
    run(client_requests, 1, "same", crashed)
    assert list_responses(client_requests.on_request(request(2, "job2", "same"), 2.0)) == []


# --- C3 ----------------------------------------------------------------------------------------------


def test_c3_cache_hit_is_marked_and_has_its_age() -> None:
    client_requests = make_connected_gateway()
    run(client_requests, 1, "same")
    (response,) = list_responses(client_requests.on_request(request(2, "job2", "same"), 8.5))
    assert response.cached is True
    assert response.age_s == 7.5
    assert response.result == build_result()


@pytest.mark.parametrize("by", ["heartbeat", "welcome"])
def test_c3_new_epoch_empties_the_cache(by: str) -> None:
    client_requests = make_connected_gateway()
    run(client_requests, 1, "same")
    if by == "heartbeat":
        client_requests.on_epoch_changed(Epoch(2))
    else:
        client_requests.on_welcome(4, LEADER, Epoch(2), 2.0)
    assert list_responses(client_requests.on_request(request(2, "job2", "same"), 3.0)) == []


def test_c3_repeated_epoch_keeps_the_cache() -> None:
    client_requests = make_connected_gateway()
    run(client_requests, 1, "same")
    client_requests.on_disconnected(2.0)
    client_requests.on_epoch_changed(Epoch(1))
    assert [
        a.cached for a in list_responses(client_requests.on_request(request(2, "job2", "same"), 3.0))
    ] == [True]


def test_c3_no_cache_bypasses_the_cache_and_no_store_stores_nothing() -> None:
    client_requests = make_connected_gateway()
    run(client_requests, 1, "same", keep=False)
    run(client_requests, 2, "same")
    run(client_requests, 3, "same", use_cache=False)
    assert [
        a.cached for a in list_responses(client_requests.on_request(request(4, "job4", "same"), 4.0))
    ] == [True]


# --- C4 ----------------------------------------------------------------------------------------------


def test_c4_equal_requests_share_one_run_and_each_gets_a_response() -> None:
    client_requests = make_connected_gateway()
    steps = client_requests.on_request(request(1, "job1", "same"), 0.0)
    steps += client_requests.on_request(request(2, "job2", "same"), 0.1)
    assert [frame.job.id for frame in frames(steps, Submit)] == ["job1"]
    given = list_responses(client_requests.on_frame(4, Result(1, "job1", build_result()), 1.0))
    assert [(response.request, response.job) for response in given] == [(1, "job1"), (2, "job1")]
    assert client_requests.is_idle


def test_c4_requests_with_no_cache_or_other_limits_share_no_run() -> None:
    client_requests = make_connected_gateway()
    client_requests.on_request(request(1, "job1", "same"), 0.0)
    alone = request(2, "job2", "same", use_cache=False)
    assert frames(client_requests.on_request(alone, 0.0), Submit)
    third = request(3, "job3", "same")
    other = type(third)(3, "job3", msgspec.structs.replace(third.program, limits=Limits(cpu_s=1.0)))
    assert frames(client_requests.on_request(other, 0.0), Submit)


def test_c4_run_is_shared_only_within_a_tenant() -> None:
    """An equal job of another tenant neither waits in the flooder's queue nor shares its refusal (W4)."""
    client_requests = make_connected_gateway()
    client_requests.on_request(msgspec.structs.replace(request(1, "job1", "same"), tenant="flood"), 0.0)
    own = msgspec.structs.replace(request(2, "job2", "same"), tenant="good", share=5)
    (frame,) = frames(client_requests.on_request(own, 0.01), Submit)
    assert frame.job.id == "job2"
    assert frame.tenant == "good"
    assert frame.share == 5
    for number, tenant in ((3, "flood"), (4, "good")):
        event = msgspec.structs.replace(request(number, f"job{number}", "same"), tenant=tenant)
        assert frames(client_requests.on_request(event, 0.02), Submit) == [], "each tenant's runs once"
    refusal = Refusal(RefusalReason.QUEUE_TIMEOUT, "all 4 slots stayed busy")
    refused = list_responses(client_requests.on_frame(4, Refused(1, "job1", refusal), 10.0))
    assert [response.request for response in refused] == [1, 3]
    done = list_responses(client_requests.on_frame(4, Result(1, "job2", build_result()), 10.1))
    assert [response.request for response in done] == [2, 4]
    client_requests.validate()
    assert client_requests.is_idle


def test_c4_shared_job_continues_when_one_client_leaves() -> None:
    client_requests = make_connected_gateway()
    client_requests.on_request(request(1, "job1", "same"), 0.0)
    client_requests.on_request(request(2, "job2", "same"), 0.0)
    assert frames(client_requests.on_request_abandoned(1, 0.5), Withdraw) == []
    assert frames(client_requests.on_request_abandoned(2, 0.6), Withdraw) == [Withdraw(("job1",))]
    assert client_requests.is_idle


def test_c4_each_request_of_a_shared_job_has_its_own_deadline() -> None:
    client_requests = make_connected_gateway()
    client_requests.on_request(request(1, "job1", "same"), 0.0)
    client_requests.on_request(request(2, "job2", "same"), 20.0)
    assert [response.request for response in list_responses(client_requests.tick(60.0))] == [1]
    assert [
        response.request
        for response in list_responses(client_requests.on_frame(4, Result(1, "job1", build_result()), 61.0))
    ] == [2]


def test_c4_run_is_shared_only_while_half_of_its_deadline_is_left() -> None:
    client_requests = make_connected_gateway()
    client_requests.on_request(request(1, "job1", "same"), 0.0)
    assert not frames(client_requests.on_request(request(2, "job2", "same"), 30.0), Submit)
    (own,) = frames(client_requests.on_request(request(3, "job3", "same"), 30.1), Submit)
    assert own.job.id == "job3"
    assert own.remaining_s == pytest.approx(60.0), "the job does not end at the first client's deadline"
    assert not frames(client_requests.on_request(request(4, "job4", "same"), 31.0), Submit), (
        "shared with the newer run"
    )
    client_requests.validate()
    first = list_responses(client_requests.on_frame(4, Result(1, "job1", build_result()), 32.0))
    second = list_responses(client_requests.on_frame(4, Result(1, "job3", build_result()), 33.0))
    assert [[response.request for response in given] for given in (first, second)] == [[1, 2], [3, 4]]
    client_requests.validate()
    assert client_requests.is_idle


# --- chance and time ---------------------------------------------------------------------------------

DICE = msgspec.structs.replace(build_result(stdout=b"4"), compilation=Compilation(varies=True))


def test_c2_nondeterministic_result_is_cached_only_by_setting() -> None:
    for asked, kept in ((False, []), (True, [True])):
        settings = CacheSettings(nondeterministic=asked)
        client_requests = ClientRequests(WorkSettings(), GatewaySettings(), settings, GATEWAY)
        client_requests.on_welcome(4, LEADER, Epoch(1), 0.0)
        run(client_requests, 1, "dice", DICE)
        again = client_requests.on_request(request(2, "job2", "dice"), 2.0)
        assert [response.cached for response in list_responses(again)] == kept


@pytest.mark.parametrize(
    ("last", "cached", "coalesced"),
    [
        (Run(Verdict.OK, stdout=b"ada@example.org, ada@decade.org, 3@12"), True, True),
        (Run(Verdict.TIME_LIMIT), False, True),
        (Run(Verdict.RUNTIME_ERROR, message="java.lang.StackOverflowError"), False, False),
        (Run(Verdict.OK, stdout=b"[I@251a69d7\n"), False, False),
        (Run(Verdict.OK, stderr=b"[Node@70dea4e, null]"), False, False),
        (Run(Verdict.OK, value=b"Node@70dea4e"), False, False),
    ],
)
def test_c2_result_is_cached_only_if_all_its_runs_are_deterministic(
    last: Run, cached: bool, coalesced: bool
) -> None:
    result = JobResult(Verdict.WRONG_ANSWER, "", Compilation(), (Run(Verdict.WRONG_ANSWER), last))
    client_requests = make_connected_gateway()
    for number in (1, 2):
        client_requests.on_request(request(number, f"job{number}", "same"), 0.0)
    steps = client_requests.on_frame(4, Result(1, "job1", result), 1.0)
    assert [response.request for response in list_responses(steps)] == ([1, 2] if coalesced else [1])
    assert bool(list_responses(client_requests.on_request(request(3, "job3", "same"), 2.0))) is cached
    client_requests.validate()


def test_c4_nondeterministic_program_runs_for_each_request() -> None:
    client_requests = make_connected_gateway()
    client_requests.on_request(request(1, "job1", "dice", progress=True), 0.0)
    client_requests.on_request(request(2, "job2", "dice"), 1.0)
    client_requests.on_request(request(3, "job3", "dice", progress=True), 2.0)
    client_requests.on_request(request(4, "job2", "dice"), 3.0)  # the same idempotency key as the second
    steps = client_requests.on_frame(4, Result(1, "job1", DICE), 5.0)
    client_requests.validate()
    assert [response.request for response in list_responses(steps)] == [1]
    again = frames(steps, Submit)
    assert [frame.job.id for frame in again] == ["job2", "job3"]
    assert [frame.remaining_s for frame in again] == [56.0, 57.0], "each keeps its client's deadline"
    assert [frame.job.progress for frame in again] == [False, True]
    steps = client_requests.on_frame(4, Result(1, "job2", DICE), 6.0)
    assert [response.request for response in list_responses(steps)] == [2, 4]
    client_requests.validate()
    later = [client_requests.on_request(request(number, f"job{number}", "dice"), 7.0) for number in (5, 6)]
    assert [len(frames(each, Submit)) for each in later] == [1, 1], "known to vary, they wait for no other"


def test_c4_coalesced_request_sees_no_live_output_of_a_nondeterministic_run() -> None:
    client_requests = make_connected_gateway()
    for number in (1, 2):
        client_requests.on_request(request(number, f"job{number}", "dice", progress=True), 0.0)
    frame = Progressed(Epoch(1), 1, DispatchKey("job1", 1, 1), compilation=DICE.compilation)
    steps = client_requests.on_frame(4, frame, 1.0)
    client_requests.validate()
    assert [step.requests for step in steps if isinstance(step, StreamProgress)] == [(1,)]
    assert [submit.job.id for submit in frames(steps, Submit)] == ["job2"]


def test_c4_request_whose_first_client_left_gets_the_run() -> None:
    client_requests = make_connected_gateway()
    for number in (1, 2, 3):
        client_requests.on_request(request(number, f"job{number}", "dice"), 0.0)
    client_requests.on_request_abandoned(1, 1.0)
    steps = client_requests.on_frame(4, Result(1, "job1", DICE), 5.0)
    assert [response.request for response in list_responses(steps)] == [2]
    assert [frame.job.id for frame in frames(steps, Submit)] == ["job3"]
    client_requests.validate()


def test_c3_fresh_run_replaces_the_cached_result_and_is_not_shared() -> None:
    client_requests = make_connected_gateway()
    run(client_requests, 1, "same", build_result(stdout=b"first"))
    run(client_requests, 2, "same", build_result(stdout=b"second"), use_cache=False)
    run(client_requests, 3, "same", build_result(stdout=b"third"), use_cache=False, keep=False)
    (again,) = list_responses(client_requests.on_request(request(4, "job4", "same"), 4.0))
    assert again.result.runs[0].stdout == b"second"
    for number in (5, 6):
        fresh = client_requests.on_request(request(number, f"job{number}", "same", use_cache=False), 5.0)
        assert frames(fresh, Submit)
    client_requests.validate()


# --- C5 ----------------------------------------------------------------------------------------------


def build_tenant_request(number: int, tenant: str, *, stored: bool) -> RequestArrived:
    """The same program from a tenant; stored jobs all wait in one queue."""
    event = request(number, f"job{number}", "same")
    if stored:
        return msgspec.structs.replace(event, tenant="@jobs", owner=tenant)
    return msgspec.structs.replace(event, tenant=tenant)


@pytest.mark.parametrize("stored", [False, True])
@pytest.mark.parametrize("other", ["bob", ""])
def test_c5_tenant_gets_neither_the_run_nor_the_cached_result_of_another(stored, other) -> None:
    client_requests = make_connected_gateway()
    client_requests.on_request(build_tenant_request(1, "ann", stored=stored), 0.0)
    assert frames(client_requests.on_request(build_tenant_request(2, "eve", stored=stored), 0.0), Submit)
    assert len(list_responses(client_requests.on_frame(4, Result(1, "job1", build_result()), 1.0))) == 1
    (submit,) = frames(client_requests.on_request(build_tenant_request(3, other, stored=stored), 2.0), Submit)
    assert submit.job.tenant == (other or ANONYMOUS)
    (own,) = list_responses(
        client_requests.on_request(build_tenant_request(4, "ann", stored=not stored), 2.0)
    )
    assert own.cached
    client_requests.validate()


def test_c5_request_that_leaves_a_shared_run_keeps_its_owner() -> None:
    client_requests = make_connected_gateway()
    for number in (1, 2):
        client_requests.on_request(build_tenant_request(number, "ann", stored=True), 0.0)
    varying = JobResult(Verdict.OK, compilation=Compilation(varies=True))
    (submit,) = frames(client_requests.on_frame(4, Result(1, "job1", varying), 1.0), Submit)
    assert submit.tenant == "@jobs"
    assert submit.job.tenant == "ann"
