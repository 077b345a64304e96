"""The rules of the architecture: which packages and modules may import what."""

from __future__ import annotations

import ast
import subprocess
import sys
from pathlib import Path

import pytest

ROOT = Path(__file__).parents[3]
MODULES = sorted((ROOT / "cluster").rglob("*.py"))


def _loaded(statement: str) -> set[str]:
    """Return the modules that a fresh process has loaded after a statement."""
    done = subprocess.run(
        [sys.executable, "-c", f"{statement}\nimport sys\nprint(*sys.modules)"],
        capture_output=True,
        text=True,
        check=True,
        cwd=ROOT,
    )
    return set(done.stdout.split())


def _name(file: Path) -> str:
    return ".".join(file.relative_to(ROOT).with_suffix("").parts).removesuffix(".__init__")


@pytest.mark.parametrize("package", ["cluster.core", "cluster.wire"])
def test_the_pure_floors_load_no_framework(package: str) -> None:
    floor = ROOT / package.replace(".", "/")
    statements = "\n".join(f"import {_name(file)}" for file in sorted(floor.rglob("*.py")))
    loaded = _loaded(statements)
    assert package in loaded
    assert not {name for name in loaded if name.partition(".")[0] in {"twisted", "zope", "klein", "treq"}}


def test_the_command_line_leaves_the_choice_of_the_reactor_to_the_node() -> None:
    assert "twisted.internet.reactor" not in _loaded("import cluster.cli")


def test_a_node_imports_the_parts_of_its_role_alone() -> None:
    loaded = _loaded("from cluster.net import reactor; reactor.install(); import cluster.node_process")
    assert {"cluster.core.node", "cluster.gateway.routes.app"} < loaded
    assert loaded.isdisjoint(
        {"treq", "cluster.gateway.components", "cluster.gateway.routes.v1", "cluster.java"}
    )


def test_the_pure_floors_ask_for_no_time_and_no_chance() -> None:
    banned = {"time", "datetime", "socket", "asyncio", "threading", "subprocess", "secrets"}
    offences = [
        (_name(file), name)
        for floor in ("core", "wire")
        for file in sorted((ROOT / "cluster" / floor).rglob("*.py"))
        for name in _imports(file)
        if name.partition(".")[0] in banned
    ]
    assert offences == []


def test_only_the_command_line_imports_the_global_reactor() -> None:
    importers = {_name(file) for file in MODULES if "twisted.internet.reactor" in _imports(file)}
    assert importers <= {"cluster.cli"}


def test_only_one_module_knows_klein() -> None:
    importers = {
        _name(file) for file in MODULES if any(n.partition(".")[0] == "klein" for n in _imports(file))
    }
    assert importers <= {"cluster.gateway.routes.app"}


def _imports(file: Path) -> set[str]:
    """Every module, and every name in one, that a file imports anywhere."""
    found: set[str] = set()
    for node in ast.walk(ast.parse(file.read_text())):
        if isinstance(node, ast.Import):
            found.update(alias.name for alias in node.names)
        elif isinstance(node, ast.ImportFrom) and node.module and not node.level:
            found.add(node.module)
            found.update(f"{node.module}.{alias.name}" for alias in node.names)
    return found
