"""Judge0's interface: every call, attribute and status, and its error messages (docs/use/drop-in)."""

from __future__ import annotations

import base64
import hashlib
import hmac
import io
import json
import zipfile
from typing import Any

import attrs
import pytest

from cluster.config import CompatSettings, GatewaySettings
from cluster.config.tokens import Token, digest_of
from cluster.core.events import RequestAbandoned, RequestArrived
from cluster.gateway.callbacks.signatures import SIGNATURE
from cluster.gateway.compat.judge0.attributes import Submission
from cluster.gateway.compat.judge0.query_and_body import UNEVEN
from cluster.gateway.compat.judge0.results import ALL_FIELDS, DEFAULT_FIELDS, Timestamps, document
from cluster.limits import MIB
from cluster.wire.features import RETURNED_FILES, needs_of
from cluster.wire.jobs import (
    OR_NAME_IT,
    Compilation,
    DataFile,
    Input,
    OmissionReason,
    OmittedFile,
    Options,
    Outcome,
    Program,
    Reason,
    Refusal,
    ReturnFiles,
    Run,
    Source,
    Support,
    Verdict,
)
from tests.support.fake_gateway import JOB, Gateway, a_view

SOURCE = "public class Main { public static void main(String[] a) {} }"
JSON = {"Content-Type": "application/json"}
TOKEN = "01234567-89ab-cdef-0123-456789abcdef"
NOBODY = "00000000-0000-4000-8000-000000000000"
HOST = "grader.example.org"


@pytest.fixture
def gateway() -> Gateway:
    compat = CompatSettings(
        interfaces=("judge0",), callback_allow=(HOST, "192.0.2.0/24"), callback_key_file="key"
    )
    gateway = Gateway(GatewaySettings(source_bytes=2000, compat=compat))
    java = {1: "17.0.15", 3: "17.0.15"}
    nodes = tuple(
        attrs.evolve(node, java=java.get(node.id, ""), sandbox="bubblewrap" if node.id in java else "")
        for node in gateway.view.nodes
    )
    gateway.view = a_view(nodes=nodes)
    return gateway


def body(**changes: Any) -> bytes:
    return json.dumps({"source_code": SOURCE, "language_id": 62} | changes).encode()


def post(gateway: Gateway, sent: bytes, query: str = "", headers: dict[str, str] | None = None) -> Any:
    return gateway.send("POST", f"/submissions{query}", data=sent, headers=headers or JSON)


def create(gateway: Gateway, **changes: Any) -> Program:
    response, answer = gateway.result(post(gateway, body(**changes)))
    assert (response.code, json.loads(answer)) == (201, {"token": TOKEN})
    return gateway.arrived().program


def told(gateway: Gateway, query: str = "") -> dict[str, Any]:
    response, answer = gateway.fetch("GET", f"/submissions/{TOKEN}{query}")
    assert response.code == 200
    decoded: dict[str, Any] = json.loads(answer)
    return decoded


def document_of(gateway: Gateway, run: Run, query: str = "", **changes: Any) -> dict[str, Any]:
    create(gateway, **changes)
    gateway.clock.advance(2.5)
    gateway.answer(Outcome(run.verdict, "", Compilation(), (run,), worker=1))
    return told(gateway, query)


def wrong(gateway: Gateway, **changes: Any) -> dict[str, list[str]]:
    response, answer = gateway.result(post(gateway, body(**changes)))
    assert response.code == 422
    assert gateway.events == []
    decoded: dict[str, list[str]] = json.loads(answer)
    return decoded


def encoded(text: str | bytes) -> str:
    return base64.b64encode(text.encode() if isinstance(text, str) else text).decode()


def archive(compression: int = zipfile.ZIP_DEFLATED, **files: bytes) -> str:
    buffer = io.BytesIO()
    with zipfile.ZipFile(buffer, "w", compression) as opened:
        for name, data in files.items():
            opened.writestr(name.replace("__", "/").replace("_", "."), data)
    return encoded(buffer.getvalue())


def _behind(text: str) -> str:
    """Cut off the archive's first bytes, which the offsets in its directory still count."""
    return encoded(base64.b64decode(text)[14:])


def _understated(text: str) -> str:
    """Make the archive's end record claim a single file; readers go by the size of the directory instead."""
    data = bytearray(base64.b64decode(text))
    data[-14:-10] = b"\1\0\1\0"
    return encoded(bytes(data))


def test_it_is_off_unless_it_is_switched_on() -> None:
    assert Gateway().fetch("GET", "/languages")[0].code == 404


def test_a_submission_becomes_a_program_that_bypasses_the_cache(gateway: Gateway) -> None:
    asked = create(gateway, stdin="in", command_line_arguments="a 'b c' $x;y", language_id="91")
    assert asked.sources == (Source("Main.java", SOURCE),)
    assert asked.inputs == (Input(("a", "b c", "xy"), b"in"),)
    assert (gateway.arrived().use_cache, gateway.arrived().keep) == (False, False)


FORM = "application/x-www-form-urlencoded"
PARTS = (
    b'--x\r\nContent-Disposition: form-data; name="language_id"\r\n\r\n62\r\n'
    b'--x\r\nContent-Disposition: form-data; name="source_code"; filename="A.java"\r\n'
    b"Content-Type: text/x-java\r\n\r\nclass A {}\r\n--x--\r\n"
)


@pytest.mark.parametrize(
    ("query", "kind", "sent"),
    [
        ("", FORM, b"language_id=62&source_code=class+A+%7B%7D"),
        ("", "multipart/form-data; boundary=x", PARTS),
        ("?language_id=62", FORM, b"source_code=class+A+%7B%7D"),
        ("?language_id=62&source_code=class+A+%7B%7D", "", b""),
        ("?source_code=class+A+%7B%7D", "application/json", b'{"language_id": 62}'),
    ],
)
def test_attributes_may_come_in_a_form_or_in_the_address(
    gateway: Gateway, query: str, kind: str, sent: bytes
) -> None:
    headers = {"Content-Type": kind} if kind else {"Accept": "*/*"}
    response, _answer = gateway.result(post(gateway, sent, query, headers))
    assert response.code == 201
    assert gateway.arrived().program.sources == (Source("", "class A {}"),)


def test_a_form_may_hold_a_batch(gateway: Gateway) -> None:
    fields = "submissions[][language_id]=62&submissions[][source_code]=class+A+%7B%7D&"
    tokens = iter([JOB, "f" * 32])
    gateway.requests.new_job_id = lambda: next(tokens)
    headers = {"Content-Type": FORM}
    answer = gateway.fetch("POST", "/submissions/batch", data=(fields * 2).encode(), headers=headers)[1]
    assert [list(one) for one in json.loads(answer)] == [["token"], ["token"]]
    uneven = (fields + "submissions[][stdin]=1&" + fields).encode()
    response, answer = gateway.fetch("POST", "/submissions/batch", data=uneven, headers=headers)
    assert (response.code, json.loads(answer)) == (400, {"error": UNEVEN})


def test_a_body_may_say_how_it_gets_a_response(gateway: Gateway) -> None:
    sent = post(gateway, body(wait="true", fields="stdout"))
    gateway.answer(Outcome(Verdict.OK, "", None, (Run(Verdict.OK, stdout=b"x", exit_code=0),)))
    assert json.loads(gateway.result(sent)[1]) == {"stdout": "x"}


def test_texts_may_come_and_go_in_base64(gateway: Gateway) -> None:
    sent = body(source_code=encoded(SOURCE), stdin=encoded(b"\xff"), expected_output=encoded("x" * 60))
    gateway.result(post(gateway, sent, "?base64_encoded=true"))
    assert gateway.arrived().program == Program(
        (Source("Main.java", SOURCE),),
        inputs=(Input((), b"\xff"),),
        options=Options(expected_class="Main"),
        return_files=ReturnFiles(MIB, 100, optional=True),
    )
    gateway.answer(Outcome(Verdict.OK, "", None, (Run(Verdict.OK, stdout=b"x" * 60, exit_code=0),)))
    answer = told(gateway, "?base64_encoded=true&fields=stdout,stdin,status_id,source_code")
    assert list(answer) == ["stdout", "stdin", "status_id", "source_code"]
    assert answer["stdout"] == encoded("x" * 60)[:60] + "\n" + encoded("x" * 60)[60:] + "\n"
    assert (answer["stdin"], answer["status_id"]) == ("/w==\n", 3)


def test_limits_are_kilobytes_and_seconds_and_may_be_texts(gateway: Gateway) -> None:
    limits = create(
        gateway, cpu_time_limit="1.5", wall_time_limit=3, memory_limit=64000, max_processes_and_or_threads=40
    ).limits
    assert (limits.cpu_s, limits.wall_s, limits.memory_bytes, limits.processes) == (1.5, 3, 64000 * 1024, 40)


def test_a_larger_stack_and_more_output_are_given(gateway: Gateway) -> None:
    program = create(gateway, stack_limit=64000, max_file_size=4096)
    assert (program.options.stack_bytes, program.limits.output_bytes) == (64000 * 1024, 4 * MIB)
    assert told(gateway, "?fields=stack_limit,max_file_size") == {"stack_limit": 64000, "max_file_size": 4096}


def test_a_small_stack_is_the_default_one(gateway: Gateway) -> None:
    assert create(gateway, stack_limit=100).options.stack_bytes == 0


@pytest.mark.parametrize(("cpu_s", "status"), [(1.4, 3), (1.6, 5)])
def test_a_program_that_used_extra_time_was_late(gateway: Gateway, cpu_s: float, status: int) -> None:
    run = Run(Verdict.OK, stdout=b"x", exit_code=0, cpu_s=cpu_s)
    answer = document_of(gateway, run, "?fields=status_id,stdout,time", cpu_time_limit=1.5, cpu_extra_time=2)
    assert gateway.arrived().program.limits.cpu_s == 3.5
    assert answer == {"status_id": status, "stdout": "x", "time": f"{cpu_s:.3f}"}


def test_limits_for_each_process_are_those_of_the_one_process(gateway: Gateway) -> None:
    names = [f"enable_per_process_and_thread_{what}_limit" for what in ("time", "memory")]
    create(gateway, **dict.fromkeys(names, True))
    assert told(gateway, f"?fields={','.join(names)}") == dict.fromkeys(names, True)


def test_what_no_jvm_starts_with_is_raised(gateway: Gateway) -> None:
    limits = create(gateway, memory_limit=2048, max_processes_and_or_threads=1).limits
    assert (limits.memory_bytes, limits.processes) == (32 * MIB, 32)


def test_several_runs_share_the_capacity_for_output(gateway: Gateway) -> None:
    program = create(gateway, number_of_runs=20)
    assert len(program.inputs) == 20
    assert program.limits.output_bytes == 24 * MIB // 60


def test_additional_files_are_unpacked(gateway: Gateway) -> None:
    files = archive(words_txt=b"one", data__in_bin=b"\xff", lib__Helper_java=b"package lib;")
    program = create(gateway, additional_files=files)
    assert program.sources == (Source("Main.java", SOURCE),)
    assert program.support == Support((Source("lib/Helper.java", "package lib;"),))
    assert [file.name for file in program.files] == ["data/in.bin", "lib/Helper.java", "words.txt"]
    assert program.main_class == "Main"


def test_workers_without_support_files_compile_all_sources(gateway: Gateway) -> None:
    """While a cluster is updated, all workers may be of the release before."""
    gateway.jobs.unsupported = lambda program: (
        None if program.support is None else Refusal(Reason.UNSUPPORTED, "support-files")
    )
    program = create(gateway, additional_files=archive(Helper_java=b"class Helper {}", X_class=b"\xca"))
    assert (program.sources, program.files) == (
        (Source("Main.java", SOURCE), Source("Helper.java", "class Helper {}")),
        (DataFile("X.class", b"\xca"),),
    )


def test_a_program_of_several_files_says_itself_how_it_starts(gateway: Gateway) -> None:
    files = archive(Main_java=b"class Main {}", run=b"java -ea Main 1", compile=b"javac *.java", a_txt=b"x")
    program = create(gateway, language_id=89, source_code="", additional_files=files)
    assert program.sources == (Source("Main.java", "class Main {}"),)
    assert (program.main_class, program.inputs) == ("Main", (Input(("1",)),))
    assert (program.options.assertions, program.files) == (True, (DataFile("a.txt", b"x"),))
    assert told(gateway, "?fields=language")["language"] == {"id": 89, "name": "Multi-file program"}


def test_a_program_may_come_compiled(gateway: Gateway) -> None:
    files = archive(run=b"java -cp a.jar demo.Main", a_jar=b"PK")
    program = create(gateway, language_id=89, source_code="", additional_files=files)
    assert program.sources == (Source("Empty.java", ""),)
    assert (program.main_class, program.support) == (
        "demo.Main",
        Support(binaries=(DataFile("a.jar", b"PK"),)),
    )


def test_main_is_asked_for_only_where_it_is(gateway: Gateway) -> None:
    """A submission whose class has another name runs with additional files as it does without them."""
    files = archive(Helper_java=b"class Helper {}")
    source = SOURCE.replace("class Main", "class Solution")
    assert create(gateway, source_code=source, additional_files=files).main_class == ""


def test_an_archive_inside_an_archive_is_a_file(gateway: Gateway) -> None:
    """The inner archive is not compressed: its directory is in the outer one's bytes, but must not count."""
    inner = base64.b64decode(archive(zipfile.ZIP_STORED, **{f"d{i}/": b"" for i in range(1001)}))
    program = create(gateway, additional_files=archive(zipfile.ZIP_STORED, inner_zip=inner))
    assert program.files == (DataFile("inner.zip", inner),)


@pytest.mark.parametrize(
    ("changes", "attribute", "words"),
    [
        ({"source_code": ""}, "source_code", "can't be blank"),
        ({"source_code": None}, "source_code", "can't be blank"),
        ({"source_code": 7}, "source_code", "is not a text"),
        ({"source_code": "x" * 2001}, "source_code", "2001 bytes of source"),
        ({"language_id": None}, "language_id", "can't be blank"),
        ({"language_id": 71}, "language_id", "language with id 71 doesn't exist"),
        ({"language_id": "java"}, "language_id", "is not a number"),
        ({"cpu_time_limit": 121}, "cpu_time_limit", "must be less than or equal to 120"),
        ({"cpu_time_limit": -1}, "cpu_time_limit", "must be greater than or equal to 0"),
        ({"cpu_time_limit": "NaN"}, "cpu_time_limit", "is not a number"),
        ({"language_id": "inf"}, "language_id", "is not a number"),
        ({"cpu_time_limit": "-inf"}, "cpu_time_limit", "is not a number"),
        ({"wall_time_limit": 0.5}, "wall_time_limit", "must be greater than or equal to 1"),
        ({"wall_time_limit": 100000}, "wall_time_limit", "must be less than or equal to 120"),
        ({"memory_limit": 1000}, "memory_limit", "must be greater than or equal to 2048"),
        ({"memory_limit": 10**9}, "memory_limit", "must be less than or equal to 524288"),
        ({"stack_limit": 10**9}, "stack_limit", "must be less than or equal to 128000"),
        (
            {"max_processes_and_or_threads": 9999},
            "max_processes_and_or_threads",
            "or equal to 4096",
        ),
        ({"max_file_size": 10**6}, "max_file_size", "must be less than or equal to 4096"),
        ({"number_of_runs": 21}, "number_of_runs", "must be less than or equal to 20"),
        ({"cpu_extra_time": 6}, "cpu_extra_time", "must be less than or equal to 5"),
        ({"compiler_options": "-g " * 200}, "compiler_options", "is too long"),
        ({"enable_network": True}, "enable_network", "enabling network is not allowed"),
        ({"language_id": 89, "source_code": ""}, "additional_files", "can't be blank"),
        ({"language_id": 89, "additional_files": archive(run=b"java A")}, "source_code", "must be blank"),
        (
            {"language_id": 89, "source_code": "", "additional_files": archive(run=b"./a.out")},
            "additional_files",
            "`run` has `./a.out`",
        ),
        ({"command_line_arguments": "x" * 513}, "command_line_arguments", "is too long"),
        ({"command_line_arguments": "'"}, "command_line_arguments", "can't be split"),
        ({"callback_url": "http://127.0.0.1/"}, "callback_url", "is not a host that callbacks may go to"),
        ({"additional_files": encoded("no archive")}, "additional_files", "the archive can't be read"),
        ({"additional_files": archive(x__x=b"")[:20]}, "additional_files", "the archive can't be read"),
        (
            {"additional_files": _behind(archive(x=b"x" * 50))},
            "additional_files",
            "the archive can't be read",
        ),
        ({"additional_files": archive(big=bytes(11 * MIB))}, "additional_files", "the archive holds more"),
        (
            {"additional_files": archive(zipfile.ZIP_STORED, **{f"d{i}/": b"" for i in range(1001)})},
            "additional_files",
            "it lists more than 1000 files and folders",
        ),
        (
            {
                "additional_files": _understated(
                    archive(zipfile.ZIP_STORED, **{f"d{i}/": b"" for i in range(1001)})
                )
            },
            "additional_files",
            "it lists more than 1000 files and folders",
        ),
        (
            {"additional_files": archive(zipfile.ZIP_BZIP2, big=bytes(11 * MIB))},
            "additional_files",
            "the archive's 'big' is neither stored nor deflated",
        ),
        (
            {"additional_files": archive(zipfile.ZIP_LZMA, big=bytes(11 * MIB))},
            "additional_files",
            "the archive's 'big' is neither stored nor deflated",
        ),
    ],
)
def test_mistakes_are_reported_by_attribute(
    gateway: Gateway, changes: dict[str, Any], attribute: str, words: str
) -> None:
    errors = wrong(gateway, **changes)
    assert list(errors) == [attribute]
    assert words in errors[attribute][0]


def test_all_mistakes_are_reported_at_once(gateway: Gateway) -> None:
    assert set(wrong(gateway, source_code="", language_id=1, stack_limit=-1)) == {
        "source_code",
        "language_id",
        "stack_limit",
    }


@pytest.mark.parametrize("sent", [b"{", b"[]", b"\xff", b"[" * 1500])
def test_what_is_no_object_is_refused(gateway: Gateway, sent: bytes) -> None:
    response, answer = gateway.result(post(gateway, sent))
    assert (response.code, list(json.loads(answer))) == (400, ["error"])


@pytest.mark.parametrize(
    ("run", "status", "message", "code", "signal"),
    [
        (Run(Verdict.OK, stdout=b"x", exit_code=0), 3, None, 0, None),
        (Run(Verdict.TIME_LIMIT, "cpu", signal=9), 5, "Time limit exceeded", 0, 9),
        (Run(Verdict.TIME_LIMIT, "wall", signal=9), 5, "Time limit exceeded (wall clock)", 0, 9),
        (Run(Verdict.RUNTIME_ERROR, exit_code=2), 11, "Exited with error status 2", 2, None),
        (
            Run(Verdict.MEMORY_LIMIT, "heap", "OutOfMemoryError", exit_code=1),
            11,
            "Memory limit exceeded: OutOfMemoryError",
            1,
            None,
        ),
        (Run(Verdict.MEMORY_LIMIT, "native", signal=9), 12, "Memory limit exceeded: native", 0, 9),
        (Run(Verdict.OUTPUT_LIMIT, "stdout", "too much", signal=9), 8, "too much", 0, 25),
        (Run(Verdict.SIGNALLED, signal=11), 7, "Caught fatal signal 11", 0, 11),
        (Run(Verdict.SIGNALLED, signal=8), 9, "Caught fatal signal 8", 0, 8),
        (Run(Verdict.SIGNALLED, signal=6), 10, "Caught fatal signal 6", 0, 6),
        (Run(Verdict.SIGNALLED, signal=15), 12, "Caught fatal signal 15", 0, 15),
        (Run(Verdict.INTERNAL_ERROR, message="broken"), 13, "broken", 0, None),
    ],
)
def test_every_ending_has_its_status(
    gateway: Gateway, run: Run, status: int, message: str | None, code: int, signal: int | None
) -> None:
    fields = "?fields=status,message,exit_code,exit_signal"
    assert document_of(gateway, run, fields) == {
        "status": {
            "id": status,
            "description": json.loads(gateway.fetch("GET", "/statuses")[1])[status - 1]["description"],
        },
        "message": message,
        "exit_code": code,
        "exit_signal": signal,
    }


@pytest.mark.parametrize(
    ("expected", "status"),
    [("1 \n2\n\n", 3), ("1\n2", 3), ("1\n3", 4), ("", 4), (None, 3), (" 1\n2", 4)],
)
def test_what_is_expected_is_compared_but_for_white_space_at_ends(
    gateway: Gateway, expected: str | None, status: int
) -> None:
    run = Run(Verdict.OK, stdout=b"1\n2  \n", exit_code=0)
    assert document_of(gateway, run, "?fields=status_id", expected_output=expected) == {"status_id": status}


@pytest.mark.parametrize(
    ("merged", "expected", "status"),
    [(True, "1\n2", 3), (True, "1", 4), (False, "1", 3), (False, "1\n2", 4)],
)
def test_what_is_compared_is_what_is_shown(
    gateway: Gateway, merged: bool, expected: str, status: int
) -> None:
    run = Run(Verdict.OK, stdout=b"1\n", stderr=b"2\n", exit_code=0)
    asked = {"expected_output": expected, "redirect_stderr_to_stdout": merged}
    assert document_of(gateway, run, "?fields=status_id", **asked) == {"status_id": status}


def test_compile_errors_come_as_compile_output(gateway: Gateway) -> None:
    create(gateway)
    gateway.answer(Outcome(Verdict.COMPILE_ERROR, "x", Compilation(text="Main.java:1: error")))
    answer = told(gateway)
    assert answer["status"] == {"id": 6, "description": "Compilation Error"}
    assert answer["compile_output"] == "Main.java:1: error"
    assert [answer[name] for name in ("stdout", "stderr", "time", "memory", "message")] == [None] * 5


def test_of_several_classes_one_is_to_be_called_main(gateway: Gateway) -> None:
    create(gateway)
    text = f"error: several: A, B; call one of them `Main`{OR_NAME_IT}\n"
    gateway.answer(Outcome(Verdict.COMPILE_ERROR, "x", Compilation(text=text)))
    assert told(gateway)["compile_output"] == "error: several: A, B; call one of them `Main`\n"


def test_a_compilation_that_takes_too_long_says_so(gateway: Gateway) -> None:
    answer = document_of(gateway, Run(Verdict.TIME_LIMIT, "compile"))
    assert answer["status"]["id"] == 6
    assert answer["compile_output"] == "Compilation time limit exceeded."


def test_our_own_failures_are_internal_errors(gateway: Gateway) -> None:
    create(gateway)
    gateway.answer(Outcome(Verdict.WORKER_LOST))
    answer = told(gateway)
    assert answer["status"] == {"id": 13, "description": "Internal Error"}
    assert answer["message"]


def test_the_default_attributes_are_judge0s(gateway: Gateway) -> None:
    create(gateway)
    pending = told(gateway)
    assert tuple(pending) == DEFAULT_FIELDS
    assert pending["status"] == {"id": 2, "description": "Processing"}
    run = Run(Verdict.OK, stdout=b"x\n", exit_code=0, wall_s=0.5, cpu_s=0.25, peak_memory_bytes=2048)
    gateway.answer(Outcome(Verdict.OK, "", Compilation(), (run,), worker=1))
    assert told(gateway) == {
        "token": TOKEN,
        "time": "0.250",
        "memory": 2,
        "stdout": "x\n",
        "stderr": None,
        "compile_output": None,
        "message": None,
        "status": {"id": 3, "description": "Accepted"},
    }


def test_every_attribute_can_be_asked_for(gateway: Gateway) -> None:
    run = Run(Verdict.OK, stdout=b"x", stderr=b"e", exit_code=0, wall_s=0.5)
    answer = document_of(gateway, run, "?fields=*", expected_output="x", redirect_stderr_to_stdout=True)
    assert tuple(answer) == ALL_FIELDS
    assert set(document(TOKEN, _blank(), None, Timestamps(0.0), ALL_FIELDS, base64=True)) == set(ALL_FIELDS)
    assert (answer["stdout"], answer["stderr"]) == ("xe", None)
    assert (answer["created_at"], answer["finished_at"]) == (
        "2023-11-14T22:13:20.500Z",
        "2023-11-14T22:13:23.000Z",
    )
    assert (answer["cpu_time_limit"], answer["wall_time"]) == ("5.0", "0.500")
    assert answer["language"] == {"id": 62, "name": "Java (OpenJDK 17.0.15)"}


def _blank() -> Submission:
    return Submission(source_code=b"", language_id=62, program=Program(()))


def test_averages_are_reported_over_all_runs(gateway: Gateway) -> None:
    create(gateway, number_of_runs=2, expected_output="x")
    runs = (
        Run(Verdict.OK, stdout=b"x", exit_code=0, cpu_s=0.1, peak_memory_bytes=1024),
        Run(Verdict.OK, stdout=b"y", exit_code=0, cpu_s=0.3, peak_memory_bytes=3072),
    )
    gateway.answer(Outcome(Verdict.OK, "", Compilation(), runs))
    answer = told(gateway)
    assert (answer["time"], answer["memory"], answer["status"]["id"]) == ("0.200", 2, 4)


@pytest.mark.parametrize("query", ["?fields=nothing", "?fields=token,nothing"])
def test_attributes_that_do_not_exist_are_refused(gateway: Gateway, query: str) -> None:
    create(gateway)
    response, answer = gateway.fetch("GET", f"/submissions/{TOKEN}{query}")
    assert (response.code, json.loads(answer)) == (400, {"error": "invalid fields: [nothing]"})


def test_bytes_that_are_no_text_need_base64(gateway: Gateway) -> None:
    sent = post(gateway, body(), "?wait=true")
    gateway.answer(Outcome(Verdict.OK, "", None, (Run(Verdict.OK, stdout=b"\xfe", exit_code=0),)))
    response, answer = gateway.result(sent)
    assert response.code == 201
    assert json.loads(answer)["token"] == TOKEN
    assert "use base64_encoded=true" in json.loads(answer)["error"]
    assert gateway.fetch("GET", f"/submissions/{TOKEN}")[0].code == 400
    assert told(gateway, "?base64_encoded=true")["stdout"] == "/g==\n"


def test_a_client_may_wait(gateway: Gateway) -> None:
    sent = post(gateway, body(), "?wait=true&fields=stdout")
    gateway.answer(Outcome(Verdict.OK, "", None, (Run(Verdict.OK, stdout=b"x", exit_code=0),)))
    response, answer = gateway.result(sent)
    assert (response.code, json.loads(answer)) == (201, {"stdout": "x"})


def test_overload_is_a_full_queue_to_a_client_that_waits(gateway: Gateway) -> None:
    def refuse(event: Any) -> None:
        gateway.events.append(event)
        gateway.answer(Refusal(Reason.OVERLOADED, "1000 wait"))

    gateway.requests._feed = refuse
    response, answer = gateway.result(post(gateway, body(), "?wait=true"))
    assert (response.code, json.loads(answer)) == (503, {"error": "queue is full"})
    assert gateway.fetch("GET", f"/submissions/{TOKEN}")[0].code == 404


@pytest.mark.parametrize("token", [NOBODY, "x", "batch2", f"{TOKEN}0"])
def test_an_unknown_token_is_not_found(gateway: Gateway, token: str) -> None:
    for method in ("GET", "DELETE"):
        response, answer = gateway.fetch(method, f"/submissions/{token}")
        assert (response.code, json.loads(answer)) == (404, {"status": 404, "error": "Not Found"})


def test_only_what_has_ended_can_be_deleted(gateway: Gateway) -> None:
    create(gateway)
    response, answer = gateway.fetch("DELETE", f"/submissions/{TOKEN}")
    assert response.code == 400
    assert json.loads(answer)["error"].endswith("because its status is 2 (Processing)")
    gateway.answer(Outcome(Verdict.OK, "", None, (Run(Verdict.OK, stdout=b"x", exit_code=0),)))
    response, answer = gateway.fetch("DELETE", f"/submissions/{TOKEN}?fields=stdout")
    assert (response.code, json.loads(answer)) == (200, {"stdout": "eA==\n"})
    assert gateway.fetch("GET", f"/submissions/{TOKEN}")[0].code == 404


def test_batches_keep_their_order_and_their_mistakes(gateway: Gateway) -> None:
    tokens = iter([JOB, "f" * 32])
    gateway.requests.new_job_id = lambda: next(tokens)
    submissions = [json.loads(body()), {"language_id": 62}, json.loads(body(stdin="2")), 7]
    response, answer = gateway.result(
        gateway.send(
            "POST", "/submissions/batch", data=json.dumps({"submissions": submissions}).encode(), headers=JSON
        )
    )
    first, second, third, fourth = json.loads(answer)
    assert response.code == 201
    assert (first, second) == ({"token": TOKEN}, {"source_code": ["can't be blank"]})
    assert third == {"token": "ffffffff-ffff-ffff-ffff-ffffffffffff"}
    assert set(fourth) == {"source_code", "language_id"}
    wanted = f"{third['token']},{NOBODY},{TOKEN}"
    for query, headers in ((f"tokens={wanted}&", {}), ("", {"Tokens": wanted})):
        path = f"/submissions/batch?{query}fields=token,stdin"
        assert json.loads(gateway.fetch("GET", path, headers=headers)[1]) == {
            "submissions": [{"token": third["token"], "stdin": "2"}, None, {"token": TOKEN, "stdin": None}]
        }


def test_a_batch_is_not_as_large_as_twenty_times_the_largest(gateway: Gateway) -> None:
    """The response is made in one step, and a client may ask for the same submission several times in it."""
    gateway.fetch(
        "POST",
        "/submissions",
        data=json.dumps({"source_code": SOURCE, "language_id": 62}).encode(),
        headers=JSON,
    )
    gateway.answer(Outcome(Verdict.OK, runs=(Run(Verdict.OK, stdout=b"x" * (2 * MIB)),)))
    for count, status in ((15, 200), (16, 413)):
        path = "/submissions/batch?tokens=" + ",".join([TOKEN] * count)
        response, answer = gateway.fetch("GET", path + "&fields=token")
        assert response.code == status
    assert "ask for fewer" in json.loads(answer)["error"]


@pytest.mark.parametrize(
    ("method", "path", "sent"),
    [
        ("POST", "/submissions/batch", {"submissions": []}),
        ("POST", "/submissions/batch", {}),
        ("POST", "/submissions/batch", {"submissions": [{}] * 21}),
        ("GET", "/submissions/batch", None),
        ("GET", "/submissions/batch?tokens=" + ",".join([NOBODY] * 21), None),
    ],
)
def test_a_batch_has_one_to_twenty(gateway: Gateway, method: str, path: str, sent: Any) -> None:
    response, answer = gateway.fetch(
        method, path, data=json.dumps(sent).encode() if sent is not None else b"", headers=JSON
    )
    assert response.code == 400
    assert "in a batch" in json.loads(answer)["error"]


def test_a_batch_of_mistakes_alone_is_422(gateway: Gateway) -> None:
    sent = json.dumps({"submissions": [{}]}).encode()
    assert gateway.fetch("POST", "/submissions/batch", data=sent, headers=JSON)[0].code == 422


def test_a_batch_is_taken_whole_or_not_at_all(gateway: Gateway) -> None:
    """Submissions before the refused one are cancelled without callbacks: no client has their tokens."""
    gateway.access.needed = True
    gateway.access.replace([Token(name="course", sha256=digest_of("secret"), rate=1.0, burst=2)])
    tokens = iter([JOB, "f" * 32])
    gateway.requests.new_job_id = lambda: next(tokens)
    one = json.loads(body(callback_url=f"https://{HOST}/done"))
    sent = json.dumps({"submissions": [one] * 3}).encode()
    known = {"X-Auth-Token": "secret"}
    response, answer = gateway.fetch("POST", "/submissions/batch", data=sent, headers=JSON | known)
    assert (response.code, list(json.loads(answer))) == (429, ["error"])
    arrived = [event.request for event in gateway.events if isinstance(event, RequestArrived)]
    cancelled = [event.request for event in gateway.events if isinstance(event, RequestAbandoned)]
    assert (len(arrived), cancelled) == (2, arrived)
    assert gateway.fetch("GET", f"/submissions/{TOKEN}", headers=known)[0].code == 404
    assert gateway.puts == []


def test_a_callback_is_signed_and_holds_the_default_attributes(gateway: Gateway) -> None:
    create(gateway, callback_url=f"https://{HOST}/done")
    assert gateway.puts == []
    gateway.answer(Outcome(Verdict.OK, "", None, (Run(Verdict.OK, stdout=b"x", exit_code=0),)))
    ((url, sent, headers, answer),) = gateway.puts
    assert url == f"https://{HOST}/done"
    decoded = json.loads(sent)
    assert (tuple(decoded), decoded["stdout"]) == (DEFAULT_FIELDS, "eA==\n")
    signature = hmac.new(b"0123456789abcdef", sent, hashlib.sha256).hexdigest()
    assert {name: headers[name] for name in ("Content-Type", SIGNATURE)} == {
        "Content-Type": "application/json",
        SIGNATURE: f"sha256={signature}",
    }
    answer.callback(200)
    assert gateway.callbacks.sent == 1


def test_it_reports_about_itself(gateway: Gateway) -> None:
    def get(path: str) -> Any:
        response, answer = gateway.fetch("GET", path)
        assert response.code == 200, path
        return json.loads(answer)

    names = [(62, "Java (OpenJDK 17.0.15)"), (91, "Java (JDK 17.0.15)"), (89, "Multi-file program")]
    assert get("/languages") == [{"id": number, "name": name} for number, name in names]
    assert get("/languages/all")[0] == {"id": 62, "name": names[0][1], "is_archived": False}
    assert set(get("/languages/62")) == {"id", "name", "is_archived", "source_file", "compile_cmd", "run_cmd"}
    for unknown in ("71", "java", "9" * 30):
        assert gateway.fetch("GET", f"/languages/{unknown}")[0].code == 404
    assert [status["id"] for status in get("/statuses")] == list(range(1, 15))
    assert get("/about")["version"] == "1.14.0"
    assert get("/workers") == [
        {"queue": "default", "size": 0, "available": 4, "idle": 3, "working": 1, "paused": 0, "failed": 0}
    ]
    assert get("/system_info")["CPU(s)"] == "2"
    for path in ("/version", "/isolate", "/license"):
        assert gateway.fetch("GET", path)[1].strip()


def test_it_counts_what_has_ended(gateway: Gateway) -> None:
    document_of(gateway, Run(Verdict.OK, stdout=b"x", exit_code=0), expected_output="y")
    numbers = json.loads(gateway.fetch("GET", "/statistics")[1])
    assert numbers["statuses"] == [{"status": {"id": 4, "name": "Wrong Answer"}, "count": 1}]
    assert numbers["languages"][0]["language"] == {"id": 62, "name": "Java (OpenJDK 17.0.15)"}
    submissions = numbers["submissions"]
    assert (submissions["total"], submissions["today"], len(submissions["last_30_days"])) == (1, 1, 30)
    assert numbers["database"]["size_in_bytes"] > 0


def test_the_configuration_reports_the_gateways_limits(gateway: Gateway) -> None:
    config = json.loads(gateway.fetch("GET", "/config_info")[1])
    told = {
        "cpu_time_limit": 5,
        "max_cpu_time_limit": 120,
        "wall_time_limit": 10,
        "max_wall_time_limit": 120,
        "memory_limit": 262144,
        "max_memory_limit": 524288,
        "max_processes_and_or_threads": 1024,
        "max_max_processes_and_or_threads": 4096,
    }
    assert {name: config[name] for name in told} == told
    assert config["enable_callbacks"] is True
    assert (config["allow_enable_network"], config["enable_compiler_options"]) == (False, True)
    assert len(config) == 40


# --- Tokens and rate limits, in each system's own way --------------------------------------------


def _guarded() -> Gateway:
    compat = CompatSettings(interfaces=("jobe", "piston", "judge0"))
    gateway = Gateway(GatewaySettings(compat=compat))
    gateway.access.needed = True
    gateway.access.replace(
        [
            Token(name="course", sha256=digest_of("secret"), rate=1.0, burst=2),
            Token(name="other", sha256=digest_of("another")),
        ]
    )
    nodes = tuple(attrs.evolve(node, java="17.0.15") for node in gateway.view.nodes)
    gateway.view = a_view(nodes=nodes)
    return gateway


@pytest.mark.parametrize(
    "header",
    [
        {"Authorization": "Bearer secret"},
        {"Authorization": "secret"},
        {"X-Auth-Token": "secret"},
        {"X-API-KEY": "secret"},
    ],
)
def test_a_token_may_come_as_the_other_systems_clients_send_theirs(header: dict[str, str]) -> None:
    gateway = _guarded()
    response, _answer = gateway.result(post(gateway, body(), headers=JSON | header))
    assert response.code == 201
    assert gateway.owner()[0] == "course"


_JOBE = "/jobe/index.php/restapi"
_RUN = b'{"run_spec": {"language_id": "java", "sourcecode": ""}}'
_EXECUTE = b'{"language": "java", "version": "*", "files": [{"content": ""}]}'


@pytest.mark.parametrize(
    ("method", "path", "sent", "code"),
    [
        ("POST", "/submissions", body(), 401),
        ("POST", "/submissions/batch", b'{"submissions": [{}]}', 401),
        ("GET", f"/submissions/{TOKEN}", b"", 401),
        ("GET", f"/submissions/batch?tokens={TOKEN}", b"", 401),
        ("DELETE", f"/submissions/{TOKEN}", b"", 401),
        ("GET", "/submissions", b"", 401),
        ("POST", "/api/v2/execute", _EXECUTE, 401),
        ("POST", f"{_JOBE}/runs", _RUN, 403),
        ("PUT", f"{_JOBE}/files/randomid0129798", b"{}", 403),
        ("GET", f"{_JOBE}/files/randomid0129798", b"", 403),
    ],
)
@pytest.mark.parametrize("header", [{}, {"X-API-KEY": "wrong"}, {"Authorization": "Bearer wrong"}])
def test_strangers_are_refused_everywhere(
    method: str, path: str, sent: bytes, code: int, header: dict[str, str]
) -> None:
    gateway = _guarded()
    response, answer = gateway.fetch(method, path, data=sent, headers=JSON | header)
    assert response.code == code
    assert "token" in answer.decode()
    assert gateway.events == []


def test_a_rate_is_kept_in_each_systems_words() -> None:
    """CodeRunner, a client of Jobe, reads status 401 as too many submissions."""
    gateway = _guarded()
    known = JSON | {"X-API-KEY": "secret"}
    for _number in range(2):
        gateway.send("POST", f"{_JOBE}/runs", data=_RUN, headers=known)
    codes = {
        path: gateway.fetch("POST", path, data=sent, headers=known)[0].code
        for path, sent in ((f"{_JOBE}/runs", _RUN), ("/api/v2/execute", _EXECUTE), ("/submissions", body()))
    }
    assert codes == {f"{_JOBE}/runs": 401, "/api/v2/execute": 429, "/submissions": 429}
    assert len(gateway.events) == 2


@pytest.mark.parametrize(
    ("path", "sent"),
    [
        (f"{_JOBE}/runs", b"what"),
        (f"{_JOBE}/files/randomid0129798", b"what"),
        ("/api/v2/execute", b"what"),
        ("/submissions", b"what"),
        ("/submissions/batch", b"what"),
    ],
)
def test_what_can_not_be_read_counts_for_the_rate_too(path: str, sent: bytes) -> None:
    """Parsing an invalid body costs as much as parsing a valid one."""
    gateway = _guarded()
    method = "PUT" if "files" in path else "POST"
    codes = [
        gateway.fetch(method, path, data=sent, headers=JSON | {"X-API-KEY": "secret"})[0].code
        for _time in range(3)
    ]
    assert codes == [400, 400, 401 if path.startswith(_JOBE) else 429]


@pytest.mark.parametrize(
    "path",
    [
        *(f"{_JOBE}/languages", "/api/v2/runtimes", "/api/v2/packages", "/languages", "/languages/all"),
        *("/languages/62", "/statuses", "/config_info", "/about", "/version", "/isolate", "/license"),
        *("/workers", "/system_info", "/statistics"),
    ],
)
def test_what_a_service_reports_about_itself_needs_no_token(path: str) -> None:
    """`/v1/runtimes` and `/cluster-info` need none either."""
    assert _guarded().fetch("GET", path)[0].code == 200


@pytest.mark.parametrize("path", ["/authenticate", "/authorize"])
@pytest.mark.parametrize(
    ("query", "header", "code"),
    [
        ("", {"X-Auth-Token": "secret"}, 200),
        ("?X-Auth-Token=secret", {}, 200),
        ("?X-Auth-User=secret", {}, 200),
        ("", {"X-Auth-Token": "wrong"}, 401),
        ("", {}, 401),
    ],
)
def test_a_client_may_ask_whether_its_token_is_good(
    path: str, query: str, header: dict[str, str], code: int
) -> None:
    response, answer = _guarded().fetch("POST", path + query, headers=header)
    assert (response.code, answer) == (code, b"")


def test_without_tokens_every_client_is_let_in(gateway: Gateway) -> None:
    assert gateway.fetch("POST", "/authenticate", headers={"X-Auth-Token": "any"})[0].code == 200


def test_a_tenant_lists_its_own_submissions() -> None:
    gateway = _guarded()
    sent: dict[str, list[str]] = {"other": [], "course": []}
    for name, secret in (("course", "secret"), *[("other", "another")] * 3):
        answer = gateway.result(post(gateway, body(), headers=JSON | {"X-Auth-Token": secret}))[1]
        sent[name].insert(0, json.loads(answer)["token"])
        gateway.clock.advance(1)

    def page(query: str = "", secret: str = "another") -> Any:
        headers = {"X-Auth-Token": secret}
        return json.loads(gateway.fetch("GET", f"/submissions{query}", headers=headers)[1])

    assert [one["token"] for one in page()["submissions"]] == sent["other"]
    assert page("", "secret")["meta"]["total_count"] == 1
    second = page("?page=2&per_page=2&fields=token")
    assert second == {
        "submissions": [{"token": sent["other"][2]}],
        "meta": {"current_page": 2, "next_page": None, "prev_page": 1, "total_pages": 2, "total_count": 3},
    }
    assert page("?page=0") == {"error": "invalid page: 0"}
    assert page("?per_page=101") == {"error": "invalid per_page: 101"}


def test_nobody_lists_submissions_without_a_token(gateway: Gateway) -> None:
    """A Judge0 without tokens refuses that, too."""
    assert gateway.fetch("GET", "/submissions")[0].code == 403


def test_a_submission_is_its_tenants_own() -> None:
    gateway = _guarded()
    gateway.result(post(gateway, body(), headers=JSON | {"X-Auth-Token": "secret"}))
    mine = gateway.fetch("GET", f"/submissions/{TOKEN}", headers={"X-Auth-Token": "secret"})[0].code
    theirs = gateway.fetch("GET", f"/submissions/{TOKEN}", headers={"X-Auth-Token": "another"})[0].code
    assert (mine, theirs) == (200, 404)
    gateway.access.needed = False
    for method, path in (("GET", f"/{TOKEN}"), ("DELETE", f"/{TOKEN}")):
        assert gateway.fetch(method, f"/submissions{path}")[0].code == 404, "nor anybody's without a token"


# --- post_execution_filesystem -----------------------------------------------------------------------


def unzipped(text: str) -> dict[str, bytes]:
    with zipfile.ZipFile(io.BytesIO(base64.b64decode(text, validate=True))) as opened:
        return {name: opened.read(name) for name in opened.namelist()}


@pytest.mark.parametrize("query", ["?fields=*", "?fields=post_execution_filesystem&base64_encoded=true"])
@pytest.mark.parametrize("verdict", [Verdict.OK, Verdict.TIME_LIMIT])
def test_written_files_are_returned_as_a_zip_archive(gateway: Gateway, query: str, verdict: Verdict) -> None:
    files = {"out/größe.bin": b"\xff" * 100, "tax.txt": b"10"}
    run = Run(verdict, files=tuple(DataFile(*file) for file in files.items()))
    assert unzipped(document_of(gateway, run, query)["post_execution_filesystem"]) == files
    assert tuple(told(gateway)) == DEFAULT_FIELDS


def test_the_filesystem_is_null_without_written_files(gateway: Gateway) -> None:
    assert document_of(gateway, Run(Verdict.OK), "?fields=*")["post_execution_filesystem"] is None


def test_files_beyond_the_limit_are_listed_and_do_not_change_the_status(gateway: Gateway) -> None:
    run = Run(Verdict.OK, files_omitted=(OmittedFile("big.bin", OmissionReason.TOO_LARGE),))
    answer = document_of(gateway, run, "?fields=*")
    assert (answer["status_id"], answer["message"]) == (3, None)
    listed = unzipped(answer["post_execution_filesystem"])[".omitted-files.txt"]
    assert listed.startswith(b"'big.bin' is too large: the files of all runs together may have 1 MiB")


@pytest.mark.parametrize(
    ("query", "size", "needs_feature"),
    [
        ("", MIB, False),
        ("?fields=*", MIB, False),
        ("?fields=status,post_execution_filesystem", 8 * MIB, True),
    ],
)
def test_only_a_submission_that_names_the_filesystem_needs_an_updated_worker(
    gateway: Gateway, query: str, size: int, needs_feature: bool
) -> None:
    gateway.result(post(gateway, body(), query))
    program = gateway.arrived().program
    assert (program.return_files.bytes_max, RETURNED_FILES in needs_of(program)) == (size, needs_feature)
