"""`submit` sends the project in an archive as it would send its folder."""

import pytest

from cluster.errors import JobError
from cluster.teaching.cli.exercises.submitted_files import Selection, read_files
from tests.support.projects.zips import tar_bytes, zip_bytes
from tests.support.teaching.grading_submissions import BANK, folder

FILES = {"bank/pom.xml": "<project/>", "bank/src/main/java/Bank.java": BANK, "bank/target/Bank.class": "x"}


@pytest.mark.parametrize("name", ["a.zip", "a.jar", "a.tar.gz"])
def test_archive_is_sent_as_its_project(tmp_path, name):
    folder(tmp_path, {name: tar_bytes(FILES, "gz") if "tar" in name else zip_bytes(FILES)})
    assert read_files(tmp_path / name, Selection(tests=False)) == {"src/main/java/Bank.java": BANK.encode()}


@pytest.mark.parametrize(("name", "reason"), [("a.7z", "can't be unpacked"), ("a.jar", "no Java source")])
def test_archive_without_readable_sources_is_refused(tmp_path, name, reason):
    folder(tmp_path, {name: zip_bytes({"Bank.class": "x"})})
    with pytest.raises(JobError, match=reason):
        read_files(tmp_path / name, Selection(tests=False))
