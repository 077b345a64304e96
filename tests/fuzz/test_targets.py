"""Every parser keeps its promise for the stored inputs, and for what Hypothesis makes of them (X3).

The targets are those of `make fuzz`, which looks for inputs that reach new code (see `__main__.py`).
"""

from __future__ import annotations

import tracemalloc
from collections.abc import Callable
from typing import Any

import pytest
from hypothesis import HealthCheck, given, settings
from hypothesis import strategies as st

from cluster.gateway.auth.access import Access
from cluster.gateway.auth.early_check import EarlyCheck
from cluster.gateway.auth.tokens import Caller
from cluster.gateway.parsing import run_request as programs
from cluster.java.compile import classfile
from cluster.java.vm import protocol as frames
from cluster.limits import Limits
from cluster.wire import framing, keyring, sealing
from tests.fuzz.stored_inputs import CORPUS
from tests.fuzz.target import Broken, Target
from tests.fuzz.targets import TARGETS

EVERY = pytest.mark.parametrize("target", TARGETS.values(), ids=lambda target: target.name)

INTERESTING = (
    b"\x00",
    b"\xff",
    b"\x7f\xff\xff\xff",
    b"\xff" * 8,
    b"\x80",
    b"{",
    b"[",
    b'"',
    b"\r\n",
    b"1e999",
)


def inputs(target: Target) -> list[bytes]:
    """Return the target's seeds and its corpus."""
    return [*target.seeds(), *target.corpus()]


@st.composite
def damaged(draw: st.DrawFn, target: Target, known: list[bytes]) -> bytes:
    """A known input with a few places changed, cut out, doubled, or filled from another one."""
    data = bytearray(draw(st.sampled_from(known)))
    for _ in range(draw(st.integers(1, 6))):
        at = draw(st.integers(0, len(data)))
        size = draw(st.integers(0, 8))
        match draw(st.integers(0, 4)):
            case 0:
                data[at : at + size] = draw(st.binary(max_size=8))
            case 1:
                data[at:at] = draw(st.sampled_from(INTERESTING)) * draw(st.integers(1, 20))
            case 2:
                del data[at : at + 8 * size]
            case 3:
                data[at:at] = data[at : at + 8 * size]
            case _:
                other = draw(st.sampled_from(known))
                data[at : at + size] = other[at : at + 4 * size]
    return bytes(data[: target.bytes_max])


@EVERY
def test_the_promise_holds_for_what_is_kept(target: Target) -> None:
    """The inputs are real messages, those that reached new code, and those that once broke the promise."""
    for data in inputs(target):
        target.check(data)


@pytest.mark.lengthy
@EVERY
def test_the_promise_holds_for_whatever_is_made_of_it(target: Target) -> None:
    known = inputs(target)

    @settings(suppress_health_check=list(HealthCheck))
    @given(st.one_of(damaged(target, known), st.binary(max_size=200)))
    def hold(data: bytes) -> None:
        target.check(data)

    hold()


def _text_again(pool: classfile.Pool, index: int) -> str:
    return pool.texts[index].decode("utf-8", "replace")


def _shown(ring: keyring.Keyring) -> str:
    return " ".join(key.hex() for key in ring.keys.values())


def _feed_unbounded(decoder: framing.FrameDecoder, data: bytes) -> list[bytes]:
    decoder._buffer += data
    return []


PER_BYTE = 200
"""Bytes of memory allowed for each byte of an input: an object for each of the smallest fields."""

CONSTANT = 4 * 2**20
"""Bytes of memory allowed for a target itself, whatever the input."""

WINDOWS = {"tar": 8 * 2**20}
"""xz reserves its whole window, but uses only as much of it as it unpacks."""


@EVERY
@pytest.mark.lengthy
def test_what_is_kept_of_an_input_is_in_proportion_to_it(target: Target) -> None:
    for data in inputs(target):
        target.check(data)  # so that only what the input itself needs is counted
        tracemalloc.start()
        try:
            target.check(data)
            _, most = tracemalloc.get_traced_memory()
        finally:
            tracemalloc.stop()
        allowed = PER_BYTE * len(data) + CONSTANT + WINDOWS.get(target.name, 0)
        assert most < allowed, f"{most} bytes for {len(data)}: {data[:80]!r}"


def test_there_is_a_corpus_for_every_target_and_no_other() -> None:
    assert {path.name for path in CORPUS.iterdir()} == {f"{name}.txt" for name in TARGETS}


@pytest.mark.parametrize(
    ("name", "part", "attribute", "weaker"),
    [
        pytest.param("sealed", sealing._SenderState, "is_fresh", lambda *_: True, id="replays are opened"),
        pytest.param("runner", frames, "_is_valid", lambda _: True, id="a value that is no text is believed"),
        pytest.param("class", classfile.Pool, "text", _text_again, id="a text is made each time"),
        pytest.param("stream", framing.FrameDecoder, "feed", _feed_unbounded, id="frames have no bound"),
        pytest.param("keys", keyring.Keyring, "__repr__", _shown, id="keys are shown"),
        pytest.param("http", Access, "caller", lambda *_: Caller(), id="strangers run programs"),
        pytest.param("http", EarlyCheck, "sender", lambda *_: None, id="strangers' programs are read"),
        pytest.param("http", EarlyCheck, "takes_bodies", lambda *_: True, id="bodies are read anywhere"),
        pytest.param("v1", programs, "_limits", lambda *_: Limits(wall_s=1e9), id="limits have no cap"),
    ],
)
def test_a_weaker_parser_breaks_its_promise(
    monkeypatch: pytest.MonkeyPatch, name: str, part: Any, attribute: str, weaker: Callable[..., Any]
) -> None:
    """The promises can fail: the stored inputs reveal each of these mistakes."""
    monkeypatch.setattr(part, attribute, weaker)
    target = TARGETS[name]

    def check_all() -> None:
        for data in inputs(target):
            target.check(data)

    with pytest.raises(Broken):
        check_all()
