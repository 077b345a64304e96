"""Collecting files from a working directory with hostile content."""

import os
import socket

import pytest

from cluster.api.returned_files import detect_media_type
from cluster.java.vm import returned_files
from cluster.java.vm.returned_files import DEPTH_MAX, WorkingDirectory
from cluster.wire.jobs import ReturnFiles


@pytest.fixture
def work(tmp_path):
    (tmp_path / "work").mkdir()
    return tmp_path / "work"


@pytest.fixture
def collect(work):
    directory = WorkingDirectory(str(work))

    def collect(*patterns, bytes_max=100, count_max=10, given=None):
        descriptors = len(os.listdir("/proc/self/fd"))
        files, omitted, _removed = directory.collect(ReturnFiles(bytes_max, count_max, patterns), given or {})
        assert len(os.listdir("/proc/self/fd")) == descriptors
        return [file.name for file in files], {file.name: file.reason for file in omitted}

    yield collect
    directory.close()


def write(folder, *names, data=b"data"):
    for name in names:
        (folder / name).parent.mkdir(parents=True, exist_ok=True)
        (folder / name).write_bytes(data)


@pytest.mark.parametrize(
    ("patterns", "names"),
    [
        ((), ["a.png", "b[1].txt", "out/c.png", "out/deep/d.png"]),
        (("*.png",), ["a.png"]),
        (("**/?.png",), ["a.png", "out/c.png", "out/deep/d.png"]),
        (("out/**",), ["out/c.png", "out/deep/d.png"]),
        (("out/**/**/c.png", "missing"), ["out/c.png"]),
        (("b[1].txt", ".hidden/*", "same"), [".hidden/e.png", "b[1].txt", "same"]),
    ],
)
def test_patterns_select_files(work, collect, patterns, names):
    write(work, "a.png", "b[1].txt", "out/c.png", "out/deep/d.png", ".hidden/e.png", "same")
    assert collect(*patterns, given={"same": b"data", "a.png": b"DATA"}) == (names, {})


@pytest.mark.parametrize(("patterns", "removed"), [((), ("data/deleted", "moved")), (("*",), ())])
def test_given_files_that_are_gone_are_among_the_changes(work, patterns, removed):
    directory = WorkingDirectory(str(work))
    kept = ("same", ".hidden", "deep/" * DEPTH_MAX + "file")
    write(work, *kept)
    given = dict.fromkeys((*kept, "moved", "data/deleted"), b"data")
    _files, _omitted, found = directory.collect(ReturnFiles(100, 10, patterns), given)
    directory.close()
    assert found == removed


def test_only_regular_files_are_read(work, collect, monkeypatch):
    write(work.parent, "host/secret")
    (work / "file").symlink_to(work.parent / "host/secret")
    (work / "folder").symlink_to("../host")
    (work / "loop").symlink_to(".")
    os.mkfifo(work / "fifo")
    monkeypatch.chdir(work)
    with socket.socket(socket.AF_UNIX) as listener:
        listener.bind("socket")
    assert collect() == ([], dict.fromkeys(("fifo", "file", "folder", "loop", "socket"), "not_regular"))
    assert collect("folder/secret") == ([], {"folder": "not_regular"})


def test_a_file_that_is_swapped_after_its_check_is_not_followed(work, collect, monkeypatch):
    write(work.parent, "host/secret")
    (work / "file").symlink_to(work.parent / "host/secret")
    (work / "folder").symlink_to("../host")
    os.mkfifo(work / "fifo")
    statuses = dict.fromkeys(("file", "fifo"), (work / "file").stat()) | {"folder": work.stat()}
    with monkeypatch.context() as patch:
        patch.setattr(os, "stat", lambda name, **_options: statuses[name])
        collected = collect()
    assert collected == ([], {"fifo": "not_regular", "file": "unreadable", "folder": "unreadable"})


def test_sparse_files_and_hard_links_count_with_their_length(work, collect):
    write(work, "a", data=b"x" * 60)
    os.link(work / "a", work / "b")
    write(work, "c", "sparse")
    os.truncate(work / "sparse", 2**40)
    assert collect() == (["a", "c"], {"b": "too_large", "sparse": "too_large"})


def test_count_depth_and_search_are_bounded(work, collect, monkeypatch):
    write(work, "1", "2", "3", "4", "5", "d/" * DEPTH_MAX + "file")
    assert collect(count_max=2) == (["1", "2"], {"3": "too_many", "4": "too_many", ".": "too_many"})
    assert collect("d/**") == ([], {"/".join("d" * DEPTH_MAX): "too_deep"})
    monkeypatch.setattr(returned_files, "STEPS_MAX", 3)
    assert collect("none") == ([], {".": "too_many"})


def test_names_that_are_unsafe_on_a_client_are_omitted(work, collect):
    write(work, "a\\..\\up", "c:d", "bell\a", os.fsdecode(b"caf\xe9"), "café")
    assert collect() == (["café"], dict.fromkeys(("a\\..\\up", "c:d", "bell?", "caf?"), "bad_name"))


@pytest.mark.parametrize(
    ("data", "media_type"),
    [
        (b"\x89PNG\r\n\x1a\n", "image/png"),
        (b"RIFF\n\0\0\0WEBP", "image/webp"),
        (b"<svg onload='alert(1)'/>", "text/plain"),
        (b"BMI table of the class", "text/plain"),
        (b"a" + "é".encode() * 40_000, "text/plain"),
        (b"\xff", "application/octet-stream"),
    ],
    ids=range(6),
)
def test_the_media_type_follows_from_the_content(data, media_type):
    assert detect_media_type(data) == media_type
