"""Lets the processes of pytest-xdist share the rewriting of assertions, half a minute in a new clone."""

from __future__ import annotations

import importlib
import sys
from contextlib import suppress

import pytest

from tests import scheduling


def import_share(config: pytest.Config) -> None:
    """Import this process's share of the quick modules; the others then find their bytecode in the cache."""
    if sys.dont_write_bytecode or config.args_source == config.ArgsSource.ARGS:
        return
    index = int(config.workerinput["workerid"].removeprefix("gw"))
    paths = sorted(path for folder in config.args for path in (config.rootpath / folder).rglob("test_*.py"))
    quick = [path for path in paths if not scheduling.has_no_quick_tests(path)]
    for path in quick[index :: config.workerinput["workercount"]]:
        parts = path.relative_to(config.rootpath).with_suffix("").parts
        with suppress(Exception, pytest.skip.Exception):  # the collection imports it again, and reports this
            importlib.import_module(".".join(parts))
