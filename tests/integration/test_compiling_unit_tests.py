"""Programs compiled with their unit tests: the tests' own files go first, and errors cost little."""

from __future__ import annotations

import re
from collections.abc import Callable, Iterator

import pytest

from cluster.java.vm.protocol import SUCCEEDED, CompilerOptions, CompilerResponse
from cluster.wire.jobs import Source
from tests.support.engine.compiler_process import compiler
from tests.support.engine.libraries import needs_libraries

pytestmark = needs_libraries

Compile = Callable[[dict[str, str]], CompilerResponse]

TESTS = {
    "BankTest.java": """import static org.junit.jupiter.api.Assertions.*;
import org.junit.jupiter.api.*;

class BankTest {
    private final Bank bank = new Bank(5);

    @Test void deposits() {
        bank.deposit(3);
        Assertions.assertEquals(8, bank.balance());
    }

    @Test void refuses() {
        assertThrows(IllegalArgumentException.class, () -> bank.withdraw(100));
    }
}
""",
    "ShapeTest.java": """import org.junit.jupiter.api.*;

class ShapeTest {
    @Test void area() {
        Shape circle = new Circle();
        Assertions.assertEquals(3, circle.area(), 1);
    }

    @Test void around() {
        Assertions.assertEquals(6, new Circle().perimeter(), 1);
    }
}
""",
    "Shape.java": """public interface Shape {
    double area();
    double perimeter();
    default <T extends Comparable<T>> T first(java.util.List<? extends T> all) { return all.get(0); }
}
""",
}
BANK = """public class Bank {
    private int balance;
    public Bank(int start) { balance = start; }
    public void deposit(int n) { balance += n; }
    public void withdraw(int n) { if (n > balance) throw new IllegalArgumentException(); balance -= n; }
    public int balance() { return balance; }
}
"""
CIRCLE = """class Circle implements Shape {
    public double area() { return Math.PI; }
    public double perimeter() { return 2 * Math.PI; }
}
"""
PROGRAM = {"Bank.java": BANK, "Circle.java": CIRCLE}


@pytest.fixture(scope="module")
def compile_(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Compile]:
    """Compile a program with `TESTS`, all in one compiler."""
    with compiler(tmp_path_factory.mktemp("compiler")) as ask:

        def compile_with_tests(program: dict[str, str]) -> CompilerResponse:
            sources = [Source(name, text) for name, text in (*TESTS.items(), *program.items())]
            return ask(sources, CompilerOptions(libraries=("junit5",), own=len(TESTS)))

        yield compile_with_tests


def test_a_program_that_compiles_stays_as_it_is(compile_: Compile) -> None:
    answer = compile_(PROGRAM)
    assert (answer.status, answer.omitted, answer.replaced, answer.text) == (SUCCEEDED, (), (), "")
    assert set(answer.classes) == {"Bank", "BankTest", "Circle", "Shape", "ShapeTest"}


ALL = "BankTest. BankTest.deposits BankTest.refuses"
ERRORS: dict[str, tuple[dict[str, str], str]] = {
    "left-out method": ({"Bank.java": re.sub(".*withdraw.*", "", BANK)}, "BankTest.refuses"),
    "left-out method of an interface": (
        {"Circle.java": re.sub(".*perimeter.*", "", CIRCLE)}, "Circle.perimeter"
    ),
    "weaker access": ({"Circle.java": CIRCLE.replace("public double area", "double area")}, "Circle.area"),
    "no semicolon": ({"Bank.java": BANK.replace("balance += n;", "balance += n")}, "Bank.deposit"),
    "no return": ({"Bank.java": BANK.replace("return balance;", "")}, "Bank.balance"),
    "in a lambda": (
        {"Bank.java": BANK.replace("balance += n;", "Runnable r = () -> { x(); };")}, "Bank.deposit"
    ),
    "unknown type of a parameter": (
        {"Bank.java": BANK.replace("deposit(int n)", "deposit(Integr n)")}, "Bank.deposit"
    ),
    "override of nothing": (
        {"Bank.java": BANK.replace("public int balance", "@Override public int balance")}, "Bank.balance"
    ),
    "constructor": ({"Bank.java": BANK.replace("balance = start", "balance = stat")}, "Bank.<init>"),
    "field": ({"Bank.java": BANK.replace("int balance;", "int balance; String s = 1;")}, "Bank."),
    "static field": ({"Bank.java": BANK.replace("int balance;", "int balance; static int n = x;")}, "Bank."),
    "initialiser": ({"Bank.java": BANK.replace("int balance;", "int balance; static { x(); }")}, "Bank."),
    "unknown superclass": ({"Bank.java": BANK.replace("class Bank", "class Bank extends Acount")}, "Bank."),
    "parts without an end": (
        {"Circle.java": CIRCLE.replace("return 2", "void 2"), "A.java": "class A { priv\\u007bate int a; }"},
        "Circle.perimeter A.",
    ),
    "no last brace": ({"Bank.java": BANK[:-2]}, f"Bank. {ALL}"),
    "no class": ({"Bank.java": "Dear Professor"}, ALL),
    "import of nothing": ({"Bank.java": "import com.sun.deploy.*;" + BANK}, ""),
    "another file name": ({"Bank.java": "", "Bank (1).java": BANK}, ""),
}  # fmt: skip


@pytest.mark.parametrize("error", ERRORS)
def test_an_error_costs_what_it_is_in(compile_: Compile, error: str) -> None:
    changed, omitted = ERRORS[error]
    answer = compile_(PROGRAM | changed)
    assert answer.status == SUCCEEDED, answer.text
    assert {f"{found.class_name}.{found.method}" for found in answer.omitted} == set(omitted.split())
    assert {"BankTest", "ShapeTest"} <= set(answer.classes), "tests are there to be failed"
    assert [found.severity for found in answer.diagnostics].count("error") > 0
    for found in answer.omitted:
        assert re.match(r"[\w (]+\)?\.java:\d+: .", found.message)


def test_what_is_left_out_throws_with_the_compilers_message(compile_: Compile) -> None:
    answer = compile_(PROGRAM | {"Bank.java": re.sub(".*withdraw.*", "", BANK)})
    message = b"does not compile: BankTest.java:13: cannot find symbol, symbol: method withdraw(int)"
    assert message in answer.classes["BankTest"]


HIDING: dict[str, tuple[dict[str, str], str]] = {
    "class of the same name": ({"Assertions.java": "class Assertions {} @interface Test {}"}, ""),
    "library's package": (
        {"a/Mine.java": "package org.junit.jupiter.api; public class Assertions {}"}, "a/Mine.java"
    ),
    "package's name": ({"org.java": "class org { static class junit {} }"}, "org.java"),
    "test's class": ({"My.java": "class BankTest {} class My {}"}, "My.java (BankTest)"),
    "module": ({"Module.java": "module bank {}"}, "Module.java"),
}  # fmt: skip


@pytest.mark.parametrize("case", HIDING)
def test_a_program_hides_nothing_from_its_tests(compile_: Compile, case: str) -> None:
    more, replaced = HIDING[case]
    answer = compile_(PROGRAM | more)
    assert (answer.status, answer.omitted) == (SUCCEEDED, ()), answer.text
    assert answer.replaced == ((replaced,) if replaced else ())
    test = answer.classes["BankTest"]
    assert b"org/junit/jupiter/api/Assertions" in test
    assert b"Lorg/junit/jupiter/api/Test;" in test


def test_a_class_that_a_program_is_asked_for_may_be_called_like_a_librarys(compile_: Compile) -> None:
    """JUnit has an annotation `Order`; tests that make one with `new` mean the program's."""
    own = dict(TESTS)
    TESTS["ShopTest.java"] = "import org.junit.jupiter.api.*; class ShopTest { Order o = new Order(1); }"
    try:
        answer = compile_(PROGRAM | {"Order.java": "class Order { Order(int n) {} }"})
    finally:
        TESTS.clear()
        TESTS.update(own)
    assert (answer.status, answer.omitted) == (SUCCEEDED, ())


MEANT = {
    # The tests' source, a class of the program, and whose class of that name the tests then use.
    "Math": ("class SumTest { boolean near = Math.abs(1.5) < 1; }", "java/lang/Math"),
    "List": ("import java.util.*; class SumTest { List<Integer> two = List.of(1, 2); }", "java/util/List"),
    "Objects": (
        "import java.util.*; class SumTest { Object is = (Runnable) Objects::hash; }",
        "java/util/Objects",
    ),
    "Stack": ("import java.util.*; class SumTest { Object s = new Stack(); }", "Stack"),
    "Timer": ("import java.util.*; class SumTest { Timer timer; Object o = timer.own(); }", "Timer"),
    "Arrays": ("import java.util.*; class ArraysTest { Object o = Arrays.asList(1); }", "Arrays"),
    "Optional": ("import java.util.*; class SumTest { Object o = Optional.own(); }", "Optional"),
}


@pytest.mark.parametrize("name", MEANT)
def test_tests_that_call_a_class_of_the_jdk_mean_that_one(compile_: Compile, name: str) -> None:
    text, meant = MEANT[name]
    own = dict(TESTS)
    TESTS["SumTest.java"] = text
    body = "static double PI; static Object own() { return 1; } static Object asList(int n) { return n; }"
    try:
        answer = compile_(PROGRAM | {"Own.java": f"class {name} {{ {body} }}"})
    finally:
        TESTS.clear()
        TESTS.update(own)
    assert (answer.status, answer.omitted, answer.replaced) == (SUCCEEDED, (), ()), answer.text
    test = answer.classes["ArraysTest" if name == "Arrays" else "SumTest"]
    assert len(meant).to_bytes(2, "big") + meant.encode() in test, "a class in its table of constants"
