"""A whole class and a contest are graded on real clusters, of which one loses nodes meanwhile."""

from __future__ import annotations

import csv
import io
import subprocess
import sys
from pathlib import Path

import pytest

from cluster.client import Client
from tests.integration.course.submissions import STUDENTS, WORTH, write_course
from tests.integration.live import Live, live_cluster
from tests.support.folders import made

pytestmark = pytest.mark.lengthy

GRADED_BEFORE = 4
"""Submissions that are graded when the first node is killed."""


def test_a_class_is_graded_right_though_a_worker_and_the_gateway_are_killed(tmp_path: Path) -> None:
    write_course(tmp_path)
    with live_cluster(tmp_path / "c", peers=2, profile="lan") as live:
        command = [
            *(
                sys.executable,
                "-m",
                "cluster.cli",
                "grade",
                "--directory",
                str(live.directory),
                "--decimal",
                "point",
            ),
            *(str(tmp_path / "bank"), str(tmp_path / "class")),
        ]
        grading = subprocess.Popen(command, stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True)
        assert grading.stderr is not None
        told = [grading.stderr.readline() for _line in range(GRADED_BEFORE)]
        follower = next(node for node in (1, 2) if node != live.leader())
        for node in (follower, 0):
            assert live.command("kill", str(node)).code == 0
        live.up()
        out, err = grading.communicate(timeout=600)
    assert grading.returncode == 0, "".join(told) + err
    assert "The solution" not in err
    text = (tmp_path / "bank-results/results.csv").read_text(encoding="utf-8-sig")
    found = {
        row["Student"]: (float(row["Points"]), float(row["Out of"]))
        for row in csv.DictReader(io.StringIO(text))
    }
    assert found == {student: (points, WORTH) for student, (points, _files) in STUDENTS.items()}, out


DOUBLES = """
import java.io.*;
public class Main {
    public static void main(String[] args) throws IOException {
        var in = new BufferedReader(new InputStreamReader(System.in));
        var out = new PrintWriter(new BufferedWriter(new OutputStreamWriter(System.out)));
        for (String line; (line = in.readLine()) != null; ) out.println(2 * Long.parseLong(line));
        out.close();
    }
}
"""

CONTESTANTS = {
    "right": DOUBLES,
    "wrong": DOUBLES.replace("2 * Long.parseLong(line)", "2 * Long.parseLong(line) % 1_999_999_900"),
    "slow": DOUBLES.replace("out.close();", "while (true) { }"),
    "greedy": DOUBLES.replace(
        "out.close();",
        "var all = new java.util.ArrayList<long[]>(); while (true) all.add(new long[1 << 20]);",
    ),
}


@pytest.mark.lengthy
def test_fifty_large_tests_are_judged(shared: Live, tmp_path: Path) -> None:
    """Inputs and outputs of 17 MB each are uploaded once, for all submissions."""
    for number in range(1, 51):
        numbers = [10**9 - each * number for each in range(35_000)]
        write(tmp_path / f"doubles/{number}.in", "".join(f"{each}\n" for each in numbers))
        write(tmp_path / f"doubles/{number}.out", "".join(f"{2 * each}\n" for each in numbers))
    write(tmp_path / "doubles/assignment.yml", "limits: {cpu_s: 3, wall_s: 60}\nstop: true\n")
    for name, text in CONTESTANTS.items():
        write(tmp_path / f"contest/{name}.java", text)
    gateway = f"http://127.0.0.1:{shared.http_port}"
    found = {each.name: each for each in Client(gateway).grade(tmp_path / "doubles", tmp_path / "contest")}
    assert (found["right"].points, found["right"].passed) == (50, 50)
    others = [each for name, each in found.items() if name != "right"]
    first = {each.name: next(test for test in each.tests if not test.passed) for each in others}
    assert {name: test.verdict for name, test in first.items()} == {
        "wrong": "wrong_answer",
        "slow": "time_limit",
        "greedy": "memory_limit",
    }
    assert first["wrong"].message == "line 1: expected 2000000000, got 100"


def write(path: Path, text: str) -> None:
    path.parent.mkdir(exist_ok=True)
    path.write_text(text, newline="")


@pytest.mark.lengthy
def test_only_a_students_own_javafx_class_gets_a_remark(shared, tmp_path):
    view = "import javafx.stage.Stage; class View { Stage stage; }"
    test = "class BankTest { @org.junit.jupiter.api.Test void opens() { new Bank(); } }"
    export = made(tmp_path / "export", **{"ida/Bank.java": "class Bank { }", "ida/View.java": view})
    client = Client(f"http://127.0.0.1:{shared.http_port}")
    limits = "limits: {wall_s: 60, compile_s: 60}\n"
    provided = {"View.java": view, "assignment.yml": limits + "provided_files: [View.java]"}
    for files, has_remark in (({"assignment.yml": limits}, True), (provided, False)):
        task = made(tmp_path / "task", **files, **{"BankTest.java": test})
        (grade,) = client.grade(task, [export / "ida"])
        assert grade.points == 1
        assert ("Swing" in "".join(grade.notes)) == has_remark
