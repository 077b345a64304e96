"""The part of the assignment model that only problem packages have."""

from __future__ import annotations

from collections.abc import Mapping
from enum import StrEnum
from typing import Literal

import attrs

from cluster.teaching.scoring.model.files import File

Convention = Literal["icpc", "testlib", "cms"]
Aggregation = Literal["sum", "avg", "min", "max", "product"]


class Code(StrEnum):
    """A verdict as juries write it. Members are in the order of severity."""

    JE = "JE"
    """Judge error: the verdict is unknown."""
    CE = "CE"
    RTE = "RTE"
    TLE = "TLE"
    WA = "WA"
    AC = "AC"


AC, WA, TLE, RTE = (frozenset({code}) for code in (Code.AC, Code.WA, Code.TLE, Code.RTE))
"""Sets of one verdict each, of which a `Requirement` has unions."""


@attrs.frozen
class ProblemTest:
    """A test case.

    Attributes:
        flags: arguments of the output validator.
        files: further files in the submission's working directory.
        secret: contestants see only its verdict.
        compared: the output must match `answer`; otherwise the run need only succeed.
    """

    name: str
    input: File
    answer: File
    args: tuple[str, ...] = ()
    flags: tuple[str, ...] = ()
    files: Mapping[str, File] = attrs.Factory(dict)
    secret: bool = True
    compared: bool = True


@attrs.frozen
class Member:
    """A test case in a group, by its index.

    Attributes:
        points, reject_points: its score if it is accepted or rejected.
        scored: whether the validator's score replaces `points`, and whether it must report one.
        bounded: the validator's score must not exceed `points`.
    """

    index: int
    points: float = 1.0
    reject_points: float = 0.0
    scored: Literal["never", "optional", "required"] = "never"
    bounded: bool = False


@attrs.frozen
class Group:
    """Test cases or groups whose verdicts and scores are aggregated.

    Attributes:
        scale: multiplies the aggregated score.
        points: its score if it is accepted, instead of the aggregate.
        partial: it keeps its score if it is rejected.
        stop: members after the first rejected one do not count.
        accept_if_any: one accepted member makes it accepted.
        requires: indexes of test cases that must be accepted, or its score is 0.
    """

    name: str
    members: tuple[Group | Member, ...]
    aggregation: Aggregation = "sum"
    scale: float = 1.0
    points: float | None = None
    partial: bool = False
    stop: bool = False
    verdict: Literal["first_error", "worst_error", "always_accept"] = "first_error"
    accept_if_any: bool = False
    requires: frozenset[int] = frozenset()


@attrs.frozen
class Validator:
    """A program that judges outputs.

    Attributes:
        path: its place in the package.
        files: by their paths in its folder.
        language: `script` has `build` or `run`; `binary` is one executable.
        convention: how it is called, and how it reports.
        entry: the file that is started, for Python and binaries.
    """

    path: str
    files: Mapping[str, File]
    language: Literal["Java", "C", "C++", "Python 2", "Python 3", "script", "binary"]
    convention: Convention
    entry: str = ""


@attrs.frozen
class Requirement:
    """A jury's statement about the result of a solution.

    Attributes:
        tests: a glob pattern for the test cases or groups that it concerns; empty for all.
        overall: the possible verdicts of the submission; empty for any.
        permitted: the verdicts that test cases may have; empty for any.
        required: one test case must have one of these verdicts; empty for any.
        score: the inclusive range of the score.
        partial: the score is below the maximum.
        message: part of the validator's message for one of the test cases.
    """

    tests: str = ""
    overall: frozenset[Code] = frozenset()
    permitted: frozenset[Code] = frozenset()
    required: frozenset[Code] = frozenset()
    score: tuple[float, float] | None = None
    partial: bool = False
    message: str = ""


@attrs.frozen
class JurySolution:
    """A Java solution in the package.

    Attributes:
        expected: the expected result in the package's words; empty if it states none.
        sets_time_limit: it is accepted, and counts if the time limit is derived.
    """

    name: str
    files: Mapping[str, File]
    expected: str = ""
    requirements: tuple[Requirement, ...] = ()
    sets_time_limit: bool = False
    main_class: str = ""


@attrs.frozen
class Limits:
    """The limits that a package states; None where the judging system chooses.

    Attributes:
        time_multiplier, time_resolution_s: without `cpu_s`, the limit is the slowest accepted time times the
            multiplier, rounded up to the resolution.
    """

    cpu_s: float | None = None
    memory_bytes: int | None = None
    output_bytes: int | None = None
    code_bytes: int | None = None
    compile_s: float | None = None
    time_multiplier: float = 5.0
    time_resolution_s: float = 1.0
    validation_s: float = 60.0
    validation_memory_bytes: int = 2 << 30
    validation_output_bytes: int = 8 << 20


@attrs.frozen
class Replaced:
    """The parts of a package that assignment.yml replaces, so that they may be missing or unsupported."""

    validation: bool = False
    answers: bool = False
    interaction: bool = False
    scoring: bool = False
    order: bool = False
    """With `stop`, the order decides the points, so it is that of a plain folder: `2` before `10`."""


@attrs.frozen
class ContestProblem:
    """The tests of a package, and how they are judged and scored.

    Attributes:
        format: the name of the package format.
        pass_fail: the package gives no points to tests or groups.
        stop: the first rejected test case decides the result.
        standard: the comparison, as `compare.standard` of a request names it, unless there are validators.
        validators: all of them must accept an output.
        included: files that every submission gets. Submissions see nothing else of the package.
        input_file, output_file: files that replace standard input and output; empty for none.
    """

    format: str
    title: str
    tests: tuple[ProblemTest, ...]
    scoring: Group
    points_max: float
    limits: Limits
    pass_fail: bool = False
    stop: bool = False
    standard: str = ""
    validators: tuple[Validator, ...] = ()
    interactive: bool = False
    included: Mapping[str, File] = attrs.Factory(dict)
    input_file: str = ""
    output_file: str = ""
    solutions: tuple[JurySolution, ...] = ()

    @property
    def native_validators(self) -> tuple[Validator, ...]:
        """The validators that run on the client, because workers run only Java."""
        return tuple(each for each in self.validators if each.language != "Java")


@attrs.frozen
class Judgement:
    """The result of a submission by the rules of its package.

    Attributes:
        score: None after a judge error, which `error` may describe.
        groups: the score of each group that was evaluated.
        slowest_s, slowest_test: the largest CPU time of a test case.
    """

    code: Code
    score: float | None
    groups: Mapping[str, float] = attrs.Factory(dict)
    error: str = ""
    slowest_s: float = 0.0
    slowest_test: str = ""
