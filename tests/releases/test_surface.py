"""No command, flag, route, field, setting, metric, variable or import of the last release has gone."""

import pytest

from cluster.version import LEVEL
from tests.releases.public_names import (
    list_names,
    list_signatures,
    read_recorded_names,
    read_recorded_signatures,
)
from tests.support.releases import LAST, ROOT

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


def test_every_public_name_of_the_last_release_still_exists():
    released = read_recorded_names()
    assert {name.split()[0] for name in released} >= KINDS, "the release was not read completely"
    imports = [name.removeprefix("import ") for name in released if name.startswith("import ")]
    assert sorted(released - list_names(ROOT, imports)) == []


@pytest.mark.exhaustive
def test_positional_parameters_of_the_last_release_keep_their_places():
    released, signatures = read_recorded_signatures(), list_signatures(ROOT)
    assert "cluster.client.Client.run" in released
    today = signatures["own"] | signatures["imported"]
    changed = {
        name: today.get(name, "has gone")
        for name, parameters in released.items()
        if name not in today or today[name][: len(parameters)] != parameters
    }
    assert changed == {}, "a new parameter goes last, or is keyword-only"


def test_level_follows_the_last_release():
    assert int(LAST.split(".")[1]) + 1 == LEVEL
