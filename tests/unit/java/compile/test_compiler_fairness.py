"""One tenant's slow compilations delay other tenants and probes only for a bounded time."""

import random

import pytest

from cluster.core.jobs.leader.probes import PROBE_S, PROBE_TENANT
from cluster.java.compile.compiler import PROBE_WAIT_S, SHORT_WARMUP_ROUNDS
from cluster.java.compile.compiler_process import GROWN, LOOK_AFTER_S, SLOW_S, NoResponse
from cluster.java.compile.headroom import SPARE_AFTER_S
from cluster.java.compile.pool_width import GrowthBudget
from cluster.java.compile.warmup_sources import PROGRAMS
from cluster.java.vm.process import ProcessUsage
from cluster.java.vm.protocol import CompilerResponse
from cluster.limits import MIB
from cluster.wire.jobs import DEFAULT_OPTIONS
from tests.support.engine.compiler_scene import NODE_LIMIT_S, SOURCE, Scene, spared

STEP_S = 0.125


def submit(scene, tenant, limit_s=NODE_LIMIT_S, remaining_s=600.0):
    """Request a compilation; `scene.results` gets its tenant with `answer` or the reason."""
    work = scene.compiler.compile(SOURCE, DEFAULT_OPTIONS, limit_s, remaining_s, tenant)
    return work.addCallback(
        lambda result: scene.results.append(
            (tenant, "answer" if isinstance(result, CompilerResponse) else result)
        )
    )


def compute(scene, seconds, cpu_share=1.0):
    """Let time pass while each process gets this share of a CPU."""
    for _ in range(round(seconds / STEP_S)):
        for process in scene.processes:
            process.fake.used = ProcessUsage(process.fake.used.cpu_s + cpu_share * STEP_S)
        scene.clock.advance(STEP_S)


def count_kills(scene):
    return [process.fake.kills for process in scene.processes]


def occupy_both(first, second, cpu_share=1.0):
    """Return a scene whose two processes have slow compilations of these tenants."""
    scene = spared()
    submit(scene, first)
    submit(scene, second)
    compute(scene, 2 * SLOW_S, cpu_share)
    return scene


def test_tenants_take_turns_and_a_newcomer_precedes_the_tenant_that_is_being_served():
    scene = spared()
    for tenant in ("ann", "ann", "ann", "bob", "bob", "eve"):
        submit(scene, tenant)
    for _ in range(6):
        scene.processes[0].answer()
    assert [tenant for tenant, _ in scene.results] == ["ann", "bob", "eve", "ann", "bob", "ann"]


def test_a_lowered_limit_ends_the_request_and_keeps_the_compiler():
    scene = spared()
    submit(scene, "ann", limit_s=0.125)
    compute(scene, 0.125)
    assert scene.results == [("ann", NoResponse.TIME_LIMIT)]
    compute(scene, 1.0)
    scene.processes[0].answer()
    compute(scene, 2 * NODE_LIMIT_S)
    assert scene.results == [("ann", NoResponse.TIME_LIMIT)]
    assert count_kills(scene) == [0, 0]


def test_the_spare_serves_at_once_beside_an_expired_compilation_which_ends_at_the_nodes_limit():
    scene = spared()
    submit(scene, "ann", limit_s=0.125)
    submit(scene, "bob")
    compute(scene, 0.125)
    scene.processes[1].answer()
    assert scene.results == [("ann", NoResponse.TIME_LIMIT), ("bob", "answer")]
    compute(scene, NODE_LIMIT_S - 2 * STEP_S)
    assert count_kills(scene) == [0, 0]
    compute(scene, STEP_S)
    assert count_kills(scene) == [1, 0]
    scene.processes[0].fake.end(signal=9)
    assert scene.compiler.snapshot().timeouts == 1


def test_a_raised_limit_outlasts_the_nodes_limit():
    scene = spared()
    submit(scene, "ann", limit_s=2 * NODE_LIMIT_S)
    compute(scene, 2 * NODE_LIMIT_S - STEP_S)
    scene.processes[0].answer()
    assert scene.results == [("ann", "answer")]


@pytest.mark.parametrize(("limits", "kills"), [((0.125, 60.0), [1, 0]), ((60.0, 0.125), [0, 1])])
def test_an_expired_compilation_gives_way_to_any_client_if_both_compilers_are_occupied(limits, kills):
    scene = spared()
    for limit_s in limits:
        submit(scene, "ann", limit_s)
    compute(scene, 2 * SLOW_S)
    assert count_kills(scene) == [0, 0]
    submit(scene, "ann")
    assert count_kills(scene) == kills


def test_a_tenant_with_both_compilers_gives_up_the_later_and_gets_its_result_afterwards():
    scene = occupy_both("ann", "ann")
    submit(scene, "bob")
    assert count_kills(scene) == [0, 1]
    scene.processes[1].fake.end(signal=9)
    scene.processes[2].warm()
    scene.processes[2].answer()
    assert scene.results == [("bob", "answer")]
    assert scene.compiler.snapshot().queued == 1, "the new compiler stays free for other tenants"
    scene.processes[0].answer()
    scene.processes[0].fake.end(1)
    scene.processes[2].answer()
    assert scene.results[1:] == [("ann", "answer")] * 2, "the preemption did not count as a crash"
    assert scene.capacity == [True]


def test_an_answer_that_crosses_a_preemption_is_ignored():
    scene = occupy_both("ann", "ann")
    submit(scene, "bob")
    scene.processes[1].answer()
    assert scene.results == []
    assert scene.compiler.snapshot().queued == 2


@pytest.mark.parametrize(
    ("second", "waiting", "cpu_share"),
    [("ann", "ann", 1.0), ("ann", PROBE_TENANT, 1.0), ("eve", "bob", 1.0), ("ann", "bob", 0.1)],
    ids=["one tenant", "a probe", "one compiler each", "an overloaded host"],
)
def test_no_compilation_is_preempted_without_a_tenant_that_takes_more_than_its_share(
    second, waiting, cpu_share
):
    scene = occupy_both("ann", second, cpu_share)
    submit(scene, waiting)
    compute(scene, 2 * SLOW_S, cpu_share)
    assert count_kills(scene) == [0, 0]


def test_a_compiler_that_grew_in_a_slow_compilation_does_not_stay_as_the_spare():
    scene = Scene()
    first = scene.processes[0]
    first.fake.used = ProcessUsage(resident=80 * MIB)
    first.warm()
    scene.start_spare()
    scene.processes[1].warm()
    submit(scene, "ann")
    submit(scene, "bob")
    scene.clock.advance(SLOW_S)
    first.fake.used = ProcessUsage(resident=int((GROWN + 1) * 80 * MIB))
    first.answer()
    scene.clock.advance(LOOK_AFTER_S)
    assert count_kills(scene) == [1, 0]
    first.fake.end(signal=9)
    scene.processes[2].warm()
    assert scene.compiler.snapshot().spare


@pytest.mark.parametrize("is_awaited", [True, False])
def test_only_a_compiler_for_which_a_program_waits_has_a_short_warm_up(is_awaited):
    rounds = SHORT_WARMUP_ROUNDS + 1
    scene = Scene(warmup_rounds=rounds)
    for _ in range(rounds * len(PROGRAMS)):
        scene.processes[0].answer()
    if is_awaited:
        submit(scene, "ann")
    scene.processes[0].fake.end(signal=9)
    for _ in range(SHORT_WARMUP_ROUNDS * len(PROGRAMS)):
        scene.processes[1].answer()
    assert scene.compiler.snapshot().ready is is_awaited


def test_a_probe_precedes_all_tenants():
    scene = spared()
    for tenant in ("ann", "bob", PROBE_TENANT):
        submit(scene, tenant)
    for _ in range(3):
        scene.processes[0].answer()
    assert [tenant for tenant, _ in scene.results] == ["ann", PROBE_TENANT, "bob"]


@pytest.mark.parametrize(
    ("cpu_share", "reason"),
    [(1.0, NoResponse.BUSY), (0.1, NoResponse.BUSY), (0.02, NoResponse.EXPIRED), (0, NoResponse.EXPIRED)],
)
def test_a_probe_expires_in_the_queue_only_behind_compilers_that_get_no_cpu(cpu_share, reason):
    scene = occupy_both("ann", "bob", cpu_share)
    submit(scene, PROBE_TENANT, remaining_s=PROBE_S)
    compute(scene, PROBE_WAIT_S if reason == NoResponse.BUSY else PROBE_S, cpu_share)
    assert scene.results == [(PROBE_TENANT, reason)]
    assert scene.compiler.snapshot().queued == 0


START_S = 1.5
"""Seconds in which a process of the model below starts and warms up."""


@pytest.mark.exhaustive
@pytest.mark.parametrize("slots", [2, 8])
@pytest.mark.parametrize("seed", range(10))
def test_another_tenant_waits_for_two_seconds_and_one_start_whatever_a_tenant_sends(seed, slots):
    """The slow tenant keeps eight jobs on the worker, with any limits, and cancels some."""
    generator = random.Random(seed)
    scene = spared(GrowthBudget(slots, free_bytes=99))
    scene.clock.advance(SPARE_AFTER_S)
    slow_jobs = []
    started = {}
    other = None
    waits = []
    for _ in range(1600):
        now = scene.clock.seconds()
        slow_jobs = [job for job in slow_jobs if not job.called]
        if len(slow_jobs) < 8:
            slow_jobs.append(submit(scene, "slow", generator.choice((0.125, 1.0, 3.0, 10.0, 60.0))))
        elif generator.random() < 0.02:
            generator.choice(slow_jobs).addErrback(lambda _failure: None).cancel()
        if other is None and generator.random() < 0.1:
            other = submit(scene, "other")
            asked = now
        alive = scene.list_alive()
        assert len(alive) <= slots // 2 + 1
        for process, instance in alive:
            if process.fake.kills:
                process.fake.end(signal=9)
            elif not instance.ready and now - started.setdefault(process, now) >= START_S:
                process.warm()
            elif instance.ticket is not None and instance.ticket.tenant == "other":
                process.answer()
                waits.append(now - asked)
                other = None
        compute(scene, STEP_S)
    assert len(waits) > 20
    assert max(waits) <= SLOW_S + START_S + 4 * STEP_S
