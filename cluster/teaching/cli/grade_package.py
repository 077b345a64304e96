"""The output of `javacluster grade --check` for a problem package."""

from __future__ import annotations

from collections.abc import Mapping, Sequence

import click

from cluster.formatting import describe_limits, number, shown
from cluster.teaching.assignments.packages.expectations import find_differences
from cluster.teaching.cli.printing import print_table
from cluster.teaching.scoring.model.problem import Code, ContestProblem
from cluster.teaching.scoring.model.settings import Settings, overrides_scoring
from cluster.teaching.scoring.points.grades import Grade


def print_rules(problem: ContestProblem, settings: Settings) -> None:
    """Print how outputs are judged and scored."""
    judges = ", ".join(each.path for each in problem.validators) or problem.standard or "assignment.yml"
    flags = sorted({" ".join(test.flags) for test in problem.tests} - {""})
    click.echo(shown(f"  validation: {judges}" + "".join(f" ({each})" for each in flags)))
    rule = "the first rejected test decides" if problem.stop else "all tests run"
    points = f"maximum score: {number(problem.points_max)}"
    click.echo(f"  {'points: by assignment.yml' if overrides_scoring(settings) else points}; {rule}")


def print_limits(limits: Mapping[str, float]) -> None:
    """Print the limits with which submissions ran."""
    click.echo(f"Limits: {describe_limits(limits)}")


def print_check(problem: ContestProblem, grades: Sequence[Grade]) -> bool:
    """Print the expected and the actual result of each jury solution; return whether all agree."""
    solutions = {solution.name: solution for solution in problem.solutions}
    rows = []
    accepted = []
    agreeing = 0
    for grade in sorted(grades, key=lambda each: each.name):
        solution = solutions[grade.name]
        judgement = grade.judgement
        if judgement is None:
            rows.append((grade.name, solution.expected, "-", "-", "-", f"DIFFERS: {grade.trouble}"))
            continue
        differences = find_differences(solution, judgement, grade.tests, problem.points_max)
        if differences and judgement.code is Code.CE:
            differences = [grade.compiler or differences[0]]
        agreeing += bool(solution.expected and not differences)
        remark = f"DIFFERS: {differences[0]}" if differences else solution.expected and "as expected"
        points = "-" if judgement.score is None else number(judgement.score)
        time = f"{judgement.slowest_s:.2f} s"
        rows.append((grade.name, solution.expected or "-", judgement.code.value, points, time, remark))
        if judgement.code is Code.AC and solution.sets_time_limit:
            accepted.append((judgement.slowest_s, grade.name, judgement.slowest_test))
    print_table([("SOLUTION", "EXPECTED", "VERDICT", "SCORE", "CPU TIME", "REMARK"), *rows])
    if rubric := grades[0].rubric:
        print_limits(rubric.limits)
        if accepted:
            seconds, name, test = max(accepted)
            limit_s = rubric.limits["cpu_s"]
            share = f"{seconds:.2f} s of {limit_s:g} s ({seconds / limit_s:.0%})"
            click.echo(shown(f"Slowest accepted: {share}, {name} on {test}"))
    stated = sum(bool(solution.expected) for solution in problem.solutions)
    click.echo(f"{agreeing} of {stated} expected results are reproduced")
    return not any(row[-1].startswith("DIFFERS") for row in rows)
