"""`submit` sends the files that `grade` would use, and names the work that it leaves out."""

from datetime import UTC, datetime

import msgspec
import pytest

from cluster.teaching.api.exercises import (
    SUBMISSION_BYTES_MAX,
    PublicFile,
    Rules,
    StudentView,
    SubmittedFiles,
)
from cluster.teaching.cli.exercises.submitted_files import UNNAMED_BYTES_MAX, Selection, read_files

TEST = "import org.junit.jupiter.api.Test;\nclass ShelfTest { @Test void counts() { } }\n"
LOCKED = {"Link.java": "class Link { }\n", "stock.txt": "jam\n", "ShelfTest.java": TEST, "logo.png": None}


@pytest.fixture
def read(tmp_path, capsys):
    def read(files):
        for name, content in ({"Shelf.java": "class Shelf { }"} | files).items():
            (tmp_path / name).parent.mkdir(exist_ok=True)
            (tmp_path / name).write_bytes(content if isinstance(content, bytes) else content.encode())
        public = tuple(PublicFile(name, text, locked=True) for name, text in LOCKED.items())
        view = StudentView(
            "", "", 1, 1, Rules(), None, "", None, (), datetime(2027, 1, 1, tzinfo=UTC), files=public
        )
        return read_files(tmp_path, Selection.of(view)), capsys.readouterr().err

    return read


def test_data_files_of_any_kind_are_sent_without_documents(read):
    data = {"data/levels.json": "[]", "save.dat": b"\xff", "app.properties": "a=1", "app.yml": "a: 1"}
    files, warnings = read(data | {"report.pdf": "%PDF", "README.md": "Hi", "Shelf.java.bak": "class"})
    assert (files.keys() - {"Shelf.java"}, warnings) == (data.keys(), "")


def test_a_locked_file_is_sent_only_if_it_was_changed(read):
    assert [*read({"Link.java": "class Link { }\r\n", "stock.txt": "jam\n"})[0]] == ["Shelf.java"]
    assert read({"Link.java": "class Link { int size; }", "stock.txt": "tea\n"})[0].keys() > {
        "Link.java",
        "stock.txt",
    }


@pytest.mark.parametrize(("text", "is_named"), [(TEST, False), (TEST.replace("counts", "mine"), True)])
def test_a_changed_test_is_named_because_it_is_not_used(read, text, is_named):
    files, warnings = read({"test/ShelfTest.java": text})
    assert ([*files], "ShelfTest.java" in warnings) == (["Shelf.java"], is_named)


def test_files_that_the_code_names_come_first_and_the_request_stays_within_its_limit(read):
    source = 'class Shelf { String[] names = {"words.txt", "map.bin", "page.html", "maps.zip"}; }'
    named = {
        "words.txt": "a\n" * 200_000,
        "map.bin": b"\xff" * 400_000,
        "page.html": "<p>",
        "maps.zip": b"PK",
    }
    others = {"photo.jpg": b"\xff" * UNNAMED_BYTES_MAX, "logo.png": b"\xff" * UNNAMED_BYTES_MAX}
    files, warnings = read({"Shelf.java": source} | named | others)
    assert files.keys() == {"Shelf.java", "map.bin", "page.html"}
    assert [name for name in named | others if name in warnings] == ["words.txt", "maps.zip", "photo.jpg"]
    assert len(msgspec.json.encode(SubmittedFiles(files_base64=files))) <= SUBMISSION_BYTES_MAX
