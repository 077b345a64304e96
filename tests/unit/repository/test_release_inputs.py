"""The files whose change outdates a part of the release tests."""

import fnmatch
import subprocess

from scripts import release_inputs
from tests.support.repository import ROOT

SOURCES = {
    "Makefile": b"",
    "cluster/__init__.py": b"",
    "cluster/core.py": b"import cluster.wire",
    "cluster/pages.py": b"",
    "cluster/wire.py": b"def load():\n    from cluster import core",
    "tests/conftest.py": b"",
    "tests/test_core.py": b"import os\nfrom cluster.core import Node",
    "tests/test_pages.py": b"",
}
DECLARATIONS = {"core": ["tests/test_core.py"], "web-* other": ["cluster/*", "tests/[ct]*[st].py"]}


def list_unused(part):
    def list_imports(file):
        return release_inputs.list_imported_paths(file, SOURCES[file])

    inputs = release_inputs.Inputs(SOURCES, DECLARATIONS, list_imports)
    return SOURCES.keys() - inputs.list_files(part)


def test_part_has_its_declared_files_and_the_undeclared_ones():
    assert list_unused("web-firefox") == {"tests/test_core.py"}


def test_imports_and_fixtures_of_a_test_count_although_another_part_declares_them():
    assert list_unused("core") == {"cluster/pages.py", "tests/test_pages.py"}


def test_part_without_a_declaration_has_all_files():
    assert list_unused("new") == set()


def test_each_declared_pattern_matches_a_part_or_a_file():
    listed = subprocess.check_output([ROOT / ".ci/release", "--list"], text=True)
    parts = [line.split()[0] for line in listed.splitlines()]
    parts += ["hosts-install", "hosts-database-majority"]  # CI and `newest-ansible` run these
    files = release_inputs.list_tree()
    for key, patterns in release_inputs.read_declarations().items():
        assert [pattern for pattern in key.split() if not fnmatch.filter(parts, pattern)] == []
        assert [pattern for pattern in patterns if not fnmatch.filter(files, pattern)] == []
