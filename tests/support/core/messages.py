"""One of each message that nodes exchange."""

from __future__ import annotations

from cluster.ids import Role, State
from cluster.wire import messages as m
from cluster.wire.dialogues import DialogueState, FeedAction, SlotUse
from cluster.wire.jobs import (
    Compilation,
    Job,
    JobResult,
    Piece,
    Program,
    Refusal,
    RefusalReason,
    Run,
    Source,
    Stream,
    Verdict,
)
from cluster.wire.runtimes import Library, Offer
from cluster.wire.windows import (
    EventKind,
    Patch,
    ScreenFeed,
    ScreenFrame,
    ScreenReport,
    Window,
    WindowEvent,
    WindowKind,
)

JOB = Job("ab" * 16, 100, Program((Source("Main.java", "class Main {}"),)))
OUTCOME = JobResult(Verdict.OK, runs=(Run(Verdict.OK, value="42 \N{SNOWMAN}".encode(), stdout=b"\xff\x00"),))
WINDOW = Window(1, WindowKind.FRAME, "ä", -5, 0, 4, 3)
SCREEN_REPORT = ScreenReport(2, 5, ScreenFrame(2, (WINDOW,), (Patch(1, 0, 0, b"png"),), full=False))
SCREEN_FEED = ScreenFeed(6, 2, 5, (WindowEvent(EventKind.CLOSE, 1),))
KEY = m.DispatchKey("ab" * 16, 7, 2)
FACTS = m.NodeMetadata(
    3, 1_700_000_000, 4, Role.PEER, host="peer-3", udp=9000, jdks=("21.0.5",), libraries=("junit5",)
)

DATAGRAMS: list[m.Datagram] = [
    m.Notification(5, 3, State.LOOKING, 7, 6, True, True, -1, 0, 0.1, "ff00"),
    m.Propose(8, 2**63, "ff00"),
    m.Promise(8, 2**63, "ff00"),
    m.Refuse(8, 1, 9, 2, 9),
    m.Heartbeat(8, 1, 0.4),
    m.HeartbeatAck(8, 1),
    m.Resign(8),
    m.Probe(1, "ff00"),
    m.ProbeReply(1, 0, 0, "ff00"),
    m.Gossip((m.GossipEntry(1, 2, 3, 4, True), m.GossipEntry(2, 2, 3, 4)), ask=True),
    m.FactsWanted(((1, 2, 3),)),
    m.FactsDelta((FACTS,)),
    m.IdInUse("10.0.0.1:9000", "10.0.0.2:9000"),
]
OFFER = Offer(("21.0.5", "17.0.15"), (Library("junit5", ("org.junit.jupiter",), "ab12"),))
FRAMES: list[m.Frame] = [
    m.Hello(1, "c", 3, 9, Role.WORKER, 8, "ff00", "aa", 2, "17", (KEY,), (KEY,), offer=OFFER),
    m.Welcome(8),
    m.Fenced(9),
    m.Submit(JOB, True, 1, 10.0, 60.0, placed=m.WorkerBoot(3, 7)),
    m.Withdraw(("a", "b")),
    m.Assign(8, 1, JOB, 60.0),
    m.CancelRun(8, ("a",)),
    m.Finished(KEY, OUTCOME),
    m.Progress(KEY, Compilation(main_class="A"), (Piece(0, Stream.STDERR, 5, b"\xff"),)),
    m.Progressed(
        8, 3, KEY, dialogue=DialogueState(7, 3, True, 5, 1, True, SlotUse.WANTED), screen=SCREEN_REPORT
    ),
    m.Recount(8, ("a",)),
    m.Resume(8, "a"),
    m.Feed(8, "a", 7, 3, b"\xff\n", True, FeedAction.REPEAT, SCREEN_FEED),
    m.Release(("a",)),
    m.Returned(KEY),
    m.RunEnded(KEY, frees_slot=True),
    m.RunClassified(KEY, is_long=True, remaining_s=61.5),
    m.Prolonged(8, "a", is_long=True, remaining_s=61.5),
    m.Slots(2, True, OFFER),
    m.Offers(8, (OFFER,)),
    m.Result(8, "a", OUTCOME),
    m.ResultAck(("a",)),
    m.Refused(8, "a", Refusal(RefusalReason.OVERLOADED, "the queue is full")),
    m.LossCounted(8, "a", 1, 3),
    m.Placed(8, (("a", m.WorkerBoot(3, 7)),)),
    m.Ping(1),
    m.Pong(1),
    m.FactsRequest(((1, 2, 3),)),
    m.FactsReply((FACTS,)),
]
