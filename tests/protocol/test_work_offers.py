"""Jobs that ask for a JDK or a library go only to workers that have it, and hold up no other (W15)."""

from __future__ import annotations

from msgspec.structs import replace

from cluster.config import CacheSettings, GatewaySettings, WorkSettings
from cluster.core.effects import CloseChannel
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
from tests.support.work import (
    BOOT,
    EPOCH,
    GATEWAY,
    GATEWAY_CHANNEL,
    LEADER,
    answers,
    assigned,
    durable_state,
    frames,
    hello,
    outcome,
    request,
    submit,
)

SETTINGS = WorkSettings()
JUNIT5 = Library("junit5", ("org.junit.jupiter",), "5")
J17, J25 = Offer(("17.0.1",)), Offer(("25.0.1", "17.0.1"), (JUNIT5,))
IMPORTS = "import org.junit.jupiter.api.Test;"


def leading(**workers: Offer) -> Scheduler:
    """A leader with a gateway and workers `w1`, `w2` and so on, with one slot each."""
    scheduler = Scheduler(SETTINGS, LEADER, EPOCH, 0.0, awaited=frozenset())
    for name, offer in workers.items():
        node = int(name[1:])
        told = replace(hello(node), features=FEATURES, java=offer.java[0], offer=offer)
        scheduler.on_hello(10 * node, NodeId(node), Role.WORKER, told, 0.0)
    scheduler.on_hello(GATEWAY_CHANNEL, GATEWAY, Role.GATEWAY, gateway_hello(), 0.0)
    return scheduler


def leading_with_java_25(**workers: Offer) -> Scheduler:
    """A leader whose host alone has JDK 25, with a slot of its own."""
    scheduler = leading(**workers)
    itself = replace(hello(LEADER, Role.PEER), features=FEATURES, java=J25.java[0], offer=J25)
    scheduler.on_hello(OWN_CHANNEL, LEADER, Role.PEER, itself, 0.0)
    return scheduler


def test_w3_a_leader_runs_only_what_no_other_worker_can() -> None:
    scheduler = leading_with_java_25(w1=J17)
    assert assigned(scheduler.on_frame(90, needing("usual", java=17), 0.0)) == [(10, "usual")]
    assert assigned(scheduler.on_frame(90, needing("busy", java=17), 0.0)) == []
    assert assigned(scheduler.on_frame(90, submit("plain"), 0.0)) == []
    assert assigned(scheduler.on_frame(90, needing("new", java=25), 0.0)) == [(OWN_CHANNEL, "new")]
    scheduler.validate()


def test_w3_a_leader_runs_nothing_more_once_another_worker_can() -> None:
    scheduler = leading_with_java_25(w1=J17)
    scheduler.on_frame(10, Slots(1, offer=J25), 0.0)
    assert assigned(scheduler.on_frame(90, needing("first", java=25), 0.0)) == [(10, "first")]
    assert assigned(scheduler.on_frame(90, needing("second", java=25), 0.0)) == []
    scheduler.on_channel_closed(10, "killed", 0.0)
    scheduler.validate()


def test_w4_a_full_queue_for_others_is_not_ahead_of_what_the_leader_runs() -> None:
    scheduler = leading_with_java_25(w1=J17)
    scheduler.on_frame(90, needing("slow", java=17), 0.0)
    scheduler.on_frame(90, needing("new", java=25), 0.0)
    for channel, name in ((10, "slow"), (OWN_CHANNEL, "new")):
        scheduler.on_frame(channel, Finished(DispatchKey(name, EPOCH, 1), outcome()), 5.0)
    for number in range(SETTINGS.queue_max // 2):
        scheduler.on_frame(90, needing(f"usual{number}", java=17), 5.0)
    assert assigned(scheduler.on_frame(90, needing("next", java=25), 5.0)) == [(OWN_CHANNEL, "next")]
    assert frames(scheduler.on_frame(90, needing("waits", java=25), 5.0), Refused) == []
    scheduler.validate()


def gateway_hello(features: tuple[str, ...] = FEATURES):
    return replace(hello(GATEWAY, Role.GATEWAY), features=features)


def needing(name: str, **options: object) -> Submit:
    frame = submit(name)
    program = replace(frame.job.program, options=Options(**options))
    return replace(frame, job=replace(frame.job, program=program, needs=list_needs(program)))


def gateway(default_java: int = 0) -> ClientRequests:
    return ClientRequests(SETTINGS, GatewaySettings(), CacheSettings(), GATEWAY, default_java)


def connected(*offers: Offer, default_java: int = 0) -> ClientRequests:
    client_requests = gateway(default_java)
    client_requests.on_welcome(4, LEADER, EPOCH, 0.0, frozenset(FEATURES))
    client_requests.on_frame(4, Offers(EPOCH, offers), 0.0)
    return client_requests


def asking(number: int, name: str, text: str = "", **options: object):
    event = request(number, name, text)
    return replace(event, program=replace(event.program, options=Options(**options)))


# --- leader --------------------------------------------------------------------------------------------


def test_w15_a_job_goes_to_a_worker_that_has_all_it_asks_for() -> None:
    scheduler = leading(w1=J17, w2=J25, w3=J17)
    assert assigned(scheduler.on_frame(90, needing("a", java=25), 0.0)) == [(20, "a")]
    assert assigned(scheduler.on_frame(90, needing("b", libraries=("junit5",)), 0.0)) == []
    assert assigned(scheduler.on_frame(90, needing("c", java=17), 0.0)) == [(30, "c")]
    assert assigned(scheduler.on_frame(90, submit("d"), 0.0)) == [(10, "d")]
    assert assigned(scheduler.on_frame(20, Finished(DispatchKey("a", EPOCH, 1), outcome()), 1.0)) == [
        (20, "b")
    ]
    scheduler.validate()


def test_w15_the_leader_learns_at_once_what_a_worker_has_or_lacks_from_now_on() -> None:
    scheduler = leading(w1=J17)
    assert assigned(scheduler.on_frame(90, needing("a", java=25), 0.0)) == []
    assert assigned(scheduler.on_frame(10, Slots(1, offer=J25), 0.0)) == [(10, "a")]
    scheduler.on_frame(10, Finished(DispatchKey("a", EPOCH, 1), outcome()), 0.0)
    scheduler.on_frame(10, Slots(1, offer=J17), 0.0)
    assert assigned(scheduler.on_frame(90, needing("b", java=25), 0.0)) == []
    scheduler.validate()


def test_w15_a_long_queue_for_one_worker_refuses_nothing_that_others_can_run() -> None:
    """Jobs for JDK 25 take a minute, and half of all places are full of them; others take a moment."""
    scheduler = leading(w1=J17, w2=J25)
    scheduler.on_frame(90, needing("long", java=25), 0.0)
    scheduler.on_frame(90, submit("short"), 0.0)
    scheduler.on_frame(10, Finished(DispatchKey("short", EPOCH, 1), outcome()), 0.1)
    for number in range(SETTINGS.queue_max):
        assert frames(scheduler.on_frame(90, needing(f"{number}", java=25), 0.1), Refused) == []
    (refused,) = frames(scheduler.on_frame(90, needing("more", java=25), 0.1), Refused)
    assert refused.refusal.reason is RefusalReason.OVERLOADED
    assert assigned(scheduler.on_frame(90, submit("now"), 0.1)) == [(10, "now")]
    assert frames(scheduler.on_frame(90, submit("soon"), 0.1), Refused) == []
    done = scheduler.on_frame(10, Finished(DispatchKey("now", EPOCH, 1), outcome()), 0.2)
    assert assigned(done) == [(10, "soon")]
    scheduler.validate()


def test_w15_a_long_queue_for_most_workers_refuses_nothing_that_only_one_can_run() -> None:
    scheduler = leading(w1=J17, w2=J17, w3=Offer(("25.0.1",)))
    for name in ("a", "b", "c"):
        scheduler.on_frame(90, needing(name, java=25 if name == "c" else 17), 0.0)
    scheduler.on_frame(10, Finished(DispatchKey("a", EPOCH, 1), outcome()), 60.0)
    scheduler.on_frame(30, Finished(DispatchKey("c", EPOCH, 1), outcome()), 0.1)
    scheduler.on_frame(90, needing("d", java=17), 60.0)
    scheduler.on_frame(90, needing("e", java=17), 60.0)
    (refused,) = frames(scheduler.on_frame(90, needing("f", java=17), 60.0), Refused)
    assert refused.refusal.reason is RefusalReason.OVERLOADED
    assert assigned(scheduler.on_frame(90, needing("g", java=25), 60.0)) == [(30, "g")]
    assert frames(scheduler.on_frame(90, needing("h", java=25), 60.0), Refused) == []
    scheduler.validate()


def test_w15_a_job_whose_worker_does_not_come_back_is_refused_with_what_it_lacks() -> None:
    scheduler = leading(w1=J17)
    scheduler.on_frame(90, needing("a", java=25, libraries=("junit5",)), 0.0)
    (refused,) = frames(scheduler.tick(SETTINGS.queue_timeout_s), Refused)
    assert refused.refusal.reason is RefusalReason.NO_WORKER
    assert refused.refusal.message == (
        "no running worker has Java 25 and the library junit5: try again later"
    )


def test_w15_gateways_are_told_the_distinct_offers_and_each_change() -> None:
    scheduler = leading(w1=J17, w2=J25, w3=J17)
    again = scheduler.on_hello(GATEWAY_CHANNEL, GATEWAY, Role.GATEWAY, gateway_hello(), 0.0)
    assert frames(again, Offers, GATEWAY_CHANNEL) == [Offers(EPOCH, (J17, J25))]
    assert len(frames(scheduler.tick(OFFERS_S), Offers)) == 1
    assert frames(scheduler.on_channel_closed(10, "gone", 1.0), Offers) == []
    assert frames(scheduler.tick(2.0), Offers) == [], "another worker has the same"
    scheduler.on_channel_closed(20, "gone", 3.0)
    scheduler.on_frame(30, Slots(1, offer=J25), 3.01)
    assert frames(scheduler.tick(3.0 + OFFERS_S), Offers, GATEWAY_CHANNEL) == [Offers(EPOCH, (J25,))]
    scheduler.validate()


def test_w15_nothing_is_told_until_the_workers_have_reported() -> None:
    scheduler = Scheduler(SETTINGS, LEADER, EPOCH, 0.0, awaited=frozenset({NodeId(1), NodeId(2)}))
    scheduler.on_hello(GATEWAY_CHANNEL, GATEWAY, Role.GATEWAY, gateway_hello(), 0.0)
    scheduler.on_hello(10, NodeId(1), Role.WORKER, replace(hello(1), offer=J17), 0.0)
    assert frames(scheduler.tick(0.5), Offers) == []
    scheduler.on_hello(20, NodeId(2), Role.WORKER, replace(hello(2), offer=J25), 0.6)
    assert frames(scheduler.tick(0.7 + OFFERS_S), Offers) == [Offers(EPOCH, (J17, J25))]


def test_w15_a_worker_that_starts_is_no_reason_to_tell_that_there_is_nothing() -> None:
    scheduler = leading()
    scheduler.on_hello(
        10, NodeId(1), Role.WORKER, replace(hello(1, slots=0), java="", features=FEATURES), 0.0
    )
    assert frames(scheduler.tick(1.0), Offers) == []
    scheduler.on_frame(10, Slots(0, offer=J17), 2.0)
    assert frames(scheduler.tick(2.0 + OFFERS_S), Offers) == [Offers(EPOCH, (J17,))]


def test_w15_more_offers_than_fit_are_told_as_unknown() -> None:
    scheduler = leading(**{f"w{n}": Offer((f"17.0.{n}",)) for n in range(10, 11 + OFFERS_MAX)})
    assert frames(scheduler.tick(OFFERS_S), Offers) == [Offers(EPOCH)]


# --- worker --------------------------------------------------------------------------------------------


def working() -> Executor:
    executor = Executor(SETTINGS, NodeId(1), durable_state(1, LEADER))
    executor.on_capacity_changed(2, 0.0)
    executor.prepare_hello()
    executor.on_welcome(1, EPOCH, 0.0)
    return executor


def test_w15_a_worker_tells_its_offer_and_each_change_of_it() -> None:
    executor = working()
    assert frames(executor.on_offer_changed(J17), Slots) == [Slots(2, offer=J17)]
    assert frames(executor.on_offer_changed(J17), Slots) == []
    assert frames(executor.on_offer_changed(J25), Slots) == [Slots(2, offer=J25)]
    executor.on_disconnected(1.0)
    executor.prepare_hello()
    executor.on_offer_changed(J17)
    assert frames(executor.on_welcome(2, EPOCH, 1.0), Slots) == [Slots(2, offer=J17)]


def test_w15_a_worker_hands_back_what_it_can_no_longer_run() -> None:
    """The leader sent the job before it heard that the JDK is gone."""
    executor = working()
    executor.on_offer_changed(J17)
    late = Assign(EPOCH, 1, needing("a", java=25).job, 60.0)
    assert frames(executor.on_frame(1, LEADER, BOOT, late, 0.0), Returned) == [
        Returned(DispatchKey("a", EPOCH, 1))
    ]
    executor.validate()


# --- gateway -------------------------------------------------------------------------------------------


def test_w15_the_gateway_fills_in_what_a_program_leaves_out() -> None:
    client_requests = connected(J17, J25, default_java=17)
    (sent,) = frames(client_requests.on_request(asking(1, "a", IMPORTS), 0.0), Submit)
    assert sent.job.program.options == Options(java=17, libraries=("junit5",))
    assert {"java:17", "library:junit5"} <= set(sent.job.needs)
    client_requests.validate()


def test_w15_what_no_worker_has_is_refused_at_once_and_can_be_asked_before() -> None:
    client_requests = connected(J17, J25)
    event = asking(1, "a", java=99)
    (answer,) = answers(client_requests.on_request(event, 0.0))
    assert isinstance(answer.result, Refusal)
    assert answer.result.reason is RefusalReason.UNSUPPORTED
    assert client_requests.scan(event.program).completed == answer.result
    assert not isinstance(client_requests.scan(asking(1, "a", java=25).program).completed, Refusal)
    assert client_requests.snapshot().offers == (J17, J25)
    client_requests.validate()


def test_w15_an_offer_counts_for_a_minute_after_it_was_last_told() -> None:
    client_requests = connected(J17, J25)
    client_requests.on_frame(4, Offers(EPOCH, (J17,)), 10.0)
    wanted = asking(1, "a", java=25).program
    client_requests.tick(9.0 + OFFER_RETENTION_S)
    assert not isinstance(client_requests.scan(wanted).completed, Refusal)
    client_requests.tick(10.0 + OFFER_RETENTION_S)
    assert isinstance(client_requests.scan(wanted).completed, Refusal)
    client_requests.validate()


def test_w15_a_program_that_may_need_a_library_waits_until_the_offers_are_told() -> None:
    """Without them it would be sent without the library, and not compile."""
    client_requests = gateway()
    client_requests.on_request(asking(1, "early", IMPORTS), 0.0)
    assert frames(client_requests.on_welcome(4, LEADER, EPOCH, 0.1, frozenset(FEATURES)), Submit) == []
    assert len(frames(client_requests.on_request(asking(2, "plain"), 0.2), Submit)) == 1
    assert frames(client_requests.on_request(asking(3, "like", IMPORTS), 0.2), Submit) == []
    client_requests.validate()
    (sent,) = frames(client_requests.on_frame(4, Offers(EPOCH, (J25,)), 0.3), Submit)
    assert (sent.job.id, sent.job.program.options.libraries) == ("early", ("junit5",))
    assert frames(client_requests.on_request(asking(4, "later", IMPORTS), 0.4), Submit) == [], "shared (C4)"
    client_requests.validate()
    done = client_requests.on_frame(4, Result(EPOCH, "early", outcome()), 0.5)
    assert [answer.request for answer in answers(done)] == [1, 3, 4]


def test_w15_a_program_that_waited_for_the_offers_may_be_refused_by_them_or_by_time() -> None:
    client_requests = gateway()
    client_requests.on_welcome(4, LEADER, EPOCH, 0.0, frozenset(FEATURES))
    client_requests.on_request(asking(1, "late", IMPORTS, java=99), 0.0)
    client_requests.on_request(asking(2, "last", IMPORTS), 0.0)
    (answer,) = answers(client_requests.on_frame(4, Offers(EPOCH, (J17,)), 0.1))
    assert answer.request == 1
    assert answer.result.reason is RefusalReason.UNSUPPORTED
    other = gateway()
    other.on_welcome(4, LEADER, EPOCH, 0.0, frozenset(FEATURES))
    other.on_request(asking(1, "a", IMPORTS), 0.0)
    (answer,) = answers(other.tick(SETTINGS.queue_timeout_s))
    assert answer.result.reason is RefusalReason.NO_WORKER
    other.validate()


def test_w15_a_repeated_request_is_the_same_whatever_was_filled_in_meanwhile() -> None:
    client_requests = connected(J17)
    client_requests.on_request(asking(1, "key", IMPORTS), 0.0)
    client_requests.on_frame(4, Offers(EPOCH, (J17, J25)), 1.0)
    assert answers(client_requests.on_request(asking(2, "key", IMPORTS), 2.0)) == []
    (refused,) = answers(client_requests.on_request(asking(3, "key", "class Other {}"), 2.0))
    assert isinstance(refused.result, JobResult)
    client_requests.validate()


def test_c1_outcomes_with_another_version_of_a_library_are_not_mixed_up() -> None:
    client_requests = connected(J25)
    event = asking(1, "a", IMPORTS)
    client_requests.on_request(event, 0.0)
    client_requests.on_frame(4, Result(EPOCH, "a", outcome()), 0.1)
    (hit,) = answers(client_requests.on_request(replace(event, request=2, job_id="b"), 0.2))
    assert hit.cached
    newer = replace(J25, libraries=(replace(JUNIT5, digest="6"),))
    client_requests.on_frame(4, Offers(EPOCH, (newer,)), 1.0)
    assert answers(client_requests.on_request(replace(event, request=3, job_id="c"), 1.1)) == []


# --- old nodes -----------------------------------------------------------------------------------------


def test_v3_a_leader_of_the_first_release_gets_what_it_can_deal_with() -> None:
    """An old leader gives a program for the default JDK to any worker, as it gives all programs."""
    client_requests = gateway(default_java=17)
    client_requests.on_welcome(4, LEADER, EPOCH, 0.0, frozenset())
    steps = [
        *client_requests.on_request(asking(1, "plain"), 0.0),
        *client_requests.on_request(asking(2, "default", java=17), 0.0),
        *client_requests.on_request(asking(3, "imports", IMPORTS), 0.0),
        *client_requests.on_request(asking(4, "newer", java=25), 0.0),
        *client_requests.on_request(asking(5, "checked", IMPORTS, assertions=True), 0.0),
    ]
    assert [frame.job.id for frame in frames(steps, Submit)] == ["plain", "default", "imports"]
    waited = {answer.request: answer.result for answer in answers(client_requests.tick(10.0))}
    assert waited.keys() == {4, 5}
    assert waited[4].message.startswith("the leader's release does not support runtimes")
    assert waited[5].message.startswith("the leader's release does not support assertions")
    client_requests.validate()


def test_v3_a_gateway_of_the_first_release_is_told_no_offers() -> None:
    scheduler = leading(w1=J17)
    steps = scheduler.on_hello(80, NodeId(8), Role.GATEWAY, replace(gateway_hello(()), node=8), 0.0)
    assert frames((*steps, *scheduler.tick(OFFERS_S)), Offers, 80) == []


def test_v4_a_worker_of_the_first_release_has_the_jdk_that_its_hello_names() -> None:
    scheduler = leading(w2=J25)
    scheduler.on_hello(10, NodeId(1), Role.WORKER, replace(hello(1), java="17.0.9"), 0.0)
    assert assigned(scheduler.on_frame(90, needing("a", java=17, lint=("all",)), 0.0)) == [(20, "a")]
    assert assigned(scheduler.on_frame(90, needing("b", java=25), 0.0)) == []
    assert assigned(scheduler.on_frame(90, needing("c", java=17), 0.0)) == [(10, "c")]
    scheduler.validate()


def test_v4_a_worker_of_the_first_release_says_hello_again_once_it_knows_its_jdk() -> None:
    """Its first HELLO comes before its Java side has started, and no other message of it names a JDK."""
    scheduler = leading()
    scheduler.on_hello(10, NodeId(1), Role.WORKER, replace(hello(1, slots=0), java=""), 0.0)
    assert [
        step.channel for step in scheduler.on_frame(10, Slots(1), 5.0) if isinstance(step, CloseChannel)
    ] == [10]
    scheduler.on_hello(11, NodeId(1), Role.WORKER, replace(hello(1), java="17.0.9"), 5.1)
    assert assigned(scheduler.on_frame(90, needing("a", java=17), 5.2)) == [(11, "a")]
    scheduler.validate()
