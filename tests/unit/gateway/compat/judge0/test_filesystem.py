"""Judge0's `post_execution_filesystem`."""

from __future__ import annotations

import base64
import io
import zipfile

import pytest

from cluster.gateway.compat.judge0.results import DEFAULT_FIELDS
from cluster.limits import MIB
from cluster.wire.jobs import (
    DataFile,
    OmissionReason,
    OmittedFile,
    Run,
    Verdict,
)
from tests.support.drop_in.judge0 import body, document_of, post, told
from tests.support.gateway.fake_gateway import Gateway


def unzipped(text: str) -> dict[str, bytes]:
    with zipfile.ZipFile(io.BytesIO(base64.b64decode(text, validate=True))) as opened:
        return {name: opened.read(name) for name in opened.namelist()}


@pytest.mark.parametrize("query", ["?fields=*", "?fields=post_execution_filesystem&base64_encoded=true"])
@pytest.mark.parametrize("verdict", [Verdict.OK, Verdict.TIME_LIMIT])
def test_written_files_are_returned_as_a_zip_archive(gateway: Gateway, query: str, verdict: Verdict) -> None:
    files = {"out/größe.bin": b"\xff" * 100, "tax.txt": b"10"}
    run = Run(verdict, files=tuple(DataFile(*file) for file in files.items()))
    assert unzipped(document_of(gateway, run, query)["post_execution_filesystem"]) == files
    assert tuple(told(gateway)) == DEFAULT_FIELDS


def test_the_filesystem_is_null_without_written_files(gateway: Gateway) -> None:
    assert document_of(gateway, Run(Verdict.OK), "?fields=*")["post_execution_filesystem"] is None


def test_files_beyond_the_limit_are_listed_and_do_not_change_the_status(gateway: Gateway) -> None:
    run = Run(Verdict.OK, files_omitted=(OmittedFile("big.bin", OmissionReason.TOO_LARGE),))
    answer = document_of(gateway, run, "?fields=*")
    assert (answer["status_id"], answer["message"]) == (3, None)
    listed = unzipped(answer["post_execution_filesystem"])[".omitted-files.txt"]
    assert listed.startswith(b"'big.bin' is too large: the files of all runs together may have 1 MiB")


@pytest.mark.parametrize(
    ("query", "size"),
    [
        ("", MIB),
        ("?fields=*", MIB),
        ("?fields=status,post_execution_filesystem", 8 * MIB),
    ],
)
def test_only_a_submission_that_names_the_filesystem_gets_the_full_size(
    gateway: Gateway, query: str, size: int
) -> None:
    gateway.result(post(gateway, body(), query))
    program = gateway.arrived().program
    assert program.return_files.bytes_max == size
