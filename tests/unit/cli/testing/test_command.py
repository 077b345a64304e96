"""`javacluster test` before it needs a cluster."""

import json

import pytest

from tests.support.clients.cli import invoke

TEST = "import org.junit.jupiter.api.*; class CalcTest { @Test void adds() {} }"


@pytest.mark.parametrize(
    ("files", "options", "status", "error"),
    [
        ({"Main.java": "class Main {}"}, (), 65, "there are no tests in "),
        ({"CalcTest.java": TEST}, ("-t", "add"), 65, "no test matches add: did you mean adds?"),
        ({"CalcTest.java": TEST}, ("-t", "calctest#adds"), 65, ": did you mean CalcTest?"),
        ({"CalcTest.java": TEST}, ("-t", "zoo"), 65, "no test matches zoo: name a class or a method"),
        ({"pom.xml": "<project/>", "src/test/groovy/ATest.groovy": ""}, (), 65, "Groovy is not supported"),
        ({"Main.java": "class Main {}", "1.in": ""}, (), 78, "the expected output is missing"),
        (
            {"Main.java": 'class Main { String a = "1.in", b = "1.out"; }', "1.in": "", "1.out": ""},
            (),
            65,
            "no tests",
        ),
    ],
)
def test_run_without_tests_fails_and_replaces_the_report(tmp_path, files, options, status, error):
    for name, text in (files | {"report.xml": "passed earlier"}).items():
        (tmp_path / name).parent.mkdir(parents=True, exist_ok=True)
        (tmp_path / name).write_text(text, encoding="utf-8")
    ran = invoke("test", str(tmp_path), "--junit-xml", str(tmp_path / "report.xml"), *options)
    assert (ran.exit_code, ran.stdout) == (status, "")
    assert error in ran.stderr
    assert 'errors="1"' in (tmp_path / "report.xml").read_text(encoding="utf-8")


def test_json_has_the_cause_if_no_test_ran(tmp_path):
    (tmp_path / "Main.java").write_text("class Main {}", encoding="utf-8")
    ran = invoke("test", str(tmp_path), "--json")
    result = json.loads(ran.stdout)
    assert (ran.exit_code, result["passed"], result["tests"]) == (65, False, [])
    assert "there are no tests" in result["errors"][0]
    assert invoke("test", str(tmp_path), "--json", "--watch").exit_code == 2


def test_name_in_place_of_a_path_leads_to_the_option(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    ran = invoke("test", "CalcTest#adds")
    assert ran.exit_code == 2
    assert "use --tests 'CalcTest#adds'" in ran.stderr


def test_named_test_outside_the_test_folders_does_not_stand_for_the_other_tests(tmp_path):
    for folder in ("src/main/java", "src/test/java"):
        (tmp_path / folder).mkdir(parents=True)
        (tmp_path / folder / "CalcTest.java").write_text(TEST, encoding="utf-8")
    ran = invoke("test", str(tmp_path / "src/main/java/CalcTest.java"))
    assert ran.exit_code == 65
    assert "CalcTest.java do not run: move them" in ran.stderr
