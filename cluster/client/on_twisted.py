"""The client for programs that use Twisted: as `session.Client`, but every method returns a Deferred."""

# mypy: allow-untyped-calls
# treq is only partly annotated.

from __future__ import annotations

import time
from collections.abc import Callable, Coroutine, Sequence
from functools import partial
from pathlib import Path
from typing import TYPE_CHECKING, Any, TypeVar, Unpack, cast

from treq.client import HTTPClient
from twisted.internet.defer import CancelledError, Deferred
from twisted.internet.defer import TimeoutError as DeferredTimeout
from twisted.internet.endpoints import connectProtocol
from twisted.internet.error import ConnectError, ConnectingCancelledError, ConnectionClosed
from twisted.internet.task import deferLater
from twisted.internet.threads import deferToThreadPool
from twisted.web.client import (
    URI,
    HTTPConnectionPool,
    RequestGenerationFailed,
    RequestTransmissionFailed,
    ResponseFailed,
    ResponseNeverReceived,
)
from twisted.web.http_headers import Headers

from cluster.api.interactive import CONNECT
from cluster.api.schemas import (
    BatchAnswer,
    DeletedFiles,
    JobDocument,
    JobList,
    JobRow,
    ProgramResult,
    Runtimes,
    Uploaded,
    UploadUsage,
)
from cluster.api.steps import Interact, Pause, Send, StepLoop, Work
from cluster.api.uploads import split_upload
from cluster.client.calls import PATIENCE_S, POLL_S, Call, Calls, JobFilter, list_hashes, result_of
from cluster.client.encoding import ANSWER_MAX, BatchedProgram, ClusterView, ProgramParts, decode_response
from cluster.client.errors import Response, Unreachable
from cluster.client.jar_uploads import steps_with_jars
from cluster.client.owner import authorize
from cluster.client.retry import LONG_RETRY, Attempts, Gateways, Retry
from cluster.client.twisted_dialogue import TwistedDialogue
from cluster.client.twisted_proxy import EnvironmentAgent
from cluster.errors import ClusterError, RemoteProtocolError
from cluster.response_body import read_body

if TYPE_CHECKING:
    from cluster.teaching.assignments.folder import Assignment
    from cluster.teaching.scoring.model.submission import Submission
    from cluster.teaching.scoring.points.grades import Grade
    from cluster.teaching.scoring.tasks.result_cache import Kept

T = TypeVar("T")

_CONNECTION_ERRORS = (
    ConnectError,
    ConnectingCancelledError,
    ConnectionClosed,
    OSError,
    RequestGenerationFailed,
    RequestTransmissionFailed,
    ResponseFailed,
    ResponseNeverReceived,
)

IsCancelled = Callable[[], bool]
"""Returns whether the call was cancelled."""


class TwistedClient:
    """A client for programs that use Twisted. Its methods are like those of `Client`, but return Deferreds.

    `jobs` fires with one `JobList` of all pages. `connect` fires with an object whose `receive` fires with
    the next event, or with `None` at the program's end.

    Cancelling the Deferred of a method ends that call: it is not retried. A program that a gateway has
    accepted by then runs to its end, as its `Idempotency-Key` allows a client to ask for its result later;
    `cancel` ends a job.

    Args:
        reactor: connects and keeps time.
        urls: such as `http://127.0.0.1:8888`; several separated by commas.
        token: as for `Client`. With `http`, which may use a proxy, the owner's token is not looked for.
        patience_s: the timeout of one attempt.
        retry: the retry policy.
        ca_file: a PEM file with the CAs that may sign the gateways' certificates; by default
            $JAVACLUSTER_CA_FILE, or the system's CAs.
        http: sends the requests, except those of `connect`; by default a new one, whose connections
            `close` ends.
    """

    def __init__(
        self,
        reactor: Any,
        urls: str,
        *,
        token: str = "",
        patience_s: float = PATIENCE_S,
        retry: Retry | None = None,
        ca_file: str | Path = "",
        http: HTTPClient | None = None,
    ) -> None:
        if ca_file and http is not None:
            raise ValueError("`ca_file` has no effect with `http`: configure the agent of `http` instead")
        self._reactor = reactor
        self._calls = Calls(token)
        self._gateways = Gateways(urls)
        self._retry = retry or Retry()
        self._patience_s = patience_s
        self._ca_file = ca_file
        self._pool = HTTPConnectionPool(reactor)
        self._agent = EnvironmentAgent(reactor, self._pool, ca_file)
        self._http = http or HTTPClient(self._agent)
        self._finds_token = http is None
        self._authorizations: dict[str, str | None] = {}

    def run(
        self,
        source: str = "",
        *,
        fresh: bool = False,
        key: str = "",
        **parts: Unpack[ProgramParts],
    ) -> Deferred[ProgramResult]:
        """Run a program; fires with its result, or fails as `session.Client.run` raises."""
        return self._start(self._calls.run(source, parts, key, fresh=fresh))

    def connect(
        self, source: str = "", *, fresh: bool = False, **parts: Unpack[ProgramParts]
    ) -> Deferred[TwistedDialogue]:
        """Start a program that gets its input while it runs; see `session.Client.connect`."""
        return self._start(self._calls.connect(source, parts, fresh=fresh))

    def submit(
        self,
        source: str = "",
        *,
        key: str = "",
        **parts: Unpack[ProgramParts],
    ) -> Deferred[JobDocument]:
        """Submit a program without waiting for it; ask for its result later with its `job`."""
        return self._start(self._calls.submit(source, parts, key))

    def submit_all(self, programs: Sequence[BatchedProgram]) -> Deferred[tuple[BatchAnswer, ...]]:
        """Submit up to 1000 programs at once; see `session.Client.submit_all`."""
        return self._start(self._calls.submit_all(programs))

    def jobs(self, after: str = "", **filters: Unpack[JobFilter]) -> Deferred[JobList]:
        """List all jobs of this client's tenant, newest first, from all pages; `next` is None."""
        return _start_cancellable(lambda is_cancelled: self._list_jobs(filters, after, is_cancelled))

    def delete_all(self, label: str) -> Deferred[int]:
        """Delete all jobs that have this label, pending ones too; fires with how many there were."""
        return self._start(self._calls.delete_all(label)).addCallback(lambda response: response.deleted)

    def job(self, job: str, wait_s: int = 0) -> Deferred[JobDocument]:
        """Get a job's state: now, or once it has ended or `wait_s` seconds (60 at most) have passed."""
        return self._start(self._calls.job(job, wait_s))

    def result(self, job: str) -> Deferred[ProgramResult]:
        """Wait for a job's result, however long it takes; fails with Unavailable if the job failed."""
        return _start_cancellable(lambda is_cancelled: self._result(job, is_cancelled))

    def cancel(self, job: str) -> Deferred[JobDocument]:
        """Cancel a job if it is pending, and delete it from the gateway."""
        return self._start(self._calls.cancel(job))

    def upload(self, data: bytes) -> Deferred[Uploaded]:
        """Upload data for `stdin` or `expected`; see `Client.upload`."""
        uploaded, parts = split_upload(data)
        calls = [self._calls.upload(part) for part in parts.values()]
        return _start_cancellable(partial(self._send_all, calls)).addCallback(lambda _none: uploaded)

    def uploads(self) -> Deferred[UploadUsage]:
        """The number and size of this client's uploads, and its quota."""
        return self._start(self._calls.uploads())

    def delete_upload(self, upload: str | Uploaded) -> Deferred[None]:
        """Delete an upload; see `Client.delete_upload`."""
        calls = [self._calls.delete_upload(sha256) for sha256 in list_hashes(upload)]
        return _start_cancellable(partial(self._send_all, calls))

    def delete_uploads(self) -> Deferred[DeletedFiles]:
        """Delete all uploads of this client that no unfinished job needs."""
        return self._start(self._calls.delete_uploads())

    def runtimes(self) -> Deferred[Runtimes]:
        """The JDKs of the cluster, and its limits."""
        return self._start(self._calls.runtimes())

    def cluster(self) -> Deferred[ClusterView]:
        """The cluster's nodes and leader, as the gateway sees them."""
        return self._start(self._calls.cluster())

    def grade(
        self,
        assignment: str | Path | Assignment,
        submissions: str | Path | Sequence[str | Path | Submission],
        told: Callable[[Grade], object] | None = None,
        *,
        kept: Kept | None = None,
    ) -> Deferred[list[Grade]]:
        """Grade submissions; see `session.Client.grade`. Files are read in a thread of the reactor's pool.

        Args:
            told: called with each result as soon as it is known.
        """
        return _start_cancellable(
            lambda is_cancelled: self._grade((assignment, submissions, kept), told, is_cancelled)
        )

    def close(self) -> Deferred[None]:
        """Close the idle connections."""
        closed: Deferred[None] = self._pool.closeCachedConnections()
        return closed

    def _start(self, call: Call[T]) -> Deferred[T]:
        return _start_cancellable(lambda is_cancelled: self._send(call, is_cancelled))

    async def _grade(
        self,
        given: tuple[Any, Any, Kept | None],
        on_grade: Callable[[Grade], object] | None,
        is_cancelled: IsCancelled,
    ) -> list[Grade]:
        from cluster.teaching.class_grading.grader import grading_steps
        from cluster.teaching.scoring.points.grades import Grade  # other calls don't need these modules

        grades: list[Grade] = []
        for step in (loop := StepLoop(grading_steps(*given))):
            if isinstance(step, Grade):
                grades.append(step)
                if on_grade is not None:
                    on_grade(step)
            else:
                with loop.catch_error():
                    loop.result = await self._perform(step, is_cancelled)
        return grades

    async def _perform(self, step: Send[Any] | Pause | Work | Interact, is_cancelled: IsCancelled) -> Any:
        if isinstance(step, Pause):
            return await deferLater(self._reactor, step.seconds)
        if isinstance(step, Send):
            retry = None if step.is_first else LONG_RETRY
            return await self._send(self._calls.for_step(step), is_cancelled, retry)
        call = partial(step.call, self._open_blocking_dialogue) if isinstance(step, Interact) else step.call
        return await deferToThreadPool(self._reactor, self._reactor.getThreadPool(), call)

    def _open_blocking_dialogue(self, request: bytes) -> Any:
        """Start an interactive program for a thread of the pool."""
        from cluster.client.dialogue import open_dialogue  # other calls don't need it

        call = self._calls.connect_encoded(request, fresh=True)
        attempts = Attempts(self._gateways, LONG_RETRY, call.search)
        return open_dialogue(call, attempts, self._patience_s, time.sleep, self._ca_file)

    async def _send_all(self, calls: Sequence[Call[Any]], is_cancelled: IsCancelled) -> None:
        for call in calls:
            await self._send(call, is_cancelled)

    async def _result(self, job: str, is_cancelled: IsCancelled) -> ProgramResult:
        call = self._calls.job(job, POLL_S)
        while (result := result_of(await self._send(call, is_cancelled))) is None:
            pass
        return result

    async def _list_jobs(self, filters: JobFilter, after: str | None, is_cancelled: IsCancelled) -> JobList:
        rows: list[JobRow] = []
        while after is not None:
            page = await self._send(self._calls.jobs(filters, after), is_cancelled)
            rows += page.jobs
            after = page.next
        return JobList(tuple(rows), None)

    async def _send(self, call: Call[T], is_cancelled: IsCancelled, retry: Retry | None = None) -> T:
        for step in (loop := StepLoop(steps_with_jars(call))):
            with loop.catch_error():
                loop.result = await self._send_one(step, is_cancelled, retry)
        return loop.value

    async def _send_one(self, call: Call[T], is_cancelled: IsCancelled, retry: Retry | None) -> T:
        attempts = Attempts(self._gateways, retry or self._retry, call.search)
        while True:
            try:
                return await self._attempt(attempts.url, call)
            except ClusterError as error:
                if is_cancelled():
                    raise CancelledError from error
                if (keyless := call.without_store(error)) is not None:
                    call = keyless
                elif delay_s := attempts.fail(error):
                    await deferLater(self._reactor, delay_s)

    async def _attempt(self, url: str, call: Call[T]) -> T:
        if self._finds_token:
            url, call = authorize(url, call)
            authorization = call.headers.get("Authorization")
            previous = self._authorizations.get(url, authorization)
            self._authorizations[url] = authorization
            if previous != authorization:  # idle connections lead to the server that had the port before
                await self.close()
        if call.path == CONNECT:
            return cast(T, await self._open_dialogue(url, call))
        exchange: Deferred[Response] = Deferred.fromCoroutine(self._exchange(url, call))
        try:
            response = await exchange.addTimeout(self._patience_s, self._reactor)
        except DeferredTimeout as error:
            raise Unreachable(url, "no response in time") from error
        return decode_response(response, call.response_type, call.path)

    async def _open_dialogue(self, url: str, call: Call[Any]) -> TwistedDialogue:
        dialogue = TwistedDialogue(self._reactor, url, call, self._patience_s)
        try:
            await connectProtocol(self._agent.endpointForURI(URI.fromBytes(url.encode())), dialogue)
        except (*_CONNECTION_ERRORS, DeferredTimeout) as error:
            raise Unreachable(url, str(error)) from error
        await dialogue.wait_until_started()
        return dialogue

    async def _exchange(self, url: str, call: Call[T]) -> Response:
        """Send one request and read the whole response."""
        try:
            response = await self._http.request(
                call.method,
                url + call.path,
                data=call.body or None,
                headers=Headers({name: [value] for name, value in call.headers.items()}),
                unbuffered=True,
                allow_redirects=False,
            )
            body = await read_body(response, ANSWER_MAX + 1)
            if len(body) > ANSWER_MAX:
                raise RemoteProtocolError("not a gateway's response", f"larger than {ANSWER_MAX} bytes")
            raw = response.headers.getAllRawHeaders()
            headers = {name.decode().lower(): values[0].decode("latin-1") for name, values in raw}
            return Response(response.code, headers, body, response.phrase.decode("latin-1"))
        except _CONNECTION_ERRORS as error:
            # The request may have arrived; its `Idempotency-Key` prevents a second run.
            raise Unreachable(url, str(error)) from error


def _start_cancellable(work: Callable[[IsCancelled], Coroutine[Deferred[Any], Any, T]]) -> Deferred[T]:
    """Start a coroutine whose Deferred can be cancelled; `work` gets a function that returns whether it was.

    The error of a cancelled request depends on the state of the connection, and mostly looks like that of a
    gateway that went down.
    """
    cancelled = False

    def cancel(_outer: Deferred[T]) -> None:
        nonlocal cancelled
        cancelled = True
        running.cancel()

    def forward(result: Any) -> None:
        if not outer.called:
            outer.callback(result)

    outer: Deferred[T] = Deferred(cancel)
    running = Deferred.fromCoroutine(work(lambda: cancelled))
    running.addBoth(forward)
    return outer
