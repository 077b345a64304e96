"""Each public name of the last release still exists, unless the changelog lists its removal with a step."""

import pytest

from cluster.version import LEVEL
from tests.releases.public_names import (
    list_names,
    list_signatures,
    read_recorded_names,
    read_recorded_signatures,
)
from tests.releases.removals import list_faults, read_removals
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


def list_places(signatures):
    """Return a name for each class and function, and for the place of each positional parameter."""
    return {f"python {name}" for name in signatures} | {
        f"python {name}({parameter} at {at})"
        for name, parameters in signatures.items()
        for at, parameter in enumerate(parameters)
    }


@pytest.mark.teaching
def test_every_public_name_of_the_last_release_exists_or_is_listed_as_removed():
    released = read_recorded_names()
    assert {name.split()[0] for name in released} >= KINDS, "the release was not read completely"
    imports = [name.removeprefix("import ") for name in released if name.startswith("import ")]
    signatures = list_signatures(ROOT)
    released |= list_places(read_recorded_signatures())
    assert "python cluster.client.Client.run(source at 1)" in released
    present = list_names(ROOT, imports) | list_places(signatures["own"] | signatures["imported"])
    faults = list_faults(released, present, read_removals())
    assert not faults, "\n".join(faults)


def test_level_follows_the_last_release():
    assert int(LAST.split(".")[1]) + 1 == LEVEL
