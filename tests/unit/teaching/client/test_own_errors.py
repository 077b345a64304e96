"""The clients raise only the package's errors, whatever text they are given."""

import contextlib

import pytest

from cluster.client import Client, Retry, TestInput, follow_program, input_of, log_lines, run, run_program
from cluster.errors import ClusterError, JobError
from cluster.teaching.api.exercises import Enrolment, StudentProgram
from cluster.teaching.api.gradebook import AdjustmentsAsked
from cluster.teaching.client.exercises import Link, StudentClient

ID = "0" * 32
TEXTS = ("caf\udce9", "\ud800", "Łukasz", "José", "a\r\nb", "a\0b", " ", "%zz#?/..")
ONCE = Retry(tries=1)


def student(url):
    return StudentClient(str(Link(url, ID, "credential")), retry=ONCE)


def connect(url, **options):
    return Client(url, retry=ONCE, **options)


CALLS = {
    "prefix": lambda url, text: connect(f"{url}/{text}").runtimes(),
    "token": lambda url, text: connect(url, token=text).runtimes(),
    "token of a dialogue": lambda url, text: connect(url, token=text).connect("class A {}"),
    "source": lambda url, text: connect(url).run(text),
    "key of a run": lambda url, text: connect(url).run("class A {}", key=text),
    "key of a job": lambda url, text: connect(url).submit("class A {}", key=text),
    "parts": lambda url, text: connect(url).run(
        files={text: text}, tests=[TestInput(stdin=text)], label=text
    ),
    "input": lambda _url, text: input_of(text, [text]),
    "jar": lambda url, text: connect(url).run("class A {}", jars=[text]),
    "batch": lambda url, text: connect(url).submit_all([{"source": text, "key": text}]),
    "job": lambda url, text: connect(url).job(text),
    "cancel": lambda url, text: connect(url).cancel(text),
    "filter": lambda url, text: list(connect(url).jobs(label=text)),
    "label": lambda url, text: connect(url).delete_all(text),
    "upload": lambda url, text: connect(url).delete_upload(text),
    "assignment": lambda url, text: list(connect(url).grade(text, text)),
    "exercise's folder": lambda url, text: connect(url).prepare_exercise(text),
    "name": lambda url, text: connect(url).exercises.find(text),
    "id": lambda url, text: connect(url).exercises.get(text),
    "enrol": lambda url, text: connect(url).exercises.enrol(ID, [Enrolment(text, text)], id_column=text),
    "adjust": lambda url, text: connect(url).exercises.adjust(ID, 1, AdjustmentsAsked(comment=text)),
    "erase": lambda url, text: connect(url).exercises.erase(ID, [text]),
    "course": lambda url, text: connect(url).courses.create(text),
    "copy": lambda url, text: connect(url).courses.copy(ID, text, days=1, zone=text),
    "link": lambda _url, text: StudentClient(text),
    "submission": lambda url, text: student(url).submit({text: text}),
    "key of a submission": lambda url, text: student(url).submit({"A.java": ""}, key=text),
    "student's run": lambda url, text: student(url).run(StudentProgram(files={"A.java": text})),
    "plain run": lambda url, text: run(url, b"class A {}", token=text),
    "fields": lambda url, text: run_program(url, {"source": text}),
    "events": lambda url, text: list(follow_program(url, {"source": text})),
    "log": lambda url, text: list(log_lines(url, text, 1, follow=False)),
}


@pytest.mark.exhaustive
@pytest.mark.parametrize("argument", CALLS)
def test_odd_text_raises_no_foreign_error(gateway, url, argument, tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    for text in TEXTS:
        gateway.responses = [(422, {}, {"title": "x", "status": 422, "detail": "refused"})] * 4
        with contextlib.suppress(ClusterError):
            CALLS[argument](url, text)


@pytest.mark.parametrize("argument", ["token", "key of a run", "key of a job", "key of a submission"])
def test_text_that_no_header_can_have_is_refused_unsent_and_unrepeated(gateway, url, argument):
    with pytest.raises(JobError, match=r"only printable ASCII characters are allowed, not '\\n'") as raised:
        CALLS[argument](url, "secret\n")
    assert "secret" not in str(raised.value)
    assert gateway.requests == []
