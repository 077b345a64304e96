"""This release and the last one read each other ("Old and new nodes" in docs/internals/protocol.md)."""

from __future__ import annotations

import json
import subprocess
import sys
from pathlib import Path
from typing import Any

import msgspec
import pytest
from msgspec.structs import replace

from cluster.version import LEVEL
from cluster.wire import codec
from cluster.wire.features import (
    FEATURES,
    INTERACTIVE,
    JARS,
    LARGE_INPUTS,
    UNIT_TESTS,
    check_release,
    level_need,
)
from tests.support.core.messages import DATAGRAMS, FRAMES
from tests.support.releases import LAST, RELEASES, source_of

RECORDED = json.loads((Path(__file__).parent / "recorded" / f"release-{LAST}.json").read_text())
"""One of each message of the last release, some with several verdicts or states: its bytes and its fields."""

READS = """
import json, sys
import msgspec
from cluster.wire import codec
for line in sys.stdin:
    kind, text = line.split()
    decode = codec.decode_datagram if kind == "datagram" else codec.decode_frame
    print(msgspec.json.encode(decode(bytes.fromhex(text))).decode())
"""


def known(ours: Any, theirs: Any) -> Any:
    """Return `ours` without the fields that `theirs` does not have."""
    if isinstance(ours, dict) and isinstance(theirs, dict):
        return {name: known(ours[name], value) for name, value in theirs.items()}
    if isinstance(ours, list) and isinstance(theirs, list) and len(ours) == len(theirs):
        return [known(mine, other) for mine, other in zip(ours, theirs, strict=True)]
    return ours


def fields_of(message: object) -> Any:
    return json.loads(msgspec.json.encode(message))


@pytest.mark.parametrize(
    ("decode", "row"),
    [
        pytest.param(decode, row, id=f"{row['kind']} {number}")
        for decode, kind in ((codec.decode_datagram, "datagrams"), (codec.decode_frame, "frames"))
        for number, row in enumerate(RECORDED[kind])
    ],
)
def test_a_message_of_the_last_release_is_read(decode: Any, row: dict[str, Any]) -> None:
    assert known(fields_of(decode(bytes.fromhex(row["bytes"]))), row["fields"]) == row["fields"]


def read_in_last_release(stdin: str) -> list[str]:
    source = source_of(RELEASES[LAST])
    done = subprocess.run(
        [sys.executable, "-c", READS],
        input=stdin,
        cwd=source,
        env={"PYTHONPATH": str(source)},
        capture_output=True,
        text=True,
        check=False,
    )
    assert done.returncode == 0, done.stderr
    return done.stdout.splitlines()


def test_the_last_release_reads_each_message_of_this_one() -> None:
    """A kind of message that is new in this release must be left out here, and never be sent to it (V3)."""
    frames = [replace(frame, features=FEATURES) if hasattr(frame, "features") else frame for frame in FRAMES]
    lines = [f"datagram {codec.encode_datagram(message).hex()}" for message in DATAGRAMS]
    lines += [f"frame {codec.encode_frame(frame).hex()}" for frame in frames]
    read = [json.loads(line) for line in read_in_last_release("\n".join(lines))]
    sent = [*DATAGRAMS, *frames]
    assert read == [known(fields_of(message), theirs) for message, theirs in zip(sent, read, strict=True)]


def test_the_last_release_is_accepted_and_finds_each_feature_that_its_jobs_need() -> None:
    theirs = next(row["fields"]["features"] for row in RECORDED["frames"] if row["kind"] == "Hello")
    assert check_release(theirs) == ""
    assert {level_need(LEVEL - 1), UNIT_TESTS, JARS, LARGE_INPUTS, INTERACTIVE} <= {*theirs} & {*FEATURES}
