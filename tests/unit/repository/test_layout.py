"""Tests are where the source's tree leads, and independent of each other."""

from __future__ import annotations

import ast
from collections.abc import Iterator

import pytest

from tests.support.repository import ROOT

UNIT = ROOT / "tests/unit"
WITHOUT_SOURCE_FOLDER = {"deploy", "repository"}


def _imported_test_modules(source: str) -> Iterator[str]:
    for node in ast.walk(ast.parse(source)):
        if isinstance(node, ast.Import):
            names = [alias.name for alias in node.names if alias.name.startswith("tests.")]
        elif isinstance(node, ast.ImportFrom) and (node.level or f"{node.module}.".startswith("tests.")):
            names = [f"{node.module or ''}.{alias.name}" for alias in node.names]
        else:
            continue
        yield from (name for name in names if any(part.startswith("test_") for part in name.split(".")))


@pytest.mark.parametrize(
    "source",
    [
        "import tests.unit.test_a",
        "from tests.unit import test_a as a",
        "from .test_a import b",
        "from . import test_a",
        "def f():\n    from tests.unit.test_a import b",
    ],
)
def test_each_form_of_import_is_detected(source: str) -> None:
    assert list(_imported_test_modules(source))


@pytest.mark.exhaustive
def test_no_test_module_is_imported() -> None:
    imports = [
        f"{file.relative_to(ROOT)}: {name}"
        for file in (ROOT / "tests").rglob("*.py")
        for name in _imported_test_modules(file.read_text(encoding="utf-8"))
    ]
    assert imports == [], "move shared helpers to tests/support"


def test_unit_test_folders_mirror_the_source() -> None:
    folders = {file.parent.relative_to(UNIT) for file in UNIT.rglob("test_*.py")}
    strays = {str(folder) for folder in folders if not (ROOT / "cluster" / folder).is_dir()}
    assert strays == WITHOUT_SOURCE_FOLDER


def test_loose_unit_tests_are_named_after_loose_modules() -> None:
    modules = [file.name.removeprefix("test_") for file in UNIT.glob("test_*.py")]
    assert [name for name in modules if not (ROOT / "cluster" / name).is_file()] == []
