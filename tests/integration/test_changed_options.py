"""`up` with other options keeps grades, uploads, and the keys of students' links and LTI."""

import hashlib
import json

import pytest

from cluster.client import Client
from cluster.client.exercises import Link, StudentClient
from tests.integration.live import STEADY, Live
from tests.support.exercise_world import build_version
from tests.support.lti_platform import LearningPlatform
from tests.support.ports import free_base_port
from tests.support.releases import RELEASES, runs_release, source_of

SOLUTION = """public class Main { public static void main(String[] arguments) {
    System.out.println(2 * new java.util.Scanner(System.in).nextInt()); } }"""
UPLOAD = b"an uploaded input"
UPLOAD_PATH = f"/v1/files/{hashlib.sha256(UPLOAD).hexdigest()}"


@pytest.fixture
def cluster(tmp_path):
    cluster = Live(tmp_path / "c", 1, {})
    yield cluster
    cluster.down()


@pytest.fixture
def platform():
    with LearningPlatform().start() as platform:
        yield platform


def run_up(cluster, *options):
    ran = cluster.command("up", *options)
    assert ran.code == 0, ran.out + ran.err + cluster.outputs()
    return ran.out


@pytest.mark.parametrize(
    ("release", "one_by_one"), [("", False), pytest.param("0.8.0", True, marks=pytest.mark.lengthy)]
)
def test_a_graded_attempt_survives_a_change_of_each_option(cluster, platform, release, one_by_one):
    lti = json.dumps(platform.configure("https://tool.test"))
    settings = STEADY | {"gateway.lti": lti, "work.slots": 1, "java.compiler_warmup_rounds": 1}
    options = ["--peers=1", f"--base-port={cluster.base_port}", f"--http-port={cluster.http_port}"]
    options += [f"--set={key}={value}" for key, value in settings.items()]
    if release:
        source = source_of(RELEASES[release])
        cluster.under = ("env", f"--chdir={source}", f"PYTHONPATH={source}")
    run_up(cluster, *options)
    cluster.under = ()
    assert not release or runs_release(cluster.status()[0]["pid"], release)
    old_url = f"http://127.0.0.1:{cluster.http_port}"
    exercise = Client(old_url).exercises.publish("twice", build_version()).id
    credential = platform.admit(old_url, exercise, "u1")
    student = StudentClient(str(Link(old_url, exercise, credential)))
    assert student.wait(student.submit({"Main.java": SOLUTION})).points == 2
    assert cluster.request("PUT", UPLOAD_PATH, UPLOAD).status == 201
    keys = json.loads(cluster.request("GET", "/lti/keys").text)["keys"]

    base_port = free_base_port()
    cluster.http_port = base_port + 1
    student = StudentClient(str(Link(f"http://127.0.0.1:{cluster.http_port}", exercise, credential)))
    changes = [f"--http-port={cluster.http_port}", f"--base-port={base_port}", "--gateways=2", "--peers=2"]
    changes += ["--set=cluster=renamed", "--set=state_directory=data"]
    output = ""
    for step in [[change] for change in changes] if one_by_one else [changes]:
        cluster.down()
        output += run_up(cluster, *step)
        assert [attempt.points for attempt in student.view().attempts] == [2]
        assert cluster.request("HEAD", UPLOAD_PATH).status == 200
        assert json.loads(cluster.request("GET", "/lti/keys").text)["keys"] == keys
    assert output.count(f"Earlier links have the old address, {old_url}") == 1
    assert student.wait(student.submit({"Main.java": SOLUTION + "\n"})).points == 2
