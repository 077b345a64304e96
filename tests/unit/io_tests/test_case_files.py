"""The usual names of input and output files."""

from __future__ import annotations

import pytest

from cluster.errors import ConfigError
from cluster.io_tests.case_files import pairs_of


@pytest.mark.parametrize(
    ("names", "found"),
    [
        ("10.in 10.out 2.in 2.ans 1.in 1.out accounts.csv", "1 2 10"),
        ("input1.txt output1.txt input2.txt output2.txt", "1 2"),
        ("in/1.txt out/1.txt", "1"),
        ("tests/01 tests/01.a tests/02 tests/02.a", "01 02"),
        ("input/input0.txt output/output0.txt", "0"),
        ("data/secret/1.in data/secret/1.ans data/sample/1.in data/sample/1.ans", "sample/1 secret/1"),
        ("test1.input test1.expected", "test1"),
        ("sum.in.1 sum.out.1", "sum.1"),
        ("tests/a/input.txt tests/a/output.txt tests/b/input.txt tests/b/output.txt", "a b"),
        ("1.txt expected/1.txt", "1"),
        (
            "big_answer.in big_answer.ans all_in_one.in all_in_one.ans big.in big.ans",
            "all_in_one big big_answer",
        ),
        ("no_solution.in no_solution.out", "no_solution"),
        ("input1.in output1.out in/2.in out/2.out", "1 2"),
        ("kiln.py solution_kiln.py", ""),
        ("maze.txt maze_solution.txt loop.py expected_loop.py", "loop.py maze"),
        ("in.txt names.txt check-in.csv", ""),
    ],
)
def test_inputs_find_their_outputs(names: str, found: str) -> None:
    assert [pair.name for pair in pairs_of(names.split(), judged=False)] == found.split()


def test_an_input_without_its_output_is_a_mistake_unless_a_checker_judges() -> None:
    with pytest.raises(ConfigError, match=r"2\.in: .* such as 2\.out"):
        pairs_of(["1.in", "1.out", "2.in"], judged=False)
    assert len(pairs_of(["1.in", "2.in"], judged=True)) == 2
    with pytest.raises(ConfigError, match="can't match inputs and outputs"):
        pairs_of(["1.in", "1.out", "1.ans"], judged=False)


@pytest.mark.parametrize(
    ("files", "name"),
    [
        (["input2.txt", "output2.TXT"], "2"),
        (["INPUT2.TXT", "output2.txt"], "2"),
        (["2.in.Txt", "2.OUT"], "2"),
        (["input.txt", "EXPECTED.TXT"], "1"),
        (["2.in", "2.EXP"], "2"),
        (["input2.TXT", "output2.TXT"], "2.TXT"),
    ],
)
def test_the_letter_case_of_an_extension_does_not_break_a_pair(files, name):
    (pair,) = pairs_of(files, judged=False)
    assert (pair.name, pair.paths) == (name, files)


@pytest.mark.parametrize("other", ["OUTPUT.TXT", "INPUT.TXT", "result.Txt"])
def test_a_complete_pair_is_not_made_ambiguous_by_a_file_in_capitals(other):
    (pair,) = pairs_of([other, "input.txt", "expected.txt"], judged=False)
    assert pair.paths == ["input.txt", "expected.txt"]


@pytest.mark.parametrize("given", ["1.txt", "1"])
@pytest.mark.parametrize("other", ["1.in.TXT", "input1.TXT", "output1.TXT", "1.ans.TXT"])
def test_a_pair_with_an_unmarked_input_takes_no_file_in_capitals(given, other):
    (pair,) = pairs_of([other, given, "1.out"], judged=False)
    assert pair.paths == [given, "1.out"]


@pytest.mark.parametrize("given", ["1.txt", "1.in"])
def test_a_listed_input_in_capitals_is_a_test_beside_a_complete_pair(given):
    pairs = pairs_of([given, "1.out", "input1.TXT"], judged=True, inputs=["input1.TXT"])
    assert [pair.paths for pair in pairs] == [[given, "1.out"], ["input1.TXT"]]


def test_an_expected_file_may_have_its_extension_in_capitals():
    (pair,) = pairs_of(["1.in", "1.plan.TXT"], judged=False, written=["plan.txt"])
    assert pair.files == (("plan.txt", "1.plan.TXT"),)
