"""Shows the expected outputs that the solution has defined, for `grade --check`."""

from __future__ import annotations

import click

from cluster.assessment.model.assignment import Assignment, OutputFile
from cluster.assessment.scoring.call_outcomes import Outcome
from cluster.assessment.scoring.case_inputs import describe_input, label_text
from cluster.assessment.scoring.case_review import decode_output
from cluster.assessment.scoring.outputs import shorten
from cluster.assessment.scoring.prompt_hints import describe_setting, split_prompts
from cluster.formatting import shown


def print_outputs(assignment: Assignment) -> None:
    """Print the class that all tests start, and each input with the output that the solution has given it."""
    if main_class := assignment.settings.common_main_class:
        click.echo(shown(f"Input/output tests start {main_class}"))
    cases = [case for case in assignment.cases if case.is_derived]
    if cases:
        click.echo("The solution defines these outputs:")
    for case in cases:
        lines = describe_input(case).splitlines()
        if case.call:
            outcome = Outcome.read(decode_output(case.expected or b""))
            lines += label_text("output", outcome.printed.encode()) if outcome.printed else []
            lines += [shorten(outcome.line)] if outcome.line != "returns" else []
        elif not case.ignores_stdout:
            lines += label_text("output", case.expected) if case.expected else ["no output"]
        for file in case.output_files:
            lines += _describe_file(file)
        click.echo(shown("\n".join([f"  {case.name}", *(f"    {line}" for line in lines)])))
    prompts = {tuple(split_prompts(assignment, case)[0]) for case in cases if not case.call}
    if len(prompts) == 1 and (common := prompts.pop()):
        click.echo(shown(f"If students may word prompts differently, {describe_setting(common)}"))


def _describe_file(file: OutputFile) -> list[str]:
    if not file.expected:
        return [f"no {file.path}" if file.may_be_missing else f"{file.path} is empty"]
    if b"\0" in file.expected:
        return [f"{file.path}: {len(file.expected)} bytes"]
    return label_text(file.path, file.expected)
