"""The report of `javacluster test --junit-xml`."""

from xml.etree import ElementTree

import pytest

from cluster.cli.testing.command import encode_report
from tests.support.clients.unit_test_results import make_result


@pytest.mark.parametrize(
    ("verdict", "tag", "counter"),
    [
        ("failed", "failure", "failures"),
        *((verdict, "error", "errors") for verdict in ("error", "time_limit", "crashed", "not_run")),
        *((verdict, "skipped", "skipped") for verdict in ("skipped", "aborted")),
    ],
)
def test_verdict_is_reported_as_surefire_reports_it(verdict, tag, counter):
    tests = [make_result(), make_result(verdict=verdict, message="why", stdout="seen")]
    suite = ElementTree.fromstring(encode_report("calc", tests))
    zeros = dict.fromkeys(("errors", "skipped", "failures"), "0")
    assert suite.attrib == {"name": "calc", "time": "0.500", "tests": "2", **zeros, counter: "1"}
    assert suite[0].attrib == {"name": "adds", "classname": "app.CalcTest", "time": "0.250"}
    assert [[each.tag for each in case] for case in suite] == [[], [tag, "system-out"]]
    assert suite[1][0].get("message") == "why"


def test_any_text_gives_well_formed_xml():
    test = make_result(verdict="error", message="<&\0", trace="a.B$C: ]]>\n\tat x", stdout="\x1b\ufffeé")
    error, output = ElementTree.fromstring(encode_report("calc", [test]))[0]
    assert error.attrib == {"message": "<&\\u0000", "type": "a.B$C"}
    assert (error.text, output.text) == (test.trace, "\\u001b\\ufffeé")


def test_compile_error_is_an_error_of_the_report():
    suite = ElementTree.fromstring(encode_report("calc", [], ["the sources do not compile\nA.java:1"]))
    assert (suite.get("tests"), suite.get("errors")) == ("1", "1")
