"""The drop-in APIs start what their originals start, keep the output's order, and report what they ignore."""

from __future__ import annotations

import base64
import io
import json
import subprocess
import zipfile

import attrs
import pytest

from cluster.config import CompatSettings, GatewaySettings
from cluster.gateway.compat.jobe.runargs import split_runargs
from cluster.gateway.compat.judge0.scripts import Unreadable, read_scripts
from cluster.gateway.compat.routes import INTERFACES
from cluster.gateway.parsing.ignored_input import ignored_headers
from cluster.wire.jobs import Compilation, Outcome, Run, TestVerdict, UnitTest, Verdict
from tests.support.fake_gateway import Gateway, a_view, header

SOURCE = "package p; class First {} public class Answer {} class prog {}"
MIXED = Run(Verdict.OK, stdout=b"1\n3\n", stderr=b"2\n", exit_code=0, interleaving=(2, 2, 2))
RAN = Outcome(Verdict.OK, compilation=Compilation(), runs=(MIXED,))


def judge0(**fields):
    return "/submissions?wait=true", {"language_id": 62, "source_code": SOURCE, **fields}


def piston(**fields):
    return "/api/v2/execute", {"language": "java", "version": "*", "files": [{"content": SOURCE}], **fields}


def jobe(**fields):
    return "/jobe/index.php/restapi/runs", {
        "run_spec": {"language_id": "java", "sourcecode": SOURCE, **fields}
    }


def fusion(**fields):
    return "/run_code", {"language": "java", "code": SOURCE, **fields}


@pytest.fixture
def gateway():
    gateway = Gateway(GatewaySettings(compat=CompatSettings(interfaces=tuple(INTERFACES))))
    gateway.view = a_view(nodes=tuple(attrs.evolve(node, java="17.0.15") for node in gateway.view.nodes))
    return gateway


def exchange(gateway, request, outcome=RAN, **cache):
    path, body = request
    headers = {"Content-Type": "application/json"}
    sent = gateway.send("POST", path, data=json.dumps(body).encode(), headers=headers)
    program = gateway.arrived().program
    gateway.answer(outcome, **cache)
    response, text = gateway.result(sent)
    return program, response, json.loads(text)


@pytest.mark.parametrize(
    ("request_", "expected"),
    [
        (judge0(), "Main"),
        (fusion(), "Main"),
        (piston(), "p.First"),
        (jobe(), "Answer"),
        (jobe(sourcefilename="Tester.java"), "Tester"),
        (jobe(sourcefilename="prog.java"), "prog"),
    ],
)
def test_a_class_with_a_run_method_is_expected(gateway, request_, expected):
    program, response, _ = exchange(gateway, request_)
    assert (program.options.expected_class, program.main_class) == (expected, "")
    assert (header(response, "X-Ignored"), header(response, "Cached-Response")) == (None, "false")


@pytest.mark.parametrize(("source", "started"), [(SOURCE, "p.First"), ("class B {} void main() {}", "A")])
def test_a_script_starts_a_source_file_as_java_does(source, started):
    assert read_scripts([("run", b"java A.java"), ("A.java", source.encode())])[0].main_class == started


@pytest.mark.parametrize("script", [b"java -p out -m a/a.Main", b"java --module=a/a.Main"])
def test_a_script_with_modules_is_refused(script):
    with pytest.raises(Unreadable, match="named modules"):
        read_scripts([("run", script)])


@pytest.mark.parametrize(
    ("passing", "status", "ignored"),
    [("p.SumTest", "Success", "Checks"), ("TestSum$Inner", "Success", "Checks"), ("Other", "Failed", None)],
)
def test_junit_mode_counts_the_classes_that_the_console_launcher_runs(gateway, passing, status, ignored):
    tests = (
        UnitTest(passing, "a()", "a", TestVerdict.PASSED),
        UnitTest("Checks", "b()", "b", TestVerdict.FAILED),
    )
    outcome = Outcome(Verdict.TESTS_FAILED, compilation=Compilation(), unit_tests=tests)
    code = "package p; class SumTest {}" if "." in passing else "class TestSum {}"
    _, response, body = exchange(gateway, fusion(language="junit", code=code), outcome)
    assert (body["status"], header(response, "X-Ignored")) == (status, ignored)


def test_merged_output_keeps_its_order(gateway):
    body = exchange(gateway, judge0(redirect_stderr_to_stdout=True, expected_output="1\n2\n3"))[2]
    assert (body["stdout"], body["status"]["description"]) == ("1\n2\n3\n", "Accepted")
    assert exchange(gateway, piston())[2]["run"]["output"] == "1\n2\n3\n"


@pytest.mark.parametrize("request_", [judge0(), piston(), jobe(), fusion()])
def test_a_cached_result_is_marked(gateway, request_):
    response = exchange(gateway, request_, cached=True, age_s=7)[1]
    assert (header(response, "Cached-Response"), header(response, "Age")) == ("true", "7")


@pytest.mark.parametrize(
    ("request_", "wall_s"),
    [
        (judge0(cpu_time_limit=15), 30),
        (judge0(cpu_time_limit=15, wall_time_limit=4), 4),
        (piston(run_cpu_time=90_000), 120),
        (piston(run_cpu_time=90_000, run_timeout=4000), 4),
    ],
)
def test_the_default_wall_time_follows_the_cpu_time(gateway, request_, wall_s):
    assert exchange(gateway, request_)[0].limits.wall_s == wall_s


def test_too_much_output_has_a_message(gateway):
    run = Run(Verdict.OUTPUT_LIMIT, "stdout", "more than 9 bytes")
    body = exchange(gateway, fusion(), Outcome(run.verdict, compilation=Compilation(), runs=(run,)))[2]
    assert (body["status"], body["message"]) == ("Failed", "output limit exceeded: more than 9 bytes")


@pytest.mark.parametrize(
    ("request_", "ignored"),
    [
        (
            judge0(compiler_options="-g -Djdk.x=secret", expected_ouput="1", x=None),
            "-g, -Djdk.x, expected_ouput",
        ),
        (judge0(base64_encoded=True), "base64_encoded"),
        (jobe(parameters={"interpreterargs": ["-Xrs -server"], "numprocs": 9}), "-server, numprocs"),
        (jobe(parameters={"runargs": ["< in.txt"], "cputime": "3s"}), "shell syntax in runargs, cputime"),
        (piston(input="1", compile_memory_limit=-1), "input"),
        (fusion(timeout=3, fetch_files=["a", "/etc/passwd"]), "timeout, fetch_files"),
        (("/run_code?wiat=3", fusion(timeout=3)[1]), "?wiat, timeout"),
        (("/v1/run?stdin=1", {"source": SOURCE}), "?stdin"),
    ],
)
def test_ignored_input_is_reported_in_a_header_only(gateway, request_, ignored):
    _, response, body = exchange(gateway, request_)
    assert header(response, "X-Ignored") == ignored
    assert not body.get("cmpinfo")
    assert not body.get("message")


def test_judge0_reports_again_when_a_submission_is_fetched(gateway):
    token = exchange(gateway, judge0(compiler_options="-g"), cached=True)[2]["token"]
    for path in (f"/submissions/{token}", f"/submissions/batch?tokens={token}"):
        response, _ = gateway.fetch("GET", path)
        assert (header(response, "X-Ignored"), header(response, "Cached-Response")) == ("-g", "true")


def test_the_header_is_short_and_printable():
    (value,) = ignored_headers(f"{number},\r\n\ud800" + "é" * 999 for number in range(99)).values()
    assert value.isascii()
    assert value.isprintable()
    assert len(value) < 1400
    assert value.endswith(", ...")


@pytest.mark.parametrize("runargs", [["a b", 3], ["'a b'", '"c', 'd"', ""], [r'a\ b "\$\"\x" "" a#b'], []])
def test_runargs_are_split_as_by_the_shell(runargs):
    command = "printf '%s\\n' first " + " ".join(map(str, runargs))
    printed = subprocess.run(["/bin/sh", "-c", command], capture_output=True, text=True, check=True).stdout
    assert list(split_runargs(runargs, pytest.fail)) == printed.splitlines()[1:]


def test_runargs_with_an_open_quote_are_passed_unchanged_and_reported():
    ignored = []
    assert split_runargs(["it's", "a b"], ignored.append) == ("it's", "a b")
    assert ignored == ["unbalanced quotes in runargs"]


@pytest.mark.parametrize(
    ("script", "args", "ignored"),
    [
        ("java Main $1", (), "command_line_arguments"),
        ('java Main "$@"', ("given",), None),
        ("java Main $HOME", ("$HOME",), "shell expansion of $HOME, command_line_arguments"),
    ],
)
def test_judge0_scripts_with_expansions_run(gateway, script, args, ignored):
    archive = io.BytesIO()
    with zipfile.ZipFile(archive, "w") as packed:
        packed.writestr("run", script)
        packed.writestr("Main.java", "class Main {}")
    files = base64.b64encode(archive.getvalue()).decode()
    request = judge0(language_id=89, source_code="", additional_files=files, command_line_arguments="given")
    program, response, _ = exchange(gateway, request)
    assert (program.inputs[0].args, header(response, "X-Ignored")) == (args, ignored)


@pytest.mark.parametrize(
    ("code", "name"),
    [("public class Answer {} class Main {}", "Main.java"), ("public class Answer {} // class Main {}", "")],
)
def test_a_source_that_declares_main_is_compiled_as_main_java(gateway, code, name):
    for request in (judge0(source_code=code), fusion(code=code)):
        assert exchange(gateway, request)[0].sources[0].name == name


def test_aliases_of_options_are_applied(gateway):
    program, response, _ = exchange(gateway, judge0(compiler_options="-deprecation -ea:..."))
    assert (program.options.lint, program.options.assertions) == (("deprecation",), True)
    assert header(response, "X-Ignored") is None
