"""The positional arguments of each release's public classes and functions keep their meaning."""

import json
import pkgutil
import re
import subprocess
import sys
import warnings
from functools import cache
from pathlib import Path

import pytest

from cluster.api.schemas import JavaAsked, LimitsAsked, UnitTestsAsked
from tests.support.releases import RELEASES, ROOT, source_of

PAGE = ROOT / "docs/reference/public-imports.md"
RETURNED_OBJECTS = ("cluster.client.courses",)
VALUES = {
    "unit_tests": UnitTestsAsked(),
    "share_jvm": False,
    "limits": LimitsAsked(),
    "java": JavaAsked(),
    "trace": True,
    "progress": True,
    "dry_run": True,
    "inherit": ("deadline",),
}
"""Arguments of the fields whose types tell the orders apart. Any other field gets its name."""


@cache
def read_signatures(tree):
    modules = sorted({*re.findall(r"`(cluster\.[\w.]+)`", PAGE.read_text("utf-8")), *RETURNED_OBJECTS})
    done = subprocess.run(
        [sys.executable, "-P", Path(__file__).with_name("signatures.py"), *modules],
        cwd=tree,
        env={"PYTHONPATH": str(tree)},
        capture_output=True,
        text=True,
        check=False,
    )
    assert done.returncode == 0, done.stderr
    return json.loads(done.stdout)


def list_misassigned(struct, parameters):
    """Call the class with each number of arguments; yield the parameters that silently get another value."""
    for count in range(len(parameters) + 1):
        arguments = {name: VALUES.get(name, name) for name in parameters[:count]}
        with warnings.catch_warnings(record=True) as caught:
            warnings.simplefilter("always")
            is_right = struct(*arguments.values()) == struct(**arguments)
        if not is_right and not caught:
            yield parameters[count - 1]


@pytest.mark.parametrize("version", RELEASES)
def test_the_positional_parameters_of_a_release_keep_their_meaning(version):
    released = read_signatures(source_of(RELEASES[version]))["own"]
    assert "cluster.client.Client.run" in released
    today = read_signatures(ROOT)["own"] | read_signatures(ROOT)["imported"]
    changed = {}
    for name, parameters in released.items():
        if name not in today:
            changed[name] = "has gone"
        elif today[name][: len(parameters)] != parameters:
            value = pkgutil.resolve_name(name)
            if not hasattr(value, "_inserted_fields") or list(list_misassigned(value, parameters)):
                changed[name] = f"{parameters} became {today[name]}"
    assert changed == {}, "a new parameter goes last, or is keyword-only"
