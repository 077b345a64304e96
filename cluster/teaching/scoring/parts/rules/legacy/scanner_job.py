"""Runs `RuleScanner.java` as the only unit test of a job that has the sources of the real one."""

from __future__ import annotations

from collections.abc import Sequence
from functools import cache
from importlib.resources import files

import msgspec

from cluster.api.schemas import LimitsAsked, RunRequest, UnitTestsAsked
from cluster.source.declarations import read_declarations
from cluster.teaching.scoring.model.submission import Contents
from cluster.teaching.scoring.model.verdict import INCONCLUSIVE, Verdict
from cluster.teaching.scoring.parts.rules.legacy.code_uses import END, read_uses
from cluster.teaching.scoring.points.responses import ProgramOutcome
from cluster.teaching.scoring.tasks.rounds import Rounds
from cluster.teaching.scoring.tasks.task import Task, hash_json, select_sources
from cluster.wire.uses import ApiRemark, ApiRemarkKind, ApiUse, UseReport

_SCANNER = "RuleScanner"
_JAVA_LANG = "Character ClassLoader Exception IllegalStateException Integer Iterable String System"
"""The scanner's classes of `java.lang`. It imports them, so that no submitted class hides one."""

_STUB_ERROR = "javacluster.stubs.CompileError"
"""The worker adds this class if a method does not compile."""


class ScannerJobs:
    """Scans the classes of each job that runs a submission, in a job that compiles the same sources.

    Args:
        names: the APIs that the rules name.
        root: the folder of the submission's sources in a request.
        identity: see `Environment`.
    """

    def __init__(self, names: Sequence[str], root: str, identity: object) -> None:
        self._names = names
        self._root = root
        self._identity = identity

    def scan(self, tasks: Sequence[Task], contents: Contents) -> Rounds[UseReport | ProgramOutcome]:
        """Return the uses of the program in these tasks, or the result of a job that failed."""
        results = yield [self._build_task(each, contents) for each in tasks]
        uses: list[ApiUse] = []
        remarks: dict[str, ApiRemark] = {}
        for task, result in zip(tasks, results, strict=True):
            if result.verdict == Verdict.OK:
                lines = result.report.split("\n")
                for use in read_uses(lines, select_sources(task.request.files)):
                    member = "" if use.member == "<init>" else use.member
                    uses.append(ApiUse(use.name, use.owner, member, use.file, use.line))
                for kind, *fields in (line.split("\t") for line in lines):
                    if kind in tuple(ApiRemarkKind):  # the most general supertype is the last
                        remarks[fields[0]] = ApiRemark(fields[0], ApiRemarkKind(kind), *fields[1:])
            elif result.verdict != Verdict.COMPILE_ERROR or task.tests:  # otherwise no unit test ran either
                return result
        return UseReport(tuple(uses), remarks=tuple(remarks.values()))

    def _build_task(self, task: Task, contents: Contents) -> Task:
        """Return a task with the sources of another, in which only the scanner runs."""
        request = task.request
        program = select_sources(request.files)
        tests = None if isinstance(request.unit_tests, bool) else request.unit_tests
        if not tests:  # an input/output test has all sources in one place
            own = {(self._root + name, text) for name, text in contents.sources.items()}
            supplied = {name: text for name, text in program.items() if (name, text) not in own}
        else:
            supplied = select_sources(tests.files)
        # A new package among the tests could change where the worker moves the submission.
        home = read_declarations(next(iter((supplied if tests else program).values())))
        name = f"{_SCANNER}{hash_json(program)[:32]}"  # no submission can declare a class of this name
        header = f"package {home.package};" if home.package else ""
        header += "".join(f"import java.lang.{each};" for each in _JAVA_LANG.split())
        scanner = {f"{home.folder}{name}.java": header + _read_scanner().replace(_SCANNER, name)}
        settings = [f"name\t{each}" for each in self._names]
        for file, text in (supplied | scanner).items():
            types = (each.replace(".", "/") for each in sorted(read_declarations(text).names()))
            settings += (f"supplied\t{each}\t{file.rpartition('/')[2]}" for each in types)
        if not any(_STUB_ERROR in read_declarations(text).names() for text in program.values()):
            settings.append(f"supplied\t{_STUB_ERROR.replace('.', '/')}\tCompileError.java")
        body = RunRequest(
            files={**program},
            java=request.java,
            libraries=request.libraries,
            jars=request.jars,
            limits=LimitsAsked(compile_s=request.limits.compile_s),  # the others are meant for the submission
            unit_tests=UnitTestsAsked(
                files={**(supplied if tests else {}), **scanner, f"{name}.txt": "\n".join(settings)},
                classes=(name,),
                junit=tests.junit if tests else (),
                submitted_classes=tests.submitted_classes if tests else msgspec.UNSET,
            ),
        )
        jars = [each.sha256 for each in (request.jars or {}).values() if each.sha256]
        uploads = {digest: task.uploads[digest] for digest in jars}
        return Task(body, hash_json([self._identity, body]), uploads, review=_keep_output)


def _keep_output(_wanted: Sequence[int], result: ProgramOutcome) -> ProgramOutcome:
    """Return a result whose report is the scanner's complete output, or else a failure."""
    test = next(iter(result.unit_tests), None)
    if test is None:
        return msgspec.structs.replace(result, compilation=None)
    if test.verdict == Verdict.PASSED and test.stdout.rpartition("\n")[2] == END:
        return ProgramOutcome(Verdict.OK, report=test.stdout)
    message = "it has too many forbidden uses to list" if test.verdict == Verdict.PASSED else test.message
    # Neither verdict is cached.
    return ProgramOutcome(
        test.verdict if test.verdict in INCONCLUSIVE else Verdict.CHECKER_ERROR, message or test.verdict
    )


@cache
def _read_scanner() -> str:
    return files(__package__).joinpath(f"{_SCANNER}.java").read_text("utf-8")
