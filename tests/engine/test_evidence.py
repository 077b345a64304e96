"""A result says which checks did not run, and a failure has its evidence."""

from __future__ import annotations

import pytest
from msgspec.structs import replace

from cluster.wire.jobs import Options, TestVerdict, Verdict
from tests.support.engine.java_driver import main_class, program
from tests.support.programs.submissions import JUNIT5, submit

ASSERTS = (
    'class A { // assert\n String s = "assert";\n public static void main(String[] a) { assert false; } }'
)


@pytest.mark.parametrize(
    ("options", "hints"),
    [
        (Options(), ["The `assert` statement in line 3 was not checked."]),
        (Options(assertions=True), []),
        (Options(assertions_off=True), []),
    ],
)
def test_unchecked_assertions_get_a_hint_unless_they_were_switched_off(java, options, hints):
    outcome = java.outcome(replace(program(ASSERTS), options=options))
    assert [hint.message for hint in outcome.compilation.hints] == hints


def test_a_main_that_did_not_start_gets_a_hint(java):
    outcome = java.outcome(
        program(main_class("") + " class Checks { public static void main(String[] a) {} }")
    )
    assert [hint.message for hint in outcome.compilation.hints] == ["`M.main` started, not `Checks.main`."]


def test_a_program_at_its_time_limit_has_its_stack_and_no_dump_in_its_output(java):
    text = main_class('System.out.print("go");\nspin();', "static void spin() { while (true) {} }")
    run = java.run(text, cpu_s=0.5, wall_s=60)
    assert (run.verdict, run.stdout) == (Verdict.TIME_LIMIT, b"go")
    assert run.stack == 'Thread "main" (runnable)\n\tat M.spin(M.java:1)\n\tat M.main(M.java:2)\n'


def test_each_failed_test_has_its_own_standard_error(java):
    methods = [
        f'@Test void t{n}() {{ System.err.println("e{n}"); assertEquals(0, {n} % 2); }}' for n in range(20)
    ]
    outcome = submit(
        java, {"A.java": "class A {}"}, {"ATest.java": f"{JUNIT5} class ATest {{ {' '.join(methods)} }}"}
    )
    expected = {f"t{n}()": b"e%d\n" % n if n % 2 else b"" for n in range(20)}
    assert {test.name: test.stderr for test in outcome.unit_tests} == expected
    # The kernel counts CPU time in ticks, so a single short test may have none.
    assert sum(test.cpu_s for test in outcome.unit_tests) > 0


def test_a_unit_test_at_its_time_limit_has_its_stack(java):
    files = {"A.java": 'class A { static void spin() { System.err.println("in");\n while (true) {} } }'}
    (test,) = submit(
        java, files, {"ATest.java": JUNIT5 + "class ATest { @Test void t() { A.spin(); } }"}
    ).unit_tests
    assert (test.verdict, test.stderr) == (TestVerdict.TIME_LIMIT, b"in\n")
    assert test.stack == 'Thread "main" (runnable)\n\tat A.spin(A.java:2)\n\tat ATest.t(ATest.java:1)\n'


@pytest.mark.parametrize(
    ("member", "call"),
    [
        ("Box(@Unknown int n) {}", "new Box(3);"),
        ("static int f(@Unknown int a, @Unknown int b) { return a; }", "int n = Box.f(1, 2);"),
        ("static Unknown f() { return null; }", "Box.f().size();"),
        ("static Unknown value;", "Box.value.size();"),
    ],
)
def test_an_error_in_a_declaration_of_the_submission_is_not_blamed_on_the_test(java, member, call):
    tests = f"{JUNIT5} class BoxTest {{\n@Test void uses() {{ {call} }}\n@Test void other() {{}} }}"
    outcome = submit(java, {"Box.java": f"class Box {{ {member} }}"}, {"BoxTest.java": tests})
    messages = {test.name: test.message for test in outcome.unit_tests}
    assert "Box.java:1: cannot find symbol, symbol: class Unknown" in messages["uses()"]
    assert messages["other()"] == ""
