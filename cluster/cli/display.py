"""`javacluster run --display`: the option, its checks and its note."""

from __future__ import annotations

import click

from cluster.api.schemas import RunRequest
from cluster.client.address import normalize_url
from cluster.wire.windows import Display

display_option = click.option(
    "--display",
    type=click.Choice([each.value for each in Display]),
    help="What Swing gets: no screen, JOptionPane on the console, or also windows. With auto, a program that "
    "handles a missing screen itself gets none.  [default: auto; console in a trace]",
)


def check_display(display: str | None, request: RunRequest) -> None:
    """Refuse a `--display` that the command's other options exclude."""
    if display in {None, Display.NONE}:
        return
    if request.unit_tests:
        raise click.UsageError("unit tests have no display: leave out --display")
    if request.trace and display != Display.CONSOLE:
        raise click.UsageError("a traced program has no windows: use --display console for its dialogs")


def describe_playground(gateway: str) -> str:
    """Return the note that follows saved pictures."""
    address = normalize_url(gateway)
    return (
        "note: windows and their dialogs read no standard input. "
        f"To use them with mouse and keyboard, run the program in the playground: {address}/"
    )
