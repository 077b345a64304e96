"""Exercises that the last release stored without a token belong to the owner after the update."""

import contextlib

import pytest

from cluster.api.exercises import Enrolment
from cluster.client import Client
from cluster.client.exercises import Link, StudentClient
from tests.integration.live import eventually, live_cluster
from tests.releases.differential.release import Release
from tests.support.exercise_world import build_version
from tests.support.releases import LAST, RELEASES, source_of

pytestmark = pytest.mark.exhaustive


def test_an_exercise_without_a_token_becomes_the_owners_and_its_links_work(tmp_path):
    with live_cluster(tmp_path / "c", peers=1) as cluster:
        old = Release(source_of(RELEASES[LAST]), cluster)

        def stop_gateway():
            assert cluster.command("kill", "0", "--signal", "TERM").code == 0
            eventually(lambda: cluster.status()[0]["pid"] == "-", "the gateway has ended")

        def is_ready():
            with contextlib.suppress(OSError):
                return cluster.request("GET", "/readyz").status == 200
            return False

        stop_gateway()
        for file in cluster.directory.glob("node-0/state/jobs.sqlite*"):
            file.unlink()
        old.operate("start", "0")
        eventually(is_ready, "the old gateway is ready")
        exercises = Client(old.url).exercises  # this gateway refuses any token, and the files are there
        exercise = exercises.publish("twice", build_version()).id
        (student,) = exercises.enrol(exercise, [Enrolment("s1")])
        link = StudentClient(str(Link(old.url, exercise, student.credential)))
        view = link.view()

        stop_gateway()
        for file in list(cluster.directory.rglob("owner.token")):
            file.unlink()
        printed = cluster.up().out
        assert f"/teach#{cluster.token}\n" in printed
        assert cluster.request("GET", "/v1/exercises", anonymous=True).status == 401
        assert [each.id for each in Client(old.url, token=cluster.token).exercises.list()] == [exercise]
        assert [each.credential for each in exercises.students(exercise)] == [student.credential]
        assert link.view().title == view.title
