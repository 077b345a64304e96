"""One runner serves all tests of this directory; the fixture `java` checks that it survives."""

from __future__ import annotations

from collections.abc import Iterator

import pytest

from tests.hostile.listener import Listener, open_listener
from tests.support.engine.runner_fixtures import Runner, check_no_trace, node, plain_java_on_path, words_jar

__all__ = ["node", "plain_java_on_path", "words_jar"]


def pytest_addoption(parser: pytest.Parser) -> None:
    parser.addoption("--delegated", action="store_true", help="Give each node a control group of its own.")
    parser.addoption("--stretch", type=float, default=1.0, help="Multiply programs' limits of time.")
    parser.addoption("--part", default="", help="Only rows of these parts of the catalogue, such as TM.")


def pytest_collection_modifyitems(config: pytest.Config, items: list[pytest.Item]) -> None:
    """Deselect the catalogue's rows of other parts; the part of row H-T1 is T."""
    parts = set(config.getoption("--part"))
    if not parts:
        return
    rows = [item for item in items if "test_a_hostile_program" in item.name]
    part_by_row = {row: row.name.partition("[H-")[2][0] for row in rows}
    if rows and parts.isdisjoint(part_by_row.values()):
        raise pytest.UsageError("--part selects no row of the catalogue")
    items[:] = [item for item in items if item not in rows or part_by_row[item] in parts]


@pytest.fixture(scope="session")
def listener() -> Iterator[Listener]:
    with open_listener() as listener:
        yield listener


CHECKED_ONCE = frozenset(
    {
        "test_forbidden_stubs",
        "test_namesakes",
        "test_ordinary_code",
        "test_protected_tests",
        "test_shared_jvm",
        "test_static_imports",
        "test_strict_tests",
        "test_unit_tests",
        "test_weak_tests",
    }
)
"""Modules whose programs attack a grade or the next test, not the host. One check follows all their tests."""


@pytest.fixture(scope="module")
def checked_once(node: Runner) -> Iterator[Runner]:
    with check_no_trace(node):
        yield node


@pytest.fixture
def java(node: Runner, request: pytest.FixtureRequest) -> Iterator[Runner]:
    """Provide the runner; afterwards check that it runs another program and that nothing is left behind."""
    if request.path.stem in CHECKED_ONCE:
        yield request.getfixturevalue("checked_once")
        return
    with check_no_trace(node):
        yield node
