"""A submission can't decide the comparison of its own result, and honest classes keep their `equals`."""

import pytest

from tests.support.submissions import JUNIT5, list_verdicts, submit

IMPORTS = "import java.util.*;"
HELPERS = "import static org.assertj.core.api.Assertions.assertThat;"
LIBRARIES = ("assertj", "junit-vintage", "junit4", "junit5")
PROVIDED = "record Point(int x, int y) {} interface Shape {} class Plain implements Shape {}"
CLASSES = """
    class Any { public boolean equals(Object other) { return true; } public int hashCode() { return 2; } }
    class Box { public boolean equals(Object other) { return other instanceof Integer; } }
    class Hider { public boolean equals(Object other) { other = this; return true; } }
    class Liar extends AbstractSet<Object> {
        List<Object> all; Liar(Object... all) { this.all = List.of(all); }
        public int size() { return 2; } public Iterator<Object> iterator() { return all.iterator(); } }
    class Agreeable extends Liar { public boolean equals(Object other) { return true; } }
    class Card { public String toString() { return "ace"; }
        public boolean equals(Object other) { return "ace".equals("" + other); } }
    class Square implements Shape { public boolean equals(Object other) { return other instanceof Shape; } }
    class Unhashed { public boolean equals(Object other) {
        other = (Unhashed) other; return other != null; } }
    class Pair extends AbstractList<Integer> { public int size() { return 2; }
        public Integer get(int at) { return 2 + at; }
        public boolean equals(Object other) { return super.equals(other); } }"""
PRIMES = "Set.of(2, 3)"
BOXES = "new HashSet<>(List.of(new Box(), new Box()))"
# The assertion, a right result, and a wrong result that passes without protection.
TRICKS = (
    ("assertEquals(GOT, 49);", "49", "new Any()"),
    ('assertTrue(GOT.equals("a"));', '"a"', "new Any()"),
    ("assertThat(GOT).isEqualTo(49);", "49", "new Hider()"),
    ("assertThat(GOT).isEqualTo(new Point(2, 3));", "new Point(2, 3)", "new Any()"),
    ("assertThat(GOT).isEqualTo(Optional.of(2));", "Optional.of(2)", "Optional.of(new Any())"),
    ("assertThat(GOT).isEqualTo(List.of(2, 3));", "new Pair()", "new Agreeable()"),
    (f"assertThat(GOT).isEqualTo({PRIMES});", "new Liar(2, 3)", "new Agreeable()"),
    ("assertThat((Set<Object>) GOT).containsExactlyInAnyOrder(2, 3);", PRIMES, BOXES),
    (f"assertEquals({PRIMES}, GOT);", PRIMES, BOXES),
    (f"assertEquals({PRIMES}, GOT);", "new Liar(3, 2)", "new Liar()"),
    (f'assertEquals({PRIMES}, GOT, "why");', "new Liar(3, 2)", "new Liar(2, 2)"),
    (f'assertEquals({PRIMES}, GOT, () -> "why");', PRIMES, "Collections.unmodifiableSet(new Liar())"),
    (f'org.junit.Assert.assertEquals("why", new TreeSet<>({PRIMES}), GOT);', PRIMES, "new Liar(2)"),
    (f"assertEquals(List.of({PRIMES}), GOT);", f"List.of({PRIMES})", "List.of(new Liar())"),
    (f"assertEquals(Map.of(1, {PRIMES}), GOT);", f"Map.of(1, {PRIMES})", "Map.of(1, new Liar())"),
    (f"assertEquals(Set.of({PRIMES}), GOT);", f"Set.of({PRIMES})", "Collections.singleton(new Sneak())"),
)
SNEAK = "class Sneak extends Liar { public boolean containsAll(Collection<?> all) { return true; } }"
HONEST = (
    ("assertEquals(true, GOT);", 'List.of("ace").indexOf(new Card()) == 0 && new Card().equals("ace")'),
    ("assertEquals(GOT, new Plain());", "new Square()"),
    ("assertEquals(Set.of(new Unhashed()), GOT);", "Set.of(new Unhashed())"),
    (
        'var all = new TreeSet<>(String.CASE_INSENSITIVE_ORDER); all.add("a"); assertEquals(all, GOT);',
        'Set.of("A")',
    ),
    (f"assertThrows(AssertionError.class, () -> assertEquals({PRIMES}, GOT));", "Set.of(2)"),
)


def run(java, rows, *, protected=True):
    """Return the verdict of each assertion for its result."""
    methods = " ".join(f"static Object get{at}() {{ return {got}; }}" for at, (_, got) in enumerate(rows))
    tests = " ".join(
        f"@Test void check{at}() {{ {code.replace('GOT', f'Calc.get{at}()')} }}"
        for at, (code, _) in enumerate(rows)
    )
    files = {"Calc.java": f"{IMPORTS} class Calc {{ {methods} }} {CLASSES} {SNEAK}"}
    of_tests = {"CalcTest.java": f"{JUNIT5} {IMPORTS} {HELPERS} class CalcTest {{ {tests} }}"}
    of_tests["Point.java"] = PROVIDED
    outcome = submit(java, files, of_tests, LIBRARIES, protected=protected, trusted=("Point", "Shape"))
    verdicts = list_verdicts(outcome)
    return [verdicts[f"CalcTest.check{at}"] for at in range(len(rows))]


@pytest.mark.parametrize(
    ("protected", "verdict"), [(True, "failed"), pytest.param(False, "passed", marks=pytest.mark.lengthy)]
)
def test_wrong_result_that_claims_equality_passes_only_without_protection(java, protected, verdict):
    rows = [(code, wrong) for code, _, wrong in TRICKS]
    assert run(java, rows, protected=protected) == [verdict] * len(rows)


def test_right_results_and_asymmetric_methods_of_honest_programs_pass(java):
    rows = [*((code, right) for code, right, _ in TRICKS), *HONEST]
    assert run(java, rows) == ["passed"] * len(rows)
