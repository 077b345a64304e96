"""Tests of JUnit 4 run without the engine Jupiter, and no test of Jupiter is lost for it."""

from __future__ import annotations

import pytest

from tests.support.programs.submissions import list_verdicts, submit

PROGRAM = {"Calc.java": "class Calc {}"}
OLD = "@org.junit.Test public void old() {}"
NEW = "@org.junit.jupiter.api.Test"
COMPOSED = f"""import java.lang.annotation.*;
@Retention(RetentionPolicy.RUNTIME) {NEW} @interface Inner {{}}
@Retention(RetentionPolicy.RUNTIME) @Inner @interface Check {{}}"""
SUITES = {
    "own method": f"public class ATest {{ {OLD} {NEW} void recent() {{}} }}",
    "composed annotation": f"{COMPOSED} public class ATest {{ {OLD} @Check void recent() {{}} }}",
    "superclass": f"""abstract class Base {{ {NEW} void recent() {{}} }}
        public class ATest extends Base {{ {OLD} }}""",
    "interface": f"""interface Root {{ {NEW} default void recent() {{}} }} interface Base extends Root {{}}
        public class ATest implements Base {{ {OLD} }}""",
    "inherited inner class": f"""abstract class Base {{
        @org.junit.jupiter.api.Nested class Part {{ {NEW} void recent() {{}} }} }}
        public class ATest extends Base {{ {OLD} }}""",
}


@pytest.mark.parametrize("place", SUITES)
def test_jupiter_runs_a_test_beside_those_of_junit_4(java, place):
    outcome = submit(java, PROGRAM, {"ATest.java": SUITES[place]}, classes=("ATest",))
    assert {test.name: test.verdict for test in outcome.unit_tests} == {
        "old()": "passed",
        "recent()": "passed",
    }


def test_junit_4_alone_does_not_start_jupiter(java):
    # A class loader reveals no list of its classes. Linked jars register no loggers, and an archive that is
    # linked itself defines all packages at the start.
    suite = """import java.util.*; public class ATest { @org.junit.Test public void alone() {
        boolean hasLinkedJars = Runtime.version().feature() <= 21;
        var names = hasLinkedJars
            ? Arrays.stream(getClass().getClassLoader().getDefinedPackages()).map(Package::getName).toList()
            : Collections.list(java.util.logging.LogManager.getLogManager().getLoggerNames());
        var engine = hasLinkedJars ? ".jupiter.engine.discovery" : ".jupiter.";
        org.junit.Assert.assertTrue(names.stream().anyMatch(name -> name.contains(".vintage.")));
        org.junit.Assert.assertFalse(names.stream().anyMatch(name -> name.contains(engine))); } }"""
    assert list_verdicts(submit(java, PROGRAM, {"ATest.java": suite})) == {"ATest.alone": "passed"}
