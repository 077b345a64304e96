"""`copy_of`: a request has the content of a data file once."""

import pytest

from cluster.api.requests import replace_copies
from cluster.api.schemas import DataAsked, RunRequest
from cluster.gateway.parsing.run_request import program_of
from cluster.gateway.problems import HttpProblem
from cluster.limits import MIB, Limits

COPY = DataAsked(copy_of="a")
REPEATED = RunRequest(source="class A { }", files=dict.fromkeys("abcdef", "text" * 100))


def parse(request):
    return program_of(request, Limits(), Limits(), MIB)


def test_a_request_with_copies_gives_the_same_program():
    shorter = replace_copies(REPEATED)
    assert [name for name, content in shorter.files.items() if isinstance(content, str)] == ["a", "e"]
    assert parse(shorter) == parse(REPEATED)


@pytest.mark.parametrize(
    ("files", "status"),
    [
        ({"b": COPY}, 422),
        ({"a": COPY}, 422),
        ({"a": "", "b": DataAsked(base64="", copy_of="a")}, 422),
        ({"a": "", "B.java": COPY}, 422),
        ({"a": "", **dict.fromkeys("bcde", COPY)}, 422),
        ({"a": "x" * 7 * MIB, **dict.fromkeys("bcd", COPY)}, 413),
    ],
    ids=["no original", "itself", "two contents", "source", "too many", "too large"],
)
def test_an_invalid_copy_is_refused(files, status):
    with pytest.raises(HttpProblem) as refusal:
        parse(RunRequest(source="class A { }", files=files))
    assert refusal.value.status == status
