"""The suggestion of the setting `prompts`."""

import pytest

from cluster.teaching.scoring.model.assignment import Assignment, Case
from cluster.teaching.scoring.model.settings import Settings
from cluster.teaching.scoring.model.submission import Student, Submission
from cluster.teaching.scoring.points.grades import Grade, Test
from cluster.teaching.scoring.points.prompt_hints import find_reworded_prompts
from cluster.teaching.scoring.points.rubric import Rubric


@pytest.mark.parametrize(
    ("expected", "output", "prompts"),
    [
        ("Number: 30\n", "n? 30\n", ["Number:"]),
        ("First:\nSecond: Sum: 30\n", "Sum: 30\n", ["First:", "Second:"]),
        ("Number: 30\n", "n? 130\n", []),
        ("Number: Sum: 30\n", "Number: Product: 30\n", []),
        ("12:30\n", "1: 30\n", []),
    ],
)
def test_prompts_are_suggested_only_if_the_result_is_right(expected, output, prompts):
    assignment = Assignment("", Settings(), "", cases=(Case("1", stdin=b"20", expected=expected.encode()),))
    test = Test("1", "1", "wrong_answer", 0, 1, stdout=output)
    grade = Grade(Submission(Student("ida"), ()), 0, 1, (test,), rubric=Rubric(assignment, ()))
    assert find_reworded_prompts(grade) == prompts
