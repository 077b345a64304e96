"""The defaults of release 0.2, which are part of the digests that its stored idempotency keys have."""

from __future__ import annotations

from msgspec import UNSET
from msgspec.structs import replace

from cluster.api.schemas import LimitsAsked
from cluster.gateway.parsing.tests_request import OUTPUTS_MAX, STREAMS, UploadTarget
from cluster.limits import Limits
from cluster.wire.jobs import Program


def apply_earlier_defaults(requested: LimitsAsked, default: Limits, program: Program) -> Program:
    """Return the program that release 0.2 made of the same request.

    There `wall_s` did not follow `cpu_s`, and tests that are not judged shared the output limit.
    """
    limits = program.limits
    judging = program.judging
    share = OUTPUTS_MAX // (STREAMS * len(program.inputs))
    if requested.wall_s is UNSET:
        limits = replace(limits, wall_s=default.wall_s)
    if judging is not None and (
        judging.checker
        or judging.interactor
        or any(case.expected is not None for case in judging.cases)
        or any(upload.place == UploadTarget.EXPECTED for upload in program.uploads)
    ):
        return replace(program, limits=limits)
    if requested.output_bytes is UNSET:
        limits = replace(limits, output_bytes=min(default.output_bytes, share))
    if judging is not None:
        is_needed = judging.stop or any(case.name or case.points is not None for case in judging.cases)
        judging = replace(judging, returned_bytes=0) if is_needed else None
    return replace(program, limits=limits, judging=judging)
