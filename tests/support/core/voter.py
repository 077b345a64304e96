"""The consensus core of one voter by itself: the test plays its disk and the other voters."""

from __future__ import annotations

import random

from msgspec.structs import replace

from cluster.config import TimingSettings
from cluster.core.consensus.consensus import Consensus
from cluster.core.durable_state import DurableState
from cluster.core.effects import ElectionDecided, LostLeadership, Persist, SendDatagram, Steps
from cluster.core.events import DatagramArrived
from cluster.core.quorum import VoterSet
from cluster.core.record import Record
from cluster.ids import Boot, NodeId, State
from cluster.wire.messages import Datagram, Heartbeat, HeartbeatAck, Promise, Propose

ME = NodeId(3)
TWO = NodeId(2)
THREE = NodeId(1)
VOTERS = VoterSet.of("c", (ME, TWO, THREE))
TIMING = TimingSettings()


class Voter:
    """The consensus core of voter 3; `disk` says whether its writes succeed, fail or stay pending."""

    def __init__(self, **record: object) -> None:
        base = Record("c", ME, VOTERS.hash, boot=1, may_vote=True)
        self.durable_state = DurableState(replace(base, **record))
        self.core = Consensus(TIMING, ME, VOTERS, self.durable_state, (TWO, THREE), random.Random(1), 0.0)
        self.now = 0.0
        self.sent: list[Datagram] = []
        self.effects: list[object] = []
        self.writes: list[Persist] = []
        self.disk = "works"
        self._sequence = 0
        self.perform(self.core.apply_state_change(0.0))

    def perform(self, steps: Steps) -> None:
        for step in steps:
            self.effects.append(step)
            if isinstance(step, ElectionDecided):
                self.perform(self.core.on_election_decided(step, self.now))
            elif isinstance(step, SendDatagram):
                self.sent.append(step.message)
            elif isinstance(step, Persist):
                self.write(step)

    def write(self, step: Persist) -> None:
        if self.disk == "works":
            self.perform(self.core.on_persisted(step.token, self.now))
            self.perform(step.then)
        elif self.disk == "fails":
            self.perform(self.core.on_persist_failed(step.token, "no space", self.now))
        else:
            self.writes.append(step)

    def receive(self, sender: NodeId, message: Datagram) -> None:
        self._sequence += 1
        arrived = DatagramArrived(sender, Boot(1), self._sequence, message)
        self.perform(self.core.on_datagram(arrived, self.now))
        self.perform(self.core.apply_state_change(self.now))

    def run_until(self, moment: float) -> None:
        """Let time pass until `moment`, in steps so short that nothing is due twice in one."""
        while self.now < moment:
            self.now = min(moment, self.now + 0.01)
            self.perform(self.core.tick(self.now))
            self.perform(self.core.apply_state_change(self.now))

    def list_sent(self, kind: type) -> list[Datagram]:
        return [message for message in self.sent if isinstance(message, kind)]

    def receive_votes(self, **changes: object) -> None:
        """Receive notifications of both other voters, which vote for this one and hear a quorum."""
        own = self.core.election.build_notification(State.LOOKING)
        vote = replace(own, vote=ME, hears_quorum=True, eligible=True, state=State.LOOKING)
        for voter in (TWO, THREE):
            self.receive(voter, replace(vote, **changes))

    def win_election(self) -> Propose:
        """Win the election and return the proposal that this voter then sends."""
        while not self.list_sent(Propose):
            self.receive_votes()
            self.run_until(self.now + 0.05)
        proposal = self.list_sent(Propose)[-1]
        assert isinstance(proposal, Propose)
        return proposal

    def receive_promise(self, proposal: Propose) -> None:
        """Hear another voter's promise, which makes a quorum."""
        self.receive(TWO, Promise(proposal.epoch, proposal.nonce, VOTERS.hash))

    def become_leader(self) -> None:
        """Win the election and the handshake, and have a heartbeat acknowledged."""
        self.receive_promise(self.win_election())
        self.receive_ack()
        assert self.core.may_act(self.now)

    def receive_ack(self) -> None:
        heartbeat = self.list_sent(Heartbeat)[-1]
        assert isinstance(heartbeat, Heartbeat)
        self.receive(TWO, HeartbeatAck(heartbeat.epoch, heartbeat.seq))

    def list_resignations(self) -> list[LostLeadership]:
        return [effect for effect in self.effects if isinstance(effect, LostLeadership)]
