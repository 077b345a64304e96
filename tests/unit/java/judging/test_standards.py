"""The verdicts of the reference programs: the ICPC default validator, testlib's checkers and CMS."""

import pytest

from cluster.api.comparisons import parse_icpc_flags
from cluster.api.output_comparison import difference
from cluster.java.judging.standards import MalformedAnswer, find_difference
from cluster.wire.jobs import Comparison


@pytest.mark.parametrize(
    ("standard", "expected", "accepted", "rejected"),
    [
        ("icpc", "Yes 1\n", ["yes\n\n1", " YES\f1 "], ["Yes 1.0", "Yes", "Yes 1 1", ""]),
        ("icpc", "é", [], ["É"]),
        ("icpc case_sensitive", "Yes\n", ["Yes"], ["yes"]),
        ("icpc space_change_sensitive", "a b\n", ["A b\n"], ["a b", "a  b\n", " a b\n", "a b\r\n"]),
        ("icpc float_tolerance 1e-3", "1000 x", ["1001 X", "1e3 x", "0x3e8 x"], ["1002 x", "1000d x"]),
        ("icpc float_tolerance 1e-3", "inf", ["INF"], ["Infinity", "1e999"]),
        ("icpc float_absolute_tolerance 0", "1", ["1.0", "+1."], ["1.0000001"]),
        ("icpc float_absolute_tolerance 0.1", "1", ["0.9"], ["1.1"]),  # binary rounding decides
        ("icpc float_relative_tolerance 0.1", "0", ["-0.0"], ["0.01"]),
        ("cms", "1 2\n3\n", [" 1  2 \r\n3\n\n\n"], ["1 2 3", "\n1 2\n3", "1 2"]),
        ("testlib/wcmp", "a b", ["\ufeffa\r\nb\n"], ["A b", "a\fb", "a b c"]),
        ("testlib/ncmp", "0 -5", ["0\n-5"], ["-0 -5", "00 -5", "0 -5.0", "0"]),
        ("testlib/icmp", "7 8", ["7"], ["7 8", "+7", "07"]),
        ("testlib/hcmp", "9" * 30, ["9" * 30 + "\n"], ["9" * 29]),
        ("testlib/uncmp", "1 2 2", ["2 1 2"], ["1 1 2", "1 2", "1 2 2 x"]),
        ("testlib/yesno", "YES", ["yEs"], ["no", "y", "yes yes"]),
        ("testlib/nyesno", "YES NO", ["yes\nno"], ["yes", "yes yes"]),
        ("testlib/fcmp", "a b\nc\n", ["a b\r\nc", "a b\nc\n \n\r"], ["a b \nc", "a b\nc\nd", "a b\nc\r"]),
        ("testlib/lcmp", "a b\nc\n", [" a  b \nc"], ["a\nb\nc", "a b\n\nc"]),
        ("testlib/rcmp4", "1 10000", ["1.0001 1.0001E4"], ["1.00011 10000", "1 NaN", "1"]),
        ("testlib/rcmp6", "1e301", ["1e999"], ["1e300", "Infinity"]),
        ("testlib/rcmp9", "1", ["1.000000001"], ["1.000000002"]),
        ("testlib/dcmp", "1000000", ["1000001"], ["1000001.1"]),
        ("testlib/acmp", "1000", ["1000.000001"], ["1000.000002"]),
        ("testlib/rcmp", "1", ["1.0000015"], ["1.0000016"]),
        ("testlib/rncmp", "1 1000", ["1.000015 1000"], ["1 1000.001"]),
    ],
)
def test_verdicts_are_those_of_the_reference(standard, expected, accepted, rejected):
    name, *flags = standard.split()
    outputs = [*accepted, *rejected]
    right = [text for text in outputs if not find_difference(name, flags, expected.encode(), text.encode())]
    assert right == accepted


@pytest.mark.parametrize(
    ("name", "expected"), [("ncmp", b"1.5"), ("icmp", b"2147483648"), ("yesno", b""), ("hcmp", b"1 2")]
)
def test_an_answer_that_the_checker_cannot_read_is_not_the_fault_of_the_program(name, expected):
    with pytest.raises(MalformedAnswer):
        find_difference(f"testlib/{name}", (), expected, b"1")


@pytest.mark.parametrize(
    "flags", ["ignore_case", "float_tolerance", "float_tolerance -1", "float_tolerance nan"]
)
def test_wrong_flags_are_refused(flags):
    with pytest.raises(ValueError, match=flags.split()[0]):
        parse_icpc_flags(flags.split())


@pytest.mark.parametrize("mode", Comparison)
def test_every_mode_can_ignore_case(mode):
    assert not difference(b"Yes\nNo\n", b"YES\nno\n", mode, ignore_case=True)
    assert difference(b"Yes\nNo\n", b"YES\nNot\n", mode, ignore_case=True) == "line 2: expected No, got Not"
