"""The forbidden uses on which points depend, and the answers to their doubts."""

import pytest

from cluster.teaching.assignments.folder import read_assignment
from cluster.teaching.scoring.points.responses import ProgramOutcome, Reason, UnitResult
from cluster.teaching.scoring.points.violations import doubt_forbidden, list_blocking, widen
from tests.support.folders import made

STUB = {"on_forbidden": "stub"}


@pytest.mark.parametrize(
    ("api", "names"),
    [
        ("java.sql.PreparedStatement.execute", "java.sql javax.sql"),
        ("java.lang.Class.forName", "reflection"),
        ("javax.swing.JPanel", "javax.swing java.awt"),
        ("java.lang.System$Logger.log", "java.lang.System$Logger"),
        ("java.lang.Throwable.getStackTrace", "java.lang.Throwable"),
        ("com.google.gson.Gson", "com.google.gson"),
        ("StdIn", "StdIn"),
    ],
)
def test_an_api_is_allowed_as_a_whole(api, names):
    assert widen([api]) == names.split()


@pytest.mark.parametrize(
    ("verdict", "message", "source", "count"),
    [
        ("error", "not allowed: A.java:1: uses x.Mark", "", 1),
        ("failed", "expected 1", "class A { x.Mark mark; }", 0),
        ("failed", "expected 1", "class A implements Runnable, Mark { }", 1),
        ("failed", "expected 1", "class A { @x.Mark int n; }", 1),
        ("passed", "", "class A { @Mark int n; }", 0),
    ],
)
def test_a_stubbed_use_blocks_only_if_a_failed_test_may_depend_on_it(verdict, message, source, count):
    reason = Reason("api", "A.java", 1, "x.Mark", stubbed=True)
    result = ProgramOutcome(
        "", unit_tests=(UnitResult("T", "t()", verdict, message=message),), unverified=(reason,)
    )
    assert len(list_blocking(result, {"A.java": source})) == count


@pytest.mark.parametrize(
    ("kind", "api", "settings"),
    [
        ("api", "java.lang.Class.forName", [STUB, {"protected": ["reflection"]}]),
        ("api", "java.sql.Statement", [{"protected": ["java.sql", "javax.sql"]}, STUB]),
        ("test_class", "shop.Rows$Row", [STUB, {"trusted": ["shop.Rows"]}]),
        ("test_class", "shop.CartTest", [STUB, {}]),
        ("test_class", "shop.CartTest$Row", [STUB, {}]),
        ("hides", "java.lang.Math", [STUB, {}]),
    ],
)
def test_answers_put_only_a_harmless_api_first_and_trust_no_test_class(tmp_path, kind, api, settings):
    test = "package shop; import org.junit.Test; class CartTest { @Test void a() { } }"
    assignment = read_assignment(made(tmp_path, **{"CartTest.java": test}))
    (doubt,) = doubt_forbidden(assignment, [Reason(kind, "A.java", 1, api)])
    assert [answer.settings for answer in doubt.answers] == settings
