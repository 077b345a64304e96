"""Tests of programs that read and write files, on a real cluster."""

import uuid

import pytest

from cluster.client import Client
from cluster.errors import ConfigError
from cluster.teaching.api.exercises import RulesAsked
from cluster.teaching.client.exercises import Link, StudentClient
from tests.support.folders import made

LIMITS = "limits: {wall_s: 60, compile_s: 60}\n"


def program(body):
    return (
        "import java.io.*; import java.nio.file.*; import java.util.*; public class Kiln { "
        f"public static void main(String[] args) throws Exception {{ {body} }} }}"
    )


def read_or_report(path):
    return program(
        "String name = new Scanner(System.in).next();"
        f" try {{ System.out.println(Files.readString(Path.of({path}))); }}"
        ' catch (IOException error) { System.out.println("Cannot open " + name); }'
    )


PLANS = program(
    'int t = new Scanner(System.in).nextInt(); if (t < 0) { System.out.println("Too cold"); return; }'
    ' String name = "plan.txt"; try (PrintWriter out = new PrintWriter(name)) { out.println(t + 10); }'
    ' System.out.println("Saved " + t);'
)
COPIES = program("Files.writeString(Path.of(args[1]), Files.readString(Path.of(args[0])).toUpperCase());")


@pytest.fixture
def url(shared):
    return f"http://127.0.0.1:{shared.http_port}"


@pytest.fixture
def grade(url, tmp_path):
    def run(assignment, settings="", **students):
        made(tmp_path / "task", **assignment, **{"assignment.yml": LIMITS + settings})
        students = students or {"ida": {"Kiln.java": assignment["solution/Kiln.java"]}}
        folders = [made(tmp_path / name, **files) for name, files in students.items()]
        return {each.name: each for each in Client(url).grade(tmp_path / "task", folders)}

    return run


def list_failures(grade):
    return {test.name: test.message for test in grade.tests if test.is_failure}


def test_the_solution_defines_the_file_and_no_leftover_passes_for_it(grade):
    grades = grade(
        {"solution/Kiln.java": PLANS, "1.in": "20\n", "2.in": "-1\n", "plan.txt": "30\n"},
        "output_file: plan.txt",
        ida={"Kiln.java": PLANS.replace("Saved", "Done")},
        jon={"Kiln.java": program(""), "plan.txt": "30\n"},
    )
    assert list_failures(grades["ida"]) == {}
    assert list_failures(grades["jon"]) == {
        "1": "the program did not write the file plan.txt",
        "2": "standard output: no output",
    }


@pytest.mark.lengthy
def test_programs_get_a_data_file_that_the_solution_updates(grade):
    appends = program('Files.write(Path.of("log.txt"), System.in.readAllBytes(), StandardOpenOption.APPEND);')
    grades = grade(
        {"solution/Kiln.java": appends, "1.in": "b\n", "2.in": "c\n", "log.txt": "a\n"},
        "output_file: log.txt",
        ida={"Kiln.java": appends},
        jon={"Kiln.java": appends.replace("APPEND", "TRUNCATE_EXISTING")},
    )
    assert (grades["ida"].points, grades["jon"].points) == (2, 0)


def test_an_exercise_compares_the_file_whose_path_is_an_argument(url, tmp_path):
    settings = LIMITS + "input_file: argument\noutput_file: argument"
    task = made(tmp_path / "task", **{"1.in": "ab\n", "1.out": "AB\n", "assignment.yml": settings})
    client = Client(url)
    version, _warnings = client.prepare_exercise(task)
    exercise = client.exercises.publish(f"files-{uuid.uuid4().hex}", version, RulesAsked(practice=True))
    student = StudentClient(str(Link(url, exercise.id, exercise.practice_credential)))

    def submit(source):
        return student.wait(student.submit({"Kiln.java": source.encode()})).result

    assert submit(COPIES).points == 1
    result = submit(COPIES.replace("toUpperCase", "trim"))
    assert result.points == 0
    assert result.tests[0].message.startswith("output.txt: line 1: expected AB, got ab")


def test_a_file_that_no_test_compares_is_a_doubt(grade):
    ida = grade({"solution/Kiln.java": PLANS, "1.in": "20\n", "2.in": "5\n"})["ida"]
    assert ida.points is None
    assert [doubt.answers[0].settings for doubt in ida.doubts] == [{"output_file": ["plan.txt", "stdout"]}]


def lengthy(*values):
    return pytest.param(*values, marks=pytest.mark.lengthy)


@pytest.mark.parametrize(
    ("solution", "files", "settings", "remedy"),
    [
        (COPIES, {}, "", "`input_file: argument` and `output_file: argument`"),
        lengthy(program('new FileReader("may.txt");'), {"may.txt": "1"}, "leave_out: [may.txt]", "may.txt"),
        lengthy(
            COPIES.replace("args[0]", '"words.txt"').replace("args[1]", '"upper.txt"'),
            {},
            "",
            "`input_file: words.txt` and `output_file: upper.txt`",
        ),
        lengthy(COPIES, {}, "input_file: argument\noutput_file: upper.txt", "`output_file: argument`"),
        lengthy(PLANS, {"1.in": "20"}, "output_file: plans.txt", "`output_file: plan.txt`"),
    ],
    ids=["arguments", "ignored", "names", "passed", "typo"],
)
def test_a_refusal_names_the_remedy(grade, solution, files, settings, remedy):
    with pytest.raises(ConfigError, match=remedy):
        grade({"solution/Kiln.java": solution, "1.in": "may\n", **files}, settings)


@pytest.mark.parametrize(
    ("path", "place"),
    [
        ('name + ".txt"', "data/may.txt"),
        lengthy('"data", name + ".txt"', "may.txt"),
        lengthy('"May.txt"', "may.txt"),
        lengthy('"../may.txt"', "may.txt"),
    ],
)
def test_no_grade_rests_on_the_solutions_message_about_a_misplaced_file(grade, path, place):
    ida = grade({"solution/Kiln.java": read_or_report(path), "1.in": "may\n", place: "1"})["ida"]
    is_supplied = ida.rubric.assignment.cases[0].expected == b"1\n"
    assert ida.points == (1 if is_supplied else None)


@pytest.mark.lengthy
@pytest.mark.parametrize(
    "solution",
    [
        read_or_report('"data/" + name'),
        program('System.out.println(new Scanner(System.in).next() + new File(".").list().length);'),
    ],
    ids=["missing", "listing"],
)
def test_a_solution_that_misses_no_file_of_the_assignment_is_accepted(grade, solution):
    files = {"solution/Kiln.java": solution, "1.in": "may.txt\n", "2.in": "none.txt\n", "data/may.txt": "1"}
    assert grade(files)["ida"].points == 2


def test_an_exercise_keeps_the_folder_of_a_leftover_but_not_its_text(url, tmp_path):
    files = {"1.in": "20\n", "1.out": "30\n", "reports/my plan": "30\n"}
    task = made(tmp_path / "task", **files, **{"assignment.yml": LIMITS + "output_file: reports/my plan"})
    client = Client(url)
    version, _warnings = client.prepare_exercise(task)
    exercise = client.exercises.publish(f"folder-{uuid.uuid4().hex}", version, RulesAsked(practice=True))
    student = StudentClient(str(Link(url, exercise.id, exercise.practice_credential)))
    for source, points in ((PLANS.replace("plan.txt", "reports/my plan"), 1), (program(""), 0)):
        assert student.wait(student.submit({"Kiln.java": source.encode()})).result.points == points


@pytest.mark.parametrize("has_solution", [False, lengthy(True)])
def test_a_submission_may_create_the_output_folder_that_the_assignment_has(grade, has_solution):
    write = 'Files.writeString(Path.of("out/plan.txt"), "30");'
    create = 'Files.createDirectory(Path.of("out"));'
    files = {"1.in": "20\n", "1.out": "30\n", "out/.gitkeep": ""}
    if has_solution:
        files["solution/Kiln.java"] = program('new File("out").mkdirs();' + write)
    grades = grade(
        files,
        "output_file: out/plan.txt",
        creates={"Kiln.java": program(create + write)},
        checks={"Kiln.java": program('if (new File("out").mkdir()) ' + write)},
        other={"Kiln.java": program(create.replace("out", "logs") + write)},
        wrong={"Kiln.java": program(create + write.replace("30", "31"))},
    )
    points = {name: result.points for name, result in grades.items()}
    assert points == {"creates": 1, "checks": 1, "other": 1, "wrong": 0}
    assert "31" in list_failures(grades["wrong"])["1"]
