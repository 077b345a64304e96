"""The corpus says what each schedule is for; each defect has a test that does not depend on the simulator."""

from __future__ import annotations

import re
from pathlib import Path

import pytest

from tests.simulation import link_sweep

CORPUS = Path(__file__).parent / "corpus"
ROOT = CORPUS.parent.parent.parent
TEST = re.compile(r"(tests/[\w/]+\.py)::(test_\w+)")
NO_DEFECT = ("no defect: ", "nothing yet: ")


def rows() -> dict[str, tuple[str, str]]:
    """Return for each schedule what it is for, and the test that stays when the simulator changes."""
    lines = (CORPUS / "README.md").read_text(encoding="utf-8").splitlines()
    cells = [[cell.strip() for cell in line.split("|")[1:-1]] for line in lines if line.startswith("| `")]
    return {name.strip("`"): (purpose, test) for name, purpose, test in cells}


def is_there(test: str) -> bool:
    named = TEST.search(test)
    if named is None:
        return False
    path = ROOT / named[1]
    return path.is_file() and f"def {named[2]}(" in path.read_text(encoding="utf-8")


def test_each_schedule_of_the_corpus_says_what_it_is_for() -> None:
    said = rows()
    assert set(said) == {path.stem for path in CORPUS.glob("*.json")}
    for name, (purpose, test) in said.items():
        assert purpose, name
        assert is_there(test) or test.startswith(("none: ", "the schedule itself: ")), f"{name}: {test}"


def read_link_seeds() -> list[int]:
    lines = (CORPUS / "links.txt").read_text(encoding="utf-8").splitlines()
    return [int(line.split()[0]) for line in lines if line and not line.startswith("#")]


@pytest.mark.exhaustive
@pytest.mark.parametrize("seed", read_link_seeds())
def test_seed_of_broken_links_violates_no_invariant(seed: int) -> None:
    assert link_sweep.run_seed(seed) == ""


@pytest.mark.parametrize("name", ["seeds.txt", "links.txt"])
def test_each_seed_of_a_defect_names_the_test_that_stays(name: str) -> None:
    lines = (CORPUS / name).read_text(encoding="utf-8").splitlines()
    named = 0
    for line, after in zip(lines, [*lines[1:], ""], strict=True):
        if not line or line.startswith("#"):
            continue
        seed, what = line.split(maxsplit=1)
        if not what.startswith(NO_DEFECT):
            assert after.startswith("#") and is_there(after), f"{seed}: no such test: {after}"
            named += 1
    assert named
