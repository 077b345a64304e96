"""Restricts data files, and lifts the restrictions again."""

import pytest

from cluster.teaching.assignments.folder import read_assignment
from cluster.teaching.scoring.model.assignment import DataFile
from cluster.teaching.scoring.model.file_reasons import FileReason
from cluster.teaching.scoring.points.protection import Policy
from cluster.teaching.scoring.tasks import data_access
from cluster.teaching.scoring.tasks.data_access import (
    list_read_only,
    list_withheld,
    release,
    restrict,
    unlock,
)
from tests.support.folders import made

TEST = 'import org.junit.Test; class T { @Test void a() { f("a.txt", "due/a.txt", "late.txt"); } }'
POLICY = Policy(protected=True)


@pytest.fixture
def assignment(tmp_path):
    files = dict.fromkeys(["a.txt", "due/a.txt", "late.txt", "notes.txt", "page.html", "README.md"], "x")
    whole = read_assignment(made(tmp_path, **{"T.java": TEST, "solution/own.txt": "", **files}))
    by_path = {file.path: file for file in whole.data}
    return restrict(whole, secret=[by_path["due/a.txt"]], hidden=[by_path["late.txt"]])


def test_release_of_all_withheld_files_gives_the_folder_without_the_solution(assignment):
    assert list_withheld(assignment) == ["due/a.txt", "late.txt", "notes.txt", "page.html"]
    released = release(assignment, list_withheld(assignment))
    assert sorted(released.data_paths) == ["a.txt", "due/a.txt", "late.txt", "notes.txt", "page.html"]
    assert list_withheld(released) == []


def test_release_of_one_file_keeps_the_others_withheld(assignment):
    assert list_withheld(release(assignment, ["notes.txt"])) == ["due/a.txt", "late.txt", "page.html"]


def test_unlocking_opens_no_secret_file_even_of_the_same_name(assignment):
    assert list_read_only(assignment, POLICY) == ["a.txt", "due/a.txt", "late.txt"]
    policy = unlock(assignment, POLICY, ["a.txt", "due/a.txt"])
    assert list_read_only(assignment, policy) == ["due/a.txt", "late.txt"]


def test_only_the_smallest_spare_files_are_kept(assignment, monkeypatch):
    monkeypatch.setattr(data_access, "SPARE_BYTES_MAX", 10)
    large = DataFile(("film.bin",), b"x" * 9)
    restricted = restrict(assignment, left_out={large: FileReason.UNNAMED})
    assert restricted.spare_data == assignment.spare_data
