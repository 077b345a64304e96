"""The encoding of a node's faults in its metadata."""

import pytest
from hypothesis import example, given
from hypothesis import strategies as st

from cluster.core.health.faults import TROUBLE_MAX, Fault, decode_trouble, encode_trouble
from cluster.wire.health import Cause

DETAILS = st.lists(st.sampled_from(["x" * 70, "é", "; ", "disk: ", "; jdk: ", " "]), max_size=6).map("".join)


@pytest.mark.exhaustive
@example({Cause.HOST: " disk: "})
@given(st.dictionaries(st.sampled_from(Cause), DETAILS, max_size=6))
def test_no_detail_adds_or_displaces_a_cause(details):
    trouble = encode_trouble(Fault(cause, f"{detail}.") for cause, detail in details.items())
    assert len(trouble) <= TROUBLE_MAX
    assert sorted(fault.cause for fault in decode_trouble(trouble)) == sorted(details)


def test_a_short_detail_leaves_its_room_to_a_long_one():
    trouble = encode_trouble([Fault(Cause.DISK, "full"), Fault(Cause.JDK, "x" * 500)])
    assert decode_trouble(trouble) == (Fault(Cause.JDK, "x" * 143), Fault(Cause.DISK, "full"))


def test_trouble_without_a_tag_is_a_fault_of_the_host():
    assert decode_trouble("no memory; trying again") == (Fault(Cause.HOST, "no memory; trying again"),)
    assert decode_trouble("preparing: finding the JDK") == (Fault(Cause.PREPARING, "finding the JDK"),)
