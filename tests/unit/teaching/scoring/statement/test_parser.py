"""The removal of a statement's comments."""

import pytest

from cluster.teaching.scoring.statement.parser import remove_comments


@pytest.mark.parametrize(
    ("markdown", "rest"),
    [
        ("a <!-- b --> c <!--- d ---> e<!-->", "a  c  e"),
        ("<!--\n```\n\n![a](b.png)\n-->\n`<!-- c -->`", "\n`<!-- c -->`"),
        ("a <!-- b\n\n`c` --> d", "a  d"),
        ("a <!-- ` --> b <!-- ` --> c", "a  b  c"),
        ("| a <!-- b --> |\n| - |\n\n> <!-- c\n> d -->", "| a  |\n| - |\n\n> "),
        ("<div>\n    <!-- a -->\n</div>\n\n![b<!-- c -->](d)", "<div>\n    \n</div>\n\n![b](d)"),
        ("- a\n\n    <!-- b -->\r\n", "- a\n\n    \r\n"),
    ],
)
def test_comments_are_removed(markdown, rest):
    warnings = []
    assert (remove_comments(markdown, warnings), warnings) == (rest, [])


@pytest.mark.parametrize(
    "markdown", ["`<!-- a -->`", "```xml\n<!-- a -->\n```", "a\n\n    <!-- b -->", r"\<!-- a -->"]
)
def test_comments_in_code_stay(markdown):
    assert remove_comments(markdown, []) == markdown


def test_a_comment_without_an_end_gets_a_warning_and_hides_the_rest_if_it_begins_a_line():
    warnings = []
    assert remove_comments("a\n<!-- b\n\nc", warnings) == "a\n"
    assert remove_comments("a <!-- b", warnings) == "a <!-- b"
    assert ("line 2" in warnings[0], "students see it" in warnings[1]) == (True, True)
