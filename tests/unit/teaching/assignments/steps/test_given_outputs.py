"""Expected outputs in other encodings."""

import base64

import pytest

from cluster.teaching.assignments.steps.solution_outputs import decode_outputs
from cluster.teaching.scoring.points.case_review import CaseReview
from cluster.teaching.scoring.points.responses import CaseResult, WrittenFile
from tests.support.teaching.fake_solution import finish, prepare

LEGACY = "30 °C".encode("cp1252")
UTF_8 = "30 °C".encode()
IN_FILE = "output_file: plan.txt"


def write(content):
    return lambda _case, files: files.update({"plan.txt": content})


@pytest.mark.parametrize(
    ("program", "saved", "settings", "expected", "warning"),
    [
        (None, LEGACY, "", UTF_8, ""),
        (None, b"a\rb\r", "", b"a\nb\n", ""),
        (None, LEGACY, "compare: exact", LEGACY, "must write the same bytes"),
        (write(UTF_8), LEGACY, IN_FILE, UTF_8, ""),
        (write(LEGACY), LEGACY, IN_FILE, LEGACY, ""),
        (None, UTF_8, "", UTF_8, ""),
        (None, b"1%\r2%\r\n", "", b"1%\r2%\r\n", ""),
        (None, b"\x01\xff\r\x80", IN_FILE, b"\x01\xff\r\x80", ""),
    ],
)
def test_an_expected_text_is_converted_unless_its_bytes_count(
    tmp_path, program, saved, settings, expected, warning
):
    assignment = finish(
        decode_outputs(*prepare(tmp_path, program, {"1.in": saved, "1.out": saved}, settings))
    )
    (case,) = assignment.cases
    assert case.expected_outputs == (expected,)
    assert case.stdin == (expected if program else saved)
    assert bool(assignment.warnings) == bool(warning)
    assert warning in "".join(doubt.cause for doubt in assignment.warnings)


@pytest.mark.parametrize("settings", ["", IN_FILE])
@pytest.mark.parametrize(
    ("saved", "output", "verdict"),
    [
        (LEGACY, LEGACY, "ok"),
        (LEGACY, UTF_8, "ok"),
        (LEGACY, b"30 \xb1C", "wrong_answer"),
        (b"1%\r2%", b"1%\r2%\n", "ok"),
    ],
)
def test_without_a_solution_both_forms_of_a_text_pass(tmp_path, settings, saved, output, verdict):
    assignment = finish(decode_outputs(*prepare(tmp_path, None, {"1.in": "", "1.out": saved}, settings)))
    encoded = base64.b64encode(output).decode()
    run = CaseResult("wrong_answer", stdout_base64=encoded)
    if settings:
        run = CaseResult("ok", files=(WrittenFile("plan.txt", encoded),))
    assert CaseReview(assignment.settings.comparison).judge(assignment.cases[0], run).verdict == verdict
