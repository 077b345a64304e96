"""Splits a program's tests into shards, and merges the shards' outcomes.

The tests of a shard are a `range` of their numbers. Usually the tests are dealt round-robin, as a
contest's tests tend to grow: so all shards take about as long. Where the first failure ends the program, each
shard has consecutive tests, so that those behind the failure can be cancelled.
"""

from __future__ import annotations

from collections.abc import Sequence

import msgspec

from cluster.core.jobs.worker.deadline import mark_expired
from cluster.core.shared.sizes import program_bytes
from cluster.limits import MIB, RUNS_MAX
from cluster.wire.jobs import CLUSTER_VERDICTS, JobResult, Program, Run, Sharing, Upload, Verdict

SHARD_BYTES_MAX = 16 * MIB
"""Bytes of a shard's uploads: a worker that has none of them gets all in one frame."""

COPIES_BYTES_MAX = 16 * MIB
"""Bytes that all shards may have together of what each of them has: sources, data files, a checker."""

OF_ALL_TESTS = frozenset({"files"})
"""Places of uploads that belong to no test alone."""


def is_divisible(program: Program) -> bool:
    """Whether a program has several tests.

    Equal runs are no tests: they measure how long a program takes, and would disturb each other.
    """
    if program.unit_tests is not None or len(program.inputs) == 1:
        return False
    if len(program.inputs) > RUNS_MAX:
        return True
    return any(not upload.jar for upload in program.uploads) or len(set(program.inputs)) > 1


def split_tests(program: Program, shards: int) -> tuple[range, ...]:
    """Return the tests of each shard, for as many shards as that, or fewer if the shards would be too large.

    There are more of them where the uploads of one would not fit a frame, or its tests are too many.
    """
    number = len(program.inputs)
    tests = [sum(map(len, (given.stdin, *given.args))) for given in program.inputs]
    shared = program_bytes(program) - sum(tests)
    if program.judging is not None:
        shared -= sum(len(case.expected or b"") for case in program.judging.cases)
    shards = max(-(-number // RUNS_MAX), min(number, shards, COPIES_BYTES_MAX // max(1, shared)))
    of_all, of_tests = _upload_bytes(program)
    while shards < number and any(
        of_all + sum(of_tests[test] for test in one) > SHARD_BYTES_MAX for one in _deal(program, shards)
    ):
        shards += 1
    return _deal(program, shards)


def _deal(program: Program, shards: int) -> tuple[range, ...]:
    number = len(program.inputs)
    if program.judging is not None and program.judging.stop:
        bounds = [number * shard // shards for shard in range(shards + 1)]
        return tuple(map(range, bounds, bounds[1:]))
    return tuple(range(shard, number, shards) for shard in range(shards))


def _upload_bytes(program: Program) -> tuple[int, list[int]]:
    """Return the bytes of the uploads that all tests have, and of those of each test."""
    of_all = 0
    of_tests = [0] * len(program.inputs)
    for upload in program.uploads:
        if upload.jar:  # frames have separate capacity for jars
            continue
        if upload.place in OF_ALL_TESTS:
            of_all += upload.size
        else:
            of_tests[upload.number] += upload.size
    return of_all, of_tests


def shard_program(program: Program, tests: range) -> Program:
    judging = program.judging
    if judging is not None:
        judging = msgspec.structs.replace(judging, cases=tuple(judging.cases[number] for number in tests))
    uploads = tuple(
        _renumbered(upload, tests)
        for upload in program.uploads
        if upload.place in OF_ALL_TESTS or upload.number in tests
    )
    inputs = tuple(program.inputs[number] for number in tests)
    return msgspec.structs.replace(program, inputs=inputs, judging=judging, uploads=uploads)


def _renumbered(upload: Upload, tests: range) -> Upload:
    if upload.place in OF_ALL_TESTS:
        return upload
    return msgspec.structs.replace(upload, number=tests.index(upload.number))


def split_rest(program: Program, tests: range, shards: int) -> tuple[range, ...]:
    """Return the shards for the tests that a worker has left to others."""
    parts = split_tests(shard_program(program, tests), shards)
    return tuple(tests[part.start : part.stop : part.step] for part in parts)


def has_rest(shard: Program, outcome: JobResult) -> bool:
    """Whether the worker has left the shard's last tests to others."""
    may_return = shard.sharing is Sharing.WHILE_FAST or shard.return_above_s is not msgspec.UNSET
    if not may_return or len(outcome.runs) >= len(shard.inputs):
        return False
    if outcome.verdict is Verdict.OK:
        return True
    stops = shard.judging is not None and shard.judging.stop
    return not (stops or outcome.verdict in CLUSTER_VERDICTS or is_whole(outcome))


def shard_id(job: str, tests: range, shards: int, resends: int = 0, stage: int = 0, waits: int = 0) -> str:
    """Return the id of a shard: the job's, but for its last digits, so that its log entries are found.

    It depends on the number of `shards`, and on how often this one was resent with other contents.
    `stage` is 1 for a shard that may leave a rest, and for the shards of a rest 2 plus its first test.
    `waits` counts its waits for uploads that other jobs carried.
    """
    if shards == 1 and not resends and not stage and not waits:
        return job
    mark = (waits << 48) + (stage << 24) + (resends << 16) + (shards << 8) + tests.start + 1
    return f"{int(job, 16) ^ mark:0{len(job)}x}"


def is_whole(outcome: JobResult) -> bool:
    """Whether the outcome of one shard is that of the whole program, because it does not compile."""
    ran = any(run.detail != "compile" for run in outcome.runs)
    return not ran and outcome.verdict not in CLUSTER_VERDICTS


def first_failure(runs: Sequence[Run | None]) -> int:
    """Return the number of the first run that is not right, or how many there are."""
    failed = (number for number, run in enumerate(runs) if run is not None and run.verdict is not Verdict.OK)
    return next(failed, len(runs))


def runs_of(program: Program, shards: Sequence[tuple[range, JobResult | None]]) -> list[Run | None]:
    """Return the run of each test, as far as the shards have reported them."""
    runs: list[Run | None] = [None] * len(program.inputs)
    for tests, outcome in shards:
        for number, run in zip(tests, outcome.runs if outcome is not None else (), strict=False):
            runs[number] = run
    return runs


def merge_outcomes(program: Program, shards: Sequence[tuple[range, JobResult | None]]) -> JobResult:
    """Return the outcome of a program whose shards have ended; None for shards that did not matter any
    longer.

    It has the runs in the order of the tests. A test that was not run, though a later one was, has a run with
    the reason.
    """
    runs = runs_of(program, shards)
    if program.judging is not None and program.judging.stop:
        end = first_failure(runs) + 1
        runs = runs[:end]
        shards = [(tests, outcome) for tests, outcome in shards if tests.start < end]
    reported = [(tests, outcome) for tests, outcome in shards if outcome is not None]
    first = reported[0][1]
    reasons = {number: outcome for tests, outcome in reported for number in tests}
    while runs and runs[-1] is None:
        runs.pop()
    every = [run or _not_run(program, number, reasons[number]) for number, run in enumerate(runs)]
    failed = [outcome for _tests, outcome in reported if outcome.verdict in CLUSTER_VERDICTS]
    failure = max(failed, key=lambda outcome: bool(outcome.host_fault), default=None)
    decisive = failure or next((run for run in every if run.verdict is not Verdict.OK), None)
    earliest = min((outcome for _tests, outcome in reported), key=lambda outcome: outcome.queue_s)
    whole = msgspec.structs.replace(
        first,
        verdict=Verdict.OK if decisive is None else decisive.verdict,
        message="" if decisive is None else decisive.message,
        compilation=next((outcome.compilation for _tests, outcome in reported if outcome.compilation), None),
        runs=tuple(every),
        host_fault="" if failure is None else failure.host_fault,
        queue_s=earliest.queue_s,
        transfer_s=earliest.transfer_s,
    )
    return mark_expired(whole, len(program.inputs)) if whole.verdict is Verdict.EXPIRED else whole


def _not_run(program: Program, number: int, reason: JobResult) -> Run:
    case = None if program.judging is None else program.judging.cases[number]
    return Run(
        reason.verdict,
        message=reason.message,
        name="" if case is None else case.name,
        points_max=None if case is None else case.points,
    )


def with_points(program: Program, outcome: JobResult) -> JobResult:
    """Say in an outcome what all tests are worth, as those that were not run are not in it."""
    if program.judging is None:
        return outcome
    worth = [case.points for case in program.judging.cases if case.points is not None]
    return msgspec.structs.replace(outcome, points_max=sum(worth)) if worth else outcome
