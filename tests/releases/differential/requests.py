"""Cases of the HTTP API: `/v1`, the drop-in interfaces and MCP."""

import base64
import json
from functools import partial

from tests.releases.differential.builds import JUNIT5
from tests.releases.differential.case import Case, combine_pairwise
from tests.releases.differential.courses import CHECKER

ENDINGS = {
    "returns": "",
    "throws": 'if (number > 0) throw new IllegalStateException("the end");',
    "exits": "System.exit(3);",
    "compile-error": "missing();",
}
MAIN = """public class Main {
    static int twice(int x) { return x + 2; }

    public static void main(String[] args) throws Exception {
        var in = new java.util.Scanner(System.in);
        int number = in.hasNextInt() ? in.nextInt() : 1;
        System.out.println(twice(number));
        System.err.println("ä " + java.util.List.of(args) + System.getProperty("mode"));
        %s
    }
}
// %s
"""
TEST = (
    JUNIT5
    + """class MainTest {
    @Test @Tag("points=3") void two() { assertEquals(4, Main.twice(2)); }
    @Test void five() { System.out.println("printed"); assertEquals(10, Main.twice(5)); }
    @Test @Disabled void later() { }
}
"""
)
_TESTS = [{"stdin": str(number), "expected": f"{2 * number}\n", "points": number} for number in (2, 3, 4)]

MODES = {
    "input": {"stdin": "2", "args": ["a b"]},
    "tests": {"tests": _TESTS, "compare": {"mode": "tokens"}},
    "checker": {"tests": _TESTS[:2], "checker": {"source": CHECKER}, "stop": "first_failure"},
    "unit-tests": {"unit_tests": {"files": {"MainTest.java": TEST}}},
    "protected": {"unit_tests": {"files": {"MainTest.java": TEST}, "protected": True}},
}
JAVA = {
    "default-java": {},
    "java-25": {"version": 25},
    "options": {"release": 11, "lint": ["all"], "assertions": True, "properties": {"mode": "strict"}},
}
FILES = ("source", "data-files", "returned-files")
ROUTES = ("sync", "job")
CONFLICTS = [(("unit-tests", "protected"), ("returned-files",))]

_JOBE = "/jobe/index.php/restapi"
_MCP_HEADERS = {"Accept": "application/json, text/event-stream", "MCP-Protocol-Version": "2025-06-18"}
_SOURCE = MAIN % ("", "")
SINGLES = {
    "empty": ("POST", "/v1/run", {}),
    "not-json": ("POST", "/v1/run", b"{"),
    "unknown-field": ("POST", "/v1/run", {"source": _SOURCE, "timeout": 5}),
    "misplaced-field": ("POST", "/v1/run", {"source": _SOURCE, "werror": True}),
    "wrong-type": ("POST", "/v1/run", {"source": _SOURCE, "args": "one"}),
    "high-limit": ("POST", "/v1/run", {"source": _SOURCE, "limits": {"cpu_s": 10_000}}),
    "unknown-jdk": ("POST", "/v1/run", {"source": _SOURCE, "java": {"version": 99}}),
    "unknown-library": ("POST", "/v1/run", {"source": _SOURCE, "libraries": ["none"]}),
    "bad-path": ("POST", "/v1/run", {"files": {"../Main.java": _SOURCE}}),
    "run-method": ("POST", "/v1/run", {"source": 'public class A { public String run() { return "ä"; } }'}),
    "window": ("POST", "/v1/run", {"source": MAIN % ("new javax.swing.JFrame();", "")}),
    "javafx": ("POST", "/v1/run", {"source": f"import javafx.stage.Stage; {_SOURCE}"}),
    "unknown-job": ("GET", f"/v1/jobs/{'0' * 32}", None),
    "runtimes": ("GET", "/v1/runtimes", None),
    "jobe-languages": ("GET", f"{_JOBE}/languages", None),
    "judge0-languages": ("GET", "/languages", None),
    "piston-runtimes": ("GET", "/api/v2/runtimes", None),
}


def list_cases():
    for row in combine_pairwise(MODES, ENDINGS, JAVA, FILES, ROUTES, conflicts=CONFLICTS):
        yield _build_run(("v1", *row))
    for name, request in SINGLES.items():
        yield Case(("v1", name), {}, partial(_send, *request, None))
    for interface in ("jobe", "judge0", "piston", "sandboxfusion", "compileandrun", "run_java", "run_junit"):
        for ending, statement in ENDINGS.items():
            features = ("mcp" if interface.startswith("run_") else "drop-in", interface, ending)
            request = _build_request(interface, MAIN % (statement, " ".join(features)))
            yield Case(features, {}, partial(_send, "POST", *request))
    tools = {"jsonrpc": "2.0", "id": 1, "method": "tools/list"}
    yield Case(("mcp", "tools"), {}, partial(_send, "POST", "/mcp", tools, _MCP_HEADERS))


def _send(method, path, body, headers, session):
    session.request("response", method, path, body, headers)


def _submit(body, session):
    job = json.loads(session.request("accepted", "POST", "/v1/jobs", body)).get("job")
    while (
        job
        and json.loads(session.request("response", "GET", f"/v1/jobs/{job}?wait=30"))["status"] == "pending"
    ):
        pass


def _build_run(features):
    _kind, mode, ending, java, files, route = features
    statement, body = "", {"java": JAVA[java], **MODES[mode]}
    if files == "data-files":
        body["files"] = {"data/text.txt": "text", "byte.bin": {"base64": base64.b64encode(b"\xff").decode()}}
        statement = 'System.err.write(new java.io.FileInputStream("byte.bin").read()); System.err.flush();'
    if files == "returned-files":
        body["return_files"] = True
        statement = 'java.nio.file.Files.writeString(java.nio.file.Path.of("out.txt"), "" + number);'
    source = MAIN % (statement + ENDINGS[ending], " ".join(features))
    if files == "source":
        body["source"] = source
    else:
        body["files"] = body.get("files", {}) | {"Main.java": source}
    perform = partial(_submit, body) if route == "job" else partial(_send, "POST", "/v1/run", body, None)
    return Case(features, {}, perform)


def _build_request(interface, source):
    """Return the path, the body and the headers."""
    match interface:
        case "jobe":
            return (
                f"{_JOBE}/runs",
                {"run_spec": {"language_id": "java", "sourcecode": source, "input": "2"}},
                None,
            )
        case "judge0":
            body = {"language_id": 62, "source_code": source, "stdin": "2", "expected_output": "4"}
            return "/submissions?wait=true", body, None
        case "piston":
            body = {"language": "java", "version": "*", "files": [{"content": source}], "stdin": "2"}
            return "/api/v2/execute", body | {"args": ["a b"]}, None
        case "sandboxfusion":
            return "/run_code", {"language": "java", "code": source, "stdin": "2"}, None
        case "compileandrun":
            return "/compileandrun", source.encode(), {"Content-Type": "text/x-java-source"}
    arguments = {"source": source, "stdin": "2"}
    if interface == "run_junit":
        arguments = {"files": {"Main.java": source, "MainTest.java": TEST}}
    call = {
        "jsonrpc": "2.0",
        "id": 1,
        "method": "tools/call",
        "params": {"name": interface, "arguments": arguments},
    }
    return "/mcp", call, _MCP_HEADERS
