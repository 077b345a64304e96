"""Schedules: all that happens to a simulated cluster, as data (nodes, knobs, faults, clients).

A run depends on nothing else.

A schedule goes through JSON and back unchanged; a failing one is made smaller by leaving faults out of it.
Times count from the start of the run, in milliseconds of true time.
"""

from __future__ import annotations

from typing import Literal

import msgspec

DiskFault = Literal["error", "full", "slow"]

LEADER = 0
"""Stands in a fault for the node that leads when it happens, or led last."""

SUCCESSOR = -1
"""Stands for the highest of the other peers, which would win the next election."""

Pair = tuple[int, int]
"""A direction: sender and receiver."""


def list_both_directions(one: tuple[int, ...], other: tuple[int, ...]) -> tuple[Pair, ...]:
    """Return both directions between each node of one side and each of the other."""
    return tuple(pair for a in one for b in other for pair in ((a, b), (b, a)))


class Knobs(msgspec.Struct, frozen=True, forbid_unknown_fields=True):
    """Conditions that hold all the time, unlike faults.

    Attributes:
        loss, duplicate: shares of the datagrams that are lost, or arrive twice.
        delay_us: of datagrams and frames, least and most.
        tail: share of datagrams that take up to `tail_ms` more; a duplicate always may.
        queue: datagrams on their way on one link in one direction; the next one is dropped.
        buffer: datagrams that wait for a node that is stalled; the next one is dropped.
        disk_us: one durable write, least and most.
        drift_ppm: how fast each node's clock goes, in order of node id.
        event_us: time that an event takes a node, in order of node id; other events wait meanwhile.
        stuck_s: how long a channel without a response stays open.
        deadline_s: how long a client waits at most (W4).
        leader_slots, retries_max, ejected_percent_max: these settings of `work`.
        quantum_ms: `work.quantum_s`.
        timeout_ms: each program has a timeout, and offers its slot, after each such CPU time; 0: never.
    """

    loss: float = 0.0
    duplicate: float = 0.0
    delay_us: Pair = (150, 500)
    tail: float = 0.0
    tail_ms: int = 50
    queue: int = 500
    buffer: int = 200
    disk_us: Pair = (800, 1400)
    drift_ppm: tuple[int, ...] = ()
    event_us: tuple[int, ...] = ()
    stuck_s: int = 8
    deadline_s: int = 60
    leader_slots: int = 0
    retries_max: int = 3
    ejected_percent_max: int = 50
    quantum_ms: int = 1000
    timeout_ms: int = 0


class Crash(msgspec.Struct, frozen=True, forbid_unknown_fields=True, tag="crash"):
    """The process dies; it is started again after `down_ms`.

    Attributes:
        power: the whole host dies: what was not synchronised may be lost or torn, and no channel is reset.
        wipe: its disk is lost; `javacluster init` makes a new record.
    """

    at_ms: int
    node: int
    down_ms: int
    power: bool = False
    wipe: bool = False


class Stop(msgspec.Struct, frozen=True, forbid_unknown_fields=True, tag="stop"):
    """SIGTERM: the node hands over and drains (W10); it is started again `down_ms` after its end."""

    at_ms: int
    node: int
    down_ms: int


class Freeze(msgspec.Struct, frozen=True, forbid_unknown_fields=True, tag="freeze"):
    """SIGSTOP, then SIGCONT: everything that came meanwhile arrives at once.

    Attributes:
        timers_first: the late timer is seen before what has arrived.
    """

    at_ms: int
    node: int
    for_ms: int
    timers_first: bool = False


class Cut(msgspec.Struct, frozen=True, forbid_unknown_fields=True, tag="cut"):
    """Nothing gets through in these directions, and channels stall; or only one of UDP and TCP is cut."""

    at_ms: int
    for_ms: int
    pairs: tuple[Pair, ...]
    datagrams_only: bool = False
    channels_only: bool = False


class Slow(msgspec.Struct, frozen=True, forbid_unknown_fields=True, tag="slow"):
    """These directions take longer."""

    at_ms: int
    for_ms: int
    pairs: tuple[Pair, ...]
    add_ms: int


class Lossy(msgspec.Struct, frozen=True, forbid_unknown_fields=True, tag="lossy"):
    """These directions lose this share of their packets, until the faults end."""

    at_ms: int
    pairs: tuple[Pair, ...]
    share: float


class SlowDisk(msgspec.Struct, frozen=True, forbid_unknown_fields=True, tag="slow_disk"):
    """Each `fsync` takes between these times, until the faults end. A write of the record has two."""

    at_ms: int
    node: int
    fsync_us: Pair


class Reset(msgspec.Struct, frozen=True, forbid_unknown_fields=True, tag="reset"):
    """Every channel between the two breaks."""

    at_ms: int
    pair: Pair


class BadDisk(msgspec.Struct, frozen=True, forbid_unknown_fields=True, tag="disk"):
    """Writes fail at some step (`error`), before anything is written (`full`), or take long (`slow`)."""

    at_ms: int
    for_ms: int
    node: int
    kind: DiskFault


class Starve(msgspec.Struct, frozen=True, forbid_unknown_fields=True, tag="starve"):
    """Programs that start on this host take `factor` times as long; its node has priority (W12)."""

    at_ms: int
    for_ms: int
    node: int
    factor: int


class RandomStarvation(msgspec.Struct, frozen=True, forbid_unknown_fields=True, tag="random_starvation"):
    """On all hosts alike, this share of the runs and probes is starved."""

    at_ms: int
    for_ms: int
    share: float


class DamagedJdk(msgspec.Struct, frozen=True, forbid_unknown_fields=True, tag="jdk"):
    """Every program fails on this host, whose node still reports its slots."""

    at_ms: int
    for_ms: int
    node: int


class WallStep(msgspec.Struct, frozen=True, forbid_unknown_fields=True, tag="wall"):
    """The node's UTC clock is set; its monotonic clock goes on."""

    at_ms: int
    node: int
    by_s: int


Fault = (
    Crash
    | Stop
    | Freeze
    | Cut
    | Slow
    | Lossy
    | SlowDisk
    | Reset
    | BadDisk
    | Starve
    | RandomStarvation
    | DamagedJdk
    | WallStep
)


class ScheduledRequest(msgspec.Struct, frozen=True, forbid_unknown_fields=True):
    """A client sends a program that takes `run_ms` to a gateway.

    Attributes:
        disconnect_ms: the client leaves after this long; 0: it waits.
        cache_group: clients with the same number send the same program, which may be shared; 0: its own.
        needs_new_release: the program needs what the last release does not know.
        java: the JDK that it asks for; 0: the default one; library: it needs the library.
        lease: the gateway has the job under the lease of this number; 0: it shares no database of jobs.
        takes_over: it has the job of this request, counted from 1, whose gateway has died; 0: a new one.
        starves: the program is starved on every host, as one with a very short timeout on busy hosts.
    """

    at_ms: int
    gateway: int
    run_ms: int
    disconnect_ms: int = 0
    cache_group: int = 0
    needs_new_release: bool = False
    java: int = 0
    library: bool = False
    lease: int = 0
    takes_over: int = 0
    tenant: str = ""
    starves: bool = False


class ScheduledDialogue(msgspec.Struct, frozen=True, forbid_unknown_fields=True):
    """A client runs an interactive program, sends it `lines` lines, and ends the input.

    Attributes:
        kind: see `dialogue_programs`.
        pause_ms: the client's time for a line; think_ms: the program's.
        ahead: the client does not wait for prompts.
    """

    at_ms: int
    gateway: int
    kind: str
    lines: int
    pause_ms: int
    think_ms: int
    ahead: bool = False


class RuntimeChange(msgspec.Struct, frozen=True, forbid_unknown_fields=True):
    """The JDKs of a node's host from then on, its own default one first, and whether it has the library."""

    at_ms: int
    node: int
    java: tuple[int, ...]
    library: bool = False


class VoterChange(msgspec.Struct, frozen=True, forbid_unknown_fields=True):
    """From then on, an operator asks the leader for these voters, even if the last change is unfinished."""

    at_ms: int
    voters: tuple[int, ...]


class Candidacy(msgspec.Struct, frozen=True, forbid_unknown_fields=True):
    """A LOOKING peer starts a handshake as if it had won the election, on which safety must not depend."""

    at_ms: int
    node: int


class LinkRules(msgspec.Struct, frozen=True, forbid_unknown_fields=True):
    """What must hold even while the faults last.

    Attributes:
        served: gateways whose clients all get their results within 10 s (I15).
        elections_max: number of leaders that may be elected after the first fault (I16).
    """

    served: tuple[int, ...]
    elections_max: int


class ProgressRules(msgspec.Struct, frozen=True, forbid_unknown_fields=True):
    """The invariants while nodes are slow, beside I22, which always holds.

    Attributes:
        serves: each client gets its result within 10 s (I21).
        reason: each client is refused in time, with these words, which the gateway's health has too (I23).
        elections_max: number of leaders that may be elected after the first fault; None: any.
        is_harmless: no node may have a warning or fault about its links or disk (I24).
    """

    serves: bool = False
    reason: str = ""
    elections_max: int | None = None
    is_harmless: bool = False


class Schedule(msgspec.Struct, frozen=True, forbid_unknown_fields=True):
    """One run.

    Attributes:
        chaos_ms: length of the time with faults; then everything heals and the cluster must converge.
        broken: nodes that are not healed, `LEADER` for the one that leads by then; the others hold a majority
            of voters that may vote.
        bounded: clocks keep to rho, so that I6 is promised; else only I5 is.
        new: the records are fresh; the voters gain their votes by N5 (a).
        old_nodes: nodes of the last release among those of this one.
        runtimes: what hosts have; those that are not named, and all where this is empty, have the usual JDK.
        first_voters: the peers that vote at first; empty: all.
        stamped: the records have that list, and all peers have passed N5. Otherwise the others are new, and
            get into the `members` of running nodes by a reload.
        lengths_by_start: the n-th job that starts takes `run_ms` from the n-th request, in each of its
            runs. Two simulations that refuse different requests then run the same programs.
        waste_by_start: the same for `starves`.
    """

    seed: int
    peers: int
    workers: int = 0
    gateways: int = 1
    knobs: Knobs = Knobs()
    faults: tuple[Fault, ...] = ()
    requests: tuple[ScheduledRequest, ...] = ()
    chaos_ms: int = 8000
    broken: tuple[int, ...] = ()
    bounded: bool = True
    new: bool = False
    old_nodes: tuple[int, ...] = ()
    runtimes: tuple[RuntimeChange, ...] = ()
    dialogues: tuple[ScheduledDialogue, ...] = ()
    link_rules: LinkRules | None = None
    progress_rules: ProgressRules | None = None
    first_voters: tuple[int, ...] = ()
    stamped: bool = False
    voter_changes: tuple[VoterChange, ...] = ()
    candidacies: tuple[Candidacy, ...] = ()
    lengths_by_start: bool = False
    waste_by_start: bool = False

    @property
    def peer_ids(self) -> tuple[int, ...]:
        """The peers; they all vote, unless `first_voters` is set."""
        return tuple(range(1, self.peers + 1))

    @property
    def worker_ids(self) -> tuple[int, ...]:
        """Nodes that work and never vote."""
        return tuple(range(51, 51 + self.workers))

    @property
    def gateway_ids(self) -> tuple[int, ...]:
        """Nodes that clients talk to."""
        return tuple(range(101, 101 + self.gateways))

    @property
    def node_ids(self) -> tuple[int, ...]:
        """All nodes, in order."""
        return (*self.peer_ids, *self.worker_ids, *self.gateway_ids)


def dump(schedule: Schedule) -> bytes:
    """As JSON, indented for people."""
    return msgspec.json.format(msgspec.json.encode(schedule), indent=1) + b"\n"


def load(data: bytes) -> Schedule:
    """From JSON.

    Raises:
        ValueError: the data is no schedule, or names nodes or times that can't be.
    """
    schedule = msgspec.json.decode(data, type=Schedule)
    if schedule.peers < 1 or schedule.gateways < 1 or schedule.workers < 0:
        raise ValueError("a cluster has a voter and a gateway, and no fewer than no workers")
    _check_knobs(schedule)
    _check_broken(schedule)
    if unknown_nodes := set(schedule.old_nodes) - {*schedule.peer_ids, *schedule.worker_ids}:
        raise ValueError(f"node {min(unknown_nodes)} is to be old, and there is no such peer or worker")
    for voters in (schedule.first_voters, *(change.voters for change in schedule.voter_changes)):
        if unknown_nodes := set(voters) - set(schedule.peer_ids):
            raise ValueError(f"node {min(unknown_nodes)} is to vote, and there is no such peer")
    known = {LEADER, SUCCESSOR, *schedule.node_ids}
    for fault in schedule.faults:
        named = {getattr(fault, "node", LEADER), *getattr(fault, "pair", ())}
        named.update(node for pair in getattr(fault, "pairs", ()) for node in pair)
        if unknown_nodes := named - known:
            raise ValueError(f"a fault strikes node {min(unknown_nodes)}, and there is none: {fault}")
    clients: tuple[ScheduledRequest | ScheduledDialogue, ...] = (*schedule.requests, *schedule.dialogues)
    for client in clients:
        if client.gateway not in schedule.gateway_ids:
            raise ValueError(f"a client asks {client.gateway}, which is no gateway: {client}")
    return schedule


def _check_knobs(schedule: Schedule) -> None:
    knobs = schedule.knobs
    nodes = len(schedule.node_ids)
    for name, values in (("drift_ppm", knobs.drift_ppm), ("event_us", knobs.event_us)):
        if len(values) not in {0, nodes}:
            raise ValueError(f"{name} is there for {len(values)} nodes of {nodes}: give all, or none")
    for name, (least, most) in (("delay_us", knobs.delay_us), ("disk_us", knobs.disk_us)):
        if not 0 <= least <= most:
            raise ValueError(f"{name}: {least} to {most} is no time")
    for item in (schedule, *schedule.faults, *schedule.requests):
        for name, value in msgspec.structs.asdict(item).items():
            if name.endswith("_ms") and value < 0:
                raise ValueError(f"{name} is {value}: times count from the start, and none is below 0")


def _check_broken(schedule: Schedule) -> None:
    if unknown_nodes := set(schedule.broken) - {LEADER, *schedule.node_ids}:
        raise ValueError(f"node {min(unknown_nodes)} is to stay broken, and there is none")
