"""Decides which pages of the manual continuous integration follows, and which wait for a release."""

import pytest

MAIN_TEACHING_PAGES = frozenset(
    {"docs/teach/assignments.md", "docs/teach/course.md", "docs/teach/exercises.md"}
)
"""Each further page for teachers takes half a minute, and its feature has tests of its own."""


def select_page_marks(page):
    """Return the marks of a test that runs the commands of the page with this path."""
    is_further_teaching_page = page.startswith("docs/teach/") and page not in MAIN_TEACHING_PAGES
    return [pytest.mark.lengthy] if is_further_teaching_page else []
