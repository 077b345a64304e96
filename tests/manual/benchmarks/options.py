"""The options and the output that the benchmarks share."""

from functools import partial
from pathlib import Path

import click

from cluster.cli.options import combine
from cluster.tools.bench import BASE_PORT_MAX
from cluster.tools.reports import describe_machine, format_json

command = click.command(context_settings={"show_default": True})
log = partial(click.echo, err=True)

base_port_option = click.option("--base-port", type=click.IntRange(1024, BASE_PORT_MAX), default=18000)
json_option = click.option("--json", "as_json", is_flag=True, help="Print JSON.")
programs_option = click.option(
    "--programs",
    type=click.IntRange(1, 10_000),
    default=100,
    help="Number of different programs in each measurement.",
)
report_options = combine(
    base_port_option,
    click.option(
        "--output", type=click.Path(path_type=Path, file_okay=False), help="Directory for the page."
    ),
    json_option,
)


def describe_run(report, arguments):
    """Return a page's paragraphs with the benchmark's command, and with the machine."""
    return f"Command: `python -m tests.manual.benchmarks.{arguments}`\n\n{describe_machine(report)}"


def write_report(name, report, page, output, as_json):
    """Print a report, and save its page in the directory `output`, if there is one."""
    if output:
        output.mkdir(parents=True, exist_ok=True)
        (output / f"{name}.md").write_text(page, encoding="utf-8")
    click.echo(format_json(report) if as_json else page)
