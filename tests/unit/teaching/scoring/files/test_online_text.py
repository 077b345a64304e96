"""Sources that were typed into a platform's text field."""

from __future__ import annotations

from pathlib import Path

import pytest

from cluster.teaching.scoring.files.online_text import text_in
from tests.support.teaching.grading_submissions import read_zip


def test_a_source_may_be_typed_into_the_platforms_text_field(tmp_path: Path) -> None:
    html = "<title>x</title><p>public class Bank {</p><p>&nbsp; int a = 1 &lt; 2 ? 1 : 0;<br>}</p>"
    found = read_zip({"onlinetext.html": html}, tmp_path)
    assert found.sources == {"Bank.java": "public class Bank {\n  int a = 1 < 2 ? 1 : 0;\n}"}
    assert read_zip({"onlinetext.html": "<p>please be kind</p>"}, tmp_path).sources == {}


PAGES = {
    "<p>a&lt;b<br/>c <!-- <p> --> d</p>": "a<b\nc  d",
    "<title>T</title><style>p > b {}</style>a <b title='x > y'>b</b> < c": "a b < c",
    "<!DOCTYPE html><DIV>a</DIV><script src=x />b": "ab",
    "a" + "<a b='" * 100_000: "a",  # Python's own parser takes an hour for it
    "a" + "<!--" * 100_000: "a",
}


@pytest.mark.parametrize("number", range(len(PAGES)))
def test_of_a_page_the_text_counts_that_a_browser_shows(number: int) -> None:
    page, text = list(PAGES.items())[number]
    assert text_in(page) == text
