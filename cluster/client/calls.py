"""Build the requests of clients, without I/O; shared by the blocking client and the one for Twisted."""

from __future__ import annotations

import hashlib
from collections.abc import Mapping, Sequence
from datetime import datetime
from typing import Any, Generic, Literal, TypedDict, TypeVar, cast
from urllib.parse import quote, urlencode

import msgspec

from cluster.api.interactive import CONNECT, Start
from cluster.api.schemas import (
    BatchAnswer,
    DeletedFiles,
    DeletedJobs,
    FileInfo,
    JobDocument,
    JobList,
    ProgramResult,
    Runtimes,
    Uploaded,
    UploadUsage,
)
from cluster.api.steps import Send
from cluster.client.encoding import (
    BatchedProgram,
    ClusterView,
    ProgramParts,
    build_authorization,
    build_headers,
    drop_unknown,
    encode_batch,
    encode_request,
    new_key,
    require_unicode,
)
from cluster.client.errors import Refused, Unfinished
from cluster.client.jars import LocalJar, hash_jars
from cluster.client.retry import Search
from cluster.errors import ClusterError, JobError, ProblemCode, Unavailable
from cluster.wire.jobs import Verdict

T = TypeVar("T")
Parts = TypeVar("Parts", bound=ProgramParts)

PATIENCE_S = 500.0
"""Default read timeout: above a gateway's deadline for its longest default program, even if doubled."""

CONNECT_S = 5.0
"""Connect timeout: short, so that a host that is down does not delay the failover."""

POLL_S = 30
"""Duration of one long poll for a job's result."""


class Call(msgspec.Struct, Generic[T], frozen=True):
    """One request, which may be retried.

    Attributes:
        response_type: the type that the response is decoded to.
        jars: the jars that the body names, by hash; they are uploaded if the gateway lacks them.
        optional_key: the client chose the `Idempotency-Key`, so no caller relies on it.
    """

    method: str
    path: str
    response_type: type[T]
    headers: Mapping[str, str]
    body: bytes = b""
    search: Search = "one"
    jars: Mapping[str, LocalJar] = {}
    optional_key: bool = False

    def without_store(self, error: ClusterError) -> Call[T] | None:
        """Return the request to send instead if the job store has failed: only its key needs the store."""
        if not (
            self.optional_key and isinstance(error, Refused) and error.code == ProblemCode.STORE_UNAVAILABLE
        ):
            return None
        headers = {name: value for name, value in self.headers.items() if name != "Idempotency-Key"}
        return msgspec.structs.replace(self, headers=headers, optional_key=False)


class Calls(msgspec.Struct, frozen=True):
    """Builds the requests of one client.

    Attributes:
        token: a bearer token; empty for none.
    """

    token: str

    def run(self, source: str, parts: ProgramParts, key: str, *, fresh: bool) -> Call[ProgramResult]:
        """Build the request to run a program and wait for it; without a `key` it gets a new one."""
        headers = build_headers(self.token, key or new_key(), fresh=fresh)
        jars: dict[str, LocalJar] = {}
        body = encode_request(source, _hash_jars(parts, jars))
        return Call("POST", "/v1/run", ProgramResult, headers, body, jars=jars, optional_key=not key)

    def connect(self, source: str, parts: ProgramParts, *, fresh: bool) -> Call[Any]:
        """Build the handshake of an interactive run; its body is the first message."""
        jars: dict[str, LocalJar] = {}
        call = self.connect_encoded(encode_request(source, _hash_jars(parts, jars)), fresh=fresh)
        return msgspec.structs.replace(call, jars=jars)

    def connect_encoded(self, request: bytes, *, fresh: bool) -> Call[Any]:
        """Build the same for the JSON of a `RunRequest`."""
        headers = build_authorization(self.token)
        return Call(
            "GET", CONNECT, object, headers, msgspec.json.encode(Start(msgspec.Raw(request), fresh=fresh))
        )

    def submit(self, source: str, parts: ProgramParts, key: str) -> Call[JobDocument]:
        """Build the request to submit a program; without a `key` it gets a new one."""
        headers = build_headers(self.token, key or new_key())
        jars: dict[str, LocalJar] = {}
        body = encode_request(source, _hash_jars(parts, jars))
        return Call("POST", "/v1/jobs", JobDocument, headers, body, jars=jars)

    def job(self, job: str, wait_s: int) -> Call[JobDocument]:
        """Build the request for a job's state: now, or once it has ended or `wait_s` seconds have passed."""
        return Call(
            "GET",
            f"/v1/jobs/{_quote_id(job)}?wait={wait_s}",
            JobDocument,
            build_headers(self.token),
            search="all",
        )

    def cancel(self, job: str) -> Call[JobDocument]:
        """Build the request to cancel a job."""
        return Call(
            "DELETE", f"/v1/jobs/{_quote_id(job)}", JobDocument, build_headers(self.token), search="all"
        )

    def submit_all(self, programs: Sequence[BatchedProgram]) -> Call[tuple[BatchAnswer, ...]]:
        """Build the request to submit several programs; each has a key, so that it is accepted once."""
        jars: dict[str, LocalJar] = {}
        body = encode_batch([_hash_jars(program, jars) for program in programs])
        return Call("POST", "/v1/jobs", tuple[BatchAnswer, ...], build_headers(self.token), body, jars=jars)

    def jobs(self, filters: JobFilter, after: str) -> Call[JobList]:
        """Build the request for a page of jobs."""
        query = _encode_query({**_encode_filters(filters), **({"after": after} if after else {})})
        return Call("GET", f"/v1/jobs?{query}", JobList, build_headers(self.token))

    def delete_all(self, label: str) -> Call[DeletedJobs]:
        """Build the request to delete all jobs of a label."""
        query = _encode_query({"label": label})
        return Call("DELETE", f"/v1/jobs?{query}", DeletedJobs, build_headers(self.token))

    def upload(self, data: bytes) -> Call[FileInfo]:
        """Build the request to upload one file, or one part of a large input."""
        headers = build_headers(self.token) | {"Content-Type": "application/octet-stream"}
        return Call("PUT", f"/v1/files/{hashlib.sha256(data).hexdigest()}", FileInfo, headers, data)

    def uploads(self) -> Call[UploadUsage]:
        """Build the request for the use of the quota for uploads."""
        return Call("GET", "/v1/files", UploadUsage, build_headers(self.token))

    def delete_upload(self, sha256: str) -> Call[FileInfo]:
        """Build the request to delete one uploaded file."""
        if not sha256:  # the path would be that of all files
            raise JobError("the hash of the upload is empty")
        path = f"/v1/files/{_quote(sha256)}"
        return Call("DELETE", path, FileInfo, build_headers(self.token), search="reachable")

    def delete_uploads(self) -> Call[DeletedFiles]:
        """Build the request to delete all uploads that no unfinished job needs."""
        return Call("DELETE", "/v1/files", DeletedFiles, build_headers(self.token))

    def runtimes(self) -> Call[Runtimes]:
        """Build the request for the cluster's JDKs and limits."""
        return Call("GET", "/v1/runtimes", Runtimes, build_headers(self.token))

    def for_step(self, step: Send[T]) -> Call[T]:
        """Build the request of a grading's step."""
        headers = build_headers(self.token) | {"Content-Type": step.content_type}
        return Call(step.method, step.path, step.response_type, headers, step.body, step.search)

    def cluster(self) -> Call[ClusterView]:
        """Build the request for the cluster's nodes and leader."""
        return Call("GET", "/v1/cluster", ClusterView, build_headers(self.token))


class JobFilter(TypedDict, total=False):
    """Which jobs are listed; the times need a time zone."""

    label: str
    status: Literal["pending", "finished", "failed"]
    verdict: Verdict
    created_after: datetime
    created_before: datetime


def list_hashes(upload: str | Uploaded) -> list[str]:
    """Return the distinct hashes of an upload's parts."""
    hashes = upload.sha256 if isinstance(upload, Uploaded) else upload
    return [hashes] if isinstance(hashes, str) else list(dict.fromkeys(hashes))


def _hash_jars(parts: Parts, local: dict[str, LocalJar]) -> Parts:
    if not parts.get("jars"):
        return parts
    return cast(Parts, {**parts, "jars": hash_jars(parts["jars"], local)})


def _encode_filters(filters: JobFilter) -> dict[str, str]:
    return {
        name: value.isoformat() if isinstance(value, datetime) else str(value)
        for name, value in drop_unknown(filters, JobFilter.__optional_keys__).items()
        if value is not None
    }


def _quote_id(job: str) -> str:
    if not job:
        raise JobError("the job id is empty: a program of a batch that was rejected has none")
    return _quote(job)


@require_unicode()
def _quote(segment: str) -> str:
    return quote(segment, safe="")


@require_unicode()
def _encode_query(fields: Mapping[str, str]) -> str:
    return urlencode(fields)


def result_of(job: JobDocument) -> ProgramResult | None:
    """Return a job's result; None while the job is pending.

    Raises:
        Unavailable: the job failed, by no fault of the program.
    """
    if job.problem is not None and job.problem.result is not None:
        raise Unfinished(job.problem.detail, job.problem.result)
    if job.problem is not None:
        raise Unavailable(job.problem.detail)
    return job.result
