"""Clients of other systems against a real cluster: Judge0's own, a Piston client, CodeRunner's requests.

What each interface keeps and changes: docs/use/drop-in/. The exercise is the same for all: read words
from a support file and standard input, print them in order.
"""

from __future__ import annotations

import asyncio
import base64
import hashlib
import hmac
import json
import re
import select
import socket
import threading
from http.server import BaseHTTPRequestHandler, HTTPServer
from typing import Any, ClassVar

import judge0
import judge0api
import pytest
from judge0_client import Judge0Client, MultiFileSubmission, SingleFileSubmission
from ultra_piston import File, PistonClient
from ultra_piston.errors import BadRequestError

from tests.integration.conftest import CALLBACK_KEY
from tests.integration.live import Live, eventually

HEAD = "import java.io.*; import java.nio.file.*; import java.util.*; import java.util.stream.*;\n"
ANSWER = (
    HEAD
    + """public class Sorter {
    public static void main(String[] args) throws IOException {
        List<String> words = new ArrayList<>(Files.readAllLines(Path.of("words.txt")));
        try (BufferedReader in = new BufferedReader(new InputStreamReader(System.in))) {
            in.lines().forEach(words::add);
        }
        System.out.println(Joiner.join(words.stream().sorted().collect(Collectors.toList())));
    }
}
"""
)
HELPER = (
    "import java.util.List; class Joiner {"
    ' static String join(List<String> w) { return String.join(" ", w); } }'
)
WORDS = b"pear\napple\n"
STDIN = "fig\n"
EXPECTED = "apple fig pear\n"

WRONG = ANSWER.replace(".sorted()", "")
BROKEN = ANSWER.replace("sorted()", "sorted(")
ENDLESS = ANSWER.replace("System.out.println(", 'System.out.println("part"); while (true) { } /*').replace(
    "));\n    }\n}", "));*/\n    }\n}"
)
GREEDY = ANSWER.replace(
    "System.out.println(", "List<byte[]> all = new ArrayList<>(); while (true) all.add(new byte[1 << 20]); /*"
).replace("));\n    }\n}", "));*/\n    }\n}")
THROWING = ANSWER.replace("words.stream()", "Stream.of(words.get(99))")


# --- Jobe: what CodeRunner sends ---------------------------------------------------------------------

JOBE = "/jobe/index.php/restapi"
HEADERS = {
    "User-Agent": "CodeRunner",
    "Content-Type": "application/json; charset=utf-8",
    "Accept-Charset": "utf-8",
    "Accept": "application/json",
}


class CodeRunner:
    """Moodle's side: asks for a run first, and uploads its files when the answer is that one is missing."""

    def __init__(self, cluster: Live) -> None:
        self._cluster = cluster
        self.uploads = 0

    def ask(self, method: str, path: str, body: Any = None) -> tuple[int, Any]:
        data = b"" if body is None else json.dumps(body).encode()
        answer = self._cluster.request(method, f"{JOBE}/{path}", data, HEADERS)
        return answer.status, json.loads(answer.text) if answer.text else None

    def run(self, source: str, files: dict[str, bytes], stdin: str, **parameters: Any) -> dict[str, Any]:
        spec = {
            "language_id": "java",
            "sourcecode": source,
            "sourcefilename": "Sorter.java",
            "input": stdin,
            "file_list": [[hashlib.md5(data).hexdigest(), name] for name, data in files.items()],
            "parameters": parameters,
        }
        code, answer = self.ask("POST", "runs", {"run_spec": spec})
        if code == 404:
            for data in files.values():
                self.uploads += 1
                contents = {"file_contents": base64.b64encode(data).decode()}
                assert self.ask("PUT", f"files/{hashlib.md5(data).hexdigest()}", contents)[0] == 204
            code, answer = self.ask("POST", "runs", {"run_spec": spec})
        assert code == 200, answer
        result: dict[str, Any] = answer
        return result


def test_a_coderunner_question_gets_jobes_outcomes(shared: Live) -> None:
    runner = CodeRunner(shared)
    assert runner.ask("GET", "languages")[1][0][0] == "java"
    files = {"words.txt": WORDS, "Joiner.java": HELPER.encode()}

    right = runner.run(ANSWER, files, STDIN, cputime=5, memorylimit=200)
    assert (right["outcome"], right["stdout"], right["stderr"], right["cmpinfo"]) == (15, EXPECTED, "", "")
    assert runner.uploads == 2
    assert runner.ask("HEAD", f"files/{hashlib.md5(WORDS).hexdigest()}")[0] == 204

    wrong = runner.run(WRONG, files, STDIN)  # CodeRunner compares the output itself
    assert (wrong["outcome"], wrong["stdout"]) == (15, "pear apple fig\n")

    broken = runner.run(BROKEN, files, STDIN)
    assert (broken["outcome"], broken["stdout"]) == (11, "")
    assert "Sorter.java:8: error" in broken["cmpinfo"]

    late = runner.run(ENDLESS, files, STDIN, cputime=1)
    assert (late["outcome"], late["stdout"], late["stderr"]) == (13, "part\n", "")

    greedy = runner.run(GREEDY, files, STDIN, memorylimit=64)
    assert (greedy["outcome"], greedy["stderr"]) == (17, "")

    thrown = runner.run(THROWING, files, STDIN)
    assert thrown["outcome"] == 12
    assert "IndexOutOfBoundsException" in thrown["stderr"]
    assert "\t" not in thrown["stderr"]
    assert runner.uploads == 2


def test_what_jobes_own_tester_sends_is_answered_as_it_expects(shared: Live) -> None:
    """The Java cases of Jobe's `testsubmit.py`, and its checks of files and errors, rewritten."""
    runner = CodeRunner(shared)
    text = "public class Test { public static void main(String[] args) { System.out.println(%s); } }"
    good = {"language_id": "java", "sourcecode": text % '"What a lot"', "parameters": {"cputime": 5}}
    for name in ({"sourcefilename": "Test.java"}, {}):
        code, answer = runner.ask("POST", "runs", {"run_spec": good | name})
        assert (code, answer["outcome"], answer["stdout"]) == (200, 15, "What a lot\n")
    code, answer = runner.ask("POST", "runs", {"run_spec": good | {"sourcecode": text % "'What"}})
    assert (code, answer["outcome"]) == (200, 11)
    endless = text.replace("System.out.println(%s)", 'while (true) System.out.print("Hello")')
    code, answer = runner.ask("POST", "runs", {"run_spec": good | {"sourcecode": endless}})
    assert (code, answer["outcome"]) == (200, 13)
    assert runner.ask("HEAD", "files/nosuchfile99")[0] == 404
    assert runner.ask("PUT", "files/randomid0129798", {"file_contents": "not base64"})[0] == 400
    assert runner.ask("POST", "runs", {"run_spec": {"language_id": "java"}})[0] == 400


# --- Piston: ultra-piston, a client from PyPI --------------------------------------------------------


def piston(shared: Live) -> PistonClient:
    url = f"http://127.0.0.1:{shared.http_port}/api/v2/"
    return PistonClient(base_url=url, rate_limit=0)


def test_a_piston_client_runs_a_program_as_ever(shared: Live) -> None:
    client = piston(shared)
    (runtime, *_others) = client.get_runtimes()
    assert runtime.language == "java"
    assert client.get_packages()[0].installed
    code = (
        "import java.util.*; public class A { public static void main(String[] a) {"
        "String line = new Scanner(System.in).nextLine();"
        "System.out.println(a[0] + line); System.err.print(2); System.exit(3); } }"
    )
    file = File(name="A.java", content=code)
    client.post_packages("java", "15.0.2")
    done = client.post_execute("java", "15.0.2", file, stdin="in", args=["1"])
    assert (done.language, done.version) == ("java", runtime.version)
    assert (done.run.stdout, done.run.stderr, done.run.output) == ("1in\n", "2", "1in\n2")
    assert (done.run.code, done.run.signal) == (3, None)
    assert done.compile is not None
    assert done.compile.code == 0

    broken = client.post_execute("java", "*", File(name="A.java", content="class A {"))
    assert broken.run.code == 1
    assert "reached end of file" in broken.run.stderr

    endless = File(name="A.java", content="class A { public static void main(String[] a) { while (true); } }")
    late = client.post_execute("java", "*", endless, run_timeout=700)
    assert (late.run.code, late.run.signal) == (None, "SIGKILL")

    with pytest.raises(BadRequestError, match="status_code=400"):
        client.post_execute("python", "3", file)


def test_files_of_a_piston_request_are_there(shared: Live) -> None:
    files = [
        {"name": "Sorter.java", "content": ANSWER},
        {"name": "Joiner.java", "content": HELPER},
        {"name": "words.txt", "content": base64.b64encode(WORDS).decode(), "encoding": "base64"},
    ]
    body = {"language": "java", "version": "*", "files": files, "stdin": STDIN}
    answer = shared.request("POST", "/api/v2/execute", json.dumps(body).encode(), HEADERS)
    run = json.loads(answer.text)["run"]
    assert (run["stdout"], run["status"], run["code"]) == (EXPECTED, None, 0), answer


# --- Judge0: its own client --------------------------------------------------------------------------


@pytest.fixture(scope="module")
def service(shared: Live) -> judge0.Client:
    return judge0.Client(f"http://127.0.0.1:{shared.http_port}")


def test_judge0s_own_client_gets_judge0s_statuses(service: judge0.Client, shared: Live) -> None:
    service.retry_strategy = judge0.RegularPeriodRetry(wait_time_sec=0.1)
    runtimes = json.loads(shared.request("GET", "/v1/runtimes").text)["runtimes"]
    releases = sorted({int(runtime["version"].partition(".")[0]) for runtime in runtimes})
    by_release = [1000 + release for release in releases] if len(releases) > 1 else []  # the host's JDKs
    assert [one.id for one in service.get_languages()] == [62, 91, 89, *by_release]
    assert service.is_language_supported(judge0.JAVA_JDK)
    assert service.get_language(62).name.startswith("Java (OpenJDK")
    assert len(service.get_statuses()) == 14
    source = ANSWER.replace("Sorter", "Main")
    files = [judge0.File(name="words.txt", content=WORDS), judge0.File(name="Joiner.java", content=HELPER)]
    sources = {
        judge0.Status.ACCEPTED: source,
        judge0.Status.WRONG_ANSWER: WRONG.replace("Sorter", "Main"),
        judge0.Status.COMPILATION_ERROR: BROKEN.replace("Sorter", "Main"),
        judge0.Status.TIME_LIMIT_EXCEEDED: ENDLESS.replace("Sorter", "Main"),
        judge0.Status.RUNTIME_ERROR_NZEC: THROWING.replace("Sorter", "Main"),
    }
    submissions = [
        judge0.Submission(
            source_code=text,
            language=judge0.JAVA,
            stdin=STDIN,
            expected_output=EXPECTED,
            additional_files=judge0.Filesystem(content=files),
            cpu_time_limit=1.0 if status is judge0.Status.TIME_LIMIT_EXCEEDED else None,
        )
        for status, text in sources.items()
    ]
    done = judge0.run(client=service, submissions=submissions)
    assert [one.status for one in done] == list(sources)
    accepted, _wrong, broken, late, thrown = done
    assert (accepted.stdout, accepted.stderr, accepted.exit_code) == (EXPECTED, None, 0)
    assert accepted.memory > 1000
    assert accepted.finished_at >= accepted.created_at
    assert "Main.java:8: error" in broken.compile_output
    assert late.stdout == "part\n"
    assert "IndexOutOfBoundsException" in thrown.stderr


def test_judge0s_own_client_gets_written_files(service: judge0.Client) -> None:
    body = (
        'Files.copy(Path.of("in.txt"), Path.of("out.txt")); Files.write(Path.of("big"), new byte[2 << 20]);'
    )
    asked = judge0.Submission(
        source_code="import java.nio.file.*; public class Main {"
        f" public static void main(String[] a) throws Exception {{ {body} }} }}",
        language=judge0.JAVA,
        additional_files=judge0.Filesystem(content=[judge0.File(name="in.txt", content="10")]),
    )
    done = judge0.run(client=service, submissions=asked)
    assert (done.status, [file.name for file in done]) == (
        judge0.Status.ACCEPTED,
        ["out.txt", ".omitted-files.txt"],
    )
    assert done.post_execution_filesystem.find("out.txt").content == b"10"


def test_judge0s_own_client_runs_programs_of_several_files(service: judge0.Client) -> None:
    files = {
        "Main.java": ANSWER.replace("Sorter", "Main").encode(),
        "Joiner.java": HELPER.encode(),
        "words.txt": WORDS,
        "compile": b"/usr/local/openjdk13/bin/javac *.java",
        "run": b"/usr/local/openjdk13/bin/java Main",
    }
    sent = judge0.Filesystem(content=[judge0.File(name=name, content=data) for name, data in files.items()])
    asked = judge0.Submission(
        source_code="",
        language=judge0.MULTI_FILE,
        additional_files=sent,
        stdin=STDIN,
        expected_output=EXPECTED,
    )
    assert judge0.run(client=service, submissions=asked).status is judge0.Status.ACCEPTED


def test_judge0_client_gets_what_it_asks_for(shared: Live) -> None:
    """The package `judge0-client`."""
    files = {
        "Main.java": ANSWER.replace("Sorter", "Main"),
        "Joiner.java": HELPER,
        "words.txt": WORDS,
        "run": "java Main",
    }
    sent = (
        SingleFileSubmission(
            source_code=files["Main.java"],
            language_id=62,
            additional_files={name: data for name, data in files.items() if name not in {"Main.java", "run"}},
            stdin=STDIN,
        ),
        MultiFileSubmission(additional_files=files, stdin=STDIN),
    )

    async def ask() -> None:
        async with Judge0Client(f"http://127.0.0.1:{shared.http_port}", auth_token="left over") as client:
            for submission in sent:
                token = (await client.create_submission(submission)).token
                done = await client.get_submission(token)
                while done.status.id <= judge0.Status.PROCESSING:
                    await asyncio.sleep(0.05)
                    done = await client.get_submission(token)
                assert (done.status.id, done.stdout) == (judge0.Status.ACCEPTED, EXPECTED)
            assert (await client.get_workers())[0].available > 0
            assert (await client.get_about()).version
            assert await client.get_isolate()
            assert await client.get_license()

    asyncio.run(asyncio.wait_for(ask(), 60))


def test_judge0api_logs_in_and_waits(shared: Live) -> None:
    """The package `judge0api`, which sends its token in the address when it logs in."""
    url = f"http://127.0.0.1:{shared.http_port}"
    client = judge0api.Client(url, auth_token="left over", auth_user="left over")
    text = "public class Main { public static void main(String[] a) { System.out.print(a.length); } }"
    done = judge0api.submission.submit(client, text.encode(), 62, expected_output=b"0", cpu_extra_time=0.5)
    assert (done.status["id"], done.stdout) == (judge0.Status.ACCEPTED, b"0")
    assert judge0api.submission.get(client, done.token).stdout == b"0"


def test_memory_beyond_its_limit_says_so(shared: Live) -> None:
    text = "public class Main { public static void main(String[] a) { int[] x = new int[1 << 28]; } }"
    body = {"source_code": text, "language_id": 62, "memory_limit": 64000}
    answer = shared.request("POST", "/submissions?wait=true", json.dumps(body).encode(), HEADERS)
    told = json.loads(answer.text)
    assert (answer.status, told["status"]["id"]) == (201, 11)
    assert told["message"].startswith("Memory limit exceeded")


class _Listener(BaseHTTPRequestHandler):
    """The server that receives call-backs."""

    got: ClassVar[list[tuple[str, dict[str, str], bytes]]] = []

    def do_PUT(self) -> None:
        body = self.rfile.read(int(self.headers["Content-Length"]))
        headers = {name.lower(): value for name, value in self.headers.items()}
        self.got.append((self.path, headers, body))
        self.send_response(204)
        self.end_headers()

    def log_message(self, *_arguments: object) -> None:
        """Say nothing."""


def test_a_call_back_comes_signed_and_to_nobody_else(shared: Live) -> None:
    def metrics() -> str:
        return shared.request("GET", "/metrics").text

    server = HTTPServer(("127.0.0.1", 0), _Listener)
    thread = threading.Thread(target=server.serve_forever, daemon=True)
    thread.start()
    try:
        url = f"http://127.0.0.1:{server.server_port}/done?x=1"
        text = 'public class Main { public static void main(String[] a) { System.out.print("called"); } }'
        body = {"source_code": text, "language_id": 62, "callback_url": url}
        answer = shared.request("POST", "/submissions", json.dumps(body).encode(), HEADERS)
        token = json.loads(answer.text)["token"]
        eventually(lambda: 'callbacks_total{result="sent"} 1.0' in metrics(), "the call-back")
        counted = re.findall(r'javacluster_callbacks_total\{result="(\w+)"\} (\S+)', metrics())
        assert dict(counted) == {"sent": "1.0", "failed": "0.0", "dropped": "0.0"}
        # A call-back that counts as sent is not tried again: exactly one has come, and no other will.
        ((path, headers, sent),) = _Listener.got
    finally:
        server.shutdown()
        server.server_close()
        thread.join()
    told = json.loads(sent)
    assert path == "/done?x=1"
    assert (told["token"], base64.b64decode(told["stdout"])) == (token, b"called")
    signature = hmac.new(CALLBACK_KEY, sent, hashlib.sha256).hexdigest()
    assert headers["x-javacluster-signature"] == f"sha256={signature}"
    with socket.create_server(("127.0.0.2", 0)) as other:
        port = other.getsockname()[1]
        for inside in (f"http://localhost:{port}/", f"http://127.0.0.2:{port}/latest/"):
            body["callback_url"] = inside
            answer = shared.request("POST", "/submissions", json.dumps(body).encode(), HEADERS)
            assert (answer.status, list(json.loads(answer.text))) == (422, ["callback_url"])
        assert not select.select([other], [], [], 0)[0]
