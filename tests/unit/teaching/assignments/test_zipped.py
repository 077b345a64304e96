"""An assignment in a zip file."""

import stat
import zipfile

import pytest

from cluster.errors import ConfigError
from cluster.teaching.assignments import zipped
from cluster.teaching.assignments.folder import read_assignment
from cluster.teaching.assignments.zipped import unpack_assignment
from cluster.teaching.scoring.templates import read_template

FILES = {**read_template("output"), ".classpath": b"<classpath/>", "task.yaml": b"steps: 3"}
MACOS = {"__MACOSX/lab/._Sum.java": b"\0", ".DS_Store": b"\0", "lab/._example.in": b"\0"}


def write_zip(path, files, links=()):
    with zipfile.ZipFile(path, "w") as archive:
        for name, content in files.items():
            info = zipfile.ZipInfo(name)
            info.external_attr = (stat.S_IFLNK if name in links else 0) << 16
            archive.writestr(info, content)
    return path


def read_files(folder):
    return {p.relative_to(folder).as_posix(): p.read_bytes() for p in folder.rglob("*") if p.is_file()}


@pytest.mark.parametrize(
    ("top", "separator", "further"),
    [
        ("", "/", {}),
        ("./", "/", {"./": b""}),
        ("lab/", "/", {"lab/": b"", **MACOS}),
        ("lab/", "\\", {"lab\\Thumbs.db": b""}),
        ("term/lab/", "/", {"term/": b"", "term/lab/.git/HEAD": b""}),
    ],
)
def test_a_zip_file_gives_the_folder_however_it_was_made(tmp_path, top, separator, further):
    files = {f"{top}{name}".replace("/", separator): content for name, content in FILES.items()}
    with unpack_assignment(write_zip(tmp_path / "Week 1.ZIP", files | further)) as folder:
        assert read_files(folder) == FILES
        assert folder.name == "Week 1"
    assert not folder.parent.exists()


def test_src_empty_folders_and_linked_files_are_kept(tmp_path):
    files = {"a/src/A.java": b"class A { }", "a/src/B.txt": b"A.java", "a/out/": b""}
    with unpack_assignment(write_zip(tmp_path / "a.zip", files, ["a/src/B.txt"])) as folder:
        assert read_files(folder) == dict.fromkeys(["src/A.java", "src/B.txt"], b"class A { }")
        assert not (folder / "src/B.txt").is_symlink()
        assert (folder / "out").is_dir()


@pytest.mark.parametrize("name", ["problem.yaml", "p/problem.yaml", "data/secret/1.ans"])
def test_a_problem_package_is_not_unpacked(tmp_path, name):
    path = write_zip(tmp_path / "p.zip", {name: b""})
    with unpack_assignment(path) as source:
        assert source == path


@pytest.mark.parametrize(
    ("files", "problem"),
    [
        ({"../1.in": b"", "1.out": b""}, "is outside the assignment"),
        ({"a/1.in": b"", "a\\1.in": b""}, "has a/1.in twice"),
        ({"a": b"", "a/b/c": b""}, r"lab.zip/a.*: another file has the same name"),
        ({"link": b"../secret.txt"}, "link: cannot be read: this symbolic link leads to no file"),
        ({"large": bytes(60), "link": b"large"}, "lab.zip: has more than"),
        ({"notes.txt": b""}, "lab.zip: has no tests"),
        ({}, "lab.zip: has no tests"),
    ],
)
def test_a_faulty_zip_file_is_refused_by_its_own_name(tmp_path, monkeypatch, files, problem):
    monkeypatch.setattr(zipped, "UNPACKED_MAX", 100)
    path = write_zip(tmp_path / "lab.zip", files, ["link"])
    with pytest.raises(ConfigError, match=problem), unpack_assignment(path) as folder:
        read_assignment(folder)


@pytest.mark.parametrize(
    ("name", "problem"), [("a.zip", "cannot be read"), ("a.7z", "a folder or a zip file")]
)
def test_another_file_is_refused(tmp_path, name, problem):
    (tmp_path / name).write_text("no archive")
    with pytest.raises(ConfigError, match=problem), unpack_assignment(tmp_path / name) as source:
        read_assignment(source)
