"""Fuzz targets for the readers of contest problem packages."""

from __future__ import annotations

from collections.abc import Callable

from cluster.errors import ConfigError
from cluster.teaching.assignments.packages.files import Files
from cluster.teaching.assignments.packages.formats import read_files
from cluster.teaching.scoring.contest.scoring import judge, members_of
from cluster.teaching.scoring.model.files import File
from cluster.teaching.scoring.points.responses import CaseResult
from tests.fuzz.target import Target, require

SEPARATOR = b"\n===\n"
_ICPC_TESTS = [f"data/{n}.{e}" for n in ("sample/1", "secret/a/1", "secret/b/1") for e in ("in", "ans")]
_ICPC_TESTS += ["submissions/accepted/A.java"]

LEGACY = b"""type: scoring
validator_flags: float_tolerance 1e-6
limits: {memory: 512, time_multiplier: 2}
===
grader_flags: ignore_sample
on_reject: continue
range: 0 100
===
accept_score: 30
grader_flags: min
===
timelimit = '2'
name="A"
"""
MODERN = b"""problem_format_version: 2025-09
type: [scoring]
name: {en: A}
constants: {k: {value: 30, tex: x}}
limits: {time_limit: 1.5, time_multipliers: {ac_to_time_limit: 3}}
===
max_score: {{k}}
args: [a]
===
max_score: 70
score_aggregation: sum
require_pass: [sample, secret/a]
===
accepted/{A,B}.*: {score: [0, 100], secret/a: {permitted: [AC, TLE]}}
"""
POLYGON = b"""<problem short-name="a"><judging input-file="in.txt"><testset name="tests">
<time-limit>1000</time-limit><memory-limit>268435456</memory-limit><test-count>2</test-count>
<input-path-pattern>tests/%02d</input-path-pattern><answer-path-pattern>tests/%02d.a</answer-path-pattern>
<tests><test group="a" points="30" sample="true"/><test group="b" points="70"/></tests>
<groups><group name="b" points-policy="complete-group"><dependencies><dependency group="a"/></dependencies>
</group></groups></testset></judging><assets><checker name="std::ncmp.cpp"/>
<solutions><solution tag="main"><source path="A.java"/></solution></solutions></assets></problem>"""
CMS = b"name: a\ntime_limit: 1\nmemory_limit: 256\nn_input: 2\n===\n# ST: 30\n1\n#ST: 70\n#COPY: x\n"
CMS_TYPED = b"n_input: 2\nscore_type: GroupMul\nscore_type_parameters: [[30, '.*0'], [70, ['001']]]\n"


def _checker(documents: list[str], others: list[str]) -> Callable[[bytes], None]:
    def check(data: bytes) -> None:
        contents = dict.fromkeys(others, b"1\n") | dict(zip(documents, data.split(SEPARATOR), strict=False))
        try:
            problem = read_files(Files({n: File.of(n, each) for n, each in contents.items()}), "a").problem
        except ConfigError as error:
            require(str(error).strip().encode(), "says what is wrong")
            return
        assert problem is not None
        require(all(each.index < len(problem.tests) for each in members_of(problem.scoring)), "tests exist")
        for verdict in ("ok", "wrong_answer"):
            score = judge(problem, [CaseResult(verdict)] * len(problem.tests)).score
            require(score is None or 0 <= score <= problem.points_max + 1e-6, "the score is in its range")

    return check


def _target(name: str, documents: str, others: list[str], *seeds: bytes) -> Target:
    promise = "is refused with a reason, or gives a problem that can be scored"
    return Target(f"package_{name}", promise, _checker(documents.split(), others), lambda: seeds)


TARGETS = (
    _target(
        "legacy",
        "problem.yaml data/testdata.yaml data/secret/a/testdata.yaml domjudge-problem.ini",
        _ICPC_TESTS,
        LEGACY,
    ),
    _target(
        "modern",
        "problem.yaml data/secret/a/test_group.yaml data/secret/b/test_group.yaml "
        "submissions/submissions.yaml",
        _ICPC_TESTS,
        MODERN,
    ),
    _target(
        "polygon", "problem.xml", ["tests/01", "tests/01.a", "tests/02", "tests/02.a", "A.java"], POLYGON
    ),
    _target(
        "cms",
        "task.yaml gen/GEN",
        [f"{kind}/{kind}{number}.txt" for kind in ("input", "output") for number in (0, 1)],
        CMS,
        CMS_TYPED,
    ),
)
