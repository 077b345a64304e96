"""The type of a part of `javacluster bench`. Plugins add parts in their module `bench`."""

from __future__ import annotations

from collections.abc import Callable, Mapping
from typing import Any

import attrs

from cluster.cli.options import Command
from cluster.tools.load_driver import Log

Options = Mapping[str, Any]
"""The values of all the command's options, by the names of click's parameters."""


@attrs.frozen
class Part:
    """A measurement that `--part` can select.

    Attributes:
        summary: its description in the help of `--part`.
        add_options: a decorator that adds its options to the command.
        measure: returns its report.
        format_page: formats that report as Markdown.
        check_options: raises `click.UsageError` for options that would be ignored. It is called before any
            part is measured, and its second argument says whether this part is selected.
    """

    summary: str
    add_options: Callable[[Command], Command]
    measure: Callable[[Options, Log], Any]
    format_page: Callable[[Any], str]
    check_options: Callable[[Options, bool], None] = lambda _options, _is_selected: None
