"""The data files that each test gets, by the runs of a solution that a Python function plays."""

import attrs
import pytest

from cluster.teaching.assignments.folder import read_assignment
from cluster.teaching.assignments.steps.data_needs import assign_data, hide_data
from cluster.teaching.scoring.model.assignment import Environment
from cluster.teaching.scoring.model.settings import JavaSettings
from cluster.teaching.scoring.model.submission import Contents
from cluster.teaching.scoring.points.protection import Policy
from cluster.teaching.scoring.points.responses import CaseResult, ProgramOutcome, UnitResult
from cluster.teaching.scoring.points.rubric import Rubric, build_items
from cluster.teaching.scoring.tasks.modules import ModuleRequests
from cluster.wire.file_uses import UNLISTED, UsedFile
from tests.support.folders import made

ENVIRONMENT = Environment(JavaSettings(), "", 100)
SOLUTION = {"solution/Tax.java": 'class Tax { File file = new File("level" + n + ".txt"); }'}


def settle(folder, files, run, *, is_derived=False):
    assignment = read_assignment(made(folder, **SOLUTION, **files))
    assignment = assignment.with_cases(attrs.evolve(case, is_derived=is_derived) for case in assignment.cases)

    def decide():
        decided, trace = yield from assign_data(assignment, ENVIRONMENT)
        items = build_items(decided, None, is_solution=False)
        rubric = Rubric(decided, items, policy=Policy(protected=True), warnings=decided.warnings)
        return (yield from hide_data(rubric, ENVIRONMENT, trace))

    rounds = decide()
    results = None
    while True:
        try:
            results = list(map(run, rounds.send(results)))
        except StopIteration as end:
            return end.value


def reading(name, *uses):
    """Return a solution that opens the file of its input, and passes an input/output test if it has that."""

    def run(task):
        kinds = {
            name(test.stdin): "read" if name(test.stdin) in task.request.files else "missing"
            for test in task.tests
        }
        runs = (
            CaseResult("ok" if kinds[name(test.stdin)] == "read" else "wrong_answer") for test in task.tests
        )
        own = (UsedFile(kind, path, "Tax.java") for path, kind in kinds.items())
        return ProgramOutcome("ok", runs=tuple(runs), file_uses=(*own, *uses))

    return run


def list_roles(rubric):
    return {file.path: (file.is_secret, file.is_hidden) for file in rubric.assignment.data}


def list_data(rubric):
    """Return the data files of each job of input/output tests, and of its second run."""
    requests = ModuleRequests(rubric.assignment, ENVIRONMENT).for_submissions(rubric)
    tasks = requests.build_tasks(Contents({"Tax.java": "class Tax { }"}, {}, ())).cases
    return [
        [sorted(each.request.files.keys() - {"Tax.java"}) for each in (task, task.complete) if each]
        for task in tasks
    ]


def create_cases(*inputs):
    files = {"assignment.yml": "hidden: ['2']"}
    for number, text in enumerate(inputs, 1):
        files |= {f"{number}.in": text, f"{number}.out": "1"}
    return files


def test_computed_names_reach_only_the_tests_that_need_them(tmp_path):
    data = dict.fromkeys(["level4.txt", "level5.txt", "level6.txt", "notes.txt"], "x")
    rubric = settle(tmp_path, create_cases("4", "5") | data, reading("level{}.txt".format))
    visible, hidden = list_data(rubric)
    assert visible == [["level4.txt"]]
    assert hidden == [["level4.txt", "level5.txt"]]
    assert [file.path for file in rubric.assignment.spare_data] == ["level6.txt", "notes.txt"]
    assert rubric.warnings == ()


def test_no_run_of_a_visible_test_has_the_file_that_a_hidden_input_names(tmp_path):
    rubric = settle(tmp_path, create_cases("a.txt", "b.txt") | {"a.txt": "1", "b.txt": "2"}, reading(str))
    assert list_data(rubric) == [[["a.txt"]], [["a.txt", "b.txt"]]]


def test_program_in_a_visible_unit_test_cannot_open_the_data_of_a_hidden_input(tmp_path):
    def run(task):
        if task.tests:
            return reading("level{}.txt".format)(task)
        return ProgramOutcome("ok", unit_tests=(UnitResult("T", "a()", "passed"),))

    test = {"T.java": "import org.junit.Test; class T { @Test void a() { } }"}
    rubric = settle(tmp_path, create_cases("4", "5") | {"level4.txt": "x", "level5.txt": "y"} | test, run)
    requests = ModuleRequests(rubric.assignment, ENVIRONMENT).for_submissions(rubric)
    (task,) = requests.build_tasks(Contents({"Tax.java": "class Tax { }"}, {}, ())).unit_tests
    assert task.request.unit_tests.secret_files == ("level5.txt",)


@pytest.mark.parametrize(("path", "codes"), [("may.txt", []), ("../may.txt", ["unreliable_output"])])
def test_file_that_the_solution_misses_is_a_doubt(tmp_path, path, codes):
    files = create_cases(path, "other") | {"may.txt": "3"}
    rubric = settle(tmp_path, files, reading(str), is_derived=True)
    assert [doubt.code for doubt in rubric.warnings] == codes


@pytest.mark.parametrize(
    ("needed", "kept"), [("maps/a.txt", ["maps/a.txt"]), ("maps/b.txt", ["maps/a.txt", "maps/b.txt"])]
)
def test_unopened_files_of_a_listed_folder_are_kept_only_if_the_solution_depends_on_them(
    tmp_path, needed, kept
):
    def run(task):
        uses = (UsedFile("examined", "maps", "Map.java"), UsedFile("read", "maps/a.txt", "Map.java"))
        verdict = "ok" if needed in task.request.files else "wrong_answer"
        return ProgramOutcome("ok", runs=(CaseResult(verdict),), file_uses=uses)

    files = {"1.in": "", "1.out": "1", "maps/a.txt": "x", "maps/b.txt": "x"}
    files |= {"maps/answers.txt": "x", "maps/notes.txt": "x"}
    files["solution/Map.java"] = 'class Map { File[] all = new File("maps").listFiles(); }'
    assert sorted(list_roles(settle(tmp_path, files, run))) == kept


@pytest.mark.parametrize("result", [ProgramOutcome("refused"), ProgramOutcome("ok", file_uses=(UNLISTED,))])
def test_names_decide_if_the_cluster_cannot_report_the_files(tmp_path, result):
    files = create_cases("4") | {"level4.txt": "x", "notes.txt": "x"}
    assert [*list_roles(settle(tmp_path, files, lambda _task: result))] == ["level4.txt"]


@pytest.mark.parametrize(
    ("uses", "writable", "secret"),
    [
        ([("read", "a.txt", "Tax.java")], ("*",), []),
        ([("read", "a.txt", "Tax.java"), ("read", "b.txt", "")], (), ["b.txt"]),
        ([("written", "a.txt", "Tax.java"), ("read", "b.txt", "")], ("a.txt",), ["b.txt"]),
        ([("read", "a.txt", "Tax.java"), ("examined", "b.txt", "Tax.java")], (), ["b.txt"]),
    ],
)
def test_files_are_guarded_only_if_the_tests_rely_on_some(tmp_path, uses, writable, secret):
    files = {"T.java": "import org.junit.Test; class T { @Test void a() { } }", "a.txt": "x", "b.txt": "x"}
    result = ProgramOutcome("ok", file_uses=tuple(UsedFile(*use) for use in uses))
    assignment = settle(tmp_path, files, lambda _task: result).assignment
    assert assignment.settings.writable_files == writable
    assert [file.path for file in assignment.data if file.is_secret] == secret


def test_file_is_secret_unless_the_solution_opens_it(tmp_path):
    test = """import org.junit.Test; class T {
        @Test void a() { check("cases/", 1); } @Test void b() { check("cases/", 2); } }"""
    data = dict.fromkeys(["cases/1.src", "cases/1.want", "cases/2.src", "cases/2.want", "notes.txt"], "x")

    def run(task):
        tests = task.request.unit_tests
        opened = ["cases/1.src", *(["cases/2.src"] if "void b" in tests.files["T.java"] else [])]
        assert tests.protected or set(opened) < set(tests.secret_files)
        return ProgramOutcome(
            "ok", unit_tests=(UnitResult("T", "a()", "passed"),), opened_files=tuple(opened)
        )

    rubric = settle(tmp_path, {"T.java": test, "assignment.yml": "hidden: [b]", **data}, run)
    assert list_roles(rubric) == {
        "cases/1.src": (False, False),
        "cases/1.want": (True, False),
        "cases/2.src": (False, True),
        "cases/2.want": (True, False),
    }


def test_unprotected_run_that_traces_files_takes_an_unchanged_copy_for_the_teachers(tmp_path):
    util = "class Util { }"
    files = {"pom.xml": "<project/>", "src/main/java/Util.java": util}
    files["src/test/java/T.java"] = "class T { @org.junit.Test void a() { Util.read(); } }"
    assignment = read_assignment(made(tmp_path, **SOLUTION, **files))
    requests = ModuleRequests(assignment, ENVIRONMENT).configure(Policy(protected=False, is_strict=True))
    (task,) = requests.build_tasks(
        Contents({"Tax.java": "class Tax { }", "Util.java": util}, {}, ())
    ).unit_tests
    assert task.request.unit_tests.files["Util.java"] == util


def opening(by_visible, by_hidden=()):
    """Return a solution that passes each test, and opens these files in the unit tests `a` and `b`."""

    def run(task):
        if task.tests:
            return ProgramOutcome("ok", runs=tuple(CaseResult("ok") for _test in task.tests))
        opened = (*by_visible, *(by_hidden if "void b" in task.request.unit_tests.files["T.java"] else ()))
        return ProgramOutcome("ok", unit_tests=(UnitResult("T", "a()", "passed"),), opened_files=opened)

    return run


@pytest.mark.parametrize("call", ['Util.read("due.txt")', "Util.due()"])
@pytest.mark.parametrize(
    "others",
    [{"assignment.yml": "provided_files: [Util.java]"}, {"1.in": "", "1.out": "1"}],
    ids=["provided", "beside input/output tests"],
)
def test_file_that_tests_read_through_a_supplied_class_is_secret(tmp_path, call, others):
    files = {
        "T.java": f"import org.junit.Test; class T {{ @Test void a() {{ check({call}, Tax.of()); }} }}",
        "Util.java": """class Util {
            static String read(String name) { return Files.readString(Path.of(name)); }
            static String due() { return read("due.txt"); } }""",
        "due.txt": "14",
    }
    (file,) = settle(tmp_path, files | others, opening(())).assignment.data
    assert file.is_secret


def test_chance_gives_no_numbered_file_to_a_visible_test(tmp_path):
    test = "import org.junit.Test; class T { @Test void a() { new Random(); } @Test void b() { } }"
    data = dict.fromkeys(["level1.txt", "level2.txt", "level3.txt"], "x")
    files = {"T.java": test, "assignment.yml": "hidden: [b]", **data}
    rubric = settle(tmp_path, files, opening(["level1.txt"], ["level2.txt"]))
    assert [(file.is_secret, file.is_hidden) for file in rubric.assignment.data] == [
        (False, False),
        (False, True),
        (False, True),
    ]
