"""The search for the sources that code needs."""

import pytest

from cluster.source.java_text import find_words
from cluster.source.usage import SourceIndex, find_used

SOURCES = {
    "cart": "package shop; import util.*; public class Cart { Item item; Money total; /* Unused */ }",
    "item": 'package shop; class Item { Cart cart; Object loaded = Class.forName("plug.in.Tax"); }',
    "money": "package util; public class Money { }",
    "other money": "package bank; public class Money { }",
    "tax": "package plug.in; class Tax { }",
    "unused": "package shop; class Unused { }",
}


def test_code_needs_the_sources_that_it_names_and_those_that_these_name():
    assert find_used(SOURCES, find_words("import shop.Cart;")) == ["cart", "item", "money", "tax"]


def test_a_type_is_used_only_with_its_package_unless_any_package_counts():
    assert find_used(SOURCES, {"Money"}) == []
    assert find_used(SOURCES, {"Money"}, any_package=True) == ["money", "other money"]


def test_roots_are_part_of_the_result():
    assert SourceIndex(SOURCES).find_used(roots=["unused", "tax"]) == ["unused", "tax"]


@pytest.mark.exhaustive
@pytest.mark.timeout(20)
def test_a_long_chain_is_searched_in_linear_time():
    """A search that tests all remaining sources in each round would take minutes here."""
    chain = {at: f"class C{at} {{ C{at + 1} next; }}" for at in range(20_000)}
    assert find_used(chain, {"C0"}) == list(chain)
