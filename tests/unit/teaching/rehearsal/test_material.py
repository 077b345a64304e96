"""The code of simulated students."""

from collections import Counter
from itertools import islice
from random import Random

import pytest

from cluster.errors import ConfigError
from cluster.teaching.rehearsal.material import Material, Mistake
from cluster.teaching.rehearsal.scenes import KEYS_PER_MINUTE, Plan, deal_mistakes, plan_keystrokes
from cluster.tools.bench.student_loops import deal_loops

SOURCE = """class A extends B { // void comment() {
    public A(int x) { super(x); }
    record Pair(int a) { }
    List<int[]> all() throws IOException {@ if (x) { } else if (y) { } return new ArrayList<>() { }; }
    static void main(String[] args) {@ }
}"""
MATERIAL = Material({"A.java": SOURCE.replace("@", "")})


def test_a_loop_begins_each_method_and_nothing_else():
    material = Material(MATERIAL.sources)
    for loop in islice(deal_loops(), 7):
        assert material.make_submission(Mistake.LOOP)["A.java"].startswith(SOURCE.replace("@", loop))


def test_no_two_programs_are_equal():
    assert MATERIAL.make_program(Mistake.NONE) != MATERIAL.make_program(Mistake.NONE)


def test_the_cursor_follows_the_typed_text():
    cursor = MATERIAL.insert("int a;\nf(a", ")")
    assert (cursor.files["A.java"].splitlines()[cursor.line - 1], cursor.column) == ("f(a)", 4)


def test_an_assignment_without_a_method_is_refused():
    with pytest.raises(ConfigError, match="add a solution"):
        Material({"A.java": "class A { }"})


def test_mistakes_have_their_shares():
    counts = Counter(islice(deal_mistakes(Plan(1, loops=0.05, compile_errors=0.3)), 200))
    assert [counts[Mistake.LOOP], counts[Mistake.COMPILE_ERROR]] == pytest.approx([10, 60], abs=1)


def test_a_class_types_at_the_assumed_rate_from_its_first_minute():
    keys = [key for seed in range(300) for key in plan_keystrokes(Random(seed), 60)]
    assert len(keys) / 300 == pytest.approx(KEYS_PER_MINUTE, rel=0.1)
