"""Fuzz target for the reader of zip files."""

from __future__ import annotations

from cluster.archives.member import DEPTH_MAX, PATH_MAX, ArchiveError
from cluster.archives.zip_file import list_zip
from tests.fuzz.target import Target, require
from tests.support.zips import METHODS, zip_bytes

MEMBERS_MAX = 4
BYTES_MAX = 1000


def read(data: bytes) -> None:
    """Any bytes are refused with a reason, or give members within the limits."""
    try:
        members = list_zip(data, MEMBERS_MAX)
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


TARGETS = (Target("zip", "members within every limit, or an error that says why", read, _seeds, 2048),)
