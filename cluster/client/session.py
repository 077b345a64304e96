"""A blocking client with typed results, which retries when the cluster is unavailable.

Every request that runs something carries an `Idempotency-Key`. A retry after a lost response finds the job
of the first attempt, instead of running twice.
"""

from __future__ import annotations

import time
from collections.abc import Callable, Iterator, Sequence
from pathlib import Path
from typing import TYPE_CHECKING, Any, Unpack

from cluster.api.schemas import (
    BatchAnswer,
    DeletedFiles,
    JobDocument,
    JobRow,
    ProgramResult,
    Runtimes,
    Uploaded,
    UploadUsage,
)
from cluster.api.steps import Interact, Pause, Send, Work
from cluster.client.calls import PATIENCE_S, Calls, JobFilter
from cluster.client.encoding import BatchedProgram, ClusterView, ProgramParts
from cluster.client.plugins import ClientMethods
from cluster.client.retry import LONG_RETRY, Gateways, Retry
from cluster.client.sender import Sender

if TYPE_CHECKING:
    from cluster.client.dialogue import Dialogue


class Client(ClientMethods):
    """A blocking client of one gateway, or of several gateways of one cluster.

    The client retries with exponential backoff after status 429 or 503, a proxy's 502, a truncated response
    or a failed connection. It honours a path prefix in the URL, and the environment's proxy variables.

    Retries carry the same `Idempotency-Key`, so a gateway runs the program once. Keys need the gateway's job
    store. While the store is down, `run` sends no key, so a retry may run the program again. If you pass
    your own `key`, `run` fails instead.

    With several URLs, the client fails over between the gateways, and stays with a gateway that works. `job`,
    `result` and `cancel` look for the job on all gateways. `jobs` and `delete_all` reach only one gateway's
    jobs, unless the gateways share a database.

    Args:
        urls: the gateway's URL, such as `http://127.0.0.1:8888`, or several URLs separated by commas.
        token: the token to send as `Authorization: Bearer`. Without it, a gateway that you run on this host
            gets its owner's token, and other gateways get none.
        patience_s: the read timeout. The connect timeout is 5 s.
        retry: the number of tries and their backoff, such as `Retry(tries=20)`.
        ca_file: a PEM file with the CAs that may sign the gateways' certificates; by default
            $JAVACLUSTER_CA_FILE, or the system's CAs.
        sleep: the function that waits between two tries.
    """

    def __init__(
        self,
        urls: str,
        *,
        token: str = "",
        patience_s: float = PATIENCE_S,
        retry: Retry | None = None,
        ca_file: str | Path = "",
        sleep: Callable[[float], None] = time.sleep,
    ) -> None:
        self._calls = Calls(token)
        self._sender = Sender(Gateways(urls), retry or Retry(), patience_s, ca_file, sleep)
        self._send = self._sender.send

    def run(
        self,
        source: str = "",
        *,
        fresh: bool = False,
        key: str = "",
        **parts: Unpack[ProgramParts],
    ) -> ProgramResult:
        """Run a program and wait for its result.

        As with `java`, the program's `assert` statements are checked only with `assertions=True`.

        Args:
            source: the program's text; `files` may have further sources, or all of them.
            fresh: run the program even if its result is cached.
            key: the `Idempotency-Key` of this run, to retry it later; by default a new one.
            parts: any field of `RunRequest` or `JavaAsked` as a keyword; see `ProgramParts`. An unknown
                keyword raises `JobError`.

        Raises:
            Unavailable: the cluster did not accept the program in any attempt, or could not finish it.
            JobError: the request itself is refused.
            RemoteProtocolError: the gateway failed, or the server is not a gateway.

        Examples:
            client.run(source, files={"Shape.java": shape, "dot.png": data})  # further sources and data
            client.run(source, java=21, libraries=["junit5"], werror=True, properties={"ONLINE_JUDGE": "1"})
            client.run(source, jars=["lib/algs4.jar"])  # uploads the jars that the gateway lacks
            client.run(source, stdin=client.upload(data))  # an input of up to 64 MiB
            client.run(source, tests=tests, checker=HelperAsked(source=checker), stop="first_failure")
            client.run(source, tests=tests, interactor=HelperAsked(source=interactor))
            client.run(source, unit_tests=UnitTestsAsked(files=tests)).unverified  # protected
            client.run(source, display="windows").runs[0].windows  # each has title, width, height and png
            client.run(source, return_files=True).runs[0].files  # each has name and data
            expand_steps(client.run(source, trace=True).trace)  # yields a TraceState for each step
        """
        return self._send(self._calls.run(source, fresh=fresh, key=key, **parts))

    def connect(self, source: str = "", *, fresh: bool = False, **parts: Unpack[ProgramParts]) -> Dialogue:
        """Start a program that gets its input while it runs; return once it is compiled.

        The arguments and errors are those of `run`. `NotInteractive` means that only `run` is supported.
        """
        dialogue: Dialogue = self._send(self._calls.connect(source, fresh=fresh, **parts))
        return dialogue

    def submit(
        self,
        source: str = "",
        *,
        key: str = "",
        **parts: Unpack[ProgramParts],
    ) -> JobDocument:
        """Submit a program without waiting for it. Pass the returned `job` to `result` later.

        The arguments and errors are those of `run`.
        """
        return self._send(self._calls.submit(source, key=key, **parts))

    def submit_all(self, programs: Sequence[BatchedProgram]) -> Sequence[BatchAnswer]:
        """Submit up to 1000 programs at once, each as a dictionary such as `{"source": s, "label": "ann"}`.

        The answers have the order of the programs. Each answer has the `job`, or the `problem` for which the
        program was not accepted. If the whole request is refused, the errors are those of `run`.
        """
        return self._send(self._calls.submit_all(programs))

    def jobs(self, **filters: Unpack[JobFilter]) -> Iterator[JobRow]:
        """Yield the jobs of this client's tenant, the newest first. Pages are fetched as they are needed.

        Args:
            filters: `label`, `status`, `verdict`, `created_after` and `created_before`. Times need a zone.
        """
        after: str | None = ""
        while after is not None:
            page = self._send(self._calls.page(filters, after))
            yield from page.jobs
            after = page.next

    def delete_all(self, label: str) -> int:
        """Delete all jobs that have this label, pending ones too; return how many there were."""
        return self._send(self._calls.delete_all(label))

    def job(self, job: str, wait_s: int = 0) -> JobDocument:
        """Get a job's state: now, or once it has ended or `wait_s` seconds (60 at most) have passed."""
        return self._send(self._calls.job(job, wait_s))

    def result(self, job: str) -> ProgramResult:
        """Wait for a job's result, however long it takes.

        Raises:
            Unavailable: the job failed, by no fault of the program.
        """
        return self._send(self._calls.result(job))

    def cancel(self, job: str) -> JobDocument:
        """Cancel a job if it is pending, and delete it from the gateway."""
        return self._send(self._calls.cancel(job))

    def upload(self, data: bytes) -> Uploaded:
        """Upload data for `stdin` or `expected`. Data above 8 MiB, up to 64 MiB, serves only as `stdin`.

        Raises:
            Rejected: the quota is full (status 413).
        """
        return self._send(self._calls.upload(data))

    def uploads(self) -> UploadUsage:
        """Return the number and size of this client's uploads, and its quota."""
        return self._send(self._calls.uploads())

    def delete_upload(self, upload: str | Uploaded) -> None:
        """Delete an upload, given by its hash or as `upload` returned it.

        Raises:
            Rejected: there is none (status 404), or an unfinished job needs it (409).
        """
        self._send(self._calls.delete_upload(upload))

    def delete_uploads(self) -> DeletedFiles:
        """Delete all uploads of this client that no unfinished job needs."""
        return self._send(self._calls.delete_uploads())

    def runtimes(self) -> Runtimes:
        """Return the JDKs of the cluster, and its limits."""
        return self._send(self._calls.runtimes())

    def cluster(self) -> ClusterView:
        """Return the cluster's nodes and leader, as the gateway sees them."""
        return self._send(self._calls.cluster())

    def _perform(self, step: Send[Any] | Pause | Work | Interact) -> Any:
        """Perform one step of a long operation that a plugin adds, such as grading."""
        if isinstance(step, Pause):
            return self._sender.sleep(step.seconds)
        if isinstance(step, Work):
            return step.call()
        patient = self._sender._replace(retry=LONG_RETRY)
        if isinstance(step, Interact):
            connect = self._calls.connect_encoded
            return step.call(lambda body: patient.send(connect(body, fresh=True)))
        return (self._sender if step.is_first else patient).send(self._calls.for_step(step))
