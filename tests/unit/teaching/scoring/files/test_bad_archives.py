"""A damaged or oversized submission is refused early, and affects no other student."""

from __future__ import annotations

import zipfile

import pytest

from cluster.archives.member import DEPTH_MAX
from cluster.errors import ConfigError
from cluster.teaching.assignments.packages.files import list_files
from cluster.teaching.class_grading.students.submissions import find_submissions
from cluster.teaching.scoring.files import contents
from cluster.teaching.scoring.files.contents import contents_of
from cluster.teaching.scoring.files.trees import tree_of
from cluster.teaching.scoring.model.files import Unreadable
from tests.support.projects.zips import METHODS, with_content, with_record, zip_bytes

BANK = "public class Bank { int balance; }"


GOOD = zip_bytes({"Bank.java": BANK})


BAD = {
    "corrupt LZMA": with_content(zip_bytes({"Bank.java": BANK}, zipfile.ZIP_LZMA), 9, b"\xff" * 9),
    "understated bzip2": with_record(zip_bytes({"Bank.java": BANK * 9999}, zipfile.ZIP_BZIP2), size=100),
    "deep path": zip_bytes({"Bank.java": BANK, "a/" * 30_000 + "B.java": BANK}),
    "truncated": GOOD[:-30],
}


def read_class(*paths):
    """Return each student's sources, or why they can't be read."""
    found = {}
    for submission in find_submissions(paths)[0]:
        try:
            found[submission.student.name] = dict(contents_of(submission.files).sources)
        except Unreadable as error:
            found[submission.student.name] = str(error)
    return found


@pytest.mark.parametrize("passed_as", ["folder", "export", "paths"])
@pytest.mark.parametrize("kind", BAD)
def test_bad_zip_affects_only_its_student(tmp_path, kind, passed_as):
    files = {"ann.zip": GOOD, "bo.zip": BAD[kind]}
    written = {"export.zip": zip_bytes(files)} if passed_as == "export" else files
    for name, data in written.items():
        (tmp_path / name).write_bytes(data)
    found = read_class(*([tmp_path] if passed_as == "folder" else tmp_path.iterdir()))
    assert found["ann"] == {"Bank.java": BANK}
    assert "can't be read" in found["bo"]
    assert len(found["bo"]) < 300


def test_deep_path_in_an_export_or_a_folder_affects_only_its_student(tmp_path):
    files = {"ann/Bank.java": BANK, "bo/" + "a/" * DEPTH_MAX + "Bank.java": BANK}
    (tmp_path / "export.zip").write_bytes(zip_bytes(files))
    with zipfile.ZipFile(tmp_path / "export.zip") as archive:
        archive.extractall(tmp_path / "export")
    for name in ("export", "export.zip"):
        found = read_class(tmp_path / name)
        assert found["ann"] == {"Bank.java": BANK}
        assert "more than 256 folders deep" in found["bo"]


def test_corrupt_blackboard_record_loses_only_the_name(tmp_path):
    attempt = "Sheet_ann01_attempt_2026-01-31-08-00-00"
    files = {f"{attempt}.txt": "Name: Ann Lee (ann01)", f"{attempt}_Bank.java": BANK}
    (tmp_path / "export.zip").write_bytes(with_content(zip_bytes(files), 0, b"x"))
    assert read_class(tmp_path / "export.zip") == {"ann01": {"Bank.java": BANK}}


def test_damaged_export_is_an_error(tmp_path):
    (tmp_path / "export.zip").write_bytes(BAD["truncated"])
    (tmp_path / "late.zip").write_bytes(GOOD)
    with pytest.raises(Unreadable, match=r"export\.zip: this zip file can't be read"):
        read_class(*tmp_path.iterdir())


@pytest.mark.parametrize("method", METHODS)
def test_submissions_and_packages_may_use_each_method(tmp_path, method):
    (tmp_path / "ann.zip").write_bytes(zip_bytes({"Bank.java": BANK}, method))
    assert read_class(tmp_path / "ann.zip") == {"ann": {"Bank.java": BANK}}
    assert list_files(tmp_path / "ann.zip")["Bank.java"].text() == BANK


def test_corrupt_package_member_is_a_configuration_error(tmp_path):
    (tmp_path / "a.zip").write_bytes(BAD["corrupt LZMA"])
    with pytest.raises(ConfigError, match=r"Bank\.java: cannot be read"):
        list_files(tmp_path / "a.zip")["Bank.java"].read()


@pytest.mark.exhaustive
@pytest.mark.parametrize("count", [5, 20])
@pytest.mark.parametrize("name", ["A{}.java", "{}/onlinetext.html"])
def test_oversized_sources_are_refused_before_parsing(tmp_path, monkeypatch, name, count):
    files = {name.format(number): f"class A{number} {{ }}".ljust(2_000_000) for number in range(count)}
    (tmp_path / "a.zip").write_bytes(zip_bytes(files, zipfile.ZIP_DEFLATED))
    monkeypatch.setattr(contents, "read_declarations", None)
    with pytest.raises(Unreadable, match="the sources have more than 8 MiB"):
        contents_of(tree_of(tmp_path / "a.zip"))


@pytest.mark.exhaustive
def test_identical_copies_of_a_source_count_once(tmp_path):
    files = {f"v{number}/Bank.java": BANK.ljust(2_000_000) for number in range(5)}
    (tmp_path / "a.zip").write_bytes(zip_bytes(files, zipfile.ZIP_DEFLATED))
    assert list(contents_of(tree_of(tmp_path / "a.zip")).sources) == ["Bank.java"]
