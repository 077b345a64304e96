"""The questions of `publish` and `grade`, on a real cluster: crashes, equivalents and hidden tests."""

import json
import uuid

import pytest
from click.testing import CliRunner

from cluster.cli import main
from cluster.client import Client
from cluster.teaching.api.exercises import Enrolment
from cluster.teaching.client.exercises import Link, StudentClient
from cluster.teaching.scoring.model.offers import format_setting
from cluster.teaching.scoring.points.gate import Doubtful
from tests.support.folders import made

LIMITS = "limits: {wall_s: 60, compile_s: 60}\n"
NAMES = """import java.util.*;
public class Names {
    static char first(String name) {
        Objects.requireNonNull(name);
        if (name.equals("?")) throw new StringIndexOutOfBoundsException();
        return name.split(" ")[1].charAt(0);
    }
}"""
CALLS = ['Names.first("Ann Lee")', "Names.first(null)", 'Names.first("?")', 'Names.first("Ann  Lee")']
SORTER = "import java.util.*; public class Sorter { static int[] sort(int[] a) { %s return a; } }"
BY_HAND = SORTER % "if (a[0] > a[1]) a = new int[] {a[1], a[0]};"
PARALLEL = SORTER % "Arrays.parallelSort(a);"
RULE = LIMITS + "calls: ['Sorter.sort(new int[] {2, 1})']\nrules: [{forbid: java.util.Arrays.sort}]\n"
JGRADE = "com.github.tkutcher.jgrade.gradedtest"


@pytest.fixture
def url(shared):
    return f"http://127.0.0.1:{shared.http_port}"


def format_answer(answer):
    return "\n".join(format_setting(*each) for each in answer.settings.items())


def test_a_crash_of_the_solution_is_no_expected_result_until_the_teacher_confirms_it(url, tmp_path):
    settings = f"{LIMITS}calls: {json.dumps(CALLS)}\n"
    task = made(tmp_path, **{"solution/Names.java": NAMES, "assignment.yml": settings})
    with pytest.raises(Doubtful) as refused:
        Client(url).prepare_exercise(task)
    (doubt,) = refused.value.doubts
    step, keep = doubt.answers
    assert "Names.java:6" in doubt.cause
    assert (step.settings, keep.settings) == (
        {},
        {"confirmed": [f"{CALLS[3]} throws StringIndexOutOfBoundsException"]},
    )

    made(task, **{"assignment.yml": settings + format_answer(keep)})
    ran = CliRunner().invoke(main, ["publish", "--gateway", url, "--dry-run", str(task)])
    assert ran.exit_code == 0, ran.output
    assert f"call: {CALLS[0]}\n    returns 'L'\n" in ran.stdout


def test_grade_asks_only_about_the_student_whose_points_depend_on_an_equivalent(url, tmp_path):
    task = made(tmp_path / "task", **{"solution/Sorter.java": BY_HAND, "assignment.yml": RULE})
    sources = {"own": BY_HAND, "parallel": PARALLEL, "wrong": SORTER % "Arrays.parallelSort(new int[0]);"}
    folders = [made(tmp_path / name, **{"Sorter.java": text}) for name, text in sources.items()]
    grades = {each.name: each for each in Client(url).grade(task, folders)}
    assert {name: each.points for name, each in grades.items()} == {"own": 1, "parallel": None, "wrong": 0}
    (doubt,) = grades["parallel"].doubts
    assert doubt.students == ("parallel",)


@pytest.mark.lengthy
def test_an_exercise_withholds_the_grade_until_the_teacher_decides_about_an_equivalent(url, tmp_path):
    client, name = Client(url), uuid.uuid4().hex

    def publish(settings, solution=BY_HAND):
        made(tmp_path, **{"solution/Sorter.java": solution, "assignment.yml": settings})
        return client.exercises.publish(name, client.prepare_exercise(tmp_path)[0]).id

    def submit(student_id):
        enrolled = client.exercises.enrol(exercise, [Enrolment(id=student_id)])
        credential = next(each.credential for each in enrolled if each.id == student_id)
        student = StudentClient(str(Link(url, exercise, credential)))
        student.wait(student.submit({"Sorter.java": PARALLEL}))
        return next(each for each in client.exercises.students(exercise) if each.id == student_id)

    exercise = publish(RULE)
    ann = submit("ann")
    (doubt,) = ann.doubts
    assert ann.grade is None
    accept, forbid, _allow = map(format_answer, doubt.answers)
    publish(RULE + accept)
    assert submit("accepted").grade.points == 1
    publish(RULE.partition("rules:")[0] + forbid)
    assert submit("forbidden").grade.points == 0
    publish(RULE, solution=PARALLEL)
    assert submit("like-the-solution").grade.points == 1


@pytest.mark.parametrize(
    ("imports", "prefix"),
    [
        (f"import {JGRADE}.GradedTest; import static {JGRADE}.GradedTestResult.HIDDEN;", ""),
        pytest.param(f"import {JGRADE}.*;", "GradedTestResult.", marks=pytest.mark.lengthy),
    ],
)
def test_jgrades_constant_compiles_without_its_jar_and_hides_the_test(url, tmp_path, imports, prefix):
    test = f"""{imports} import org.junit.*;
        public class SorterTest {{
            @Test @GradedTest(points = 1) public void runs() {{ Sorter.sort(new int[2]); }}
            @Test @GradedTest(points = 2, visibility={prefix}HIDDEN)
            public void sorts() {{ Assert.assertEquals(1, Sorter.sort(new int[] {{2, 1}})[0]); }}
        }}"""
    made(tmp_path, **{"SorterTest.java": test, "solution/Sorter.java": BY_HAND, "assignment.yml": LIMITS})
    version, _warnings = Client(url).prepare_exercise(tmp_path)
    assert [(each.points, each.hidden, each.visibility) for each in version.rubric.items] == [
        (1, False, "visible"),
        (2, True, "hidden"),
    ]
