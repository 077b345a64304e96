"""SandboxFusion's `fetch_files`."""

from __future__ import annotations

from cluster.wire.jobs import (
    Compilation,
    DataFile,
    JobResult,
    OmissionReason,
    OmittedFile,
    Run,
    Verdict,
)
from tests.support.drop_in.sandboxfusion import send, told


def test_fetched_files_have_the_names_of_the_request(gateway):
    run = Run(
        Verdict.OK,
        exit_code=0,
        files=(DataFile("out/a", b"12"),),
        files_omitted=(OmittedFile("link", OmissionReason.NOT_REGULAR),),
    )
    sent = send(gateway, fetch_files=["./out/a", "/tmp/out/a", "missing", "link", "../etc/passwd"])
    assert gateway.arrived().program.return_files.patterns == ("link", "missing", "out/a")
    gateway.answer(JobResult(Verdict.OK, compilation=Compilation(), runs=(run,)))
    _status, body = told(gateway, sent)
    assert body["files"] == {"./out/a": "MTI=", "/tmp/out/a": "MTI="}
    assert body["message"] == "not fetched: 'link' is a link or a special file"
