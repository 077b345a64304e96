"""`make test` runs the quick tests and each main path, and `PART` selects all tests of a folder."""

import subprocess
import tomllib
from types import SimpleNamespace

import pytest

from tests.scheduling import mark_quick_tests
from tests.support.repository import ROOT


def plan(*arguments):
    """Return what `make test` would do."""
    command = ["make", "--dry-run", "--no-print-directory", "test", "MARKERS=not lengthy", *arguments]
    return subprocess.run(command, cwd=ROOT, capture_output=True, text=True, check=False)


@pytest.mark.parametrize(
    ("folder", "markers", "expected"),
    [
        ("unit", [], ["quick"]),
        ("simulation", ["exhaustive"], []),
        ("releases", ["lengthy"], []),
        ("engine", [], []),
        ("integration", ["main_path"], ["quick"]),
    ],
)
def test_quick_tests_are_main_paths_and_unmarked_tests_of_quick_folders(folder, markers, expected):
    added = []
    item = SimpleNamespace(
        path=ROOT / "tests" / folder / "test_a.py",
        iter_markers=lambda: [getattr(pytest.mark, name) for name in markers],
        add_marker=lambda marker: added.append(marker.name),
    )
    mark_quick_tests([item])
    assert added == expected


def test_make_test_without_a_part_selects_the_quick_tests():
    assert plan("PART=").stdout.endswith(" -m quick\n")


def test_every_folder_of_tests_is_a_part():
    folders = tomllib.loads((ROOT / "pyproject.toml").read_text())["tool"]["pytest"]["testpaths"]
    folders.append("tests/unit/java")
    parts = " ".join(folder.removeprefix("tests/") for folder in folders)
    assert plan(f"PART={parts}").stdout.endswith(f"-m 'not lengthy' --durations=20 {' '.join(folders)}\n")


@pytest.mark.parametrize("part", ["engines", "unit/engine", "hosts"])
def test_unknown_part_is_refused_with_the_known_ones(part):
    planned = plan(f"PART={part}")
    assert planned.returncode != 0
    assert f"unknown part {part}: name one of unit " in planned.stderr
