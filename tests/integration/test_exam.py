"""An exam: a class submits while the leader and a gateway are killed, and the learning platform is down.

`EXAM_STUDENTS=300 pytest -m '' -s tests/integration/test_exam.py` runs it with a large class, over a minute.
"""

import json
import os
import signal
import time
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import pytest

from cluster.client import Client, Rejected
from cluster.teaching.api.exercises import RulesAsked
from cluster.teaching.client.exercises import Link, StudentClient
from tests.integration.live import Live, eventually
from tests.support.engine.prepared import java_settings
from tests.support.network.lti_platform import LearningPlatform
from tests.support.store.postgres import needed, running

pytestmark = needed

STUDENTS = int(os.environ.get("EXAM_STUDENTS", "20"))
INTERVAL_S = 0.2
OTHER = 4
"""The second gateway: there are three peers."""

BANK = Path(__file__).parents[2] / "examples/bank"
SOURCES = {2.0: BANK / "Account.java", 10.0: BANK / "solution/Account.java"}
"""The two submissions, by their points."""


@pytest.fixture
def exam(tmp_path):
    with running() as database, LearningPlatform().start() as platform:
        (tmp_path / "address").touch(0o600)
        (tmp_path / "address").write_text(database.address)
        settings = {f"java.{key}": value for key, value in java_settings().items()}
        cluster = Live(tmp_path / "c", 3, settings, gateways=2)
        lti = json.dumps(platform.configure(f"http://127.0.0.1:{cluster.http_port}"))
        settings |= {"gateway.jobs_store_file": tmp_path / "address", "gateway.lti": lti}
        try:
            cluster.up()
            yield cluster, platform
        finally:
            cluster.down()


def test_each_acknowledged_submission_has_one_attempt_and_its_grade_arrives(exam):
    cluster, platform = exam
    urls = [f"http://127.0.0.1:{port}" for port in (cluster.http_port, cluster.base_port + 10 * OTHER + 3)]
    teacher = Client(urls[0])
    exercise = teacher.exercises.publish("bank", teacher.prepare_exercise(BANK)[0], RulesAsked(attempts=1))
    credentials = {f"s{at}": platform.admit(urls[0], exercise.id, f"s{at}") for at in range(STUDENTS)}
    expected = {name: [*SOURCES][at % 2] for at, name in enumerate(credentials)}

    def submit(at, name):
        link = str(Link(urls[0], exercise.id, credentials[name]))
        student = StudentClient(link, gateways=",".join(urls[:: 1 if at % 2 else -1]))
        files = {"Account.java": f"{SOURCES[expected[name]].read_text()}// {name}\n"}
        return student.wait(student.submit(files, wait_s=30)).points

    def race(at):
        student = StudentClient(str(Link(urls[at % 2], exercise.id, racer)))
        try:
            return student.submit({"Account.java": SOURCES[2.0].read_text()}).number
        except Rejected as error:
            return error.status

    racer = platform.admit(urls[0], exercise.id, "racer")
    with ThreadPoolExecutor(8) as pool:
        assert sorted(pool.map(race, range(8))) == [1] + [403] * 7, "both gateways enforce one limit"

    leader, pids = cluster.leader(), {node: row["pid"] for node, row in cluster.status().items()}
    faults = {
        STUDENTS // 5: platform.stop,
        2 * STUDENTS // 5: lambda: os.kill(pids[OTHER], signal.SIGKILL),
        STUDENTS // 2: lambda: os.kill(pids[leader], signal.SIGKILL),
        STUDENTS - 1: platform.start,
    }
    began = time.monotonic()
    with ThreadPoolExecutor(STUDENTS) as pool:
        results = {}
        for at, name in enumerate(credentials):
            results[name] = pool.submit(submit, at, name)
            faults.get(at, lambda: None)()
            time.sleep(INTERVAL_S)
        assert {name: result.result() for name, result in results.items()} == expected
    expected["racer"] = 2.0
    graded_s = time.monotonic() - began
    assert {each.id: each.attempts for each in teacher.exercises.students(exercise.id)} == dict.fromkeys(
        expected, 1
    )
    eventually(lambda: platform.grades(exercise.id) == expected, "all grades have arrived", 400)
    print(
        f"{STUDENTS} results after {graded_s:.0f} s, and their grades after {time.monotonic() - began:.0f} s"
    )
