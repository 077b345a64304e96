"""The starter files that a submission gets if it lacks them."""

import pytest

from cluster.teaching.assignments.folder import read_assignment
from cluster.teaching.scoring.tasks.stand_ins import StandIns
from tests.support.folders import made

STARTER = {
    "Week.java": "class Week { @org.junit.Test void a() { new Cart().add(new Item(), Rows.due()); } }",
    "Cart.java": "class Cart { }",
    "Item.java": "class Item { Price price; }",
    "Price.java": "class Price { }",
    "Rows.java": "class Rows { static int due() { return 7; } }",
    "Spy.java": "class Spy { { object.getDeclaredFields(); } }",
    "Util.java": "class Util { }",
}


def select(folder, files, own, shares=()):
    found = StandIns(read_assignment(made(folder, **files)), shares).select({"Cart.java": own})
    return " ".join(sorted(name for source in found for name in source.types))


@pytest.mark.parametrize(
    ("members", "supplied"),
    [
        ("", "Item Price Rows"),
        ("Util util;", "Item Price Rows Util"),
        ("} class Item {", "Rows"),
        ("int due = Rows.due();", "Item Price"),
        ("Spy spy;", "Item Price Rows"),
    ],
)
def test_submission_gets_what_it_needs_but_no_way_to_the_tests(tmp_path, members, supplied):
    assert select(tmp_path, STARTER, f"class Cart {{ {members} }}") == supplied


@pytest.mark.parametrize(("shares", "supplied"), [((1, 0), "Item Price Rows"), ((1, 1, None), "")])
def test_starter_code_that_passes_most_tests_may_be_the_solution(tmp_path, shares, supplied):
    assert select(tmp_path, STARTER, "class Cart { }", shares) == supplied


def test_class_that_the_solution_leaves_unchanged_always_stands_in(tmp_path):
    solution = {"solution/Cart.java": "class Cart { Util util; }", "solution/Util.java": STARTER["Util.java"]}
    assert select(tmp_path, STARTER | solution, "class Cart { Util util; }", (1, 1)) == "Util"


@pytest.mark.parametrize(
    ("driver", "members", "supplied"),
    [("", "", "Main"), ("", "void main() { }", ""), ("new Cart();", "void main() { }", "Main")],
)
def test_main_class_stands_in_unless_the_submission_is_another_program(tmp_path, driver, members, supplied):
    main = f"class Main {{ public static void main(String[] words) {{ {driver} }} }}"
    files = {"pom.xml": "<project/>", "src/main/java/Main.java": main, "1.in": "", "1.out": "1"}
    assert select(tmp_path, files, f"class Cart {{ {members} }}") == supplied
