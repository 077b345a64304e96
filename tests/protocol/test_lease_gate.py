"""The leader's lease gate: which frames it answers, and in which order it holds them (L3, L5, L6, N4, N6)."""

from __future__ import annotations

import pytest
from msgspec.structs import replace

from cluster.config import WorkSettings
from cluster.core.durable_state import DurableState
from cluster.core.effects import CloseChannel, HigherEpochProven, SendFrame
from cluster.core.events import ChannelClosed, ChannelOpened, FrameArrived
from cluster.core.jobs.connections import Connections
from cluster.core.jobs.handshake import Handshake
from cluster.core.jobs.leader.lease_gate import LeaseGate
from cluster.core.quorum import VoterSet
from cluster.core.record import Record
from cluster.ids import MAX_EPOCH_JUMP, Boot, Epoch, NodeId, Role
from cluster.wire.messages import DispatchKey, Fenced, Finished, Hello, Ping, Pong, Refused, Welcome
from tests.support.core import work

ME = NodeId(1)
TWO = NodeId(2)
THREE = NodeId(3)
VOTERS = VoterSet.of("c", (ME, TWO, THREE))
EPOCH = Epoch(6)
CHANNEL = 7


def handshake(node: NodeId) -> Handshake:
    return Handshake("c", node, Role.PEER, "same", VOTERS)


def hello(node: NodeId, epoch: int = EPOCH) -> Hello:
    said = handshake(node).build_hello(
        boot=1, epoch=epoch, slots=2, java="", running=(), kept=(), draining=False
    )
    return replace(said, node=node)


def lease_gate(*, leads: bool = True) -> tuple[LeaseGate, DurableState]:
    """Return node 1's lease gate in epoch 6: voter 2 has dialled channel 7, the own HELLO was counted."""
    durable_state = DurableState(
        Record("c", ME, VOTERS.hash, boot=1, may_vote=True, accepted=6, fence_epoch=6)
    )
    connections = Connections()
    connections.on_opened(ChannelOpened(CHANNEL, TWO, Role.PEER, dialled=False))
    made = LeaseGate(handshake(ME), durable_state, WorkSettings(), connections)
    if leads:
        made.start_leading(EPOCH, 0.0, frozenset(), hello(ME))
        made.release_one(0.0)
    return made, durable_state


def frames(steps: object) -> list[object]:
    assert isinstance(steps, tuple)
    return [step.frame for step in steps if isinstance(step, SendFrame) and step.channel == CHANNEL]


def test_l6_hello_of_a_lower_epoch_is_fenced_and_one_of_this_epoch_is_welcomed() -> None:
    made, _ = lease_gate()
    assert frames(made.on_frame(FrameArrived(CHANNEL, hello(TWO, 5)), 0.0, may_act=True)) == [Fenced(EPOCH)]
    answers = frames(made.on_frame(FrameArrived(CHANNEL, hello(TWO)), 0.0, may_act=True))
    assert [type(response) for response in answers] == [Welcome]


@pytest.mark.parametrize(
    "said",
    [{"node": THREE}, {"role": Role.WORKER}, {"voters": "another"}, {"timing": "slower"}, {"cluster": "d"}],
    ids=str,
)
@pytest.mark.parametrize("epoch", [EPOCH - 1, EPOCH, EPOCH + 1])
def test_w2_g7_hello_that_contradicts_its_certificate_or_the_configuration_is_refused(
    said: dict[str, object], epoch: int
) -> None:
    """The channel is closed, whatever epoch the HELLO names; the node's next HELLO may be a true one."""
    made, _ = lease_gate()
    steps = made.on_frame(FrameArrived(CHANNEL, replace(hello(TWO, epoch), **said)), 0.0, may_act=True)
    assert frames(steps) == []
    assert not [step for step in steps if isinstance(step, HigherEpochProven)]
    assert [step.channel for step in steps if isinstance(step, CloseChannel)] == [CHANNEL]
    assert made.refused == 1
    assert made.scheduler is not None
    assert not {TWO, THREE} & {worker.node for worker in made.scheduler.snapshot().workers}


def test_w2_hello_on_an_unknown_channel_is_ignored() -> None:
    """The channel was closed meanwhile, so there is no certificate to check the HELLO against."""
    made, _ = lease_gate()
    assert made.on_frame(FrameArrived(CHANNEL + 1, hello(THREE)), 0.0, may_act=True) == ()
    assert made.scheduler is not None
    assert THREE not in {worker.node for worker in made.scheduler.snapshot().workers}


def test_n4_non_leader_fences_with_its_durable_epoch() -> None:
    made, durable_state = lease_gate(leads=False)
    write = durable_state.fence(Epoch(9), THREE, Boot(1))
    asked = FrameArrived(CHANNEL, hello(TWO))
    assert frames(made.on_frame(asked, 0.0, may_act=False)) == [Fenced(EPOCH)]
    durable_state.on_persisted(write.token)
    steps = made.on_frame(asked, 0.0, may_act=False)
    assert frames(steps) == [Fenced(9)]
    assert [step.channel for step in steps if isinstance(step, CloseChannel)] == [CHANNEL]


@pytest.mark.parametrize("above", [1, MAX_EPOCH_JUMP, MAX_EPOCH_JUMP + 1, 2**60])
def test_n6_l5_implausible_epoch_on_a_channel_ends_no_leadership(above: int) -> None:
    for claim in (Fenced(EPOCH + above), hello(TWO, EPOCH + above)):
        made, _ = lease_gate()
        steps = made.on_frame(FrameArrived(CHANNEL, claim), 0.0, may_act=True)
        believed = [step for step in steps if isinstance(step, HigherEpochProven)]
        assert bool(believed) == (above <= MAX_EPOCH_JUMP), claim


def test_l3_held_frames_are_processed_in_order_before_new_ones() -> None:
    """Frames that arrive when the lease is back wait until all held ones were acted on."""
    made, _ = lease_gate()
    assert made.on_frame(FrameArrived(CHANNEL, hello(TWO)), 0.0, may_act=False) == ()
    assert made.on_frame(FrameArrived(CHANNEL, Ping(4)), 0.1, may_act=True) == ()
    assert made.on_channel_closed(ChannelClosed(CHANNEL, "test"), 0.2, may_act=True) == ()
    assert len(made) == 3
    answers = [type(response) for response in frames(made.release_one(0.3))]
    assert Welcome in answers
    assert made.scheduler is not None
    assert frames(made.release_one(0.3)) == [Pong(4)]
    assert [worker.node for worker in made.scheduler.snapshot().workers if worker.node == TWO] == [TWO]
    made.release_one(0.3)
    assert TWO not in [worker.node for worker in made.scheduler.snapshot().workers]


def test_l3_resigning_leader_drops_its_held_frames() -> None:
    made, _ = lease_gate()
    made.on_frame(FrameArrived(CHANNEL, hello(TWO)), 0.0, may_act=False)
    made.stop_leading()
    assert len(made) == 0
    assert made.release_one(0.1) == ()


@pytest.mark.parametrize("has_lease", [True, False])
def test_w4_wait_for_the_lease_is_no_slot_time_in_the_estimate_that_refuses_jobs(has_lease):
    gate, _ = lease_gate()
    gate.on_frame(FrameArrived(CHANNEL, hello(TWO)), 0.0, may_act=True)
    work.welcome_gateway(gate.scheduler)
    gate.scheduler.on_frame(work.GATEWAY_CHANNEL, work.submit("a"), 0.0)
    finished = Finished(DispatchKey("a", EPOCH, 1), work.build_result())
    gate.on_frame(FrameArrived(CHANNEL, finished), 28.0, may_act=has_lease)
    gate.release_one(28.0)
    steps = []
    for name in "bcdefghi":
        steps += gate.scheduler.on_frame(work.GATEWAY_CHANNEL, work.submit(name), 28.0)
    assert bool(work.frames(steps, Refused)) == has_lease
