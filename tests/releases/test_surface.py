"""No command, flag, route, field, setting, metric, variable or documented import of a release has gone."""

import pytest

from tests.releases.exceptions import Failure, compare_failures
from tests.releases.public_names import list_names, read_recorded_names
from tests.support.releases import RELEASES, ROOT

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


@pytest.fixture(scope="module")
def released():
    return {version: read_recorded_names(version) for version in RELEASES}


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
