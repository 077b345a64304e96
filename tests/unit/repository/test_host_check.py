"""The check that follows hostile programs reports each change to the node's cache and state."""

import os
import shutil

import pytest

from tests.hostile.rest import find_changes, read_host

ROOT = "cache/root-000000000000000a"


def write(path, text):
    path.parent.mkdir(parents=True, exist_ok=True)
    path.write_text(text)


@pytest.fixture
def describe_changes(tmp_path):
    write(tmp_path / ROOT / "lib/libc.so.6", "old")
    before = read_host(os.getpid(), tmp_path)
    return lambda: "\n".join(find_changes(before, read_host(os.getpid(), tmp_path)).get("node", ()))


def test_host_check_reports_nothing_without_a_change(describe_changes):
    assert describe_changes() == ""


@pytest.mark.parametrize(
    "name",
    [
        f"{ROOT}/lib/libc.so.6",
        f"{ROOT}/etc/mark",
        "cache/mark",
        "cache/build-image-x/names",
        "cache/jdk-000000000000000b/file",
        "state/build-x",
    ],
)
def test_host_check_reports_a_write_under_any_name(tmp_path, describe_changes, name):
    write(tmp_path / name, "changed")
    assert str(tmp_path / name) in describe_changes()


def test_host_check_reports_the_removal_of_an_artifact(tmp_path, describe_changes):
    shutil.rmtree(tmp_path / ROOT)
    assert "libc.so.6" in describe_changes()
