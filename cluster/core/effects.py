"""Effects and decisions: small frozen values that the core returns.

*Effects* leave the node's core, and the driver performs them in order. *Decisions* are what one part of the
core reports to `core/node.py`, which composes the parts; the driver never sees them.
"""

from __future__ import annotations

import enum
import typing

import msgspec

from cluster.core.dialogue_events import DialogueEvent
from cluster.core.events import Address, ChannelId
from cluster.core.record import Record
from cluster.core.shared.time_ledger import Loss
from cluster.ids import Epoch, NodeId
from cluster.wire.jobs import Job, JobResult, Refusal
from cluster.wire.messages import Datagram, Feed, Frame, Progressed


class SendDatagram(msgspec.Struct, frozen=True):
    """Send a datagram."""

    to: NodeId
    message: Datagram


class SendDatagramToAddress(msgspec.Struct, frozen=True):
    """Send a datagram to a process that claims the id `to`, at an address that is not that node's (G9)."""

    to: NodeId
    address: Address
    message: Datagram


class CheckLink(msgspec.Struct, frozen=True):
    """Try one TLS handshake with a peer, unless one is under way; `PeerReached` reports success (L9)."""

    peer: NodeId


class SendFrame(msgspec.Struct, frozen=True):
    """Send a frame on a channel; the frame is dropped silently if the channel is already closed."""

    channel: ChannelId
    frame: Frame


class Dial(msgspec.Struct, frozen=True):
    """Keep one channel to this node open, with reconnection, until `StopDialling` or the next `Dial`."""

    to: NodeId


class StopDialling(msgspec.Struct, frozen=True):
    """Stop dialling, and close the channel that was dialled."""

    reason: str


class CloseChannel(msgspec.Struct, frozen=True):
    """Close a channel; `ChannelClosed` follows."""

    channel: ChannelId
    reason: str


class Persist(msgspec.Struct, frozen=True):
    """Make the record durable, then perform `then`, then report `Persisted(token)` (N4).

    The `then` effects of several writes are performed in the order of the writes. Records requested while a
    write is under way may become one write, of the newest record, which includes all of the others. If a
    write fails, its `then` is not performed.
    """

    record: Record
    token: int
    then: tuple[Effect, ...] = ()


class StartRun(msgspec.Struct, frozen=True):
    """Compile and run a job; `RunFinished` or `RunNotStarted` always follows.

    Attributes:
        remaining_s: seconds until the job's deadline.
    """

    job: Job
    remaining_s: float


class StopRun(msgspec.Struct, frozen=True):
    """Stop a run now; `RunFinished` follows, with `cancelled` unless the run had already ended."""

    job: str


class Respond(msgspec.Struct, frozen=True):
    """The one response to an HTTP request.

    Attributes:
        job: the job's id, for `X-Job-Id`.
        cached: taken from the cache (C3), and `age_s` seconds old.
    """

    request: int
    job: str
    result: JobResult | Refusal
    cached: bool = False
    age_s: float = 0.0


class ResendProgress(msgspec.Struct, frozen=True):
    """Report the live output of this run again, from its beginning (W13)."""

    job: str


class StreamProgress(msgspec.Struct, frozen=True):
    """Show these requests the live output of their job's run (W13)."""

    requests: tuple[int, ...]
    progress: Progressed


class FeedRun(msgspec.Struct, frozen=True):
    """Pass input or an order to an interactive run, which reports its state in response (D2)."""

    feed: Feed


class ResumeRun(msgspec.Struct, frozen=True):
    """Continue a run that has waited for a slot: an interactive one (D6), or one after a timeout (T11)."""

    job: str


class SuspendRun(msgspec.Struct, frozen=True):
    """Stop an interactive run until it has an ordinary slot; it reports that it wants one (T4)."""

    job: str


class ExtendRun(msgspec.Struct, frozen=True):
    """Postpone a run's deadline by the seconds that it has lost to other jobs (T5, T12)."""

    job: str
    cause: Loss
    seconds: float


class ReportProlonged(msgspec.Struct, frozen=True):
    """Tell these requests whether their job is long, and by how much its deadline was extended in all."""

    requests: tuple[int, ...]
    is_long: bool
    extension_s: float


class StreamDialogue(msgspec.Struct, frozen=True):
    """Deliver events to the client of an interactive request (D3)."""

    request: int
    events: tuple[DialogueEvent, ...]


class Level(enum.Enum):
    """The summary and the verbose log."""

    SUMMARY = "summary"
    VERBOSE = "verbose"


class Log(msgspec.Struct, frozen=True):
    """Write one log line for people."""

    level: Level
    text: str


class Stopped(msgspec.Struct, frozen=True):
    """Report that the node has drained, or that the time for it is over: the process may exit (W10)."""


Effect = (
    SendDatagram
    | SendDatagramToAddress
    | CheckLink
    | SendFrame
    | Dial
    | StopDialling
    | CloseChannel
    | Persist
    | StartRun
    | StopRun
    | ResendProgress
    | Respond
    | StreamProgress
    | FeedRun
    | ResumeRun
    | SuspendRun
    | ExtendRun
    | ReportProlonged
    | StreamDialogue
    | Log
    | Stopped
)


# --- decisions: from one part of the core to the node that composes it -----------------------------


class ElectionDecided(msgspec.Struct, frozen=True):
    """A quorum votes for `candidate`, which now starts its handshake; the others wait for it (E5)."""

    candidate: NodeId


class BecameLeader(msgspec.Struct, frozen=True):
    """A quorum promised: this node leads `epoch` (L2). It may act only while it holds the lease (L3)."""

    epoch: Epoch


class LostLeadership(msgspec.Struct, frozen=True):
    """This node no longer leads `epoch` (L5)."""

    epoch: Epoch
    reason: str


class BecameFollower(msgspec.Struct, frozen=True):
    """This node has received a heartbeat of a new leader or epoch, and follows it (E6)."""

    leader: NodeId
    epoch: Epoch


class LostLeader(msgspec.Struct, frozen=True):
    """This node no longer follows `leader` (L7)."""

    leader: NodeId
    epoch: Epoch
    reason: str


class MemberFailed(msgspec.Struct, frozen=True):
    """A member has been silent for too long, by this node's own clock (G3)."""

    node: NodeId


class MemberRecovered(msgspec.Struct, frozen=True):
    """A node that was suspected, failed or unknown is alive."""

    node: NodeId


class FetchMetadata(msgspec.Struct, frozen=True):
    """More node metadata is missing than fits a datagram: ask over a channel, if there is one (G5)."""

    peer: NodeId
    known: tuple[tuple[int, int, int], ...]


class ProposalTimedOut(msgspec.Struct, frozen=True):
    """No quorum promised before the handshake's deadline: this candidate starts a cooldown (E4)."""


class LeaseLost(msgspec.Struct, frozen=True):
    """This node has resigned because it could not act: it lets others lead (L5, E8)."""


class HigherEpochProven(msgspec.Struct, frozen=True):
    """A voter's frame has shown that a higher epoch has a leader (L5, L6)."""

    epoch: Epoch


class VotersChanged(msgspec.Struct, frozen=True):
    """This node uses another list of voters, or knows other peers (R1, R2)."""


class LeaderChannelBroke(msgspec.Struct, frozen=True):
    """The channel to the followed leader broke: a hint that it is gone (L7)."""

    leader: NodeId
    reason: str


Decision = (
    ElectionDecided
    | BecameLeader
    | LostLeadership
    | BecameFollower
    | LostLeader
    | MemberFailed
    | MemberRecovered
    | FetchMetadata
    | ProposalTimedOut
    | LeaseLost
    | HigherEpochProven
    | LeaderChannelBroke
    | VotersChanged
)

DECISIONS = frozenset(typing.get_args(Decision))
"""The types of all decisions. Every step is looked up here: much faster than `isinstance` with the union."""

Effects = tuple[Effect, ...]
Step = Effect | Decision
Steps = tuple[Step, ...]
"""The result of a part of the core: effects for the driver and decisions for the node."""


class Outbox:
    """Collects the effects of one event, in order."""

    def __init__(self, me: NodeId) -> None:
        self._me = me
        self._steps: list[Effect] = []

    def do(self, step: Effect) -> None:
        """Add an effect."""
        self._steps.append(step)

    def send(self, channel: ChannelId, frame: Frame) -> None:
        """Add the effect that sends a frame."""
        self._steps.append(SendFrame(channel, frame))

    def log(self, text: str, level: Level = Level.SUMMARY) -> None:
        """Add a log line, which begins with this node's number."""
        self._steps.append(Log(level, f"{self._me}: {text}"))

    def take(self) -> Effects:
        """Return all effects collected, and start again with none."""
        steps = tuple(self._steps)
        self._steps = []
        return steps
