"""A gateway without a network, for tests: its parts are fakes that a test can look into."""

from __future__ import annotations

from collections import Counter
from collections.abc import Callable, Mapping
from itertools import count
from typing import Any, TypeVar

import attrs
from cryptography.hazmat.primitives.asymmetric import ec

from treq.testing import StubTreq
from twisted.internet.defer import Deferred, execute, fail, succeed
from twisted.internet.task import Clock
from twisted.web.resource import IResource

from cluster.config import GatewaySettings, WorkSettings
from cluster.core.effects import Level, ReportProlonged, Respond, StreamProgress
from cluster.core.events import Event, RequestArrived
from cluster.core.health.model import ClusterHealth, NodeHealth
from cluster.gateway.auth.access import Access
from cluster.gateway.auth.operators import OperatorAuth
from cluster.gateway.callbacks.delivery import Callbacks
from cluster.gateway.callbacks.http_client import CallbackResponse
from cluster.gateway.cluster_view import ClusterView, NodeView, ShownState
from cluster.gateway.context import NodeContext
from cluster.gateway.core_bridge import CoreBridge
from cluster.gateway.jobs.jobs import Jobs
from cluster.gateway.routes.app import node_resource
from cluster.gateway.routes.context import RouteContext
from cluster.gateway.routes.peer_client import PeerClient
from cluster.gateway.server.offloader import Offloader
from cluster.gateway.sharding.submitter import ShardingSubmitter
from cluster.gateway.site import gateway_resource
from cluster.gateway.store.lanes import READING_LANES
from cluster.gateway.store.records import Totals
from cluster.gateway.store.retries import RetryingWriter
from cluster.gateway.store.sqlite import MemoryEngine
from cluster.gateway.store.store import JobStore
from cluster.ids import Role, State, Status
from cluster.limits import HIGHEST, Limits
from cluster.node.extensions import select_extensions
from cluster.wire.jobs import Compilation, JobResult, Piece, Refusal, Run, Verdict
from cluster.wire.messages import DispatchKey, Progressed
from tests.scheduling import HAS_TEACHING
from tests.support.deferreds import success_result_of
from tests.support.store.job_store import perform, refuse_writes

JOB = "0123456789abcdef0123456789abcdef"
AUTHORITY_KEY = ec.derive_private_key(1234, ec.SECP256R1())
T = TypeVar("T")

OWNER_TOKEN = "jc_owner"  # valid until the fake gets tenants
AS_OWNER = {"Authorization": f"Bearer {OWNER_TOKEN}"}
JAVA = {"Content-Type": "text/x-java-source"}


def a_view(**changes: Any) -> ClusterView:
    """Gateway 0; peers 1 (following), 2 (failed) and 3 (leading)."""
    nodes = (
        NodeView(3, Role.PEER, ShownState.LEADING, Status.ALIVE, "127.0.0.3", 8030, 8032, 8033, 7, 0.1, 2, 1),
        NodeView(
            1, Role.PEER, ShownState.FOLLOWING, Status.SUSPECT, "127.0.0.1", 8010, 8012, 8013, 5, 2.0, 2
        ),
        NodeView(2, Role.PEER, ShownState.LEADING, Status.FAILED, "127.0.0.2", 8020, 8022, 8023, 6, 9.0, 2),
        NodeView(0, Role.GATEWAY, ShownState.OBSERVING, Status.ALIVE, "127.0.0.1", 8000, 0, 8888, 9, 0.0),
    )
    members = tuple(attrs.evolve(node, configured=True) for node in nodes)
    view = ClusterView(0, Role.GATEWAY, State.OBSERVING, 3, 12, "demo", False, members, ready=True)
    view = attrs.evolve(view, health=ClusterHealth(nodes={1: NodeHealth(1, Role.PEER, (), 2, 2)}))
    return attrs.evolve(view, **changes)


def returned(value: bytes | None, **changes: Any) -> JobResult:
    """The outcome of a program whose `run()` returned that."""
    run = Run(Verdict.OK, value=value, exit_code=0, wall_s=0.02)
    compilation = Compilation(seconds=0.004, main_class="A", entry="run")
    return JobResult(Verdict.OK, compilation=compilation, runs=(run,), worker=1, queue_s=0.001, **changes)


def client_of(resource: IResource) -> Any:
    """A client of a resource; Any, because its methods are made at run time."""
    stub: Callable[[IResource], Any] = StubTreq
    return stub(resource)


class FakeLogs:
    """The logs in memory."""

    def __init__(self) -> None:
        self.text = {Level.SUMMARY: b"s1\ns2\ns3\n", Level.VERBOSE: b"v1\nv2\n"}
        self.callbacks: list[Callable[[bytes], None]] = []
        self.jobs: list[bytes] = []
        self.written: list[tuple[Level, str]] = []

    def write(self, level, text):
        self.written.append((level, text))

    def write_job(self, text):
        self.jobs.append(f"2026-01-31T08:00:00.000Z {text}\n".encode())

    def prepare_job_search(self, needles, accept):
        return lambda: [line for line in self.jobs if any(each in line for each in needles) and accept(line)]

    def tail(self, kind: Level, lines: int) -> bytes:
        """Return the last lines of a log."""
        every = self.text[kind].splitlines(keepends=True)
        return b"".join(every[-lines:] if lines else [])

    def follow(self, kind: Level, callback: Callable[[bytes], None]) -> Callable[[], None]:
        """Register a callback for new lines; return a function that removes it."""
        del kind
        self.callbacks.append(callback)
        return lambda: self.callbacks.remove(callback) if callback in self.callbacks else None


class FakeObserver:
    """Records what the gateway reports for its statistics."""

    def __init__(self) -> None:
        self.answers: list[tuple[JobResult | Refusal, bool, float]] = []
        self.responses: list[tuple[str, int]] = []
        self.open: Counter[str] = Counter()
        self.durations: list[tuple[str, float]] = []

    def answered(self, result: JobResult | Refusal, cached: bool, seconds: float) -> None:
        """Record the response to a program."""
        self.answers.append((result, cached, seconds))

    def responded(self, endpoint: str, status: int) -> None:
        """Record the status of a response."""
        self.responses.append((endpoint, status))

    def opened(self, endpoint: str) -> None:
        """Count a request as open."""
        self.open[endpoint] += 1

    def closed(self, endpoint: str, seconds: float) -> None:
        """Count a request as ended, and record how long it took."""
        self.open[endpoint] -= 1
        self.durations.append((endpoint, seconds))


class FakeDrainMark:
    """A drain mark in memory."""

    is_set = False

    def change(self, *, drained):
        self.is_set = drained
        return succeed(None)


class InlineStore:
    """Works on a database of jobs at once, in the caller's thread."""

    def __init__(self, database: JobStore) -> None:
        self.database = database
        self.generation = database.engine.generation
        self.subscribers = {}

    def totals(self) -> Totals:
        """Return the database's numbers."""
        return self.database.totals()

    def do(self, work: Callable[[JobStore], T]) -> Deferred[T]:
        """Return the result of the work."""
        done: Deferred[T] = Deferred()
        done.callback(perform(self.database, [work])[0])
        return done

    def do_in(self, lane, work):
        """Return the result of the work, which can't write in a lane that reads."""
        if lane in READING_LANES:
            return self.do(lambda database: work(refuse_writes(database)))
        return self.do(work)

    def subscribe(self, topic, subscriber):
        self.subscribers[topic] = subscriber

    def do_without_waiting(self, work: Callable[[JobStore], T]) -> Deferred[T]:
        """Return the result of the work."""
        return self.do(work)


class Gateway:
    """A gateway's resource on fakes, and a client of it."""

    def __init__(self, settings: GatewaySettings | None = None) -> None:
        self.view = a_view()
        self.events: list[Event] = []
        self.logs = FakeLogs()
        self.observer = FakeObserver()
        self.clock = Clock()
        self.settings = settings or GatewaySettings(source_bytes=1000)
        self.puts: list[tuple[str, bytes, Mapping[str, str], Deferred[Any]]] = []
        self.callback_methods: list[str] = []
        self.callbacks = Callbacks(self.clock, self.settings.compat, b"0123456789abcdef", self.send_callback)
        self._ids = count(1)
        self.requests = CoreBridge(self.events.append, self._new_id)
        self.access = Access((), lambda: 0.0, anonymous=True, owner=OWNER_TOKEN)
        self.drain_mark = FakeDrainMark()
        operators = OperatorAuth(AUTHORITY_KEY.public_key(), self.clock.seconds)
        self.node_context = NodeContext(
            lambda: self.view,
            self.logs,
            lambda by_tenant: b'metric{tenant="ann"} 1\n' if by_tenant else b"metric 1\n",
            self.observer,
            self.clock,
            operators.require,
            self.drain_mark,
            lambda ids: self.request_voters(ids),
            lambda: ["Node older", "Node newer"],
            lambda: ["older receipts", "newer receipts"],
        )
        self.request_voters = lambda _ids: None
        self.peer = client_of(node_resource(attrs.evolve(self.node_context, view=lambda: a_view(me=1))))
        self.utc = lambda: 1_700_000_000.5 + self.clock.seconds()
        self.store = InlineStore(JobStore(MemoryEngine(self.settings)))
        self.store_status = None
        self.in_thread = execute
        self.call_platform = lambda *_request: fail(ConnectionRefusedError())
        writer, slots = RetryingWriter(self.store, self.clock), lambda: self.view.slots
        offloader = Offloader(self.clock, lambda work: self.in_thread(work))
        submitter = ShardingSubmitter(self.requests, self.clock, slots, 60.0, writer.read_uploads, offloader)
        times = WorkSettings().jobs_wait_s, self.settings.jobs_s
        self.jobs = Jobs(submitter, self.store, writer, self.utc, 0, *times)
        self.jobs.start()
        self.faults = {}
        self.context = RouteContext(
            self.requests,
            self.access,
            PeerClient(self.peer._agent, self.clock),
            self.settings,
            Limits(),
            HIGHEST,
            self.utc,
            self.callbacks,
            self.jobs,
            node=self.node_context,
            report_fault=self.faults.__setitem__,
            store_status=lambda: self.store_status,
        )
        self.resource = gateway_resource(self.context, self._select_extensions())
        self.exercises = next(iter(self.resource.site.extensions), None)
        self.client = client_of(self.resource)

    def _select_extensions(self):
        if not (HAS_TEACHING and self.settings.exercises):
            return select_extensions(self.settings, self.clock)
        from tests.support.teaching.fake_extension import select_exercises

        return select_exercises(self)

    def _new_id(self) -> str:
        """Return `JOB` until a job with that id is stored."""
        is_stored = self.store.database._find_row(JOB) is not None
        return f"{next(self._ids):032x}" if is_stored else JOB

    def send_callback(self, method: str, url: str, body: bytes, headers: Mapping[str, str]) -> Deferred[Any]:
        """Record a callback; the test fires its Deferred with a response, or only a status."""
        answer: Deferred[Any] = Deferred()
        self.puts.append((url, body, headers, answer))
        self.callback_methods.append(method)
        return answer.addCallback(lambda given: CallbackResponse(given) if isinstance(given, int) else given)

    def send(self, method: str, path: str, **kwargs: Any) -> Deferred[Any]:
        """Begin a request."""
        answer: Deferred[Any] = self.client.request(method, f"http://gateway{path}", **kwargs)
        self.client.flush()
        return answer

    def fetch(self, method: str, path: str, **kwargs: Any) -> tuple[Any, bytes]:
        """Send a request that is answered at once; return the response and its body."""
        return self.result(self.send(method, path, **kwargs))

    def result(self, answer: Deferred[Any]) -> tuple[Any, bytes]:
        """The response and its body."""
        self.client.flush()
        self.peer.flush()
        self.client.flush()
        response = success_result_of(answer)
        body = self.client.content(response)
        self.client.flush()
        return response, success_result_of(body)

    def run(self, source: bytes = b"class A {}", **headers: str) -> Deferred[Any]:
        """Send a program."""
        named = {name.replace("_", "-"): value for name, value in headers.items()}
        return self.send("POST", "/compileandrun", data=source, headers=JAVA | named)

    def arrived(self) -> RequestArrived:
        """The last request that reached the core."""
        event = self.events[-1]
        assert isinstance(event, RequestArrived)
        return event

    def owner(self) -> tuple[str, int]:
        """Tenant and share of the last request, or of the stored job that it is for."""
        arrived = self.arrived()
        return arrived.tenant if arrived.owner is None else arrived.owner, arrived.share

    def progress(
        self, *pieces: Piece, attempt: int = 1, compilation: Compilation | None = None, **fields: Any
    ) -> None:
        """Report live output of the last request's run, as the core does."""
        told = Progressed(12, 1, DispatchKey(JOB, 12, attempt), compilation, pieces, **fields)
        self.requests.show(StreamProgress((self.arrived().request,), told))

    def answer(self, result: JobResult | Refusal, cached: bool = False, age_s: float = 0.0) -> None:
        """Answer the last request, as the core does."""
        self.requests.answered(Respond(self.arrived().request, JOB, result, cached, age_s))


def header(response: Any, name: str) -> str | None:
    """One header of a response."""
    values = response.headers.getRawHeaders(name)
    return None if values is None else ", ".join(values)


def report_long(core: CoreBridge, *arrived: RequestArrived) -> None:
    """Report that these requests' jobs are long, as the core does (T1)."""
    core.report_prolonged(ReportProlonged(tuple(each.request for each in arrived), True, 0.0))
