"""Small problem packages in each format, for tests."""

from __future__ import annotations

from cluster.teaching.assignments.folder import read_assignment
from cluster.teaching.scoring.contest.scoring import judge
from cluster.teaching.scoring.contest.tasks import Tasks
from cluster.teaching.scoring.model.assignment import Environment
from cluster.teaching.scoring.model.settings import JavaSettings
from cluster.teaching.scoring.points.responses import CaseResult
from tests.fuzz.packages import POLYGON

MODERN = "problem_format_version: 2025-09\n"


VERDICTS = {"A": "ok", "W": "wrong_answer", "T": "time_limit", "J": "checker_error", "-": "not_run"}


def cases(*names):
    return {f"data/{name}.{end}": f"{name} {end}\n" for name in names for end in ("in", "ans")}


def icpc(settings="", **others):
    return {"problem.yaml": settings, **cases("secret/1"), **others}


def cms(settings="", count=2):
    tests = {f"{kind}/{kind}{at}.txt": "1\n" for kind in ("input", "output") for at in range(count)}
    return {"task.yaml": f"time_limit: 1\nn_input: {count}\n{settings}", **tests}


def polygon(old="", new=""):
    tests = dict.fromkeys(("tests/01", "tests/01.a", "tests/02", "tests/02.a", "A.java"), "1\n")
    return {"problem.xml": POLYGON.decode().replace(old, new), **tests}


def write(folder, files):
    for name, text in files.items():
        (folder / name).parent.mkdir(parents=True, exist_ok=True)
        (folder / name).write_bytes(text.encode())
    return folder


def result(problem, letters):
    judgement = judge(problem, [CaseResult(VERDICTS[letter]) for letter in letters])
    return judgement.code, judgement.score


def build_tasks(folder, *, share_jvm=False):
    assignment = read_assignment(folder)
    return Tasks(
        assignment, assignment.problem, Environment(JavaSettings(), "", 100, share_jvm=share_jvm), {}, 120, []
    )
