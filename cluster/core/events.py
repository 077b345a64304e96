"""Events: everything that can happen to a node, and the only way into `NodeCore`."""

from __future__ import annotations

import msgspec

from cluster.ids import Boot, NodeId, Role
from cluster.wire.dialogues import DialogueState
from cluster.wire.health import Cause
from cluster.wire.jobs import Compilation, JobResult, LiveResults, Piece, Program, Refusal, TimedOutTest
from cluster.wire.layout_health import DatabaseHealth
from cluster.wire.messages import Datagram, Frame
from cluster.wire.runtimes import Offer
from cluster.wire.windows import ScreenReport, WindowEvent

ChannelId = int
"""Identifies one TCP connection; assigned by the adapter, never reused. 0 is the node itself."""

OWN_CHANNEL: ChannelId = 0

Address = tuple[str, int]
"""An IP address and a port."""


class DatagramArrived(msgspec.Struct, frozen=True):
    """An authentic datagram. The adapter has dropped those of older boots and repeated sequences (N6)."""

    sender: NodeId
    boot: Boot
    sequence: int
    message: Datagram
    source: Address | None = None


class IdClaimed(msgspec.Struct, frozen=True):
    """A datagram was dropped, as it used the id of a live worker from another address (G9)."""

    sender: NodeId
    source: Address


class PeerReached(msgspec.Struct, frozen=True):
    """The TLS handshake that `CheckLink` asked for has succeeded."""

    peer: NodeId


class ChannelOpened(msgspec.Struct, frozen=True):
    """A channel to `peer` is up, its certificate checked (X2).

    Attributes:
        dialled: this node opened it (so the peer is the leader); else the peer did.
        role: the role in the peer's certificate.
    """

    channel: ChannelId
    peer: NodeId
    role: Role
    dialled: bool


class ChannelClosed(msgspec.Struct, frozen=True):
    """The channel broke or was closed, by either side; `reason` is for people."""

    channel: ChannelId
    reason: str


class DialFailed(msgspec.Struct, frozen=True):
    """A connection that `Dial` asked for could not be made; the adapter retries by itself."""

    peer: NodeId
    reason: str


class FrameArrived(msgspec.Struct, frozen=True):
    """A decoded frame."""

    channel: ChannelId
    frame: Frame


class ChannelProgressed(msgspec.Struct, frozen=True):
    """Part of a long frame was sent or received, so the other end is alive; reported now and then."""

    channel: ChannelId


class Persisted(msgspec.Struct, frozen=True):
    """The record that `Persist` number `token` asked for is durable."""

    token: int


class PersistFailed(msgspec.Struct, frozen=True):
    """The write that `Persist` number `token` asked for failed; the state of the disk is unknown."""

    token: int
    reason: str


class RunFinished(msgspec.Struct, frozen=True):
    """The runner is done with a job that `StartRun` gave it; its slot is free."""

    job: str
    outcome: JobResult


class RunNotStarted(msgspec.Struct, frozen=True):
    """The host can't run a job that `StartRun` gave it, but another host may: hand the job back."""

    job: str


class RunProgressed(msgspec.Struct, frozen=True):
    """A run has live output or its first timeout (W13), or has stored its job's uploads (W20)."""

    job: str
    compilation: Compilation | None = None
    pieces: tuple[Piece, ...] = ()
    dialogue: DialogueState | None = None
    results: LiveResults | None = None
    screen: ScreenReport | None = None
    has_uploads: bool = False
    timeout: TimedOutTest | None = None


class QuantumEnded(msgspec.Struct, frozen=True):
    """A job has run for `work.quantum_s` since its start, or since it last waited for input (T1)."""

    job: str


class YieldOffered(msgspec.Struct, frozen=True):
    """A test has timed out, and its JVM has ended. The job's other tests wait for `ResumeRun` (T11)."""

    job: str


class RunDelayed(msgspec.Struct, frozen=True):
    """A job has lost time to the runs of the host's other workers (T5)."""

    job: str
    seconds: float


class RunsOversized(msgspec.Struct, frozen=True):
    """The runs hold more memory or threads than the ordinary slots may (T10). The largest job is first."""

    jobs: tuple[str, ...]


class CapacityChanged(msgspec.Struct, frozen=True):
    """The runner can take `slots` jobs at once now; 0 while it can't run any."""

    slots: int


class RunnerOfferChanged(msgspec.Struct, frozen=True):
    """The Java runner has started, or has more or less to offer: for the node metadata (G5) and HELLO (W2).

    Attributes:
        java: version of its default JDK.
        sandbox: the level of protection.
        offer: all its JDKs and libraries.
    """

    java: str
    sandbox: str
    offer: Offer = Offer()


class HostFaultChanged(msgspec.Struct, frozen=True):
    """The host lacks something that programs need: `detail` describes what (G5); empty when solved."""

    detail: str


class RunnerPreparing(msgspec.Struct, frozen=True):
    """The Java side is starting: `step` describes its progress (G5); empty when the start is over."""

    step: str


class FaultChanged(msgspec.Struct, frozen=True):
    """A check of this node has found a fault, which `detail` describes; empty when it is over (G8)."""

    cause: Cause
    detail: str


class LayoutObserved(msgspec.Struct, frozen=True):
    """A gateway with a shared store has checked its database and its virtual address (G8).

    Attributes:
        database: None if the settings do not describe its replication.
    """

    database: DatabaseHealth | None
    holds_address: bool = False


class ProgramScan(msgspec.Struct, frozen=True):
    """The facts in a program's sources. The scan takes long, so an adapter may do it beforehand.

    Attributes:
        resolved: the program with its JDK and libraries, or why no worker can run it.
        needs_offers: it may need libraries, and no leader has reported what the workers have.
        generation: that of the inventory which was used; the core repeats a scan of an earlier one.
    """

    resolved: Program | Refusal
    needs_offers: bool
    generation: int


class RequestArrived(msgspec.Struct, frozen=True):
    """An HTTP client wants a program's outcome.

    Attributes:
        request: a number of the gateway's own, never reused.
        job_id: the id to use if this becomes a job of its own (W1).
        use_cache: the client allows a cached response, and to share a run in flight (C3, C4).
        keep: the response may be cached.
        tenant: the tenant, for fair queuing; share: its weight, in jobs per turn.
        progress: the client wants live output while the program runs (W13).
        queue_s, run_s: how long the job may wait for a leader and a worker, and compile and run, where no
            client waits for it; 0: as long as a client waits.
        lease, is_client_retry, student: see `wire.messages.Submit`.
        patience_s: the same; 0: as long again as the job may wait.
        interactive: the client sends standard input while the program runs (D1).
        worker: see `wire.jobs.Job`.
        owner: the tenant whose caches the job uses (C5), if it is queued as another; None: `tenant`.
        scan: None if the core is to scan the program itself.
        dialogue_places: how many interactive programs of this gateway the workers can keep (D7).
    """

    request: int
    job_id: str
    program: Program
    use_cache: bool = True
    keep: bool = True
    tenant: str = ""
    share: int = 1
    progress: bool = False
    queue_s: float = 0.0
    run_s: float = 0.0
    lease: int = 0
    interactive: bool = False
    worker: int = -1
    owner: str | None = None
    scan: ProgramScan | None = None
    is_client_retry: bool = False
    student: str = ""
    patience_s: float = 0.0
    dialogue_places: int = 0


class InputArrived(msgspec.Struct, frozen=True):
    """The client of an interactive request sent standard input or its end (D1), or a stop (D13)."""

    request: int
    data: bytes
    end: bool = False
    stop: bool = False


class ScreenInputArrived(msgspec.Struct, frozen=True):
    """The client of live windows sent events, or has drawn the frames up to `drawn_frame` (D8, D9)."""

    request: int
    events: tuple[WindowEvent, ...] = ()
    drawn_frame: int = 0


class RequestAbandoned(msgspec.Struct, frozen=True):
    """The client of this request is gone (W9)."""

    request: int


class LoopLagged(msgspec.Struct, frozen=True):
    """The event loop was late by `seconds`: that time does not count as silence of others (G4)."""

    seconds: float


class DiskTimed(msgspec.Struct, frozen=True):
    """A periodic test write in the state directory, with one `fsync`, took this long (G10)."""

    seconds: float


class DrainChanged(msgspec.Struct, frozen=True):
    """An operator has drained this node, or undone that; the order is stored already."""

    drained: bool


class MembersChanged(msgspec.Struct, frozen=True):
    """The node has read `members` again (R1); `roles` has the role of each member, this node included."""

    roles: dict[NodeId, Role]


class VotersRequested(msgspec.Struct, frozen=True):
    """An operator wants one step towards these voters; with None, towards a stamp of the present ones."""

    target: frozenset[NodeId] | None


class StopRequested(msgspec.Struct, frozen=True):
    """The node is to drain and stop (W10); the core returns `Stopped` once that is done.

    Attributes:
        drain: False if no gateway is left that could take a result: the node stops without waiting for jobs.
    """

    drain: bool = True


Event = (
    DatagramArrived
    | IdClaimed
    | PeerReached
    | ChannelOpened
    | ChannelClosed
    | DialFailed
    | FrameArrived
    | ChannelProgressed
    | Persisted
    | PersistFailed
    | RunFinished
    | RunNotStarted
    | RunProgressed
    | QuantumEnded
    | YieldOffered
    | RunDelayed
    | RunsOversized
    | CapacityChanged
    | RunnerOfferChanged
    | HostFaultChanged
    | RunnerPreparing
    | FaultChanged
    | LayoutObserved
    | DrainChanged
    | MembersChanged
    | VotersRequested
    | RequestArrived
    | InputArrived
    | ScreenInputArrived
    | RequestAbandoned
    | LoopLagged
    | DiskTimed
    | StopRequested
)
