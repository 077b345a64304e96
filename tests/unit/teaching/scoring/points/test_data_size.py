"""The remedies for an assignment that is too large."""

from __future__ import annotations

import pytest

from cluster.limits import MIB
from cluster.teaching.assignments.steps.verification import describe_data_size
from cluster.teaching.scoring.model.assignment import Assignment, DataFile
from cluster.teaching.scoring.model.settings import Settings


@pytest.mark.parametrize(("mebibytes", "fits"), [(20, True), (48, False)])
def test_the_gateways_limit_is_a_remedy_only_if_the_data_can_fit(mebibytes, fits):
    assignment = Assignment("", Settings(), "", data=(DataFile(("maps/a.bin",), bytes(mebibytes * MIB)),))
    text = "; ".join(describe_data_size(assignment))
    assert f"maps/ ({mebibytes}.0 MiB)" in text
    assert ("gateway.request_bytes" in text, "in parts" in text) == (fits, True)
