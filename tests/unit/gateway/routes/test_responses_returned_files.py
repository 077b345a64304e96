"""Returned files in responses and in the result cache."""

import msgspec

from cluster.config import CacheSettings
from cluster.core.jobs.gateway.cache import Cache, cache_key
from cluster.gateway.core_bridge import JobResponse
from cluster.gateway.routes.responses import json_reply, result_of
from cluster.wire.jobs import (
    DataFile,
    OmissionReason,
    OmittedFile,
    Outcome,
    Program,
    ReturnFiles,
    Run,
    Verdict,
)


def outcome_with(*contents):
    files = tuple(DataFile(f'"{number}}}', data) for number, data in enumerate(contents))
    run = Run(Verdict.OK, files=files, files_omitted=(OmittedFile("x", OmissionReason.TOO_LARGE),))
    return Outcome(Verdict.OK, runs=(run, Run(Verdict.OK)))


def test_large_files_are_sent_in_chunks_that_equal_the_whole_document():
    contents = [b"", bytes(range(256)) * 1000, b"text"]
    response = JobResponse("j", outcome_with(*contents))
    chunks, whole = list(json_reply(response).chunks.iterator), result_of(response)
    assert b"".join(chunks) == msgspec.json.encode(whole)
    assert max(map(len, chunks)) <= 64 * 1024
    assert [file.data for file in whole.runs[0].files] == contents


def test_the_cache_counts_files_and_keeps_none_that_vary():
    keys = [cache_key(Program((), return_files=each), ()) for each in (None, ReturnFiles(1, 1))]
    assert keys[0] != keys[1]
    for content, is_kept in ((b"text", True), (bytes(2000), False), (b"Point@1b6d3586", False)):
        cache = Cache(CacheSettings(bytes_max=2000))
        cache.put(keys[1], outcome_with(content), 0.0)
        assert (cache.get(keys[1], 0.0) is not None) == is_kept
