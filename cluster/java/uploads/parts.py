"""Brings the parts of a program that its job names by their hash.

Inputs and expected outputs are read one by one, before each run: those of a whole job may not fit into the
memory of this host. Data files are read at the beginning, as every run gets them.
"""

from __future__ import annotations

from collections.abc import Awaitable, Callable

import msgspec

from cluster.api.jars import InvalidJar
from cluster.java.execution.job_run import JobRun
from cluster.java.uploads.class_path import ClassPath, needs_linking
from cluster.java.uploads.store import UploadStore
from cluster.wire.jobs import Compilation, DataFile, Input, JobResult, TestCase, Verdict

STDIN = "stdin"
EXPECTED = "expected"
FILES = "files"
"""Places of `Upload`."""

Perform = Callable[[JobRun], Awaitable[JobResult]]


class Missing(Exception):
    """An upload is not here; its hash is the argument."""


class Parts:
    """The uploads of one job, which this worker has: in the store, or by their hash in `sent`."""

    def __init__(self, work: JobRun, store: UploadStore, sent: dict[str, bytes]) -> None:
        self._work = work
        self._store = store
        self._sent = sent
        self._hashes: dict[tuple[str, int], list[str]] = {}
        for part in work.program.uploads:
            self._hashes.setdefault((part.place, part.number), []).append(part.sha256)

    async def read(self, sha256: str) -> bytes:
        """Return the bytes with this hash; fails with Missing."""
        if sha256 in self._sent:
            return self._sent[sha256]
        return await self._work.in_thread(self.read_blocking, sha256)

    async def test(self, number: int, given: Input, case: TestCase) -> tuple[Input, TestCase]:
        """Return a test with the parts that were left out of it; fails with Missing."""
        if hashes := self._hashes.get((STDIN, number)):
            given = msgspec.structs.replace(given, stdin=await self._concatenate(hashes))
        if hashes := self._hashes.get((EXPECTED, number)):
            case = msgspec.structs.replace(case, expected=await self._concatenate(hashes))
        return given, case

    async def _concatenate(self, hashes: list[str]) -> bytes:
        if len(hashes) == 1:
            return await self.read(hashes[0])
        return await self._work.in_thread(lambda: b"".join(map(self.read_blocking, hashes)))

    async def files(self) -> tuple[DataFile, ...]:
        """Return the program's data files with those that were left out; fails with Missing."""
        files = list(self._work.program.files)
        for part in self._work.program.uploads:
            if part.place == FILES and not part.jar:
                files.append(DataFile(part.name, await self.read(part.sha256)))
        return tuple(files)

    def read_blocking(self, sha256: str) -> bytes:
        """Return the bytes with this hash, in a thread; raises Missing."""
        data = self._sent[sha256] if sha256 in self._sent else self._store.read(sha256, self._work.tenant)
        if data is None:
            raise Missing(sha256)
        return data


async def with_uploads(
    work: JobRun, store: UploadStore, perform: Perform, on_stored: Callable[[], None]
) -> JobResult:
    """Perform a job if all its uploads are here; else nothing is run, and the outcome names those missing.

    `on_stored` is called once other jobs can use the uploads that came with this one.

    Fails as `perform` does, and with WorkerUnavailable if this host has no thread.
    """
    program = work.program
    if not program.uploads:
        return await _perform_linked(work, Parts(work, store, {}), perform)
    sent: dict[str, bytes] = {}
    if program.contents:
        sent = await work.in_thread(_keep, store, program.contents, work.tenant)
        on_stored()
    needed = {part.sha256 for part in program.uploads} - sent.keys()
    missing = await work.in_thread(store.hold, needed, work.tenant)
    if missing:
        return _lacking(missing)
    try:
        parts = Parts(work, store, sent)
        work.load_test = parts.test
        files = await parts.files()
        if work.cancelled:
            return JobResult(Verdict.CANCELLED, "cancelled")
        work.program = msgspec.structs.replace(program, files=files)
        return await _perform_linked(work, parts, perform)
    except Missing as error:  # it was damaged on disk
        return _lacking(error.args)
    finally:
        store.release(needed, work.tenant)


async def _perform_linked(work: JobRun, parts: Parts, perform: Perform) -> JobResult:
    if not needs_linking(work.program):
        return await perform(work)
    class_path = ClassPath(work.jar_cache, work.tenant)
    try:
        try:
            work.program = await work.in_thread(class_path.link, work.program, parts.read_blocking)
        except InvalidJar as error:
            return JobResult(Verdict.COMPILE_ERROR, str(error), Compilation(text=f"error: {error}\n"))
        except OSError as error:
            return JobResult(Verdict.INTERNAL_ERROR, f"this worker can't store the jars: {error}")
        if work.cancelled:
            return JobResult(Verdict.CANCELLED, "cancelled")
        work.options = msgspec.structs.replace(work.options, libraries=work.program.options.libraries)
        return await perform(work)
    finally:
        class_path.release()


def _keep(store: UploadStore, contents: tuple[bytes, ...], tenant: str) -> dict[str, bytes]:
    """Keep bytes for later jobs, too; return them by their hash."""
    return {store.keep(data, tenant): data for data in contents}


def _lacking(hashes: tuple[str, ...]) -> JobResult:
    """Ask the gateway for uploads; for the verdict see `describe_verdict`."""
    message = f"this worker lacks {len(hashes)} of the uploaded files"
    return JobResult(Verdict.INTERNAL_ERROR, message, missing=hashes)
