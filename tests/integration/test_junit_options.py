"""A request's own JUnit and limits for each invocation, on a real cluster."""

import base64
import json
import urllib.request
from pathlib import Path

import pytest

from tests.support.engine.libraries import needs_libraries

pytestmark = needs_libraries

JUNIT = (
    "junit-jupiter-api junit-jupiter-engine junit-platform-commons junit-platform-engine opentest4j "
    "apiguardian-api junit-platform-launcher"
)


@pytest.fixture
def run(shared):
    def post(test, files=None, fields=None, **options):
        source = f"import org.junit.jupiter.api.*; class ATest {{ {test} }}"
        request = {"files": files or {"A.java": "class A { }"}, **(fields or {})}
        request["unit_tests"] = {"files": {"ATest.java": source}, "protected": False, **options}
        url = f"http://127.0.0.1:{shared.http_port}/v1/run"
        call = urllib.request.Request(url, json.dumps(request).encode(), {"Content-Type": "application/json"})
        with urllib.request.urlopen(call, timeout=120) as response:
            return json.load(response)

    return post


def jars_of(names):
    files = (Path(f"/usr/share/java/{name}.jar") for name in names)
    return {file.name: {"base64": base64.b64encode(file.read_bytes()).decode()} for file in files}


def test_the_requests_junit_runs_the_tests_and_the_program_cannot_hide_it(run):
    jars = jars_of(JUNIT.split())
    test = """@Test void own() {
        Assertions.assertTrue(Test.class.getResource("Test.class").getPath().contains("/jars"));
    } @Test void fails() { Assertions.assertTrue(false); }"""
    files = {"Assertions.java": "class Assertions { static void assertTrue(boolean any) { } }"}
    result = run(test, files, {"jars": jars}, junit=[*jars])
    verdicts = {each["name"]: each["verdict"] for each in result.get("unit_tests", ())}
    assert verdicts == {"own()": "passed", "fails()": "failed"}, result


def test_the_tests_of_a_parameterized_class_pass_only_in_all_its_invocations(run):
    repository = Path.home() / ".m2/repository/org/junit"
    paths = [*repository.glob("jupiter/*/5.14.4/*.jar"), *repository.glob("platform/*/1.14.4/*.jar")]
    if not {"junit-jupiter-params", "junit-platform-launcher"} <= {path.parent.parent.name for path in paths}:
        pytest.skip("needs JUnit 5.14.4 in Maven's local repository")
    jars = {path.name: {"base64": base64.b64encode(path.read_bytes()).decode()} for path in paths}
    jars |= jars_of(["opentest4j", "apiguardian-api"])
    template = "@org.junit.jupiter.params.ParameterizedClass @org.junit.jupiter.params.provider.ValueSource"
    test = f"""@Test void plain() {{ }}
        {template}(ints = {{1, 2, 3}}) static class Each {{ @org.junit.jupiter.params.Parameter int n;
            @Test void always() {{ }} @Test void notTwo() {{ Assertions.assertNotEquals(2, n); }}
            @Test void exits() {{ if (n == 2) System.exit(0); }}
            @Test void notThree() {{ Assertions.assertNotEquals(3, n); }}
            @Test @Disabled void off() {{ }}
            @Nested class In {{ @RepeatedTest(2) void inner() {{ }} }} }}
        {template}(strings = "x") @Nested class Wrong {{ Wrong(int n) {{ }} @Test void never() {{ }} }}"""
    result = run(test, None, {"jars": jars, "limits": {"wall_s": 60, "compile_s": 60}}, junit=[*jars])
    assert {f"{each['class']}.{each['name']}": each["verdict"] for each in result.get("unit_tests", ())} == {
        "ATest.plain()": "passed",
        "ATest$Each.always()": "passed",
        "ATest$Each.notTwo()": "failed",
        "ATest$Each.exits()": "crashed",
        "ATest$Each.notThree()": "failed",
        "ATest$Each.off()": "skipped",
        "ATest$Each$In.inner()": "passed",
        "ATest$Wrong.never()": "error",
    }, result


def test_a_junit_without_its_launcher_is_refused_with_the_remedy(run):
    jars = jars_of(JUNIT.split()[:-1])
    result = run("@Test void a() { }", None, {"jars": jars}, junit=[*jars])
    assert (result["verdict"], "with its launcher" in result["message"]) == ("compile_error", True)


@pytest.mark.parametrize(("separate", "verdict"), [(True, "passed"), (False, "time_limit")])
def test_invocations_have_limits_of_their_own_only_on_request(run, separate, verdict):
    test = "@RepeatedTest(12) void waits() throws Exception { Thread.sleep(500); }"
    result = run(test, None, {"limits": {"wall_s": 5}}, limits_per_invocation=separate)
    assert result["unit_tests"][0]["verdict"] == verdict


def test_a_result_counts_the_invocations_that_ran_and_passed(run):
    test = """@RepeatedTest(4) void most(RepetitionInfo info) {
        Assertions.assertNotEquals(2, info.getCurrentRepetition()); }"""
    (result,) = run(test, None, {})["unit_tests"]
    assert (result["verdict"], result["invocations"], result["invocations_passed"]) == ("failed", 4, 3)
