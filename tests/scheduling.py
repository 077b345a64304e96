"""Which tests `make test` runs, and how pytest-xdist distributes and orders tests."""

from __future__ import annotations

from pathlib import Path

import pytest

HERE = Path(__file__).parent

QUICK_FOLDERS = frozenset({"unit", "protocol", "simulation", "releases"})
"""`make test` runs these without their `exhaustive` tests, and of other folders only the main paths."""

HOST_MODULES = frozenset({"test_hostile_host", "test_namespaces", "test_protocol_in_namespaces"})
"""Modules, beside `tests/hostile`, that change mounts, interfaces or the JDK that other tests may look at."""

SHARED_CLUSTERS = ("shared", "busy")
"""Fixtures of `tests/integration` with a cluster for several modules."""

SHARED_GROUPS = ("host", "browser", *SHARED_CLUSTERS)
"""Groups of several modules. Tests that look at the whole host or change it must not run side by side."""

ORDER = (*SHARED_GROUPS, "releases", "integration", "engine", "simulation")
"""Groups and folders that start first."""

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
    return folder not in QUICK_FOLDERS and b"main_path" not in path.read_bytes()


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
    folder = _find_folder(item)
    if folder == "hostile" or item.path.stem in HOST_MODULES:
        return "host"
    if folder == "browser":
        return "browser"
    fixtures = set(getattr(item, "fixturenames", ()))
    if folder == "integration" and (common := fixtures.intersection(SHARED_CLUSTERS)):
        return common.pop()
    return item.path.relative_to(HERE).as_posix()  # so that a module's fixtures are made once
