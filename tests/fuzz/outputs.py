"""The fuzz target for calls, and for the comparisons that grading applies to a submission's output."""

from __future__ import annotations

from cluster.io_tests.outputs import decode_output
from cluster.teaching.scoring.model.assignment import Call, Case
from cluster.teaching.scoring.model.settings import CompareSettings
from cluster.teaching.scoring.points.case_review import CaseReview
from cluster.teaching.scoring.points.outputs import find_prompts
from cluster.teaching.scoring.tasks.call_sources import is_balanced, split_call
from tests.fuzz.target import Target, require

_PROMPTS = ("Number:", "Reading *:")


def review(data: bytes) -> None:
    """Compare the texts before and after the first NUL in each way, and read the first as a call."""
    expected, _separator, printed = data.partition(b"\0")
    text = decode_output(expected)
    output = decode_output(printed)
    if is_balanced(text):
        require(text.startswith("".join(split_call(text))), "a call is its statements and its expression")
    outcome = f"\nreturns {' '.join(text.split())}\n".encode()
    call = Case("", expected=outcome, call=Call("f()"))
    contained = Case("", expected=expected, contains=True)
    prompted = Case("", expected=expected, prompts=find_prompts(text, _PROMPTS))
    for compare in (CompareSettings(), CompareSettings(absolute=0.1)):
        judge = CaseReview(compare, output.split('"')[1::2]).find_difference
        for case in (call, contained, prompted):
            judge(case, output)
        require(not judge(call, outcome.decode()), "a value equals itself")
        require(not judge(contained, text), "an output contains itself")


def _list_seeds() -> tuple[bytes, ...]:
    return (
        b'Number: 1.5\nReading 2: *\n ***\nNumber:\n\0n? 1.52\n"Go on"Go on *\n ***\n',
        b'{"a\\n"=[1, 0.5f, 1.0E-9], \'b\'=<Kiln without toString>}\0x\nreturns {"a\\n"=[1, 0.5f, 2]}\n',
        b'int[] a = {2}; for (;;) { f("}"); } a[0];\0\nthrows IOException "x"\n',
    )


TARGETS = (
    Target("case_review", "an output matches itself, and any other has a verdict", review, _list_seeds),
)
