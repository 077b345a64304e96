"""Removes work that pytest and libraries would repeat in each process or test, and that checks nothing."""

from __future__ import annotations

import importlib
import sys
from contextlib import suppress

import pytest
from hypothesis.internal.conjecture import providers
from werkzeug.routing import Rule

from tests import scheduling


def ignore_local_constants() -> None:
    """Keep Hypothesis from parsing all imported modules, whose literals it would mix into its examples.

    The examples of a test would also depend on which other tests are selected.
    """
    providers.is_local_module_file = lambda _path: False


def defer_url_builders() -> None:
    """Let Werkzeug compile a route's URL builders only on use. Each fake gateway has a hundred routes."""
    compile_builder = Rule._compile_builder

    def defer(_rule: Rule, append_unknown: bool = True) -> object:
        return lambda rule, **values: compile_builder(rule, append_unknown)(rule, **values)

    Rule._compile_builder = defer


def import_share(config: pytest.Config) -> None:
    """Import this process's share of the quick modules, so that the others need not rewrite its asserts."""
    if sys.dont_write_bytecode or config.args_source == config.ArgsSource.ARGS:
        return
    index = int(config.workerinput["workerid"].removeprefix("gw"))
    paths = sorted(path for folder in config.args for path in (config.rootpath / folder).rglob("test_*.py"))
    quick = [path for path in paths if not scheduling.has_no_quick_tests(path)]
    for path in quick[index :: config.workerinput["workercount"]]:
        parts = path.relative_to(config.rootpath).with_suffix("").parts
        with suppress(Exception, pytest.skip.Exception):  # the collection imports it again, and reports this
            importlib.import_module(".".join(parts))
