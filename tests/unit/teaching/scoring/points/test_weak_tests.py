"""The notes on tests that a wrong submission can pass."""

from __future__ import annotations

import pytest

from cluster.teaching.scoring.model.assignment import Role, SourceFile
from cluster.teaching.scoring.points.weak_tests import describe_steered_references, describe_weak_tests


def describe(*texts):
    tests = [
        SourceFile(f"test/T{number}.java", "", text, frozenset(), Role.TEST)
        for number, text in enumerate(texts)
    ]
    return list(describe_weak_tests(tests, {"Calc", "Money"}))


@pytest.mark.parametrize(
    ("code", "remedy"),
    [
        ("assertEquals(new Money(5), Calc.add(2, 3));", "numbers and strings"),
        ("Base c = Calc.of(1); c.add(2); assertEquals(c, RefCalc.of(3));", "the reference's value"),
        ("if (Math.abs(Calc.root(4) - 2) > 1e-9) fail();", "with a tolerance"),
        ("try { t.join(); assertTrue(is); } catch (InterruptedException e) { }", "throw the exception"),
        ("var all = RandomGenerator.getDefault();", "`new Random()`"),
        ("Random all = ThreadLocalRandom.current();", "`new Random()`"),
        ("Collections.shuffle(all, ThreadLocalRandom.current());", "`new Random()`"),
        ("var money = mock(Money.class);", "provide the type"),
        ("@Mock private Money money;", "provide the type"),
        ("class Fake implements Money { }", "provide the type"),
    ],
)
def test_weak_test_gets_its_remedy(code, remedy):
    (note,) = describe(code)
    assert remedy in note


@pytest.mark.parametrize(
    "code",
    [
        "assertEquals(Calc.answer(), 49); assertThat(Calc.answer()).isEqualTo(49);",
        "assertEquals(Set.of(9, 7), Calc.top(all, 2));",
        "assertThat(Calc.top(all, 2)).containsExactlyInAnyOrder(9, 7);",
        "var all = ThreadLocalRandom.current(); f(1, ThreadLocalRandom.current().nextInt());",
        "@Mock Runnable step; var sink = mock(Sink.class);",
        "assertEquals(Calc.primes(), Set.of(2));",
        "assertEquals(new Money(5), new Money(5));",
        "assertEquals(new Point(2, 3), Calc.middle());",
        "Base c = Calc.of(1); assertEquals(RefCalc.of(1), c);",
        "String c = Calc.name(); assertEquals(c, RefCalc.name());",
        "if (Math.abs(Calc.count() - 20) > 1) fail();",
        "try { t.join(); } catch (InterruptedException e) { } assertTrue(is);",
        "try { t.join(); assertTrue(is); } catch (InterruptedException e) { fail(); }",
        '// mock(Money.class);\nString s = "mock(Money.class)";',
    ],
)
def test_sound_test_gets_no_note(code):
    assert describe(code) == []


@pytest.mark.parametrize(
    ("name", "uses", "notes"),
    [("CalcReference", "Money", 1), ("CalcReference", "int", 0), ("Rows", "Money", 0)],
)
def test_reference_solution_that_uses_a_students_class_gets_a_note(name, uses, notes):
    helper = SourceFile("A.java", "", f"class {name} {{ {uses} a; }}", frozenset({name}), Role.PROVIDED)
    assert len(list(describe_steered_references([helper], {"Calc", "Money"}))) == notes


def test_one_note_has_the_first_place_and_counts_the_others():
    weak = "assertEquals(new Money(5), Calc.add(2, 3));"
    (note,) = describe("", f"/*\n*/\n{weak}\n{weak}", weak)
    assert note.startswith("test/T1.java:3 (and 2 more): ")
