"""The rules of the architecture: which modules a process loads. `lint-imports` checks the imports."""

from __future__ import annotations

import re
import subprocess
import sys
from pathlib import Path

import pytest

from tests.support.clients.raw_http import read_request, response
from tests.support.network.listeners import listening

ROOT = Path(__file__).parents[3]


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


@pytest.mark.exhaustive
@pytest.mark.parametrize("package", ["cluster.core", "cluster.wire"])
def test_the_pure_floors_load_no_framework(package: str) -> None:
    floor = ROOT / package.replace(".", "/")
    statements = "\n".join(f"import {_name(file)}" for file in sorted(floor.rglob("*.py")))
    loaded = _loaded(statements)
    assert package in loaded
    assert not {name for name in loaded if name.partition(".")[0] in {"twisted", "zope", "klein", "treq"}}


def test_the_command_line_leaves_the_choice_of_the_reactor_to_the_node() -> None:
    assert "twisted.internet.reactor" not in _loaded("import cluster.cli")


@pytest.mark.teaching
@pytest.mark.parametrize(
    ("command", "modules_max"), [("--help", 12), ("status", 71), ("run", 109), ("submit", 93)]
)
def test_a_command_imports_few_modules(command: str, modules_max: int, tmp_path: Path) -> None:
    """Imports take most of a short command's time. Only ours count, since Python's vary with its release."""
    from cluster.teaching.client.exercises import Link

    (source := tmp_path / "A.java").write_text("class A { /* \u00e9 */ }", "utf-8")
    requests = []

    def refuse(connection):
        requests.append(read_request(connection))
        connection.sendall(response(422, {"detail": "refused"}))

    with listening(refuse) as url:
        arguments = {
            "status": ["--gateway", url],
            "run": ["--gateway", url, "--stdin", str(source), str(source)],
            "submit": [f"{Link(url, '0' * 32, 'a')}", str(source)],
        }
        words = [command, *arguments.get(command, ())]
        loaded = _loaded(f"from cluster.cli import main; main({words}, standalone_mode=False)")
    assert bool(requests) == (command in arguments)
    assert len([name for name in loaded if name.startswith("cluster.")]) <= modules_max
    assert loaded.isdisjoint(
        {"attrs", "chardet", "cryptography", "psutil", "rich", "twisted", "urllib3", "yaml"}
    )


@pytest.mark.exhaustive
def test_a_node_imports_the_parts_of_its_role_alone() -> None:
    loaded = _loaded("from cluster.net import reactor; reactor.install(); import cluster.node.process")
    assert {"cluster.core.node", "cluster.gateway.routes.app"} < loaded
    assert loaded.isdisjoint(
        {"treq", "cluster.gateway.components", "cluster.gateway.routes.v1", "cluster.java"}
    )


@pytest.mark.exhaustive
def test_a_gateway_without_exercises_loads_only_the_plugin_of_teaching() -> None:
    loaded = _loaded(
        "from cluster.net import reactor; reactor.install()\n"
        "import cluster.node.process, cluster.gateway.components, cluster.gateway.site\n"
        "from cluster import config; from cluster.node import extensions\n"
        "extensions.select_extensions(config.GatewaySettings(exercises=False), None)[0](None)"
    )
    assert loaded.isdisjoint({"cluster.teaching.exercise_server.extension", "cluster.teaching.api", "treq"})


def test_only_the_command_line_imports_the_global_reactor() -> None:
    """import-linter does not see the modules of other packages, and ruff exempts these two folders."""
    files = [file for folder in ("local", "tools") for file in (ROOT / "cluster" / folder).rglob("*.py")]
    statement = re.compile(r"twisted\.internet(\.| import .*\b)reactor\b")
    assert [file for file in files if statement.search(file.read_text())] == []
