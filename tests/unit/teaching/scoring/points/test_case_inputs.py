"""The titles of tests that have only a number."""

import pytest

from cluster.teaching.scoring.model.assignment import Call, Case
from cluster.teaching.scoring.points.case_inputs import TITLE_MAX, choose_title


@pytest.mark.parametrize(
    ("case", "title"),
    [
        (Case("1", stdin=b"5 3\r\n7\r\n"), "input: 5 3 ↵ 7"),
        (Case("02", args=("a b",), stdin=b"\xff"), "arguments: 'a b', input: \ufffd"),
        (Case("3", stdin=b"5", input_path="in.txt"), "in.txt: 5"),
        (
            Case("call 1", call=Call("var kiln = new Kiln();\n  kiln.fire(3)")),
            "var kiln = new Kiln(); kiln.fire(3)",
        ),
        (Case("4", stdin=b"x" * 10**6), "input: ".ljust(TITLE_MAX - 1, "x") + "…"),
        (Case("5", stdin=b"\n"), ""),
        (Case("negative 1", stdin=b"-1"), ""),
    ],
)
def test_a_numbered_test_has_its_input_or_call_as_the_title(case, title):
    assert choose_title(case) == title
