"""Judge0's `/statistics`."""

from __future__ import annotations

import json

from cluster.wire.jobs import (
    Run,
    Verdict,
)
from tests.support.drop_in.judge0 import document_of
from tests.support.gateway.fake_gateway import Gateway


def test_it_counts_what_has_ended(gateway: Gateway) -> None:
    document_of(gateway, Run(Verdict.OK, stdout=b"x", exit_code=0), expected_output="y")
    numbers = json.loads(gateway.fetch("GET", "/statistics")[1])
    assert numbers["statuses"] == [{"status": {"id": 4, "name": "Wrong Answer"}, "count": 1}]
    assert numbers["languages"][0]["language"] == {"id": 62, "name": "Java (OpenJDK 17.0.15)"}
    submissions = numbers["submissions"]
    assert (submissions["total"], submissions["today"], len(submissions["last_30_days"])) == (1, 1, 30)
    assert numbers["database"]["size_in_bytes"] > 0
