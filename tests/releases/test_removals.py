"""The check of test_surface.py accepts a removal only if the changelog tells the truth about it."""

import pytest

from tests.releases.removals import list_faults, read_removals
from tests.support.releases import LAST

RELEASED = {"flag run --old", "field $[].old", "flag run --kept"}
PRESENT = {"flag run --kept", "flag run --new"}
ENTRY = "- **Removed:** `--old`. **Instead:** pass `--new`. <!-- names: `flag * --old`, `field $[].old` -->"


@pytest.mark.parametrize(
    ("heading", "entry", "present", "culprits"),
    [
        (f"Update from {LAST}", ENTRY, PRESENT, []),
        (f"Update from {LAST}", ENTRY.replace("pass `--new`", ""), PRESENT, ["`--old`."]),
        (f"Update from {LAST}", ENTRY.replace("**Instead:** pass `--new`.", ""), PRESENT, ["`--old`."]),
        (f"Update from {LAST}", ENTRY, {*PRESENT, "flag run --old"}, ["flag run --old"]),
        (f"Update from {LAST}", ENTRY.replace("* --old", "*"), PRESENT, ["flag run --kept"]),
        (f"Update from {LAST}", ENTRY.replace("$[]", "$"), PRESENT, ["field $.old", "field $[].old"]),
        ("Changed behaviour", ENTRY, PRESENT, ["field $[].old", "flag run --old"]),
        ("Update from 0.1.0", ENTRY, PRESENT, ["field $[].old", "flag run --old"]),
    ],
)
def test_removal_needs_a_true_entry_with_a_step(heading, entry, present, culprits):
    changelog = f"## Unreleased\n\n### {heading}\n\n- Restart.\n{entry}\n- Regrade.\n\n### Added\n\n- More.\n"
    faults = list_faults(RELEASED, present, read_removals(changelog))
    assert len(faults) == len(culprits)
    assert all(map(str.endswith, faults, culprits))
