"""Fuzz targets for the readers of zip files and tar files."""

from __future__ import annotations

from functools import partial

from cluster.archives.member import DEPTH_MAX, PATH_MAX, ArchiveError
from cluster.archives.zip_file import list_zip
from cluster.teaching.scoring.files.tar_file import list_tar
from tests.fuzz.target import Target, require
from tests.support.projects.zips import METHODS, tar_bytes, zip_bytes

MEMBERS_MAX = 4
BYTES_MAX = 1000


def read(data: bytes, list_members=list_zip) -> None:
    """Any bytes are refused with a reason, or give members within the limits."""
    try:
        members = list_members(data, MEMBERS_MAX)
    except ArchiveError as error:
        require(str(error).encode(), "says why")
        return
    require(len(members) <= MEMBERS_MAX, "no more members than allowed")
    for member in members:
        require(
            len(member.name) <= PATH_MAX and member.name.rstrip("/").count("/") < DEPTH_MAX, "a short path"
        )
        try:
            content = member.read(BYTES_MAX)
        except ArchiveError as error:
            require(str(error).encode(), "says why")
        else:
            require(len(content) <= min(member.size, BYTES_MAX), "no more bytes than stated or allowed")
            require(b"".join(member.stream(7, 3)) == content[3:], "the same bytes in chunks")


def _seeds() -> list[bytes]:
    files = {"src/Ä.java": "class A { }" * 9, "empty/": "", "b": ""}
    return [*(zip_bytes(files, method) for method in METHODS), zip_bytes({"a/" * DEPTH_MAX + "b": "c"})]


def read_tar(data: bytes) -> None:
    """The same holds for a tar file."""
    read(data, partial(list_tar, bytes_max=20 * BYTES_MAX))


def _seeds_tar() -> list[bytes]:
    files = {"src/Ä.java": "class A { }" * 9, "b": ""}
    return [tar_bytes(files)[:3072], *(tar_bytes(files, each) for each in ("gz", "bz2", "xz"))]


_CLAIM = "members within every limit, or an error that says why"
TARGETS = (Target("zip", _CLAIM, read, _seeds, 2048), Target("tar", _CLAIM, read_tar, _seeds_tar, 4096))
