"""A small stand-in for a gateway that grades: it speaks HTTP and runs no Java.

A "program" answers an input with its own text behind `// prints`, and passes the unit tests whose names are
in it. The real gateway is in tests/integration/test_grading.py.
"""

from __future__ import annotations

import hashlib
import json
import re
import threading
from collections import Counter
from collections.abc import Iterator
from contextlib import contextmanager
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from typing import Any

from cluster.api.schemas import LimitsInfo

_TEST = re.compile(r"@Test void (\w+)")
_PACKAGE = re.compile(r"package \w+")
_REASON = re.compile(r"// reason (\w+) (\S+)")
_OPENS = re.compile(r"// opens (\S+)")
_PRINTS = re.compile(r"// prints (.*)")


class GradingGateway:
    """Jobs by their keys, and contents by their hashes.

    Attributes:
        faults: statuses of the next answers, whatever is asked; 0 breaks the connection.
        batch_max: programs of a batch whose uploaded data files fit; the others are too large.
        refuses_junit: it can't run a JUnit that a request brings.
        ran: the names of the tests that were run, one for each time.
        asked: how often which method and kind of path was asked.
    """

    def __init__(self) -> None:
        self.faults: list[int] = []
        self.refuses_junit = False
        self.room = 1000
        self.most = 10_000_000
        self.batch_max = 1000
        self.ran: Counter[str] = Counter()
        self.asked: Counter[str] = Counter()
        self.tokens: set[str] = set()
        self.slow_marker = "compiles slowly"
        self.limits = dict.fromkeys(LimitsInfo.__struct_fields__, 1)
        self.limits_max: dict[str, int] | None = None
        self.jdks = ["17.0.1"]
        self.libraries: list[dict[str, Any]] = []
        self.last_program: dict[str, Any] = {}
        self._files: dict[str, bytes] = {}
        self._jobs: dict[str, dict[str, Any]] = {}
        self._keys: dict[str, str] = {}
        self._lock = threading.Lock()

    def answer(self, method: str, path: str, token: str, body: bytes) -> tuple[int, Any]:
        """Answer a request."""
        with self._lock:
            self.asked[f"{method} /{'/'.join(path.split('/')[1:3])}"] += 1
            self.tokens.add(token)
            if self.faults and (fault := self.faults.pop(0)) != 200:
                return fault, {"detail": "not now"}
            if path == "/v1/runtimes":
                return 200, {
                    "runtimes": [
                        {"language": "java", "version": each, "nodes": [1], "slots": 1} for each in self.jdks
                    ],
                    "libraries": self.libraries,
                    "limits": self.limits,
                    "limits_max": self.limits_max or self.limits,
                    "request": {"request_bytes": 100_000, "source_bytes": 1},
                    "preparations": [],
                }
            if path.startswith("/v1/exercises?name="):
                return 200, {"exercises": []}
            if path.startswith("/v1/files/"):
                name = path.rpartition("/")[2]
                if method == "PUT":
                    assert hashlib.sha256(body).hexdigest() == name
                    self._files[name] = body
                    return 201, {}
                return (200 if name in self._files else 404), {}
            if method == "POST" and len(body) > self.most:
                return 413, {"detail": "too large"}
            if method == "POST":
                too_large = {"problem": {"title": "x", "status": 413, "detail": "too many bytes"}}
                return 202, [
                    self._accepted(program) if at < self.batch_max else too_large
                    for at, program in enumerate(json.loads(body))
                ]
            job = path.rpartition("/")[2].partition("?")[0]
            if job not in self._jobs:
                return 404, {"detail": "no such job"}
            return 200, {"job": job, "status": "finished", "age_s": 1, "result": self._jobs[job]}

    def forget_files(self) -> None:
        """Lose all uploads, as after a week."""
        self._files.clear()

    def _accepted(self, program: dict[str, Any]) -> dict[str, Any]:
        if self.room <= 0:
            self.room += 2
            return {"problem": {"title": "x", "status": 503, "detail": "full"}, "retry_after_s": 1}
        self.room -= 1
        self.last_program = program
        key = program.pop("idempotency_key")
        if program.get("java", {}).get("version") == 99:
            return {
                "problem": {"title": "x", "status": 422, "detail": "no node has it", "path": "$.java.version"}
            }
        if self.refuses_junit and "junit" in program.get("unit_tests", {}):
            return {"problem": {"title": "x", "status": 422, "detail": "these jars do not fit"}}
        if key not in self._keys:
            try:
                result = self._result(program)
            except KeyError:
                return {
                    "problem": {"title": "x", "status": 422, "detail": "unknown sha256", "path": "$.tests"}
                }
            self._keys[key] = f"{len(self._keys):032x}"
            self._jobs[self._keys[key]] = result
        return {"job": self._keys[key]}

    def _result(self, program: dict[str, Any]) -> dict[str, Any]:
        text = "".join(
            value
            for name, value in program["files"].items()
            if name.endswith(".java") and isinstance(value, str)
        )
        if self.slow_marker in text:
            self.ran["compiler"] += 1
            run = {"verdict": "time_limit", "detail": "compile", "message": "compiling took longer than 10 s"}
            return {"job": "x", "verdict": "time_limit", "message": run["message"], "runs": [run]}
        if "is listed slowly" in text:
            self.ran["JUnit"] += 1
            unlisted = {
                "class": "SumTest",
                "name": "",
                "verdict": "time_limit",
                "message": "ran longer than 10 s",
            }
            return {"job": "x", "verdict": "tests_failed", "unit_tests": [unlisted]}
        if "needs Java 21" in text:
            return {"job": "x", "verdict": "compile_error", "hint": "This needs Java 21."}
        if "needs Mockito 5" in text:
            return {
                "job": "x",
                "verdict": "compile_error",
                "library_hint": "This cluster has Mockito 2.23.0.",
            }
        if "needs JUnit 5.11" in text and "junit" not in program["unit_tests"]:
            message = "This cluster has JUnit 5.9.2, which has no `org.junit.FieldSource`."
            tests = program["unit_tests"]["files"]
            file = next((name for name in tests if "FieldSource" in tests[name]), "Bank.java")
            hints = [{"code": "junit_lacks", "message": message, "file": file}]
            return {"job": "x", "verdict": "compile_error", "library_hint": message, "hints": hints}
        if "does not compile" in text:
            compilation = {"text": "Bank.java:1: error: no"}
            return {"job": "x", "verdict": "compile_error", "compilation": compilation}
        if "unit_tests" in program:
            sources = [each for each in program["unit_tests"]["files"].values() if isinstance(each, str)]
            if "import org.absent." in text + "".join(sources) and not program.get("jars"):
                file = "Bank.java" if "import org.absent." in text else "Checks.java"
                message = "package org.absent does not exist"
                error = {"code": "compiler.err.doesnt.exist", "message": message, "file": file}
                compilation = {"text": f"{file}:1: error: {message}", "diagnostics": [error]}
                return {"job": "x", "verdict": "compile_error", "compilation": compilation}
            text += "".join(each for each in sources if "@Test" not in each)
            units = [*self._units(program, text)]
            reasons = [
                {"kind": kind, "file": "Bank.java", "line": 1, "api": api}
                for kind, api in _REASON.findall(text)
            ]
            result = {"job": "x", "verdict": "ok", "unit_tests": units, "unverified": reasons}
            return result | {"opened_files": _OPENS.findall(text)}
        runs = []
        for test in program["tests"]:
            self.ran[test["name"]] += 1
            expected = self._text(test["expected"])
            printed = _PRINTS.search(text)
            right = printed is not None and printed[1] in {expected.strip(), "anything"}
            runs.append(
                {"verdict": "ok" if right else "wrong_answer", "points": float(right), "points_max": 1}
            )
            if not right:
                runs[-1]["message"] = f"line 1: expected {expected.strip()}"
                if program.get("stop"):
                    break
        said = [
            {"code": "javacluster.package", "message": f"not in {name}"} for name in _PACKAGE.findall(text)
        ]
        text = "".join(f"{one['message']}\n" for one in said)
        return {"job": "x", "verdict": "ok", "compilation": {"text": text, "diagnostics": said}, "runs": runs}

    def _units(self, program: dict[str, Any], text: str) -> Iterator[dict[str, Any]]:
        for file, tests in program["unit_tests"]["files"].items():
            for name in _TEST.findall(tests) if file.endswith(".java") else ():
                if f"// hides {name}" in text:
                    continue
                self.ran[name] += 1
                passed = name in text
                yield {
                    "class": file.removesuffix(".java").replace("/", "."),
                    "name": f"{name}()",
                    "verdict": "passed" if passed else "failed",
                    "message": "" if passed else "expected: <1> but was: <2>",
                    "points": float(passed),
                    "points_max": 1,
                }

    def _text(self, content: Any) -> str:
        return self._files[content["sha256"]].decode() if isinstance(content, dict) else content


@contextmanager
def serving(gateway: GradingGateway) -> Iterator[str]:
    """Yield the address of a server on loopback that answers as the gateway does."""

    class Asked(BaseHTTPRequestHandler):
        protocol_version = "HTTP/1.1"

        def _answer(self) -> None:
            body = self.rfile.read(int(self.headers.get("Content-Length") or 0))
            status, value = gateway.answer(
                self.command, self.path, self.headers.get("Authorization", ""), body
            )
            if status == 0:
                self.close_connection = True
                return
            data = b"" if self.command == "HEAD" else json.dumps(value).encode()
            self.send_response(status)
            self.send_header("Content-Length", str(len(data)))
            if status in {429, 503}:
                self.send_header("Retry-After", "7")
            self.end_headers()
            self.wfile.write(data)

        do_GET = do_HEAD = do_POST = do_PUT = _answer

        def log_message(self, *_arguments: object) -> None:
            """Say nothing."""

    server = ThreadingHTTPServer(("127.0.0.1", 0), Asked)
    thread = threading.Thread(target=server.serve_forever, kwargs={"poll_interval": 0.01}, daemon=True)
    thread.start()
    try:
        yield f"http://127.0.0.1:{server.server_port}"
    finally:
        server.shutdown()
        server.server_close()
        thread.join()
