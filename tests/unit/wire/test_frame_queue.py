"""Small frames pass the large frames of other jobs (W19)."""

from __future__ import annotations

import random

import pytest

from cluster.limits import LARGE_FRAME_BYTES
from cluster.wire.codec import decode_frame, encode_frame
from cluster.wire.frame_queue import CHUNK_BYTES, FrameQueue, list_jobs
from cluster.wire.framing import FrameDecoder
from cluster.wire.messages import CancelRun, Feed, Fenced, Hello, Ping, Pong, Welcome
from tests.support.core.messages import FRAMES


def build_large(job, number=0):
    return Feed(1, job, number, data=bytes(LARGE_FRAME_BYTES))


def fill_queue(*frames):
    queue = FrameQueue()
    for frame in frames:
        queue.push(frame, encode_frame(frame))
    return queue


def drain(queue):
    stream = bytearray()
    while queue.size:
        stream += queue.pop()
    return stream


def decode(stream):
    return [decode_frame(body) for body in FrameDecoder().feed(stream)]


@pytest.mark.parametrize("small", [Feed(1, "b", 0, data=b"x"), CancelRun(1, ("b",)), Ping(0), Pong(-1)])
def test_small_frame_waits_for_one_chunk_of_another_job(small):
    queue = fill_queue(build_large("a"), small)
    assert decode(queue.pop() + queue.pop()) == [small]


def test_frame_waits_for_its_own_large_frame_and_no_later_one():
    cancel = CancelRun(1, ("a",))
    queue = fill_queue(build_large("a"), Ping(-1), build_large("b"), cancel)
    assert decode(drain(queue)) == [build_large("a"), Ping(-1), cancel, build_large("b")]


def test_large_frame_gets_half_of_a_channel_that_small_ones_flood():
    small = Feed(1, "b", 0, data=bytes(CHUNK_BYTES // 2))
    queue = fill_queue(build_large("a"), *[small] * 8)
    sent_bytes = 0
    while queue.large_size:
        sent_bytes += len(queue.pop())
        queue.push(small, encode_frame(small))
    assert sent_bytes < 2 * LARGE_FRAME_BYTES + CHUNK_BYTES


def test_only_the_handshake_keeps_its_place_among_all_frames():
    assert {type(frame) for frame in FRAMES if list_jobs(frame) is None} == {Hello, Welcome, Fenced}


@pytest.mark.parametrize("seed", range(10))
def test_each_jobs_frames_and_the_handshake_keep_their_order(seed):
    rng = random.Random(seed)
    queue = fill_queue()
    sent = []
    stream = bytearray()
    for number in range(60):
        jobs = tuple(rng.sample("abcde", 2))
        medium = Feed(1, jobs[0], number, data=bytes(CHUNK_BYTES))
        choices = [build_large(jobs[0], number), medium, CancelRun(number, jobs), Welcome(number)]
        sent += rng.choices(choices, weights=[5, 5, 10, 1])
        queue.push(sent[-1], encode_frame(sent[-1]))
        while queue.size and rng.random() < 0.65:
            stream += queue.pop()
    received = decode(stream + drain(queue))

    def select(frames, job):
        return [frame for frame in frames if isinstance(frame, Welcome) or job in list_jobs(frame)]

    assert received != sent
    assert all(select(received, job) == select(sent, job) for job in "abcde")
    assert not queue._last_by_job
