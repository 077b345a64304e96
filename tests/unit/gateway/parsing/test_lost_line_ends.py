"""A source whose line ends are lost is told from one that was written as one line."""

from __future__ import annotations

import pytest

from cluster.gateway.parsing.lost_line_ends import COMMENT_HINT, SOURCE_MAX, TEXT_BLOCK_HINT, hint_for


@pytest.mark.parametrize(
    ("source", "hint"),
    [
        ("public class A { // greet  void run() { } }", COMMENT_HINT),
        ("// My program public class A { void run() { } }", COMMENT_HINT),
        ("class A { B b; } // the other one class B { }", COMMENT_HINT),
        ('class A { String t = """  two lines  """; }', TEXT_BLOCK_HINT),
        ("class A { // greet\n void run() { } ", ""),
        ("class A { int x = y; } // the end", ""),
        ("class A { int x = y; } // see {@link B}", ""),
        ("class A { // the bracket is missing", ""),
        ('class A { String home = "http://a/{x}"; int x = y; }', ""),
        ("class A { /* // */ char c = '\\''; int x = y; }", ""),
        ("class A { " + " " * SOURCE_MAX + "// x }", ""),
        ("", ""),
    ],
)
def test_the_hint_is_given_only_for_its_cause(source: str, hint: str) -> None:
    assert hint_for(source) == hint


@pytest.mark.parametrize("piece", ['"', "'", '\\"', "/*", "\\", "class A ", "{", "// class A"])
@pytest.mark.timeout(20)
def test_no_source_takes_long(piece: str) -> None:
    """This runs between the requests of others; a search that went back would take minutes here."""
    assert hint_for(piece * (SOURCE_MAX // len(piece))) == hint_for(piece * 4)
