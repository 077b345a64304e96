"""The sources that evaluate calls."""

import pytest

from cluster.teaching.scoring.model.assignment import Call
from cluster.teaching.scoring.tasks.call_sources import CallSource, is_balanced, split_call


@pytest.mark.parametrize(
    ("text", "expression"),
    [
        ("Kiln.heat(20); // 30", "Kiln.heat(20)"),
        ("Kiln.say(\"a; b\", ';')", "Kiln.say(\"a; b\", ';')"),
        ("new int[] {1}.length", "new int[] {1}.length"),
        ("int[] a = {2, 1}; a", "a"),
        ("int n = 0; for (int i = 0; i < 3; i++) { n += i; } n", "n"),
        ("Kiln.run(() -> { a(); b(); })", "Kiln.run(() -> { a(); b(); })"),
        ("new Kiln() { } instanceof Kiln", "new Kiln() { } instanceof Kiln"),
    ],
)
def test_the_last_expression_of_a_call_is_its_value(text, expression):
    statements, found = split_call(text)
    assert found == expression
    assert text.startswith(statements + expression)


@pytest.mark.parametrize("text", ["Kiln.add(1", "2)", "f(]", ";", "// f()"])
def test_a_fragment_is_no_call(text):
    assert not is_balanced(text)


def test_a_call_is_in_the_package_of_its_first_class_unless_a_class_has_none():
    call = Call("Cart.of(new Item())")
    assert CallSource(0, call, ["shop.Cart", "stock.Item"]).name == "shop/GradedCall0.java"
    assert CallSource(0, call, ["shop.Cart", "Item"]).name == "GradedCall0.java"
