"""Shows the expected outputs that the solution has defined, for `grade --check`."""

from __future__ import annotations

import click

from cluster.formatting import shown
from cluster.teaching.scoring.model.assignment import Assignment
from cluster.teaching.scoring.model.offers import offer
from cluster.teaching.scoring.points.case_inputs import describe_input
from cluster.teaching.scoring.points.case_outputs import describe_expected
from cluster.teaching.scoring.points.prompt_hints import guess_prompts


def print_outputs(assignment: Assignment) -> None:
    """Print the class that all tests start, and each input with the output that the solution has given it."""
    if main_class := assignment.settings.common_main_class:
        click.echo(shown(f"Input/output tests start {main_class}"))
    cases = [case for case in assignment.cases if case.is_derived]
    if cases:
        click.echo("The solution defines these outputs:")
    for case in cases:
        lines = [*describe_input(case).splitlines(), *describe_expected(case)]
        click.echo(shown("\n".join([f"  {case.name}", *(f"    {line}" for line in lines)])))
    prompts = {tuple(guess_prompts(assignment, case)) for case in cases if not case.call}
    if len(prompts) == 1 and (common := prompts.pop()):
        click.echo(shown(f"If students may word prompts differently, write {offer('prompts', common)}"))
