"""A contest's problem with fifty tests, whose files are uploaded once. For large ones see `test_grading`."""

from __future__ import annotations

import json
from hashlib import sha256
from random import Random
from typing import Any

import pytest

from tests.integration.live import Live

TESTS = 50
SORT = """
import java.util.stream.*;

public class Sort {
    public static void main(String[] args) throws Exception {
        String text = new String(System.in.readAllBytes());
        System.out.println(text.lines().sorted().collect(Collectors.joining("\\n")));
    }
}
"""


def put(cluster: Live, data: bytes) -> dict[str, str]:
    """Upload a file; return how a program names it."""
    name = sha256(data).hexdigest()
    assert cluster.request("PUT", f"/v1/files/{name}", data, {}).status in {200, 201}
    return {"sha256": name}


def run(cluster: Live, **asked: Any) -> Any:
    answer = cluster.request(
        "POST", "/v1/run", json.dumps(asked).encode(), {"Content-Type": "application/json"}
    )
    assert answer.status == 200, answer.text
    return json.loads(answer.text)


@pytest.mark.lengthy
def test_fifty_tests_are_judged_until_the_first_failure(shared: Live) -> None:
    random = Random(7)
    tests = []
    for number in range(TESTS):
        lines = [f"{random.randrange(10**9):09d}" for _ in range(300)]
        stdin, expected = ("\n".join(some).encode() for some in (lines, sorted(lines)))
        tests.append(
            {
                "stdin": put(shared, stdin),
                "expected": put(shared, expected),
                "points": 2,
                "name": f"t{number}",
            }
        )
    told = run(shared, source=SORT, tests=tests)
    assert (told["verdict"], told["points"], told["points_max"]) == ("ok", 100, 100), told["message"]
    assert [one["name"] for one in told["runs"]] == [f"t{number}" for number in range(TESTS)]

    tests[9]["expected"] = tests[8]["expected"]
    told = run(shared, source=SORT, tests=tests, stop="first_failure")
    assert (told["verdict"], told["points"], len(told["runs"])) == ("wrong_answer", 18, 10)
    assert told["message"].startswith("line 1: expected ")


def test_tests_share_a_jvm_unless_the_request_or_the_program_forbids_it(shared: Live) -> None:
    source = "class C { static int n; public static void main(String[] a) { System.out.print(++n); %s } }"
    tests = [{"stdin": str(number), "expected": "1"} for number in range(6)]
    for extra, share_jvm, expected in (
        ("", True, True),
        ("", False, None),
        ("System.nanoTime();", True, None),
    ):
        told = run(shared, source=source % extra, tests=tests, share_jvm=share_jvm, limits={"wall_s": 30})
        assert [(one["verdict"], one.get("shared_jvm")) for one in told["runs"]] == [("ok", expected)] * 6
