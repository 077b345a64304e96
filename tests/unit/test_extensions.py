"""The registration point, and the cluster without a plugin. `lint-imports` keeps the boundary."""

import re
import subprocess
import sys
from pathlib import Path

import pytest

from cluster import extensions
from cluster.extensions import load_plugins


@pytest.mark.teaching
def test_a_topic_has_the_modules_of_the_parts_that_are_present(monkeypatch):
    from cluster.teaching.plugin import commands

    monkeypatch.setattr(extensions, "PARTS", ("absent", "teaching"))
    assert load_plugins("commands") == [commands]
    assert load_plugins("unknown") == []


@pytest.mark.teaching
def test_each_module_of_the_plugin_is_listed_with_the_module_that_loads_it():
    """A topic with a typing error would otherwise look like a part that is absent."""
    from cluster.teaching import plugin

    loaders = dict(re.findall(r"(?m)^\| `(\w+)` \|.*\| `([\w.]+)` \|$", plugin.__doc__))
    assert {*loaders} == {file.stem for file in Path(plugin.__file__).parent.glob("[!_]*.py")}
    for topic, module in loaders.items():
        path = Path(extensions.__file__).parents[1].joinpath(*module.split("."))
        file = path / "__init__.py" if path.is_dir() else path.with_suffix(".py")
        assert f'load_plugins("{topic}")' in file.read_text(), topic


def test_without_teaching_the_commands_and_the_client_have_only_their_own_names():
    script = """
import sys
from cluster import extensions
extensions.PARTS = ()
sys.modules["cluster.teaching"] = None  # importing it fails
from cluster.cli import ENTRIES
from cluster.client import Client
print(*({"run", "grade"} & {*ENTRIES}), *({"run", "grade"} & {*dir(Client)}))
"""
    done = subprocess.run([sys.executable, "-c", script], capture_output=True, text=True, check=True)
    assert done.stdout.split() == ["run", "run"]
