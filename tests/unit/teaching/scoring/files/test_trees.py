"""Names, links and sizes in folders and zip files."""

from __future__ import annotations

import unicodedata
from contextlib import suppress
from pathlib import Path

from cluster.teaching.scoring.files import trees
from tests.support.projects.zips import zip_bytes
from tests.support.teaching.grading_submissions import BANK, MAIN, folder, read_zip


def test_no_member_leads_out_of_its_archive(tmp_path: Path) -> None:
    found = read_zip({"../../Bank.java": BANK, "/etc/a.txt": "a", "C:\\b\\..\\c.txt": "c"}, tmp_path)
    assert list(found.sources) == ["Bank.java"]
    assert all(".." not in name and not name.startswith("/") for name in found.data)


def test_a_students_link_leads_to_no_file_of_the_teachers(tmp_path: Path) -> None:
    (tmp_path / "secret.txt").write_text("key")
    folder(tmp_path / "ann", {"Bank.java": BANK})
    (tmp_path / "ann/data.txt").symlink_to(tmp_path / "secret.txt")
    assert [file.name for file in trees.tree_of(tmp_path / "ann")] == ["Bank.java"]


def test_names_are_decoded_as_they_were_written(tmp_path: Path) -> None:
    """macOS writes UTF-8 in decomposed form without saying so, older Windows the encoding of its console."""
    for raw in (unicodedata.normalize("NFD", "Jürgen/A.java").encode(), "Jürgen/A.java".encode("cp850")):
        data = zip_bytes({"J" * len(raw): MAIN}).replace(b"J" * len(raw), raw)
        (tmp_path / "a.zip").write_bytes(data)
        (found,) = trees.tree_of(tmp_path / "a.zip")
        assert found.name == "Jürgen/A.java"


def test_a_size_that_an_archive_tells_is_not_believed(tmp_path: Path) -> None:
    data = zip_bytes({"A.java": " " * 3_000_000})
    size = (3_000_000).to_bytes(4, "little")
    (tmp_path / "a.zip").write_bytes(data.replace(size, (9).to_bytes(4, "little")))
    (entry,) = trees.tree_of(tmp_path / "a.zip")
    assert entry.size == 9
    with suppress(trees.Unreadable):
        assert len(entry.read(1000)) <= 1000
