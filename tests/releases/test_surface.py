"""Each public name of the last release still exists, unless the changelog lists its removal with a step."""

from itertools import takewhile

import pytest

from cluster.version import LEVEL
from tests.releases.public_names import (
    list_names,
    list_signatures,
    read_recorded_names,
    read_recorded_signatures,
)
from tests.releases.removals import list_faults, read_removals, select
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


def test_every_public_name_of_the_last_release_exists_or_is_listed_as_removed():
    released = read_recorded_names()
    assert {name.split()[0] for name in released} >= KINDS, "the release was not read completely"
    imports = [name.removeprefix("import ") for name in released if name.startswith("import ")]
    assert list_faults(released, list_names(ROOT, imports), read_removals()) == []


def keeps_places(name, released, today, removed_patterns):
    """After a removed parameter none may be positional, or an old call would give its value to another."""

    def is_removed(entry):
        return any(select([entry], pattern) for pattern in removed_patterns)

    if today is None:
        return is_removed(f"import {name}") or is_removed(f"python {name}")
    kept = list(takewhile(lambda parameter: not is_removed(f"python {name}({parameter}=)"), released))
    return today == kept if kept != released else today[: len(released)] == released


@pytest.mark.exhaustive
def test_positional_parameters_of_the_last_release_keep_their_places():
    released, signatures = read_recorded_signatures(), list_signatures(ROOT)
    assert "cluster.client.Client.run" in released
    today = signatures["own"] | signatures["imported"]
    patterns = [pattern for removal in read_removals() for pattern in removal.patterns]
    changed = {
        name: today.get(name, "has gone")
        for name, parameters in released.items()
        if not keeps_places(name, parameters, today.get(name), patterns)
    }
    assert changed == {}, "a new parameter goes last, or is keyword-only"


def test_level_follows_the_last_release():
    assert int(LAST.split(".")[1]) + 1 == LEVEL
