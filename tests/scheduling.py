"""Which tests `make test` runs, and how pytest-xdist distributes and orders tests."""

from __future__ import annotations

import re
from collections.abc import Iterable
from pathlib import Path

import pytest

HERE = Path(__file__).parent
HAS_TEACHING = (HERE.parent / "cluster/teaching").is_dir()
"""False in the copy that `scripts/try-without-teaching` tests."""

QUICK_FOLDERS = frozenset({"unit", "protocol", "simulation", "releases"})
"""`make test` runs these without their `exhaustive` tests, and of other folders only the main paths."""

HOST_MODULES = frozenset({"test_hostile_host", "test_namespaces", "test_protocol_in_namespaces"})
"""Modules, beside `tests/hostile`, that change mounts, interfaces or the JDK that other tests may look at."""

SHARED_CLUSTERS = ("shared", "three_peers", "busy")
"""Fixtures of `tests/integration` with a cluster for several modules."""

SHARED_GROUPS = ("main", "host", "browser", *SHARED_CLUSTERS)
"""Groups of several modules. Tests that look at the whole host or change it must not run side by side."""

ORDER = (*SHARED_GROUPS, "forgeries", "releases", "integration", "engine", "simulation")
"""Groups and folders that start first."""

INSTALLATION_FOLDERS = frozenset({"hosts", "containers", "kubernetes"})
"""Their tests install the product, and have commands of their own."""

QUICK_TIMEOUT_S = 180
TIMEOUT_S = 900
INSTALLATION_TIMEOUT_S = 1800
LENGTHY_TIMEOUT_S = 3600

_SLOW_MODULE = re.compile(
    rb"^pytestmark = \[?\s*pytest\.mark\.(exhaustive|lengthy|occasional)\b", re.MULTILINE
)
_TEACHING_MODULE = re.compile(rb"^pytestmark = .*\bpytest\.mark\.teaching\b", re.MULTILINE)

DEFAULT_MARKERS = "not exhaustive and not lengthy"
"""The selection in `pyproject.toml`, for a command that names files or folders."""


def select_default_tests(config: pytest.Config) -> None:
    """Select the quick tests if the command names neither markers nor paths."""
    if config.option.markexpr == DEFAULT_MARKERS and config.args_source != config.ArgsSource.ARGS:
        config.option.markexpr = "quick"


def has_no_quick_tests(path: Path) -> bool:
    """Return whether a file is a test module that `make test` need not even import."""
    if not path.match("test_*.py") or not path.is_relative_to(HERE):
        return False
    folder = path.relative_to(HERE).parts[0]
    source = path.read_bytes()
    if b"mark.main_path" in source:
        return False
    return folder not in QUICK_FOLDERS or _SLOW_MODULE.search(source) is not None


def needs_absent_teaching(path: Path) -> bool:
    """Return whether a file is a test module that can't be imported, because this checkout lacks teaching."""
    return not HAS_TEACHING and path.match("test_*.py") and bool(_TEACHING_MODULE.search(path.read_bytes()))


def drop_tests_of_absent_teaching(config: pytest.Config, items: list[pytest.Item]) -> None:
    if not HAS_TEACHING:
        config.hook.pytest_deselected(items=[item for item in items if item.get_closest_marker("teaching")])
        items[:] = [item for item in items if not item.get_closest_marker("teaching")]


def mark_exhaustive(values: Iterable[object], *, quick: int) -> list[object]:
    """Return parameters of which `make test` runs only the first few."""
    return [
        pytest.param(value, marks=pytest.mark.exhaustive if index >= quick else ())
        for index, value in enumerate(values)
    ]


def read_list(name: str) -> tuple[str, ...]:
    """Return the entries of a list of tests in this folder."""
    lines = (HERE / name).read_text(encoding="utf-8").splitlines()
    return tuple(line for line in lines if line and not line.startswith("#"))


def mark_occasional_tests_lengthy(items: list[pytest.Item]) -> None:
    for item in items:
        if item.get_closest_marker("occasional"):
            item.add_marker(pytest.mark.lengthy)


def set_timeouts(items: list[pytest.Item], stretch: float) -> None:
    """Give each test that names no timeout one that only a hang reaches. It includes the test's fixtures."""
    for item in items:
        if not item.get_closest_marker("timeout"):
            item.add_marker(pytest.mark.timeout(stretch * _choose_timeout(item)))


def _choose_timeout(item: pytest.Item) -> int:
    if is_installation(item):
        return INSTALLATION_TIMEOUT_S
    if item.get_closest_marker("quick") and not item.get_closest_marker("main_path"):
        return QUICK_TIMEOUT_S
    return LENGTHY_TIMEOUT_S if item.get_closest_marker("lengthy") else TIMEOUT_S


def is_installation(item: pytest.Item) -> bool:
    return _find_folder(item) in INSTALLATION_FOLDERS


def mark_quick_tests(items: list[pytest.Item]) -> None:
    for item in items:
        if _is_quick(item):
            item.add_marker(pytest.mark.quick)


def _is_quick(item: pytest.Item) -> bool:
    markers = {marker.name for marker in item.iter_markers()}
    if "main_path" in markers:
        return True
    return _find_folder(item) in QUICK_FOLDERS and markers.isdisjoint({"exhaustive", "lengthy"})


def distribute(items: list[pytest.Item]) -> None:
    """Group the tests for several processes, and put the longest groups first, so that all end together."""
    for item in items:
        item.add_marker(pytest.mark.xdist_group(_find_group(item)))
    items.sort(
        key=lambda item: _find_folder(item) == "hostile"
    )  # its runner copies what clusters have prepared
    items.sort(key=_rank)


def ends_shared_group(item: pytest.Item, following: pytest.Item) -> bool:
    """Return whether a test is the last one that needs the session fixtures of its group."""
    group = _find_group(item)
    return group in SHARED_GROUPS and group != _find_group(following)


def _find_folder(item: pytest.Item) -> str:
    return item.path.parts[len(HERE.parts)]


def _rank(item: pytest.Item) -> int:
    for name in (_find_group(item), _find_folder(item)):
        if name in ORDER:
            return ORDER.index(name)
    return len(ORDER)


def _find_group(item: pytest.Item) -> str:
    """Name the group of tests that must run in one process with this one."""
    if item.config.option.markexpr == "quick" and item.get_closest_marker("main_path"):
        return "main"  # the first one prepares the JDK for all, and no other process waits for that
    folder = _find_folder(item)
    if item.path.stem == "test_forgeries":
        return "forgeries"  # a long module, whose runners are its own
    if folder == "hostile" or item.path.stem in HOST_MODULES:
        return "host"
    if folder == "browser":
        return "browser"
    fixtures = set(getattr(item, "fixturenames", ()))
    if folder == "integration" and (common := fixtures.intersection(SHARED_CLUSTERS)):
        return min(common)
    return item.path.relative_to(HERE).as_posix()  # so that a module's fixtures are made once
