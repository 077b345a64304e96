"""Problem packages in zip files, and their symbolic links."""

from __future__ import annotations

import stat
import zipfile

import pytest

from cluster.errors import ConfigError
from cluster.teaching.assignments.folder import read_assignment
from tests.support.teaching.problem_packages import (
    MODERN,
    build_tasks,
    cases,
    icpc,
    write,
)


def test_a_zip_file_with_links_is_read_like_a_folder(tmp_path):
    with zipfile.ZipFile(tmp_path / "a.zip", "w") as archive:
        for name, text in (icpc() | cases("sample/1") | {".timelimit": "3"}).items():
            archive.writestr(f"a/{name}", text)
        link = zipfile.ZipInfo("a/data/secret/again")
        link.external_attr = stat.S_IFLNK << 16
        archive.writestr(link, "../sample")
    problem = read_assignment(tmp_path / "a.zip").problem
    assert problem.limits.cpu_s == 3
    assert (problem.tests[2].name, problem.tests[2].input.read()) == ("secret/again/1", b"sample/1 in\n")
    assert build_tasks(tmp_path / "a.zip").originals == [0, 1, 0]


@pytest.mark.parametrize("name", ["output_validator", "data/secret/group", "include/java/a.txt"])
def test_a_link_may_not_leave_the_package(tmp_path, name):
    package = write(tmp_path / "a", icpc(MODERN) | {"include/java/b.txt": ""})
    (package / name).symlink_to(write(tmp_path / "outside", {"a.txt": "private"}))
    with pytest.raises(ConfigError, match="symbolic link"):
        build_tasks(package)
