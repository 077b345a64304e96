"""Checkers and interactors: Java programs of the client's, in sandboxes of their own."""

from __future__ import annotations

from collections.abc import Mapping

import attrs
import msgspec

from cluster.java.execution.compiled_program import CompiledProgram, compile_program
from cluster.java.execution.job_run import JobRun
from cluster.java.judging.helper_verdict import Judgement, judgement_of
from cluster.java.judging.icpc_validator import FEEDBACK, FEEDBACK_FILES, FEEDBACK_FOLDER, judge_validator
from cluster.java.vm.one_shot import JvmTask
from cluster.java.vm.pool_key import PoolKey
from cluster.limits import HIGHEST, INPUT_MAX, Limits
from cluster.wire.features import has_large_input
from cluster.wire.jobs import DataFile, Helper, Input, JobResult, Program, Run, Verdict

INPUT = "input.txt"
OUTPUT = "output.txt"
ANSWER = "answer.txt"
"""Files in a helper's working directory: what the program was given, its output, and the right one."""

_OF_THE_JOB = frozenset({Verdict.CANCELLED, Verdict.EXPIRED, Verdict.INTERNAL_ERROR})


@attrs.frozen
class HelperProgram:
    """A compiled checker or interactor.

    Attributes:
        role: `checker` or `interactor`, for messages.
        work: compiles and runs it.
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
            return judge_validator(run, self.role)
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
        return HelperProgram(
            role, own, own.pool_key(own.limits, own.options), compiled, helper.icpc, helper.args
        )
    if compiled.verdict in _OF_THE_JOB:
        return compiled
    message = f"the {role} can't be started: {compiled.message}"
    return msgspec.structs.replace(compiled, verdict=Verdict.CHECKER_ERROR, message=message, runs=())
