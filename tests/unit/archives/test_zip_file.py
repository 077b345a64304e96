"""The reader of untrusted zip files."""

from __future__ import annotations

import random
import struct
import tracemalloc
import zipfile

import pytest

from cluster.archives.member import DEPTH_MAX, PATH_MAX, ArchiveError
from cluster.archives.zip_file import TooManyMembers, list_zip
from cluster.limits import MIB
from tests.support.projects.zips import METHODS, with_content, with_record, zip_bytes

CONTENT = random.Random(1).randbytes(3000) * 5


@pytest.fixture
def peak_bytes():
    tracemalloc.start()
    yield lambda: tracemalloc.get_traced_memory()[1]
    tracemalloc.stop()


@pytest.mark.parametrize("method", METHODS)
def test_members_are_read_whole_and_from_an_offset(method):
    full, empty = list_zip(zip_bytes({"a": CONTENT, "b": b""}, method), 2)
    assert (full.read(len(CONTENT)), empty.read(0)) == (CONTENT, b"")
    assert list(full.stream(10_000, 1000)) == [CONTENT[1000:11_000], CONTENT[11_000:]]
    with pytest.raises(ArchiveError, match="larger than"):
        full.read(len(CONTENT) - 1)


@pytest.mark.parametrize("method", METHODS)
def test_corrupt_data_fails_only_its_member(method):
    bad, good = list_zip(with_content(zip_bytes({"a": CONTENT, "b": b"b"}, method), 900, b"\xff" * 9), 2)
    with pytest.raises(ArchiveError):
        bad.read(MIB)
    assert good.read(MIB) == b"b"


@pytest.mark.exhaustive
@pytest.mark.parametrize("method", METHODS[1:])
def test_understated_size_is_refused_without_decompressing_the_rest(method, request):
    (member,) = list_zip(with_record(zip_bytes({"a": bytes(16 * MIB)}, method), size=100), 1)
    peak_bytes = request.getfixturevalue("peak_bytes")
    with pytest.raises(ArchiveError, match=r"checksum|CRC"):
        member.read(MIB)
    assert peak_bytes() < 5 * MIB


@pytest.mark.parametrize("method", METHODS)
def test_overstated_size_is_accepted_if_the_checksum_matches(method):
    (member,) = list_zip(with_record(zip_bytes({"a": CONTENT}, method), size=MIB), 1)
    assert member.read(MIB) == CONTENT


def test_lzma_dictionary_is_no_larger_than_the_member(request):
    data = with_content(zip_bytes({"a": CONTENT}, zipfile.ZIP_LZMA), 5, b"\xff" * 4)
    peak_bytes = request.getfixturevalue("peak_bytes")
    assert list_zip(data, 1)[0].read(MIB) == CONTENT
    assert peak_bytes() < 2 * MIB
    with pytest.raises(ArchiveError, match="dictionary"):
        next(list_zip(with_record(data, size=1 << 30), 1)[0].stream())


@pytest.mark.parametrize(
    ("fields", "reason"),
    [({"flags": 1}, "password"), ({"method": 9}, "method 9"), ({"compressed": 60}, "overlaps")],
)
def test_unsupported_member_fails_with_its_reason(fields, reason):
    bad, good = list_zip(with_record(zip_bytes({"a": "a", "b": "b"}), **fields), 2)
    with pytest.raises(ArchiveError, match=reason):
        bad.read(MIB)
    assert good.read(MIB) == b"b"


@pytest.mark.parametrize(
    ("allowed", "reason"), [("a/" * (DEPTH_MAX - 1) + "b", "folders deep"), ("a" * PATH_MAX, "characters")]
)
def test_path_beyond_a_limit_is_cut_and_unreadable(allowed, reason):
    good, bad = list_zip(zip_bytes({allowed: "a", f"{allowed}/c": "c"}), 2)
    assert (good.read(1), bad.name, bad.is_cut) == (b"a", allowed, True)
    with pytest.raises(ArchiveError, match=reason):
        bad.read(1)


def test_members_are_counted_before_the_directory_is_parsed(monkeypatch):
    data = zip_bytes(dict.fromkeys("abc", ""))
    data = data[:-14] + struct.pack("<HH", 1, 1) + data[-10:]  # the end record states one member
    monkeypatch.setattr(zipfile, "ZipInfo", None)
    with pytest.raises(TooManyMembers, match="more than 2 files"):
        list_zip(data, 2)


def test_members_of_a_stored_inner_archive_are_not_counted():
    assert len(list_zip(zip_bytes({"inner.zip": zip_bytes(dict.fromkeys("abc", ""))}), 1)) == 1


def test_oversized_directory_and_extra_fields_are_refused():
    with pytest.raises(TooManyMembers, match="more than 1 MiB"):
        list_zip(zip_bytes({f"{number}{'a' * 60_000}": "" for number in range(20)}), 100)
    info = zipfile.ZipInfo("a")
    info.extra = bytes(60_000)
    with pytest.raises(ArchiveError, match="attributes"):
        list_zip(zip_bytes({info: ""}), 1)
