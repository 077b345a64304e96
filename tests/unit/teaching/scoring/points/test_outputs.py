"""The comparisons of outputs that tolerate other prompts."""

import pytest

from cluster.teaching.scoring.model.settings import CompareSettings
from cluster.teaching.scoring.points.outputs import PromptComparison, compare_contained, find_prompts

PROMPTS = ["Number:", "Reading *:", "Again?"]
LITERALS = ["Enter a number ", "Zahl", "not ", "prime", "is even", "is odd", "Go on\\n", "Next -> "]


def compare(expected, output, settings=None, prompts=PROMPTS):
    comparison = PromptComparison(settings or CompareSettings(), LITERALS)
    return comparison.compare(expected, find_prompts(expected, prompts), output)


@pytest.mark.parametrize(
    ("expected", "output"),
    [
        ("Number: 30\n", "30\n"),
        ("Number: 30\n", "Which (1-10)? 30"),
        ("Number: 30\n", ">>>30\n"),
        ("Number: 30\n", "--> 30\n"),
        ("Number: 30\n", "Next -> 30\n"),
        ("Number: 30\n", "Value 1:30\n"),
        ("Number: 30\n", "1: 30\n"),
        ("Number:\t30\n", "n:\n\n30\n"),
        ("Number:\r\n30\r\n", "n: 30\n"),
        ("Number: 30\n", "Enter a number 30\n"),
        ("Number: 30\n", "Zahl\n30\n"),
        ("Number: 30\n", "First:\nSecond:\n30\n"),
        ("Number: Sum: 30\n", "a: b: Sum: 30\n"),
        ("Reading 1: Reading 2: 30\n", "Enter a number Enter a number 30\n"),
        ("Number: 3\nAgain? Number: 4\nAgain? ", "> 3\n\nGo on\n> 4\nGo on\n"),
        ("Number: 3 Again? Bye\n", "n: 3 more? Bye\n"),
        ("Welcome\nNumber:   *\n ***\n", "Welcome\nn:\n  *\n ***\n"),
    ],
)
def test_an_output_with_other_prompts_is_accepted(expected, output):
    assert compare(expected, output) == ""


@pytest.mark.parametrize(
    ("expected", "output", "message"),
    [
        ("Number: 30\n", "n: 130\n", "expected 30, got 130"),
        ("Number: 05:30\n", "n: 1:05:30\n", "expected 05:30, got"),
        ("Number: 2 > 1\n", "n: 3 > 2 > 1\n", "expected 2 > 1, got"),
        ("Number:\nb -> c\n", "n:\na -> b -> c\n", "expected b -> c, got a -> b -> c"),
        ("Number: 30\n", "n: -30\n", "expected 30, got -30"),
        ("Number: 30\n", "n: 30 31\n", "expected 30, got 30 31"),
        ("Number: 30\n", "n: 30\n31\n", "expected nothing more, got 31"),
        ("Number: 30\n", "", "expected 30, got nothing more"),
        ("Number: 30\n", "Unknown text 30\n", "(a prompt ends with `:`, `?` or `>`)"),
        ("Number: prime\n", "n: not prime\n", "expected prime, got not prime"),
        ("Number: prime\n", "not prime\n", "expected prime, got not prime"),
        ("Number: is odd\n", "n: is even\nis odd\n", "expected is odd, got is even"),
        ("Number: 2\n3\n", "n: 1\n2\n3\n", "expected 2, got 1"),
        ("Number: Min: 3\n", "n: Max: 3\n", "expected Min: 3, got"),
        ("Number:\n  *\n", "n:\n*\n", "expected <2 spaces>*, got *"),
        ("Number: *\n ***\n", "n: *\n***\n", "<space>"),
        ("Welcome\nNumber: 3\n", "Hello\nNumber: 3\n", "expected Welcome, got Hello"),
    ],
)
def test_a_wrong_result_is_not_taken_for_a_prompt(expected, output, message):
    assert message in compare(expected, output)


def test_a_final_star_removes_the_typed_input_of_a_transcript():
    assert compare("Number: 20\n30\n", "Number: 30\n", prompts=["Number: *"]) == ""


def test_tolerances_apply_between_prompts():
    settings = CompareSettings(absolute=0.01)
    assert compare("Number: 0.33 m\n", "n:0.333\nm", settings) == ""
    assert compare("Number: 0.33 m\n", "n: 0.35 m", settings) == "expected 0.33, got 0.35"
    assert compare("Number: nan\n", "n: NaN", settings) == ""


@pytest.mark.parametrize(
    ("output", "is_accepted"),
    [
        ("Enter n: the sum is 30.\nmean=2.5", True),
        ("30  mean = 2.5!", True),
        ("130 mean=2.5", False),
        ("-30 mean=2.5", False),
        ("30.5 mean=2.5", False),
        ("30 mean=2.55", False),
        ("mean=2.5 30", False),
    ],
)
def test_contains_needs_each_line_in_order_and_as_whole_words(output, is_accepted):
    assert (compare_contained("30\n\nmean=2.5\n", output) == "") is is_accepted
