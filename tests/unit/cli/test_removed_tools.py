"""Removed benchmarks are refused, and their replacements exist."""

import re
from importlib import import_module

import pytest
from click.testing import CliRunner

from cluster.cli import main
from cluster.cli.removed_tools import REMOVED_BENCH_OPTIONS, REMOVED_COMMANDS, REMOVED_PARTS

REMOVED = {
    **REMOVED_COMMANDS,
    **{f"bench --part {name}": advice for name, advice in REMOVED_PARTS.items()},
    **{f"bench {name} 3": advice for name, advice in REMOVED_BENCH_OPTIONS.items()},
}


@pytest.mark.parametrize(("arguments", "advice"), REMOVED.items(), ids=REMOVED)
def test_a_removed_name_is_refused_with_its_replacement(arguments, advice):
    ran = CliRunner().invoke(main, arguments)
    assert ran.exit_code == 2
    assert advice in ran.stderr
    for module in re.findall(r"python -m (tests\.manual\.benchmarks[\w.]+)", advice):
        assert CliRunner().invoke(import_module(module).main, ["--help"]).exit_code == 0


@pytest.mark.parametrize(("option", "advice"), REMOVED_BENCH_OPTIONS.items(), ids=REMOVED_BENCH_OPTIONS)
def test_the_named_script_has_the_removed_option(option, advice):
    [module] = re.findall(r"python -m ([\w.]+)", advice)
    assert any(option in each.opts for each in import_module(module).main.params)
