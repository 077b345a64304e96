"""A worker reports the uploads that came with a job as soon as other jobs can use them (W20)."""

from __future__ import annotations

import hashlib
from types import SimpleNamespace

from twisted.internet.defer import Deferred, execute

from cluster.java.uploads.parts import with_uploads
from cluster.java.uploads.store import UploadStore
from cluster.wire.jobs import Program, Source, Upload
from tests.support.deferreds import assert_no_result


def test_uploads_are_reported_once_when_they_are_stored_and_before_the_run_ends(tmp_path):
    store = UploadStore(tmp_path)
    upload = Upload("stdin", hashlib.sha256(b"data").hexdigest())
    stored_at_report = []

    def on_stored():
        stored_at_report.append(store.read(upload.sha256, "ann"))

    for contents in ((b"data",), ()):
        program = Program((Source("", "class A {}"),), uploads=(upload,), contents=contents)
        work = SimpleNamespace(program=program, tenant="ann", cancelled=False, in_thread=execute)
        assert_no_result(
            Deferred.fromCoroutine(with_uploads(work, store, lambda _work: Deferred(), on_stored))
        )
    assert stored_at_report == [b"data"]
