"""The mechanisms that keep tests repeatable work, and each of their checks can fail."""

import os
import shutil
import subprocess
import sys
from xml.etree import ElementTree

import pytest

from cluster.java.jdk.cache_directories import find_user_cache
from tests import environment, scheduling, skips
from tests.support.repository import ROOT


def test_isolation_leaves_no_way_to_the_users_cluster_cache_or_proxy(tmp_path, monkeypatch):
    removed = dict.fromkeys(("JAVACLUSTER_TOKEN", "JAVACLUSTER_CA_FILE", "http_proxy", "ALL_PROXY"), "x")
    kept = {"JAVACLUSTER_RUN_1_2": "3", "JAVA_HOME": "jdk"}
    with monkeypatch.context() as patch:
        patch.setattr(os, "environ", {**os.environ, **removed, **kept})
        environment.isolate(tmp_path, downloads=False)
        assert removed.keys().isdisjoint(os.environ)
        assert kept.items() <= os.environ.items()
        assert os.environ["JAVACLUSTER_DIRECTORY"] == str(tmp_path)
        assert environment.CACHE_NAME in find_user_cache().parts


@pytest.mark.teaching
def test_each_allowed_skip_names_a_test_that_exists():
    for entry in scheduling.read_list(skips.ALLOWED_SKIPS):
        path, _, function = entry.partition("[")[0].partition("::")
        files = list(ROOT.glob(path.rstrip("*") + "*"))
        assert files, entry
        if function:
            assert any(f"def {function.partition('*')[0]}" in file.read_text() for file in files), entry


SAMPLE = """
import time, pytest
def test_listed(): pytest.skip("no tool")
def test_listed_not(): pytest.skip("no tool")
@pytest.mark.skipif(True, reason="no tool")
def test_marked(): pass
@pytest.mark.timeout(0.1)
def test_hangs(): time.sleep(600)
"""

NEIGHBOURS = """
import os, pathlib, time, pytest
@pytest.mark.parametrize("number", range(20))
def test_neighbour(number):
    mark = pathlib.Path("running")
    mark.touch()
    time.sleep(0.05)
    mark.unlink()
"""

ALONE = """
import os, time
def test_alone(alone):
    for _step in range(30):
        assert not os.path.exists("running")
        time.sleep(0.01)
"""


def run_pytest(root, modules, *options):
    """Run modules with the project's plugins; return the tags below each test in the default report."""
    unit = root / "tests/unit"
    unit.mkdir(parents=True)
    (root / "tests/__init__.py").touch()
    for file in [ROOT / "pyproject.toml", *ROOT.glob("tests/*.py")]:
        shutil.copy(file, root / file.relative_to(ROOT))
    (root / "tests/allowed-skips.txt").write_text("tests/unit/test_a.py::test_listed\n")
    for name, source in modules.items():
        (unit / f"{name}.py").write_text(source)
    command = [sys.executable, "-m", "pytest", f"--basetemp={root / 'work'}", *options]
    subprocess.run(command, cwd=root, env={**os.environ, "PYTEST_ADDOPTS": ""}, check=False)
    cases = ElementTree.parse(root / "build/reports/tests.xml").iter("testcase")
    return {case.get("name").partition("@")[0]: [child.tag for child in case] for case in cases}


@pytest.mark.exhaustive
def test_unlisted_skips_and_hangs_fail_and_a_test_can_run_alone(tmp_path):
    skipped_module = "import pytest; pytest.skip('no tool', allow_module_level=True)"
    modules = {"test_a": SAMPLE + ALONE, "test_b": NEIGHBOURS, "test_c": skipped_module}
    results = run_pytest(tmp_path, modules, "--strict-skips", "--numprocesses=2", "--dist=loadgroup")
    assert {name: tags for name, tags in results.items() if "neighbour" not in name} == {
        "test_listed": ["skipped"],
        "test_listed_not": ["failure"],
        "test_marked": ["error"],
        "test_hangs": ["failure"],
        "test_alone": [],
        "tests.unit.test_c": ["error"],
    }
