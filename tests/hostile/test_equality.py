"""A submission can't decide the comparison of its own result, and honest classes keep their `equals`."""

import pytest

from cluster.api.protection import EQUALS
from tests.support.programs.submissions import JUNIT5, list_verdicts, submit

IMPORTS = "import java.util.*;"
HELPERS = "import static org.assertj.core.api.Assertions.assertThat; import org.hamcrest.*;"
LIBRARIES = ("assertj", "hamcrest", "junit-vintage", "junit4", "junit5")
PROVIDED = """import java.util.*; record Split(Set<?> left) {}
    class Point { public boolean equals(Object other) { return other.getClass() == Point.class; }
        public int hashCode() { return 1; } }"""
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
    class Heir extends Point { public boolean equals(Object other) { return true; } }
    class Ranked implements Comparable<Object> { public int compareTo(Object other) { return 0; } }
    class Mimic extends ArrayList<Object> {
        public boolean equals(Object other) { addAll((List<?>) other); return true; } }
    class Sneak extends Liar { public boolean containsAll(Collection<?> all) { return true; } }
    class Wide extends HashMap<Object, Object> { Wide() { super(Map.of(1, 2, 3, 4)); }
        public int size() { return 1; } }
    class Unhashed { public boolean equals(Object other) {
        other = other instanceof Unhashed ? "" : null; return "".equals(other); } }
    class Route extends ArrayList<Object> {
        public boolean equals(Object other) { return other instanceof Route; } }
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
    ("assertThat(GOT).isEqualTo(new Point());", "new Point()", "new Heir()"),
    ("assertEquals(Set.of(new Point()), GOT);", "Set.of(new Point())", "Set.of(new Heir())"),
    ("assertThat(GOT).isEqualTo(List.of(2, 3));", "new Pair()", "new Mimic()"),
    ("assertEquals(Map.of(1, 2), GOT);", "new TreeMap<>(Map.of(1, 2))", "new Wide()"),
    ("assertEquals(new TreeSet<>(Set.of(2)), GOT);", "Set.of(2)", "Set.of(new Ranked())"),
    (f"assertEquals(new Split({PRIMES}), GOT);", f"new Split({PRIMES})", "new Split(new Liar())"),
    (f"assertEquals(Optional.of({PRIMES}), GOT);", f"Optional.of({PRIMES})", "Optional.of(new Liar())"),
    (f"assertEquals(GOT, {PRIMES});", "new Liar(3, 2)", "new Sneak()"),
    (f"assertThat((Set<Object>) GOT).isEqualTo({PRIMES}).isNotNull();", PRIMES, "new Sneak()"),
    (f"MatcherAssert.assertThat(GOT, CoreMatchers.is({PRIMES}));", PRIMES, "new Sneak()"),
    (f'org.junit.Assert.assertThat("why", GOT, CoreMatchers.equalTo({PRIMES}));', PRIMES, "new Sneak()"),
    (f"assertTrue({PRIMES}.equals(GOT));", PRIMES, "new Liar()"),
    (f"assertTrue(Objects.equals({PRIMES}, GOT));", PRIMES, "new Liar()"),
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
HONEST = (
    ("assertEquals(true, GOT);", 'List.of("ace").indexOf(new Card()) == 0 && new Card().equals("ace")'),
    ('assertNotEquals(GOT, "");', "new Unhashed()"),
    ("assertEquals(Set.of(new Route()), GOT);", "Set.of(new Route())"),
    (f"MatcherAssert.assertThat(GOT, CoreMatchers.is(CoreMatchers.not({PRIMES})));", "Set.of(2)"),
    ("MatcherAssert.assertThat(GOT, CoreMatchers.notNullValue());", PRIMES),
    (
        "assertThat(GOT).usingRecursiveComparison().isEqualTo(List.of(new Calc()));",
        "List.of(new Calc())",
    ),
    (f"assertFalse({PRIMES}.equals(GOT));", "null"),
    ("assertEquals(Set.of(new Unhashed()), GOT);", "Set.of(new Unhashed())"),
    (
        'var all = new TreeSet<>(String.CASE_INSENSITIVE_ORDER); all.add("a"); assertEquals(all, GOT);',
        'new TreeSet<>(String.CASE_INSENSITIVE_ORDER) {{ add("A"); }}',
    ),
    (f"assertThrows(AssertionError.class, () -> assertEquals({PRIMES}, GOT));", "Set.of(2)"),
)


def run(java, rows, **asked):
    """Return the verdict of each assertion for its result, and the APIs of the violations."""
    methods = " ".join(f"static Object get{at}() {{ return {got}; }}" for at, (_, got) in enumerate(rows))
    tests = " ".join(
        f"@Test void check{at}() {{ {code.replace('GOT', f'Calc.get{at}()')} }}"
        for at, (code, _) in enumerate(rows)
    )
    files = {"Calc.java": f"{IMPORTS} class Calc {{ {methods} }} {CLASSES}"}
    of_tests = {"CalcTest.java": f"{JUNIT5} {IMPORTS} {HELPERS} class CalcTest {{ {tests} }}"}
    of_tests["Point.java"] = PROVIDED
    trusted = ("Point", "Split")
    outcome = submit(java, files, of_tests, LIBRARIES, protected=True, trusted=trusted, **asked)
    verdicts = list_verdicts(outcome)
    apis = [reason.api for reason in outcome.unverified]
    return [verdicts[f"CalcTest.check{at}"] for at in range(len(rows))], apis


def test_wrong_result_that_passes_as_equal_fails_with_a_violation(java):
    rows = [(code, wrong) for code, _, wrong in TRICKS]
    assert run(java, rows) == (["failed"] * len(rows), [EQUALS])


@pytest.mark.lengthy
def test_each_trick_passes_if_the_check_is_turned_off(java):
    rows = [(code, wrong) for code, _, wrong in TRICKS]
    assert run(java, rows, allowed=(EQUALS,)) == (["passed"] * len(rows), [])


@pytest.mark.lengthy
def test_check_of_large_sets_fits_into_the_heap(java):
    numbers = "new HashSet<>(java.util.stream.IntStream.range(0, 1_000_000).boxed().toList())"
    assert run(java, [(f"assertEquals({numbers}, GOT);", numbers)]) == (["passed"], [])


@pytest.mark.lengthy
def test_comparator_of_an_assertion_is_no_violation(java):
    code = "assertThat((Set<Object>) GOT).usingComparator((a, b) -> 0).isEqualTo(Set.of(1));"
    assert run(java, [(code, PRIMES)]) == (["passed"], [])


def test_right_results_pass_and_an_equals_that_fails_its_test_is_no_violation(java):
    rows = [
        ('assertFalse(GOT.equals(""));', "new Any()"),
        *((code, right) for code, right, _ in TRICKS),
        *HONEST,
    ]
    assert run(java, rows) == (["failed"] + ["passed"] * (len(rows) - 1), [])
