"""Decides which pages of the manual continuous integration follows, and which wait for a release."""

import pytest

GUIDE_FOLDERS = ("docs/teach/", "docs/use/")
MAIN_GUIDES = frozenset(
    {
        "docs/teach/projects.md",
        "docs/use/python.md",
        "docs/use/terminal.md",
    }
)
"""Each further guide takes up to a minute, and its feature has tests of its own."""


def select_page_marks(page):
    """Return the marks of a test that runs the commands of the page with this path."""
    is_further_guide = page.startswith(GUIDE_FOLDERS) and page not in MAIN_GUIDES
    return [pytest.mark.lengthy] if is_further_guide else []
