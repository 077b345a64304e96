"""Lets a release fill its job stores, and saves their dumps, its responses and its nodes' state here.

Run `python -m tests.releases.stores.record VERSION` once after a release, and add it to `test_stores.py`.
The keys in a dump protect nothing.
"""

import contextlib
import json
import sqlite3
import sys
import tempfile
import time
from datetime import datetime
from pathlib import Path

from tests.releases.differential.courses import build_course
from tests.releases.differential.release import start_release
from tests.releases.stores import exams, kept_files
from tests.releases.stores.archive import fill_archive
from tests.releases.stores.calls import call, publish_folder, submit, wait_for_results
from tests.releases.stores.inferred_fields import fill_inferred_fields, submit_inferred_fields
from tests.releases.stores.output_files import fill_output_files, submit_output_files
from tests.releases.stores.output_tests import fill_output_tests, submit_output_tests
from tests.releases.stores.punctual_drafts import fill_punctual_draft
from tests.releases.stores.term import fill_term
from tests.releases.stores.traces import submit_traces, wait_for_traces
from tests.releases.stores.voters import record_voters
from tests.releases.stores.windows import submit_windows
from tests.support.network.lti_platform import LearningPlatform
from tests.support.releases import is_at_least
from tests.support.store import postgres

HERE = Path(__file__).parent
TOOL, PLATFORM = "https://tool.test", "https://platform.test"
"""`PLATFORM` stands for the address of the learning platform."""

EXERCISES = {
    "unit": (("flat", "hidden", "provided", "resource", "protected"), ("--practice", "--attempts=5")),
    "io": (("io", "hidden", "points"), ("--counts=last", "--reveal=2020-01-01T00:00Z")),
    "checker": (("checker",), ("--opens=2020-01-01T00:00Z", "--deadline=2120-01-01T00:00Z")),
    "package": (("package",), ()),
    "classroom": (("classroom",), ("--unprotected",)),
    "modules": (("modules", "resource", "points"), ()),
    "faulty": (("maven", "faulty"), ()),
    "style": (("flat", "style"), ()),
    "rules": (("gradle", "rules", "excluded"), ()),
}
"""The features of each exercise, and the options of `publish`."""

WITHOUT_COURSES = "0.4.0"
"""The only release that has exercises, but neither courses nor a gradebook."""
FIRST_WITH_ARCHIVES = "0.6.0"
"""The first release with archived courses, the forms of `output_tests.py`, traces and drain marks."""
FIRST_WITH_WINDOWS = "0.7.0"
"""The first release with windows, `output_file`, assistants' links and changed voters."""
FIRST_WITH_INFERRED_FIELDS = "0.8.0"
FIRST_WITH_PUNCTUAL_DRAFTS = "0.9.0"
FIRST_WITH_KEPT_FILES = "0.10.0"
FIRST_WITH_EXAMS = "0.11.0"
"""The first release with seals, marks, doubts and invitations."""


class UnavailablePlatform(LearningPlatform):
    """Admits students, and accepts no grade."""

    def handle(self, method, url, headers, body):
        return (503, b"") if "/scores" in url else super().handle(method, url, headers, body)


def configure_store(server, folder):
    """Return the setting for a store in this PostgreSQL server."""
    address = folder / "address"
    address.touch(0o600)
    address.write_text(server.address)
    return {"gateway.jobs_store_file": address}


def publish(release, work, name):
    """Publish an exercise with three students; return its id, their credentials and their files."""
    features, options = EXERCISES[name]
    course = build_course(features)
    exercise = publish_folder(release, work / name, course.files, options)
    people = [{"id": "s1", "name": "Student Ä"}, {"id": "s2"}, {"id": "s3"}]
    students = call(release.cluster, "POST", f"/v1/exercises/{exercise}/students", body={"students": people})
    return exercise, students[1]["students"], course.students


def fill(version, release, platform, work):
    """Fill the store, and stop the peer. Return the students' credentials."""
    cluster = release.cluster
    has_courses = version != WITHOUT_COURSES
    has_archives = is_at_least(version, FIRST_WITH_ARCHIVES)
    has_windows = is_at_least(version, FIRST_WITH_WINDOWS)
    has_inferred_fields = is_at_least(version, FIRST_WITH_INFERRED_FIELDS)
    has_punctual_drafts = is_at_least(version, FIRST_WITH_PUNCTUAL_DRAFTS)
    has_kept_files = is_at_least(version, FIRST_WITH_KEPT_FILES)
    has_exams = is_at_least(version, FIRST_WITH_EXAMS)
    exam_credentials = exams.fill_exams(release, work) if has_exams else {}
    kept_credentials = kept_files.fill_kept_files(release, work) if has_kept_files else {}
    draft_credentials = [fill_punctual_draft(release, work)] if has_punctual_drafts else []
    term, course_credentials = fill_term(release, platform, work) if has_courses else (None, [])
    archive_credentials = fill_archive(release, work) if has_archives else []
    output_credentials = fill_output_tests(release, work) if has_archives else {}
    file_credentials = fill_output_files(release, work) if has_windows else {}
    inferred_credentials = (
        fill_inferred_fields(release, work, has_doubts=has_exams) if has_inferred_fields else {}
    )
    published = {name: publish(release, work, name) for name in EXERCISES}
    for _exercise, students, files in published.values():
        submit(cluster, students[0]["credential"], files["bob"])
    unit, students, files = published["unit"]
    submit(cluster, students[0]["credential"], files["cy"])
    submit(cluster, platform.admit(release.url, unit, "u1"), files["ann"])
    call(cluster, "DELETE", f"/v1/exercises/{unit}/students/{students[2]['number']}")
    wait_for_results(cluster)
    done = release.run_python(HERE / "publish.py", release.url, work / "style", "style")
    assert done.returncode == 0, done.stderr.decode()
    jobs = [f"/v1/jobs/{each['job']}" for each in call(cluster, "GET", "/v1/jobs?limit=100")[1]["jobs"]]
    for path in (*jobs, "/v1/files"):  # the jobs of `publish`, and Checkstyle's jars
        status, body = call(cluster, "DELETE", path)
        assert status == 200, body
    credentials = [student["credential"] for student in students[1:]]
    credentials += [students[0]["credential"] for _exercise, students, _files in published.values()]
    credentials.append(call(cluster, "GET", f"/v1/exercises/{unit}")[1]["practice_credential"])
    launched = platform.admit(release.url, unit, "u2")
    if has_windows:
        submit_windows(cluster, "finished")
    if has_archives:
        submit_traces(cluster, "finished")
        wait_for_traces(cluster)
    if has_kept_files:
        kept_files.submit_until_timeout(cluster, kept_credentials["sleeping"])

    release.operate("kill", "1")
    if has_exams:
        exams.submit_sealed_attempt(cluster, exam_credentials)
    if has_kept_files:
        submit(cluster, kept_credentials["right"], {"Calc.java": kept_files.SOURCES["right"]})
    if has_archives:
        submit_traces(cluster, "pending")
        submit_output_tests(cluster, output_credentials)
    if has_windows:
        submit_windows(cluster, "pending")
        submit_output_files(cluster, file_credentials)
    submit_inferred_fields(cluster, inferred_credentials)
    submit(cluster, launched, files["bob"])
    submit(cluster, students[1]["credential"], files["dee"])
    for name, (_exercise, students, files) in published.items():
        if name != "style":  # it has no jars any more
            submit(cluster, students[1]["credential"], files["bob"])
    if term:
        term.manage("POST", "running", "/regrade")
    credentials += file_credentials.values()
    credentials += inferred_credentials.values()
    credentials += draft_credentials
    credentials += kept_credentials.values()
    credentials += exam_credentials.values()
    return [*credentials, *course_credentials, *archive_credentials, *output_credentials.values()]


def read_responses(cluster, credentials, *, has_courses):
    """Return all that teachers and students can read."""
    responses = []

    def read(path, credential=""):
        status, body = call(cluster, "GET", path, credential)
        responses.append({"path": path, "credential": credential, "status": status, "body": body})
        return body

    read("/lti/keys")
    for exercise in read("/v1/exercises")["exercises"]:
        path = f"/v1/exercises/{exercise['id']}/students"
        for student in read(path)["students"]:
            for number in range(student["attempts"]):
                read(f"{path}/{student['number']}/attempts/{number + 1}")
            if has_courses:
                read(f"{path}/{student['number']}")
        if exercise["name"] == kept_files.EXERCISE:
            read(f"/v1/exercises/{exercise['id']}/files")
        if has_courses:
            for part in ("gradebook", "regrade", "task"):
                read(f"/v1/exercises/{exercise['id']}/{part}")
    for course in read("/v1/courses")["courses"] if has_courses else ():
        read(f"/v1/courses/{course['id']}")
    for credential in credentials:
        for attempt in read("/v1/student", credential).get("attempts", ()):
            read(f"/v1/student/attempts/{attempt['number']}", credential)
        if has_courses:
            read("/v1/student/draft", credential)
            read("/v1/student/course", credential)
    return responses


def read_finished_traces(cluster):
    """Return the responses for the jobs that had finished before the dump, without their ages."""
    responses = []
    for label, job in wait_for_traces(cluster).items():
        if label.startswith("finished"):
            del job["age_s"], job["expires_s"]
            responses.append({"path": f"/v1/jobs/{job['job']}", "credential": "", "status": 200, "body": job})
    return responses


def record_drain_mark(release, version):
    release.operate("drain", "--force", "1")
    mark = release.cluster.directory / "node-1/state/drained.json"
    (HERE / f"{version}-{mark.name}").write_bytes(mark.read_bytes())


def remove_later_times(body, dumped):
    """Remove the times of the grades that were pending in the dump, because each reader grades them anew."""
    for change in body.get("history", ()):
        if datetime.fromisoformat(change["time"]).timestamp() > dumped:
            del change["time"]


def dump_sqlite(cluster):
    with contextlib.closing(sqlite3.connect(cluster.directory / "node-0/state/jobs.sqlite")) as database:
        names = ("application_id", "user_version")
        pragmas = [f"PRAGMA {name} = {database.execute(f'PRAGMA {name}').fetchone()[0]};" for name in names]
        return "\n".join([*pragmas, *database.iterdump(), ""])


def dump_postgres(server, file):
    server.run("pg_dump", "--no-owner", "--inserts", f"--file={file}")
    lines = file.read_text().splitlines(keepends=True)
    return "".join(line for line in lines if line.strip() and not line.startswith(("--", "SET ", "\\")))


def record(version, store):
    with contextlib.ExitStack() as stack:
        work = Path(stack.enter_context(tempfile.TemporaryDirectory()))
        platform = stack.enter_context(UnavailablePlatform().start())
        settings = {"gateway.lti": json.dumps(platform.configure(TOOL))}
        if store == "postgres":
            server = stack.enter_context(postgres.running())
            settings |= configure_store(server, work)
        release = stack.enter_context(start_release(version, work / "c", settings))
        credentials = fill(version, release, platform, work)
        pending = {
            (each["path"], each["credential"])
            for each in read_responses(release.cluster, credentials, has_courses=False)
            if each["body"].get("status") == "pending"
        }
        release.operate("down")
        dump = dump_postgres(server, work / "dump") if store == "postgres" else dump_sqlite(release.cluster)
        dumped = time.time()  # noqa: TID251 - the clock of the gateway
        release.operate("up")
        wait_for_results(release.cluster)
        responses = read_responses(release.cluster, credentials, has_courses=version != WITHOUT_COURSES)
        if is_at_least(version, FIRST_WITH_ARCHIVES):
            responses += read_finished_traces(release.cluster)
            record_drain_mark(release, version)
    for each in responses:
        each["was_pending"] = (each["path"], each["credential"]) in pending
        remove_later_times(each["body"], dumped)
    lines = "".join(json.dumps(each, ensure_ascii=False) + "\n" for each in responses)
    for suffix, text in (("sql", dump), ("jsonl", lines)):
        (HERE / f"{version}-{store}.{suffix}").write_text(text.replace(platform.url, PLATFORM))


if __name__ == "__main__":
    for each in sys.argv[2:] or ("sqlite", "postgres"):
        record(sys.argv[1], each)
    if is_at_least(sys.argv[1], FIRST_WITH_WINDOWS):
        record_voters(sys.argv[1])
