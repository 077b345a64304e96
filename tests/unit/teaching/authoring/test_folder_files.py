"""Zip files and directories become folders, within the limits and without links."""

import stat
import zipfile

import pytest

from cluster.errors import ConfigError
from cluster.teaching.api.authoring import FOLDER_BYTES_MAX, FOLDER_FILES_MAX, Folder
from cluster.teaching.authoring.folder_files import (
    pack_folder,
    read_folder,
    unpack_archive,
    write_directory,
)
from cluster.teaching.scoring.files.folders import FolderTooLarge, check_folder
from tests.support.projects.zips import with_record, zip_bytes

FOLDER = Folder("Größe", {".github/a.yml": "\ufeffa\r\n", "src/A.java": "", "out/": ""}, {"a.bin": b"\xff"})


@pytest.fixture
def unpack(tmp_path_factory):
    return lambda data, name="a": unpack_archive(name, data, tmp_path_factory.mktemp("zip"))


def test_folder_survives_a_zip_file_and_a_directory(tmp_path, unpack):
    write_directory(FOLDER, tmp_path)
    assert unpack(pack_folder(FOLDER), FOLDER.name) == read_folder(tmp_path / FOLDER.name) == FOLDER


@pytest.mark.parametrize(
    ("paths", "expected"),
    [
        (["1.in", "src/", "src/A.java"], ["1.in", "src/A.java"]),
        (["kiln/", "kiln/1.in", "kiln/.git/HEAD", "__MACOSX/kiln/._1.in"], ["1.in"]),
        (["kiln\\1.in", "kiln\\solution\\A.java"], ["1.in", "solution/A.java"]),
        (["data/secret/1.ans", "data/secret/1.in"], ["data/secret/1.ans", "data/secret/1.in"]),
        (["p/problem.yaml", "p/.timelimit"], [".timelimit", "problem.yaml"]),
        (["src/test/java/ATest.java"], ["src/test/java/ATest.java"]),
    ],
)
def test_zip_file_is_read_with_or_without_a_top_folder(unpack, paths, expected):
    folder = unpack(zip_bytes(dict.fromkeys(paths, "")))
    assert [*folder.files] == expected


@pytest.mark.parametrize(
    "path", ["../a", "/a", "a/../../b", "a//b", "C:/a", "a\nb", "a" * 256, "a/" * 40 + "b"]
)
def test_path_that_is_not_plainly_inside_is_refused(path):
    with pytest.raises(ConfigError, match="the path"):
        check_folder(Folder("a", {path: ""}))


@pytest.mark.parametrize("data", [zip_bytes({"../a": "", "b": ""}), b"text"], ids=["outside", "no zip file"])
def test_invalid_zip_file_is_refused_without_a_path_of_the_machine(unpack, data):
    with pytest.raises(ConfigError, match=r"^(a\.zip|the path '\.\./a')[^/]*$"):
        unpack(data)


@pytest.mark.parametrize(
    "folder",
    [
        Folder("..", {}),
        Folder("a", {"b": "", "b/c": ""}),
        Folder("a", {"b": ""}, {"b": b""}),
        Folder("a", {"b/": "c"}),
    ],
)
def test_contradictory_folder_is_refused(folder):
    with pytest.raises(ConfigError):
        check_folder(folder)


def test_links_are_refused(tmp_path, unpack):
    link = zipfile.ZipInfo("link")
    link.external_attr = (stat.S_IFLNK | 0o777) << 16
    with pytest.raises(ConfigError, match="link is a symbolic link"):
        unpack(zip_bytes({link: "1.in", "1.in": ""}))
    (tmp_path / "link").symlink_to(tmp_path)
    with pytest.raises(ConfigError, match="link is a symbolic link"):
        read_folder(tmp_path)


def test_limits_apply_before_anything_is_decompressed(unpack):
    with pytest.raises(FolderTooLarge, match="10 MiB"):
        unpack(with_record(zip_bytes({"a": "x"}, zipfile.ZIP_DEFLATED), size=FOLDER_BYTES_MAX + 1))
    with pytest.raises(FolderTooLarge, match="2000 files"):
        check_folder(Folder("a", dict.fromkeys(map(str, range(FOLDER_FILES_MAX + 1)), "")))


@pytest.mark.parametrize(
    ("paths", "words"),
    [
        ([f"d{number}/" for number in range(FOLDER_FILES_MAX + 1)], "2000 folders"),
        ([f"d{number}/{'a/' * 29}b" for number in range(100)], "2000 folders"),
        (["é" * 200], "^the path 'é+' has more than"),
    ],
    ids=["empty", "implied", "long name"],
)
def test_excess_of_folders_or_of_a_name_is_refused_before_anything_is_written(
    unpack, monkeypatch, paths, words
):
    monkeypatch.setattr("cluster.teaching.authoring.folder_files.unpack_assignment", None)
    with pytest.raises(ConfigError, match=words):
        unpack(zip_bytes(dict.fromkeys(("1.in", *paths), "")))
