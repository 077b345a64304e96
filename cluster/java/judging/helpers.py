"""Checkers and interactors: Java programs of the client's, in sandboxes of their own."""

from __future__ import annotations

import math
import re
from collections.abc import Mapping

import attrs
import msgspec

from cluster.java.execution.compiled_program import CompiledProgram, compile_program
from cluster.java.execution.job_run import JobRun
from cluster.java.judging.helper_verdict import (
    ENDS_JOB,
    MESSAGE_MAX,
    Judgement,
    failed,
    judge_failure,
    judgement_of,
)
from cluster.java.vm.one_shot import JvmTask
from cluster.java.vm.pool_key import PoolKey
from cluster.limits import HIGHEST, INPUT_MAX, MIB, Limits
from cluster.wire.features import has_large_input
from cluster.wire.jobs import DataFile, Helper, Input, JobResult, Program, ReturnFiles, Run, Verdict

INPUT = "input.txt"
OUTPUT = "output.txt"
ANSWER = "answer.txt"
"""Files in a helper's working directory: what the program was given, its output, and the right one."""

ACCEPTED = 42
REJECTED = 43

FEEDBACK = "feedback/"
_MESSAGES = ("judgemessage.txt", "teammessage.txt")
_SCORE = "score.txt"
_MULTIPLIER = "score_multiplier.txt"

FEEDBACK_FOLDER = DataFile(FEEDBACK + _MESSAGES[0], b"")
"""An empty file that makes the folder exist."""
FEEDBACK_FILES = ReturnFiles(
    32 * MIB, 4, tuple(FEEDBACK + name for name in (*_MESSAGES, _SCORE, _MULTIPLIER))
)

_NUMBER = re.compile(rb"[+-]?(\d{1,40}\.?\d{0,40}|\.\d{1,40})([eE][+-]?\d{1,3})?")
_READ_BYTES = 64 * 1024


@attrs.frozen
class HelperProgram:
    """A compiled checker or interactor.

    Attributes:
        role: `checker` or `interactor`, for messages.
        icpc, args: see `Helper`.
    """

    role: str
    work: JobRun
    key: PoolKey
    program: CompiledProgram
    icpc: bool = False
    args: tuple[str, ...] = ()

    def task(self, files: Mapping[str, bytes]) -> JvmTask:
        """Return the helper with these files, whose names are its arguments."""
        given = dict(files)
        if self.icpc:
            arguments = Input((INPUT, ANSWER, FEEDBACK, *self.args), given.pop(OUTPUT, b""))
            given[FEEDBACK_FOLDER.name] = FEEDBACK_FOLDER.data
        else:
            arguments = Input((*files, *self.args))
        own = [file for file in self.work.program.files if file.name not in given]
        added = [DataFile(name, data) for name, data in given.items()]
        return self.program.task(self.work, self.key, arguments, (*own, *added))

    def judge(self, run: Run, output: bytes = b"") -> Judgement:
        """Return the judgement in the helper's run on a program's output."""
        if self.icpc:
            return _judge_validator(run, self.role)
        return judgement_of(run, self.role, output, heard=self.role == "checker")


def limits_of_helper(program: Limits) -> Limits:
    """Return the limits that a helper asks for; those of this worker bound them.

    They are at least the usual ones and the program's. Output and CPU time are bounded by the worker's
    own limits alone: how much of both an interactor needs depends on the program that it talks with, and no
    program may bring its interactor to a limit.
    """
    usual = Limits()
    most = {name: max(getattr(usual, name), getattr(program, name)) for name in Limits.__struct_fields__}
    most |= {"cpu_s": HIGHEST.cpu_s, "output_bytes": HIGHEST.output_bytes}
    return Limits(**most)


async def prepare(work: JobRun, helper: Helper, role: str) -> JobResult | HelperProgram:
    """Compile a helper of a job; the result is the job's outcome if that fails.

    Fails with WorkerUnavailable as `JobRun.compile` does.
    """
    limits = limits_of_helper(work.limits)
    if has_large_input(work.program):
        limits = msgspec.structs.replace(limits, tmp_bytes=limits.tmp_bytes + INPUT_MAX)
    program = Program(
        helper.sources,
        helper.main_class,
        limits=limits,
        files=helper.files,
        options=helper.options,
        return_files=FEEDBACK_FILES if helper.icpc else None,
    )
    own = work.create_helper(program)
    compiled = await compile_program(own)
    if isinstance(compiled, CompiledProgram):
        key = own.pool_key(own.limits, own.options)
        return HelperProgram(role, own, key, compiled, helper.icpc, helper.args)
    if compiled.verdict in ENDS_JOB:
        return compiled
    message = f"the {role} can't be started: {compiled.message}"
    return msgspec.structs.replace(compiled, verdict=Verdict.CHECKER_ERROR, message=message, runs=())


# The calling convention of output validators in the ICPC problem package format.


def _judge_validator(validator: Run, role: str) -> Judgement:
    """Return the judgement of a validator, by its exit code and its feedback folder."""
    code = judge_failure(validator, role, {ACCEPTED, REJECTED}, REJECTED)
    if isinstance(code, Judgement):
        return code
    feedback = {file.name.removeprefix(FEEDBACK): file.data for file in validator.files}
    texts = (*(feedback.get(name, b"") for name in _MESSAGES), validator.stderr)
    lines = (line.strip() for text in texts for line in text[:_READ_BYTES].splitlines())
    message = next(filter(None, lines), b"").decode("utf-8", "replace")[:MESSAGE_MAX]
    if code == REJECTED:
        return Judgement(Verdict.WRONG_ANSWER, message or f"the {role} says that the answer is wrong", 0.0)
    for file in validator.files_omitted:
        if file.name.removeprefix(FEEDBACK) not in _MESSAGES:  # a score may be lost
            return failed(role, f"its feedback can't be read: {file.name}: {file.reason}")
    numbers = {name: _parse_number(feedback[name]) for name in (_SCORE, _MULTIPLIER) if name in feedback}
    part = numbers.get(_MULTIPLIER, 1.0)
    if not math.isfinite(numbers.get(_SCORE, 0.0)):
        return failed(role, f"{_SCORE} must have one number")
    if not 0 <= part <= 1:
        return failed(role, f"{_MULTIPLIER} must have one number from 0 to 1")
    return Judgement(Verdict.OK, message, part, numbers.get(_SCORE))


def _parse_number(text: bytes) -> float:
    return float(text) if len(text) <= _READ_BYTES and _NUMBER.fullmatch(text.strip()) else math.nan
