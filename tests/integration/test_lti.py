"""A launch and its grade between a real gateway and a platform on loopback."""

import json

from cluster.client import Client
from cluster.teaching.client.exercises import Link, StudentClient
from tests.integration.live import eventually, javacluster, live_cluster
from tests.support.network.lti_platform import LearningPlatform
from tests.support.teaching.exercise_world import build_version

SOLUTION = """public class Main { public static void main(String[] arguments) {
    System.out.println(2 * new java.util.Scanner(System.in).nextInt()); } }"""


def test_a_grade_arrives_after_outages_of_the_platform_and_the_gateway(tmp_path):
    with LearningPlatform().start() as platform:
        settings = json.dumps(platform.configure("https://tool.test"))
        with live_cluster(tmp_path / "c", peers=1, gateway__lti=settings) as cluster:
            url = f"http://127.0.0.1:{cluster.http_port}"
            teacher = Client(url).exercises
            exercise = teacher.publish("twice", build_version()).id
            student = StudentClient(str(Link(url, exercise, platform.admit(url, exercise, "u1"))))
            platform.stop()
            assert student.wait(student.submit({"Main.java": SOLUTION})).points == 2
            eventually(lambda: "not respond" in teacher.students(exercise)[0].undelivered, "a delivery fails")
            eventually(lambda: cluster.metric(0, "grades_waiting") == 1, "the metric shows it")
            assert (
                "grade not delivered"
                in javacluster("exercises", "students", f"{url}/exercises/{exercise}").out
            )
            assert cluster.command("kill", "0").code == 0
            platform.start()
            assert cluster.command("start", "0").code == 0
            eventually(lambda: platform.grades(exercise) == {"u1": 2}, "the grade arrives", 90)
