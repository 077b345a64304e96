"""An empty submission is left out only if the sources show that it fails every test."""

import pytest

from cluster.teaching.assignments.folder import read_assignment
from cluster.teaching.assignments.steps.empty_submission import may_pass_without_code
from cluster.teaching.scoring.points.responses import UnitResult
from tests.support.folders import made

SOLUTION = "class Bank { }"
USES_BANK = "@Test void pays() { new Bank(); }"


def read(folder, members):
    tests = f"import org.junit.jupiter.api.*; class Checks {{ {members} }}"
    return read_assignment(made(folder, **{"Checks.java": tests, "solution/Bank.java": SOLUTION}))


@pytest.mark.parametrize(
    ("members", "may_pass"),
    [
        (USES_BANK, False),
        ("@Test void pays() { assertThrows(Error.class, () -> Bank.pay()); }", False),
        ("private Bank bank; @Test void pays() { bank.pay(); }", False),
        (f"{USES_BANK} @Test void adds() {{ assertEquals(2, 1 + 1); }}", True),
        ('@Test void pays() { Class.forName("Bank"); /* new Bank() */ }', True),
        ("@Test void pays() { java.util.Bank.pay(); }", True),
        (f"static class Bank {{ }} {USES_BANK}", True),
        ("Bank bank; String name; @Test void pays() { name.length(); }", True),
        ("void open() { new Bank(); } @Test void pays() { if (false) open(); }", True),
    ],
)
def test_a_test_may_pass_unless_its_body_uses_a_class_of_the_solution(tmp_path, members, may_pass):
    assert may_pass_without_code(read(tmp_path, members), [SOLUTION]) == may_pass


def test_a_test_that_only_junit_finds_may_pass(tmp_path):
    listed = [UnitResult("Checks", "pays()", "passed"), UnitResult("Checks", "inherited()", "passed")]
    assert not may_pass_without_code(read(tmp_path, USES_BANK), [SOLUTION], listed[:1])
    assert may_pass_without_code(read(tmp_path, USES_BANK), [SOLUTION], listed)
