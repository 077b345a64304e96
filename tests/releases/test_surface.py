"""No command, flag, route, field, setting, metric, variable or documented import of a release has gone."""

import subprocess
import sys
from pathlib import Path

import pytest

from tests.releases.exceptions import Failure, compare_failures
from tests.support.releases import RELEASES, ROOT, source_of

KINDS = {
    "command",
    "flag",
    "environment",
    "route",
    "field",
    "setting",
    "metric",
    "ansible",
    "import",
    "python",
}


def list_names(tree, imports=()):
    done = subprocess.run(
        [sys.executable, "-P", Path(__file__).with_name("surface.py"), *imports],
        cwd=tree,
        env={"PYTHONPATH": str(tree)},
        capture_output=True,
        text=True,
        check=False,
    )
    assert done.returncode == 0, done.stderr
    return set(done.stdout.splitlines())


@pytest.fixture(scope="module")
def released():
    return {version: list_names(source_of(commit)) for version, commit in RELEASES.items()}


@pytest.fixture(scope="module")
def today(released):
    names = set().union(*released.values())
    return list_names(ROOT, [name.removeprefix("import ") for name in names if name.startswith("import ")])


def test_every_public_name_of_each_release_still_exists(released, today):
    differences = []
    for version, names in released.items():
        assert {name.split()[0] for name in names} >= KINDS, f"{version} was not read completely"
        failures = [Failure("surface", name) for name in sorted(names - today)]
        differences += compare_failures(version, ["surface"], failures)
    assert not differences, "\n".join(differences)
