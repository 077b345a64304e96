"""Table of requests for `test_statuses.py`: arguments of curl, and the answer that must come back."""

from __future__ import annotations

import json
from hashlib import sha256

import attrs

from cluster.api.operators import SCHEME
from cluster.config.tokens import new_token

ANN, BOB, EVE = new_token(), new_token(), new_token()
OLDEST = new_token()
"""The token of a tenant that has too many newer ones for this one to have a callback key."""
JAVA = ("-H", "Content-Type: text/x-java-source")
JSON = ("-H", "Content-Type: application/json")
AS_ANN = ("-H", f"Authorization: Bearer {ANN}")
AS_BOB = ("-H", f"Authorization: Bearer {BOB}")
AS_EVE = ("-H", f"Authorization: Bearer {EVE}")
UNSIGNED = ("-H", f"Authorization: {SCHEME}")
PREFLIGHT = (
    "-X",
    "OPTIONS",
    "-H",
    "Origin: https://blog.example",
    "-H",
    "Access-Control-Request-Method: POST",
)
UPGRADE = ("-H", "Upgrade: websocket", "-H", "Connection: Upgrade")
HANDSHAKE = (*UPGRADE, "-H", "Sec-WebSocket-Version: 13", "-H", f"Sec-WebSocket-Key: {'A' * 22}==")
HELLO = 'public class A { public String run() { return "hi"; } }'
PROGRAM = json.dumps({"source": HELLO})
PROJECT = {"files": {"A.java": "class A { int f(String s) { s.isE } }"}}
CURSOR = PROJECT | {"file": "A.java", "line": 1, "column": 34}
NOBODY = "0" * 32
FILE = f"/v1/files/{sha256(b'x').hexdigest()}"
ARGUMENT_MAX = 30_000
"""Maximum length of an argument; a longer one goes through a pipe, as the kernel limits arguments."""
PROBLEM = "application/problem+json"


@attrs.frozen
class Row:
    """A request, as arguments of curl, and what must come back.

    Attributes:
        path: with its query; `{job}` stands for a finished job of Ann's, `{bobs}` for one of Bob's,
            `{token}` for a submission of Ann's.
        headers: names that must be in the answer, or whole lines.
        body: a part of the answer's body.
    """

    path: str
    arguments: tuple[str, ...]
    status: int
    headers: tuple[str, ...] = ()
    body: str = ""


def data(text: str) -> tuple[str, ...]:
    return ("--data-binary", text)


def put(text: str, *headers: str) -> tuple[str, ...]:
    """Make the arguments that send JSON as Ann."""
    return (*JSON, *AS_ANN, *(part for header in headers for part in ("-H", header)), *data(text))


FRESH = "Cached-Response: false"
TABLE = [
    # The original's interface; `Cached-Response` on every answer
    Row("/compileandrun", (*JAVA, *AS_ANN, *data(HELLO)), 200, ("Cached-Response", "X-Job-Id", "Server-Timing"), "hi"),
    Row("/compileandrun", (*JAVA, *AS_ANN, *data(HELLO)), 200, ("Cached-Response: true", "Age"), "hi"),
    Row("/compileandrun", ("-H", "Content-Type: text/x-java-source; charset=utf-8", *AS_ANN, *data(HELLO)), 200),
    Row("/compileandrun", (*JAVA, *AS_ANN, *data("class A {")), 400, (FRESH, "X-Job-Verdict: compile_error"), "A.java:1"),
    Row(
        "/compileandrun",
        (*JAVA, *AS_ANN, *data("public class A { public String run() { return null.toString(); } }")),
        400,
        (FRESH,),
    ),
    Row("/compileandrun", (*JAVA, *AS_ANN, *data("")), 400, (FRESH,), "empty"),
    Row("/compileandrun", (*JSON, *AS_ANN, *data(HELLO)), 400, (FRESH,), "Content-Type"),
    Row("/compileandrun", (*JAVA, *AS_ANN, "-H", "Content-Encoding: gzip", *data(HELLO)), 400, (FRESH,)),
    Row("/compileandrun", (*JAVA, *AS_ANN, "-X", "PUT", *data(HELLO)), 405, (FRESH, "Allow: POST")),
    Row("/compileandrun", AS_ANN, 405, (FRESH, "Allow: POST")),
    Row("/compileandrun", (*JAVA, *AS_ANN, "-H", "Expect:", *data("x" * 2_000_000)), 413, (FRESH,)),
    Row("/compileandrun", (*JAVA, *data(HELLO)), 401, (FRESH, "WWW-Authenticate: Bearer")),
    Row("/compileandrun", (*JAVA, "-H", "Authorization: Bearer jc_no", *data(HELLO)), 401, (FRESH, "invalid_token")),
    Row("/compileandrun/more", (*JAVA, *AS_ANN, *data(HELLO)), 404, (FRESH,)),
    # Runs
    Row("/v1/run", put(PROGRAM), 200, ("X-Job-Verdict: ok",), '"value":"hi"'),
    Row("/v1/run", put(json.dumps({"source": "class A {"})), 200, ("X-Job-Verdict: compile_error",)),
    Row("/v1/run", put(PROGRAM, "Accept: text/event-stream"), 200, ("text/event-stream",), "event: verdict"),
    Row("/v1/run", put(PROGRAM, "Idempotency-Key: table"), 200, ("X-Job-Id",)),
    Row("/v1/run", put(json.dumps({"source": HELLO + " "}), "Idempotency-Key: table"), 409, (PROBLEM,)),
    Row("/v1/run", put(PROGRAM, "Idempotency-Key;"), 400, (PROBLEM,)),
    Row("/v1/run", put("{"), 400, (PROBLEM,), "not JSON"),
    Row("/v1/run", put("[" * 100_000), 422, (PROBLEM,)),
    Row("/v1/run", put("{}"), 422, (PROBLEM,), "at least one of"),
    Row("/v1/run", put('{"source": ' + "[" * 50_000), 422, (PROBLEM,)),
    Row("/v1/run", put(json.dumps({"source": HELLO, "limits": {"wall_s": 1e9}})), 422, (PROBLEM,), "$.limits.wall_s"),
    Row("/v1/run", put(json.dumps({"source": HELLO, "bogus": 1})), 422, (PROBLEM,), "bogus"),
    Row("/v1/run", put(json.dumps({"source": "x" * 1_100_000}), "Expect:"), 413, (PROBLEM,)),
    Row("/v1/run", (*JAVA, *AS_ANN, *data(HELLO)), 415, (PROBLEM,)),
    Row("/v1/run", (*AS_ANN, "-X", "GET"), 405, (PROBLEM, "Allow: POST")),
    Row("/v1/run", (*JSON, *data(PROGRAM)), 401, (PROBLEM, "WWW-Authenticate: Bearer")),
    Row("/v1/run", put(json.dumps({"source": HELLO, "tests": [{}], "unit_tests": True})), 422, (PROBLEM,), "$.tests"),
    Row("/v1/run", put(json.dumps({"source": HELLO, "stdin": {"sha256": "0" * 64}})), 422, (PROBLEM,), "PUT /v1/files"),
    # Uploaded files
    Row(FILE, (*AS_ANN, "-X", "PUT", *data("x")), 201, (), '"bytes":1'),
    Row(FILE, (*AS_ANN, "-X", "PUT", *data("x")), 200, (), '"bytes":1'),
    Row(FILE, (*AS_ANN, "-X", "PUT", *data("y")), 409, (PROBLEM,), "SHA-256"),
    Row("/v1/files/x", (*AS_ANN, "-X", "PUT", *data("x")), 400, (PROBLEM,), "sha256sum"),
    Row(FILE, ("-X", "PUT", *data("x")), 401, (PROBLEM,)),
    Row(FILE, AS_ANN, 200, ("application/octet-stream",), "x"),
    Row(FILE, AS_BOB, 404, (PROBLEM,)),
    Row(FILE, (), 401, (PROBLEM,)),
    Row(FILE, (*AS_ANN, "-X", "PATCH"), 405, (PROBLEM, "Allow")),
    Row("/v1/files", AS_ANN, 200, (), '"files":1'),
    Row("/v1/files", (), 401, (PROBLEM,)),
    Row(FILE, ("-X", "DELETE"), 401, (PROBLEM,)),
    Row(FILE, (*AS_BOB, "-X", "DELETE"), 404, (PROBLEM,)),
    Row(FILE, (*AS_ANN, "-X", "DELETE"), 200, (), '"bytes":1'),
    Row("/v1/files", ("-X", "DELETE"), 401, (PROBLEM,)),
    Row("/v1/files", (*AS_ANN, "-X", "DELETE"), 200),
    # Callback keys
    Row("/v1/callback-key", AS_ANN, 200, (), '"key":"whsec_'),
    Row("/v1/callback-key", (), 401, (PROBLEM,)),
    Row("/v1/callback-key", ("-H", f"Authorization: Bearer {OLDEST}"), 404, (PROBLEM,), "newest"),
    # LTI; `test_lti.py` has the launches that succeed
    Row("/lti/keys", (), 200, (), '"kty":"RSA"'),
    Row("/lti/key.pem", (), 200, (), "BEGIN PUBLIC KEY"),
    Row("/lti/canvas.json", (), 200, (), '"public_jwk"'),
    Row("/lti/login?iss=https://lms.test&login_hint=1", (), 303, ("Location: https://lms.test/authorization?",)),
    Row("/lti/login", data("iss=https://lms.test&login_hint=1"), 303, ("Location: https://lms.test/authorization?",)),
    Row("/lti/login", data("iss=https://other.test&login_hint=1"), 403, ("text/plain",), "not registered"),
    Row("/lti/login", (), 400, ("text/plain",), "`iss` is missing"),
    Row("/lti/launch", data("state=1&id_token=a.b.c"), 401, ("text/plain",), "refused"),
    Row("/lti/launch", ("-H", "Transfer-Encoding: chunked", *data("state=1")), 411),
    Row("/lti/launch", ("-H", "Expect:", *data("x" * 70_000)), 413),
    Row("/lti/launch", (), 405, ("Allow: POST",)),
    # Editors
    Row("/v1/diagnostics", put(json.dumps(PROJECT)), 200, (), '"severity":"error"'),
    Row("/v1/completions", put(json.dumps(CURSOR)), 200, (), '"name":"isEmpty"'),
    *(
        Row(path, arguments, status, (PROBLEM,))
        for path in ("/v1/diagnostics", "/v1/completions")
        for arguments, status in ((put("{"), 400), (put("{}"), 422), ((*JSON, *data("{}")), 401))
    ),
    # WebSocket handshakes
    Row("/v1/connect", HANDSHAKE, 101, ("Sec-WebSocket-Accept",)),
    Row("/v1/connect", (*HANDSHAKE, "-H", "Authorization: Bearer jc_no"), 401, (PROBLEM,)),
    Row("/v1/connect", UPGRADE, 400, (PROBLEM,), "handshake"),
    Row("/v1/connect", AS_ANN, 426, (PROBLEM, "Upgrade: websocket")),
    # Jobs
    Row("/v1/jobs", put(PROGRAM), 202, ("Location: /v1/jobs/",), '"status":"'),
    Row("/v1/jobs", put("{"), 400, (PROBLEM,)),
    Row("/v1/jobs", put("{}"), 422, (PROBLEM,)),
    Row("/v1/jobs", AS_ANN, 200, (), '"jobs":['),
    Row("/v1/jobs?status=x", AS_ANN, 400, (PROBLEM,)),
    Row("/v1/jobs", (), 401, (PROBLEM,)),
    Row("/v1/jobs?label=nobody", (*AS_ANN, "-X", "DELETE"), 200),
    Row("/v1/jobs?label=", (*AS_ANN, "-X", "DELETE"), 400, (PROBLEM,)),
    Row("/v1/jobs?label=nobody", ("-X", "DELETE"), 401, (PROBLEM,)),
    Row("/v1/jobs", (*AS_ANN, "-X", "PATCH"), 405, (PROBLEM, "Allow")),
    Row("/v1/jobs", (*JSON, *data(PROGRAM)), 401, (PROBLEM,)),
    Row("/v1/jobs/{job}?wait=10", AS_ANN, 200, ("X-Job-Verdict: ok",), '"status":"finished"'),
    Row("/v1/jobs/{job}?wait=x", AS_ANN, 400, (PROBLEM,)),
    Row("/v1/jobs/{job}?wait=61", AS_ANN, 400, (PROBLEM,)),
    Row("/v1/jobs/{job}", (), 401, (PROBLEM,)),
    Row("/v1/jobs/{job}", AS_BOB, 404, (PROBLEM,)),
    Row("/v1/jobs/" + NOBODY, AS_ANN, 404, (PROBLEM,)),
    Row("/v1/jobs/x", AS_ANN, 404, (PROBLEM,)),
    Row("/v1/jobs/{job}", (*AS_ANN, "-X", "PATCH"), 405, (PROBLEM, "Allow")),
    Row("/v1/jobs/{job}/events", AS_ANN, 200, ("text/event-stream",), "id: 1\nevent: queued"),
    Row("/v1/jobs/{job}/events", (*AS_ANN, "-H", "Last-Event-ID: 1"), 200, ("text/event-stream",), "event: verdict"),
    Row("/v1/jobs/{job}/events", (*AS_ANN, "-H", "Last-Event-ID: 999999999"), 204, ("X-Job-Verdict: ok",)),
    Row("/v1/jobs/{job}/events", (*AS_ANN, "-H", "Last-Event-ID: no"), 400, (PROBLEM,)),
    Row("/v1/jobs/{job}/events", (), 401, (PROBLEM,)),
    Row("/v1/jobs/{bobs}/events", AS_ANN, 404, (PROBLEM,)),
    Row("/v1/jobs/{bobs}", (*AS_ANN, "-X", "DELETE"), 404, (PROBLEM,)),
    Row("/v1/jobs/{job}", ("-X", "DELETE"), 401, (PROBLEM,)),
    Row("/v1/jobs/%ff", (*AS_ANN, "-X", "DELETE"), 400, (PROBLEM,)),
    Row("/v1/jobs/{bobs}", (*AS_BOB, "-X", "DELETE"), 200),
    Row("/v1/jobs/{bobs}", AS_BOB, 404, (PROBLEM,)),
    # The cluster
    Row("/cluster-info", (), 200, ("application/json",), '"leader":1'),
    Row("/cluster-info?format=text", (), 200, ("text/plain",), "Server 1 - LEADER"),
    Row("/cluster-info", ("-H", "Accept: text/plain"), 200, ("text/plain",), "Server 1 - LEADER"),
    Row("/cluster-info?format=xml", (), 400, (PROBLEM,)),
    Row("/cluster-info", data("x"), 405, (PROBLEM, "Allow: GET, HEAD")),
    Row("/v1/cluster", (), 200, ("application/json",)),
    Row("/v1/cluster?format=xml", (), 400, (PROBLEM,)),
    # Logs
    Row("/logs/summary?lines=5", AS_ANN, 200, ("text/plain",)),
    Row("/logs/verbose?lines=5&node=1", AS_ANN, 200, ("text/plain",)),
    Row("/logs/summary?follow=1", ("-I", *AS_ANN), 200, ("text/plain",)),
    Row("/logs/summary?lines=-1", AS_ANN, 400, (PROBLEM,)),
    Row("/logs/summary?node=77", AS_ANN, 404, (PROBLEM,)),
    Row("/logs/summary?node=1&follow=1", AS_ANN, 400, (PROBLEM,)),
    Row("/logs/summary", (), 401, (PROBLEM,)),
    Row("/logs/verbose?node=77", AS_ANN, 404, (PROBLEM,)),
    Row("/logs/verbose?follow=2", AS_ANN, 400, (PROBLEM,)),
    Row("/logs/verbose", (), 401, (PROBLEM,)),
    Row(f"/logs/jobs?id={NOBODY}", AS_ANN, 200, ("text/plain",)),
    Row("/logs/jobs", AS_ANN, 400, (PROBLEM,)),
    Row(f"/logs/jobs?id={NOBODY}&node=77", AS_ANN, 404, (PROBLEM,)),
    Row(f"/logs/jobs?id={NOBODY}", (), 401, (PROBLEM,)),
    Row("/logs/other", AS_ANN, 404, (PROBLEM,)),
    # Drain
    *(
        Row(path, ("-X", method, *credential), status, (PROBLEM,))
        for method in ("PUT", "GET", "DELETE")
        for path, credential, status in (
            ("/v1/nodes/1/drain", AS_ANN, 403),
            ("/v1/nodes/1/drain", UNSIGNED, 401),
            ("/v1/nodes/1/drain?force=2", UNSIGNED, 400),
            ("/v1/nodes/77/drain", UNSIGNED, 404),
        )
    ),
    Row("/v1/voters?ids=1", ("-X", "PUT", *AS_ANN), 403, (PROBLEM,)),
    Row("/v1/voters?ids=1", ("-X", "PUT", *UNSIGNED), 401, (PROBLEM,)),
    Row("/v1/voters?ids=x", ("-X", "PUT", *UNSIGNED), 400, (PROBLEM,)),
    # The description and the page
    Row("/v1/runtimes", (), 200, ("application/json",), '"language":"java"'),
    Row("/v1/runtimes", data("x"), 405, (PROBLEM, "Allow: GET, HEAD")),
    Row("/v1/stats", (), 200, ("application/json",)),
    Row("/v1/stats", data("x"), 405, (PROBLEM, "Allow: GET, HEAD")),
    Row("/livez", (), 200, (), "alive"),
    Row("/readyz", (), 200, (), "ready"),
    Row("/readyz?vote=1", (), 200, (), "ready"),
    Row("/readyz?vote=perhaps", (), 400, (PROBLEM,)),
    Row("/readyz", data("x"), 405, (PROBLEM,)),
    Row("/metrics", data("x"), 405, (PROBLEM,)),
    Row("/openapi.json", data("x"), 405, (PROBLEM,)),
    Row("/", data("x"), 405, (PROBLEM,)),
    Row("/metrics", (), 200, ("version=0.0.4",), "javacluster_tokens 3"),
    Row("/openapi.json", (), 200, ("application/json",), '"openapi":"3.1.0"'),
    Row("/", (), 200, ("text/plain",), "/v1/run"),
    Row("/", ("-H", "Accept: text/html"), 200, ("text/html", "Content-Security-Policy"), "<!doctype html>"),
    Row("/pages/page.js", (), 200, ("text/javascript",)),
    Row("/pages/page.js", ("-H", "If-None-Match: *"), 304, ("ETag",)),
    Row("/dashboard", (), 200, ("text/html", "Content-Security-Policy"), "<!doctype html>"),
    Row("/dashboard", data("x"), 405, (PROBLEM,)),
    Row("/pages/page.html", (), 404, (PROBLEM,)),
    Row("/pages/..%2f..%2fversion.py", (), 404, (PROBLEM,)),
    Row("/nothing", (), 404, (PROBLEM,)),
    Row("/livez", ("-X", "DELETE"), 405, (PROBLEM, "Allow: GET, HEAD")),
    Row("/livez", ("-X", "OPTIONS"), 204, ("Allow: GET, HEAD",)),
    Row("/submissions", PREFLIGHT, 204, ("Access-Control-Allow-Origin: *",)),
    Row("/v1/run", PREFLIGHT, 204, ("Allow: POST",)),
    # Requests that can't be parsed
    Row("/v1/run", ("-H", "Content-Length: 5", "-H", "Content-Length: 6", *data("x")), 400, (PROBLEM, FRESH)),
    Row("/compileandrun", ("-H", "Content-Length: no", *data("x")), 400, (FRESH,), "length"),
    Row("/livez", tuple(part for n in range(120) for part in ("-H", f"X-{n}: y")), 431, (FRESH,)),
    Row("/livez", ("-H", "X-Long: " + "y" * 20_000), 431, (FRESH,)),
    Row("/livez", ("-H", "Host: \xff"), 400),
    # Tokens
    Row("/v1/run", (*JSON, *AS_EVE, *data(PROGRAM)), 200),
    Row("/v1/run", (*JSON, *AS_EVE, *data(PROGRAM)), 429, (PROBLEM, "Retry-After")),
    Row("/compileandrun", (*JAVA, *AS_EVE, *data(HELLO)), 429, (FRESH, "Retry-After")),
]  # fmt: skip

JOBE = "/jobe/index.php/restapi"
FILE = "randomid0129798"
SPEC = {"language_id": "java", "sourcecode": "public class A { public static void main(String[] a) { } }"}
RUN = json.dumps({"run_spec": SPEC})
MISSING = json.dumps({"run_spec": SPEC | {"file_list": [["nosuchfile99", "words.txt"]]}})
EXECUTE = json.dumps({"language": "java", "version": "*", "files": [{"content": SPEC["sourcecode"]}]})
SUBMISSION = json.dumps({"language_id": 62, "source_code": SPEC["sourcecode"]})
RUN_CODE = json.dumps({"language": "java", "code": SPEC["sourcecode"]})
BATCH = json.dumps({"submissions": [{"language_id": 62, "source_code": SPEC["sourcecode"]}]})
NOTHING = "00000000-0000-0000-0000-000000000000"
WORDS = ("application/json",)


def told(path: str, body: str = "", kind: str = "application/json") -> tuple[Row, Row]:
    """Make the rows for public information about a service: GET succeeds, another method is refused."""
    return Row(path, (), 200, (kind,), body), Row(path, ("-X", "PATCH"), 405, (PROBLEM, "Allow"))


PISTON = [
    *told("/api/v2/runtimes", '"language":"java"'),
    *told("/api/v2/packages", '"installed":true'),
    Row("/api/v2/packages", (*JSON, *data('{"language": "java", "version": "*"}')), 200, WORDS, '"language":"java"'),
    Row("/api/v2/packages", (*JSON, *data('{"language": "c", "version": "*"}')), 404, WORDS, '"message"'),
    Row("/api/v2/packages", (*JSON, *data("what")), 400, WORDS, '"message"'),
    Row("/api/v2/connect", (*HANDSHAKE, *AS_ANN), 101, ("Sec-WebSocket-Accept",)),
    Row("/api/v2/connect", AS_ANN, 426, ("Upgrade: websocket",)),
    Row("/api/v2/execute", put(EXECUTE), 200, WORDS, '"code":0'),
    Row("/api/v2/execute", put("what"), 400, WORDS, '"message"'),
    Row("/api/v2/execute", put(json.dumps({"language": "c", "version": "*", "files": [{"content": "x"}]})), 400, WORDS),
    Row("/api/v2/execute", (*JAVA, *AS_ANN, *data(EXECUTE)), 415, WORDS, '"message"'),
    Row("/api/v2/execute", (*JSON, *data(EXECUTE)), 401, WORDS, '"message"'),
    Row("/api/v2/execute", (*JSON, *AS_EVE, *data(EXECUTE)), 429, ("Retry-After",), '"message"'),
]  # fmt: skip
"""Piston's: a refusal has a `message`."""

DROP_INS = [
    # Jobe: a refusal is a JSON string; 403 without a valid token, 401 above the rate limit, 404 for a missing file
    *told(f"{JOBE}/languages", '["java"'),
    *told(f"{JOBE}/languages/", '["java"'),
    Row(f"{JOBE}/runs", put(RUN), 200, WORDS, '"outcome":15'),
    Row(f"{JOBE}/runs", put("what"), 400, WORDS, "Non-JSON"),
    Row(f"{JOBE}/runs", put(json.dumps({"run_spec": SPEC | {"language_id": "c"}})), 400, WORDS),
    Row(f"{JOBE}/runs", put(MISSING), 404, WORDS),
    Row(f"{JOBE}/runs", (*JSON, *data(RUN)), 403, WORDS, "token"),
    Row(f"{JOBE}/runs", (*JSON, "-H", "X-API-KEY: jc_no", *data(RUN)), 403, WORDS, "token"),
    Row(f"{JOBE}/runs", (*JSON, "-H", f"X-API-KEY: {EVE}", *data(RUN)), 401, ("Retry-After",), "programs a second"),
    Row(f"{JOBE}/files/{FILE}", ("-X", "PUT", *put('{"file_contents": "eA=="}')), 204),
    Row(f"{JOBE}/files/{FILE}", ("-I", *AS_ANN), 204),
    Row(f"{JOBE}/files/{FILE}", AS_ANN, 204),
    Row(f"{JOBE}/files/{FILE}", AS_BOB, 404, WORDS),
    Row(f"{JOBE}/files/{FILE}", ("-X", "PUT", *put('{"file_contents": "!"}')), 400, WORDS),
    Row(f"{JOBE}/files/{FILE}", ("-X", "PUT", *JSON, *data("{}")), 403, WORDS),
    Row(f"{JOBE}/files/{FILE}", (), 403, WORDS),
    # SandboxFusion: a refusal has a `detail`
    *told("/v1/ping", '"pong"'),
    Row("/run_code", put(RUN_CODE), 200, WORDS, '"return_code":0'),
    Row("/run_code", put('{"language": "python"}'), 422, WORDS, '"detail"'),
    Row("/run_code", (*JSON, *data(RUN_CODE)), 401, WORDS, '"detail"'),
    Row("/run_code", (*JSON, *AS_EVE, *data(RUN_CODE)), 429, ("Retry-After",), '"detail"'),
    # Piston, at its own paths and at those of its public server
    *PISTON,
    *(attrs.evolve(row, path=row.path.replace("/api/v2/", "/api/v2/piston/")) for row in PISTON),
    # Judge0: a refusal has an `error`, or the errors by attribute
    Row("/submissions?wait=true", put(SUBMISSION), 201, WORDS, '"description":"Accepted"'),
    Row("/submissions", put(SUBMISSION), 201, WORDS, '"token"'),
    Row("/submissions/", put(SUBMISSION), 201, WORDS, '"token"'),
    Row("/submissions/", put("{}"), 422, WORDS, "can't be blank"),
    Row("/submissions", put("what"), 400, WORDS, '"error"'),
    Row("/submissions", put("{}"), 422, WORDS, "can't be blank"),
    Row("/submissions?fields=nothing", put(SUBMISSION), 400, WORDS, "invalid fields"),
    Row("/submissions", (*JSON, *data(SUBMISSION)), 401, WORDS, '"error"'),
    Row("/submissions", (*JSON, "-H", f"X-Auth-Token: {EVE}", *data(SUBMISSION)), 429, ("Retry-After",), '"error"'),
    Row("/submissions?per_page=1", AS_ANN, 200, WORDS, '"next_page":2'),
    Row("/submissions?page=0", AS_ANN, 400, WORDS, "invalid page"),
    Row("/submissions", (), 401, WORDS, '"error"'),
    Row("/authenticate", (*AS_ANN, "-X", "POST"), 200),
    Row("/authenticate", ("-X", "POST"), 401),
    Row("/authorize", (*AS_ANN, "-X", "POST"), 200),
    Row("/authorize", ("-X", "POST"), 401),
    Row("/submissions/{token}?fields=token,status", AS_ANN, 200, WORDS, '"Accepted"'),
    Row("/submissions/{token}", AS_BOB, 404, WORDS, '"error"'),
    Row("/submissions/{token}", (), 401, WORDS),
    Row(f"/submissions/{NOTHING}", AS_ANN, 404, WORDS),
    Row("/submissions/batch", put(BATCH), 201, WORDS, '"token"'),
    Row("/submissions/batch", put('{"submissions": [{}]}'), 422, WORDS, "can't be blank"),
    Row("/submissions/batch", put("{}"), 400, WORDS, '"error"'),
    Row("/submissions/batch?tokens={token}," + NOTHING, AS_ANN, 200, WORDS, "null"),
    Row("/submissions/batch?tokens=", AS_ANN, 400, WORDS, '"error"'),
    Row("/submissions/batch?tokens={token}", (), 401, WORDS),
    Row(f"/submissions/{NOTHING}", (*AS_ANN, "-X", "DELETE"), 404, WORDS),
    Row("/submissions/{token}", (*AS_ANN, "-X", "DELETE"), 200, WORDS),
    Row("/submissions/{token}", (*AS_ANN, "-X", "DELETE"), 404, WORDS),
    *told("/languages", '"id":62'),
    *told("/languages/", '"id":62'),
    *told("/languages/all", '"is_archived":false'),
    *told("/languages/62", "OpenJDK"),
    Row("/languages/1", (), 404, WORDS),
    *told("/statuses", '"Accepted"'),
    *told("/config_info", '"cpu_time_limit"'),
    *told("/about", '"version"'),
    *told("/version", "1.14.0", "text/plain"),
    *told("/isolate", "javacluster", "text/plain"),
    *told("/license", "Apache", "text/plain"),
    *told("/workers", '"available"'),
    *told("/system_info", "CPU(s)"),
    *told("/statistics", '"last_30_days"'),
]  # fmt: skip
"""The same for clients of other systems, each with the answers that they understand (docs/use/drop-in/index.md)."""
