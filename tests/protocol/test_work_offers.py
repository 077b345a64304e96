"""Jobs that ask for a JDK or a library go only to workers that have it, and hold up no other (W15)."""

from __future__ import annotations

from msgspec.structs import replace

from cluster.config import CacheSettings, GatewaySettings, WorkSettings
from cluster.core.events import OWN_CHANNEL
from cluster.core.jobs.gateway.inventory import OFFER_RETENTION_S
from cluster.core.jobs.gateway.requests import ClientRequests
from cluster.core.jobs.leader.offer_announcer import OFFERS_S
from cluster.core.jobs.leader.scheduler import Scheduler
from cluster.core.jobs.worker.executor import Executor
from cluster.ids import NodeId, Role
from cluster.limits import OFFERS_MAX
from cluster.wire.features import FEATURES, list_needs
from cluster.wire.jobs import JobResult, Options, Refusal, RefusalReason
from cluster.wire.messages import (
    Assign,
    DispatchKey,
    Finished,
    Offers,
    Refused,
    Result,
    Returned,
    Slots,
    Submit,
)
from cluster.wire.runtimes import Library, Offer
from tests.support.core.work import (
    BOOT,
    EPOCH,
    GATEWAY,
    GATEWAY_CHANNEL,
    LEADER,
    build_result,
    durable_state,
    frames,
    hello,
    list_dispatches,
    list_responses,
    request,
    submit,
)

SETTINGS = WorkSettings()
JUNIT5 = Library("junit5", ("org.junit.jupiter",), "5")
J17 = Offer(("17.0.1",))
J25 = Offer(("25.0.1", "17.0.1"), (JUNIT5,))
IMPORTS = "import org.junit.jupiter.api.Test;"


def make_leader(**workers: Offer) -> Scheduler:
    """A leader with a gateway and workers `w1`, `w2` and so on, with one slot each."""
    scheduler = Scheduler(SETTINGS, LEADER, EPOCH, 0.0, awaited=frozenset())
    for name, offer in workers.items():
        node = int(name[1:])
        told = replace(hello(node), java=offer.java[0], offer=offer)
        scheduler.on_hello(10 * node, NodeId(node), Role.WORKER, told, 0.0)
    scheduler.on_hello(GATEWAY_CHANNEL, GATEWAY, Role.GATEWAY, hello(GATEWAY, Role.GATEWAY), 0.0)
    return scheduler


def make_leader_with_java_25(**workers: Offer) -> Scheduler:
    """A leader whose host alone has JDK 25, with a slot of its own."""
    scheduler = make_leader(**workers)
    itself = replace(hello(LEADER, Role.PEER), java=J25.java[0], offer=J25)
    scheduler.on_hello(OWN_CHANNEL, LEADER, Role.PEER, itself, 0.0)
    return scheduler


def test_w3_leader_runs_only_jobs_that_no_other_worker_can() -> None:
    scheduler = make_leader_with_java_25(w1=J17)
    assert list_dispatches(scheduler.on_frame(90, build_submit("usual", java=17), 0.0)) == [(10, "usual")]
    assert list_dispatches(scheduler.on_frame(90, build_submit("busy", java=17), 0.0)) == []
    assert list_dispatches(scheduler.on_frame(90, submit("plain"), 0.0)) == []
    assert list_dispatches(scheduler.on_frame(90, build_submit("new", java=25), 0.0)) == [
        (OWN_CHANNEL, "new")
    ]
    scheduler.validate()


def test_w3_leader_runs_nothing_more_once_another_worker_can() -> None:
    scheduler = make_leader_with_java_25(w1=J17)
    scheduler.on_frame(10, Slots(1, offer=J25), 0.0)
    assert list_dispatches(scheduler.on_frame(90, build_submit("first", java=25), 0.0)) == [(10, "first")]
    assert list_dispatches(scheduler.on_frame(90, build_submit("second", java=25), 0.0)) == []
    scheduler.on_channel_closed(10, "killed", 0.0)
    scheduler.validate()


def test_w4_full_queue_for_other_workers_does_not_delay_the_leaders_jobs() -> None:
    scheduler = make_leader_with_java_25(w1=J17)
    scheduler.on_frame(90, build_submit("slow", java=17), 0.0)
    scheduler.on_frame(90, build_submit("new", java=25), 0.0)
    for channel, name in ((10, "slow"), (OWN_CHANNEL, "new")):
        scheduler.on_frame(channel, Finished(DispatchKey(name, EPOCH, 1), build_result()), 5.0)
    for number in range(SETTINGS.queue_max // 2):
        scheduler.on_frame(90, build_submit(f"usual{number}", java=17), 5.0)
    assert list_dispatches(scheduler.on_frame(90, build_submit("next", java=25), 5.0)) == [
        (OWN_CHANNEL, "next")
    ]
    assert frames(scheduler.on_frame(90, build_submit("waits", java=25), 5.0), Refused) == []
    scheduler.validate()


def build_submit(name: str, **options: object) -> Submit:
    frame = submit(name)
    program = replace(frame.job.program, options=Options(**options))
    return replace(frame, job=replace(frame.job, program=program, needs=list_needs(program)))


def gateway(default_java: int = 0) -> ClientRequests:
    return ClientRequests(SETTINGS, GatewaySettings(), CacheSettings(), GATEWAY, default_java)


def make_connected_gateway(*offers: Offer, default_java: int = 0) -> ClientRequests:
    client_requests = gateway(default_java)
    client_requests.on_welcome(4, LEADER, EPOCH, 0.0, frozenset(FEATURES))
    client_requests.on_frame(4, Offers(EPOCH, offers), 0.0)
    return client_requests


def build_request(number: int, name: str, text: str = "", **options: object):
    event = request(number, name, text)
    return replace(event, program=replace(event.program, options=Options(**options)))


# --- leader --------------------------------------------------------------------------------------------


def test_w15_job_goes_to_a_worker_that_meets_all_its_needs() -> None:
    scheduler = make_leader(w1=J17, w2=J25, w3=J17)
    assert list_dispatches(scheduler.on_frame(90, build_submit("a", java=25), 0.0)) == [(20, "a")]
    assert list_dispatches(scheduler.on_frame(90, build_submit("b", libraries=("junit5",)), 0.0)) == []
    assert list_dispatches(scheduler.on_frame(90, build_submit("c", java=17), 0.0)) == [(30, "c")]
    assert list_dispatches(scheduler.on_frame(90, submit("d"), 0.0)) == [(10, "d")]
    assert list_dispatches(
        scheduler.on_frame(20, Finished(DispatchKey("a", EPOCH, 1), build_result()), 1.0)
    ) == [(20, "b")]
    scheduler.validate()


def test_w15_leader_applies_a_changed_offer_at_once() -> None:
    scheduler = make_leader(w1=J17)
    assert list_dispatches(scheduler.on_frame(90, build_submit("a", java=25), 0.0)) == []
    assert list_dispatches(scheduler.on_frame(10, Slots(1, offer=J25), 0.0)) == [(10, "a")]
    scheduler.on_frame(10, Finished(DispatchKey("a", EPOCH, 1), build_result()), 0.0)
    scheduler.on_frame(10, Slots(1, offer=J17), 0.0)
    assert list_dispatches(scheduler.on_frame(90, build_submit("b", java=25), 0.0)) == []
    scheduler.validate()


def test_w15_long_queue_for_one_worker_refuses_nothing_that_others_can_run() -> None:
    """Jobs for JDK 25 take a minute, and half of all places are full of them; others take a moment."""
    scheduler = make_leader(w1=J17, w2=J25)
    scheduler.on_frame(90, build_submit("long", java=25), 0.0)
    scheduler.on_frame(90, submit("short"), 0.0)
    scheduler.on_frame(10, Finished(DispatchKey("short", EPOCH, 1), build_result()), 0.1)
    for number in range(SETTINGS.queue_max):
        assert frames(scheduler.on_frame(90, build_submit(f"{number}", java=25), 0.1), Refused) == []
    (refused,) = frames(scheduler.on_frame(90, build_submit("more", java=25), 0.1), Refused)
    assert refused.refusal.reason is RefusalReason.OVERLOADED
    assert list_dispatches(scheduler.on_frame(90, submit("now"), 0.1)) == [(10, "now")]
    assert frames(scheduler.on_frame(90, submit("soon"), 0.1), Refused) == []
    done = scheduler.on_frame(10, Finished(DispatchKey("now", EPOCH, 1), build_result()), 0.2)
    assert list_dispatches(done) == [(10, "soon")]
    scheduler.validate()


def test_w15_long_queue_for_most_workers_refuses_nothing_that_only_one_can_run() -> None:
    scheduler = make_leader(w1=J17, w2=J17, w3=Offer(("25.0.1",)))
    for name in ("a", "b", "c"):
        scheduler.on_frame(90, build_submit(name, java=25 if name == "c" else 17), 0.0)
    scheduler.on_frame(10, Finished(DispatchKey("a", EPOCH, 1), build_result()), 60.0)
    scheduler.on_frame(30, Finished(DispatchKey("c", EPOCH, 1), build_result()), 0.1)
    scheduler.on_frame(90, build_submit("d", java=17), 60.0)
    scheduler.on_frame(90, build_submit("e", java=17), 60.0)
    (refused,) = frames(scheduler.on_frame(90, build_submit("f", java=17), 60.0), Refused)
    assert refused.refusal.reason is RefusalReason.OVERLOADED
    assert list_dispatches(scheduler.on_frame(90, build_submit("g", java=25), 60.0)) == [(30, "g")]
    assert frames(scheduler.on_frame(90, build_submit("h", java=25), 60.0), Refused) == []
    scheduler.validate()


def test_w15_job_whose_only_worker_stays_away_is_refused_with_its_unmet_needs() -> None:
    scheduler = make_leader(w1=J17)
    scheduler.on_frame(90, build_submit("a", java=25, libraries=("junit5",)), 0.0)
    (refused,) = frames(scheduler.tick(SETTINGS.queue_timeout_s), Refused)
    assert refused.refusal.reason is RefusalReason.NO_WORKER
    assert refused.refusal.message == (
        "no running worker has Java 25 and the library junit5: try again later"
    )


def test_w15_leader_announces_the_distinct_offers_and_each_change() -> None:
    scheduler = make_leader(w1=J17, w2=J25, w3=J17)
    again = scheduler.on_hello(GATEWAY_CHANNEL, GATEWAY, Role.GATEWAY, hello(GATEWAY, Role.GATEWAY), 0.0)
    assert frames(again, Offers, GATEWAY_CHANNEL) == [Offers(EPOCH, (J17, J25))]
    assert len(frames(scheduler.tick(OFFERS_S), Offers)) == 1
    assert frames(scheduler.on_channel_closed(10, "gone", 1.0), Offers) == []
    assert frames(scheduler.tick(2.0), Offers) == [], "another worker has the same"
    scheduler.on_channel_closed(20, "gone", 3.0)
    scheduler.on_frame(30, Slots(1, offer=J25), 3.01)
    assert frames(scheduler.tick(3.0 + OFFERS_S), Offers, GATEWAY_CHANNEL) == [Offers(EPOCH, (J25,))]
    scheduler.validate()


def test_w15_offers_are_not_announced_before_the_workers_have_reported() -> None:
    scheduler = Scheduler(SETTINGS, LEADER, EPOCH, 0.0, awaited=frozenset({NodeId(1), NodeId(2)}))
    scheduler.on_hello(GATEWAY_CHANNEL, GATEWAY, Role.GATEWAY, hello(GATEWAY, Role.GATEWAY), 0.0)
    scheduler.on_hello(10, NodeId(1), Role.WORKER, replace(hello(1), offer=J17), 0.0)
    assert frames(scheduler.tick(0.5), Offers) == []
    scheduler.on_hello(20, NodeId(2), Role.WORKER, replace(hello(2), offer=J25), 0.6)
    assert frames(scheduler.tick(0.7 + OFFERS_S), Offers) == [Offers(EPOCH, (J17, J25))]


def test_w15_starting_worker_causes_no_announcement_of_empty_offers() -> None:
    scheduler = make_leader()
    scheduler.on_hello(10, NodeId(1), Role.WORKER, replace(hello(1, slots=0), java="", offer=Offer()), 0.0)
    assert frames(scheduler.tick(1.0), Offers) == []
    scheduler.on_frame(10, Slots(0, offer=J17), 2.0)
    assert frames(scheduler.tick(2.0 + OFFERS_S), Offers) == [Offers(EPOCH, (J17,))]


def test_w15_too_many_offers_are_announced_as_unknown() -> None:
    scheduler = make_leader(**{f"w{n}": Offer((f"17.0.{n}",)) for n in range(10, 11 + OFFERS_MAX)})
    assert frames(scheduler.tick(OFFERS_S), Offers) == [Offers(EPOCH)]


# --- worker --------------------------------------------------------------------------------------------


def make_executor() -> Executor:
    executor = Executor(SETTINGS, NodeId(1), durable_state(1, LEADER))
    executor.on_capacity_changed(2, 0.0)
    executor.prepare_hello()
    executor.on_welcome(1, EPOCH, 0.0)
    return executor


def test_w15_worker_reports_its_offer_and_each_change() -> None:
    executor = make_executor()
    assert frames(executor.on_offer_changed(J17), Slots) == [Slots(2, offer=J17)]
    assert frames(executor.on_offer_changed(J17), Slots) == []
    assert frames(executor.on_offer_changed(J25), Slots) == [Slots(2, offer=J25)]
    executor.on_disconnected(1.0)
    executor.prepare_hello()
    executor.on_offer_changed(J17)
    assert frames(executor.on_welcome(2, EPOCH, 1.0), Slots) == [Slots(2, offer=J17)]


def test_w15_worker_hands_back_a_job_whose_needs_it_no_longer_meets() -> None:
    """The leader sent the job before it heard that the JDK is gone."""
    executor = make_executor()
    executor.on_offer_changed(J17)
    late = Assign(EPOCH, 1, build_submit("a", java=25).job, 60.0)
    assert frames(executor.on_frame(1, LEADER, BOOT, late, 0.0), Returned) == [
        Returned(DispatchKey("a", EPOCH, 1))
    ]
    executor.validate()


# --- gateway -------------------------------------------------------------------------------------------


def test_w15_gateway_fills_in_a_programs_jdk_and_libraries() -> None:
    client_requests = make_connected_gateway(J17, J25, default_java=17)
    (sent,) = frames(client_requests.on_request(build_request(1, "a", IMPORTS), 0.0), Submit)
    assert sent.job.program.options == Options(java=17, libraries=("junit5",))
    assert {"java:17", "library:junit5"} <= set(sent.job.needs)
    client_requests.validate()


def test_w15_program_that_no_worker_can_run_is_refused_by_request_and_by_scan() -> None:
    client_requests = make_connected_gateway(J17, J25)
    event = build_request(1, "a", java=99)
    (response,) = list_responses(client_requests.on_request(event, 0.0))
    assert isinstance(response.result, Refusal)
    assert response.result.reason is RefusalReason.UNSUPPORTED
    assert client_requests.scan(event.program).resolved == response.result
    assert not isinstance(client_requests.scan(build_request(1, "a", java=25).program).resolved, Refusal)
    assert client_requests.snapshot().offers == (J17, J25)
    client_requests.validate()


def test_w15_offer_expires_a_minute_after_its_last_report() -> None:
    client_requests = make_connected_gateway(J17, J25)
    client_requests.on_frame(4, Offers(EPOCH, (J17,)), 10.0)
    wanted = build_request(1, "a", java=25).program
    client_requests.tick(9.0 + OFFER_RETENTION_S)
    assert not isinstance(client_requests.scan(wanted).resolved, Refusal)
    client_requests.tick(10.0 + OFFER_RETENTION_S)
    assert isinstance(client_requests.scan(wanted).resolved, Refusal)
    client_requests.validate()


def test_w15_program_that_may_need_a_library_awaits_the_offers() -> None:
    """Without them it would be sent without the library, and not compile."""
    client_requests = gateway()
    client_requests.on_request(build_request(1, "early", IMPORTS), 0.0)
    assert frames(client_requests.on_welcome(4, LEADER, EPOCH, 0.1, frozenset(FEATURES)), Submit) == []
    assert len(frames(client_requests.on_request(build_request(2, "plain"), 0.2), Submit)) == 1
    assert frames(client_requests.on_request(build_request(3, "like", IMPORTS), 0.2), Submit) == []
    client_requests.validate()
    (sent,) = frames(client_requests.on_frame(4, Offers(EPOCH, (J25,)), 0.3), Submit)
    assert sent.job.id == "early"
    assert sent.job.program.options.libraries == ("junit5",)
    assert frames(client_requests.on_request(build_request(4, "later", IMPORTS), 0.4), Submit) == [], (
        "shared (C4)"
    )
    client_requests.validate()
    done = client_requests.on_frame(4, Result(EPOCH, "early", build_result()), 0.5)
    assert [response.request for response in list_responses(done)] == [1, 3, 4]


def test_w15_program_that_awaits_the_offers_is_refused_by_them_or_by_timeout() -> None:
    client_requests = gateway()
    client_requests.on_welcome(4, LEADER, EPOCH, 0.0, frozenset(FEATURES))
    client_requests.on_request(build_request(1, "late", IMPORTS, java=99), 0.0)
    client_requests.on_request(build_request(2, "last", IMPORTS), 0.0)
    (response,) = list_responses(client_requests.on_frame(4, Offers(EPOCH, (J17,)), 0.1))
    assert response.request == 1
    assert response.result.reason is RefusalReason.UNSUPPORTED
    other = gateway()
    other.on_welcome(4, LEADER, EPOCH, 0.0, frozenset(FEATURES))
    other.on_request(build_request(1, "a", IMPORTS), 0.0)
    (response,) = list_responses(other.tick(SETTINGS.queue_timeout_s))
    assert response.result.reason is RefusalReason.NO_WORKER
    other.validate()


def test_w15_repeated_request_matches_its_job_after_the_program_was_completed() -> None:
    client_requests = make_connected_gateway(J17)
    client_requests.on_request(build_request(1, "key", IMPORTS), 0.0)
    client_requests.on_frame(4, Offers(EPOCH, (J17, J25)), 1.0)
    assert list_responses(client_requests.on_request(build_request(2, "key", IMPORTS), 2.0)) == []
    (refused,) = list_responses(client_requests.on_request(build_request(3, "key", "class Other {}"), 2.0))
    assert isinstance(refused.result, JobResult)
    client_requests.validate()


def test_c1_cache_key_covers_the_versions_of_libraries() -> None:
    client_requests = make_connected_gateway(J25)
    event = build_request(1, "a", IMPORTS)
    client_requests.on_request(event, 0.0)
    client_requests.on_frame(4, Result(EPOCH, "a", build_result()), 0.1)
    (hit,) = list_responses(client_requests.on_request(replace(event, request=2, job_id="b"), 0.2))
    assert hit.cached
    newer = replace(J25, libraries=(replace(JUNIT5, digest="6"),))
    client_requests.on_frame(4, Offers(EPOCH, (newer,)), 1.0)
    assert list_responses(client_requests.on_request(replace(event, request=3, job_id="c"), 1.1)) == []
