"""Which part of a new version an older part has become."""

import pytest

from cluster.teaching.scoring.gradebook.part_matching import match_parts

OLD = {"Design": 20, "Style": 10}
SAME = {"Design": "Design", "Style": "Style"}


@pytest.mark.parametrize("name", ["Code style", "style", "Stlye", "STYLE!", "Styles"])
def test_a_part_is_found_under_another_spelling_with_any_maximum(name):
    assert match_parts(OLD, {name: 5, "Design": 20, "Tests": 10}, {}) == SAME | {"Style": name}


@pytest.mark.parametrize(
    ("old", "new"),
    [
        ({"Design": 5}, {"Documentation": 5}),
        ({"Task 1": 5}, {"Task 2": 5}),
        ({"Task 1": 5}, {"Task 1.1": 5}),
        ({"Part A": 5}, {"Part B": 5}),
        ({"Style": 10}, {"Code style": 5, "Comment style": 5}),
        ({"Code style": 5, "Comment style": 5}, {"Style": 10}),
        ({"?": 5}, {"!": 5}),
        (OLD, {"Style": 20, "Design": 10}),
        (OLD, {"Style": 20, "Layout": 10}),
        (OLD, {}),
    ],
)
def test_nothing_is_guessed_where_another_reading_is_likely(old, new):
    assert match_parts(old, new, {}) == {}


@pytest.mark.parametrize(
    "new", [{"Style": 10, "Design": 20}, {"Design": 10, "Style": 20}, {"Tests": 20, "Design": 9, "Style": 9}]
)
def test_another_order_or_other_maximums_keep_the_parts(new):
    assert match_parts(OLD, new, {}) == SAME


def test_answers_come_first_and_a_name_that_they_give_away_is_not_kept():
    assert match_parts(OLD, OLD, {"Design": "Style", "Other": "Design"}) == {"Design": "Style"}
    assert match_parts(OLD, {"Design": 20, "Code style": 10}, {"Style": None}) == SAME | {"Style": None}


def test_no_rename_is_guessed_to_a_name_that_has_marks_of_its_own():
    assert match_parts({"Code style": 10}, {"Style": 10}, {}, returning={"Style"}) == {}
