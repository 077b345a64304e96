"""Runs a release's own tests in a separate pytest, with today's package in place of the release's."""

import ast
import json
import os
import re
import shutil
import subprocess
import sys
from pathlib import Path

from tests.integration.live import free_base_port, javacluster
from tests.releases.exceptions import Failure
from tests.support.releases import ROOT

PUBLIC = frozenset(
    {
        "cluster.api.exercises",
        "cluster.api.gradebook",
        "cluster.cli",
        "cluster.client",
        "cluster.client.on_twisted",
        "cluster.errors",
        "cluster.teaching.assignments.folder",
        "cluster.version",
    }
)
"""Modules that old tests take from today's package. For others they get the release's own code."""

RUN_S = 1800
OWN_CLUSTERS = 4
"""Port ranges for the clusters that old tests start; more than run at once."""


def run_tests(source, tests, cluster, work):
    """Run tests of the release in `source`; return their failures, and pytest's output."""
    assert tests, "without names, pytest would run all tests of the release"
    tree = work / "tree"
    _copy_tests(source, tree)
    report = work / "report.jsonl"
    plan = {
        "report": str(report),
        "directory": str(cluster.directory),
        "base_port": cluster.base_port,
        "settings": cluster.settings,
        "free_ports": [free_base_port() for _ in range(OWN_CLUSTERS)],
    }
    options = [
        "-p",
        "old_tests_plugin",
        "-m",
        "",
        "-vv",
        "--tb=short",
        "--durations=15",
        f"--basetemp={work / 't'}",
    ]
    try:
        done = subprocess.run(
            [sys.executable, "-m", "pytest", *options, *tests],
            cwd=tree,
            env={**os.environ, "PYTHONPATH": str(tree), "PYTEST_ADDOPTS": "", "OLD_TESTS": json.dumps(plan)},
            stdin=subprocess.DEVNULL,
            stdout=subprocess.PIPE,
            stderr=subprocess.STDOUT,
            text=True,
            errors="replace",
            timeout=RUN_S,
            check=False,
        )
    finally:
        for node in work.glob("t/*/*/node-0/process.json"):  # left by a pytest that was killed
            javacluster("down", "--directory", str(node.parents[1]))
    assert done.returncode in {0, 1}, done.stdout
    rows = [json.loads(line) for line in report.read_text().splitlines()]
    assert {row["test"].partition("[")[0] for row in rows} == set(tests), done.stdout
    assert any(row["passed"] for row in rows), done.stdout
    failures = [Failure(row["test"].rpartition("/")[2], line) for row in rows for line in row["failures"]]
    return failures, done.stdout


def _copy_tests(source, tree):
    """Copy a release. `cluster` becomes today's package, and the release's own is named `released`."""
    shutil.copytree(source, tree, ignore=shutil.ignore_patterns("__pycache__", "corpus"))
    (tree / "cluster").rename(tree / "released")
    (tree / "cluster").symlink_to(ROOT / "cluster")
    (tree / "build").symlink_to(ROOT / "build")  # the prepared JDK, and other releases
    shutil.copy(Path(__file__).with_name("old_tests_plugin.py"), tree)
    for file in tree.glob("released/**/*.py"):
        text = file.read_text(encoding="utf-8")
        # The tests catch today's errors, so the release's code must raise these too.
        text = re.sub(r"(?m)^( *from )cluster\b(?!\.errors )", r"\1released", text)
        if file.name == "moved_modules.py":  # its tables have the modules' names as strings
            text = text.replace('"cluster.', '"released.')
        file.write_text(text, encoding="utf-8")
    for file in tree.glob("tests/**/*.py"):
        lines = file.read_text(encoding="utf-8").split("\n")
        for node in ast.walk(ast.parse("\n".join(lines))):
            if isinstance(node, ast.ImportFrom) and (node.module or "").partition(".")[0] == "cluster":
                lines[node.lineno - 1] = lines[node.lineno - 1].replace(node.module, _redirect(node), 1)
        file.write_text("\n".join(lines), encoding="utf-8")


def _redirect(node):
    """Return the module from which an old test's `from cluster… import` takes its names."""
    if node.module in PUBLIC or all(f"{node.module}.{alias.name}" in PUBLIC for alias in node.names):
        return node.module
    if node.module == "cluster.client.errors":  # `except` needs the classes that today's client raises
        return "cluster.client"
    return node.module.replace("cluster", "released", 1)
