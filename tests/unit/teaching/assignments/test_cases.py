"""The input/output tests that an assignment's files and settings describe, and their jobs."""

import attrs
import msgspec
import pytest

from cluster.client import Client
from cluster.errors import ConfigError
from cluster.teaching.assignments.folder import read_assignment
from cluster.teaching.scoring.feedback import feedback
from cluster.teaching.scoring.model.assignment import Environment
from cluster.teaching.scoring.model.doubts import apply_answers, list_doubts
from cluster.teaching.scoring.model.offers import format_setting
from cluster.teaching.scoring.model.settings import JavaSettings
from cluster.teaching.scoring.model.submission import Contents
from cluster.teaching.scoring.points.responses import Compilation, ProgramOutcome
from cluster.teaching.scoring.tasks.requests import Requests
from tests.support.folders import made

SOLUTION = {"solution/Kiln.java": 'class Kiln { String file = "table.in"; }'}
PAIR = {"1.in": "20", "1.out": "30"}


@pytest.fixture
def read_task(tmp_path):
    def read(files, settings=""):
        return read_assignment(made(tmp_path / "task", **files, **{"assignment.yml": settings}))

    return read


def list_derived(assignment):
    return [case.name for case in assignment.cases if case.awaits_solution]


@pytest.mark.parametrize(
    ("files", "settings", "derived"),
    [
        ({**PAIR, "2.in": "5", "table.in": "data"}, "", ["2"]),
        ({"tests/input1.txt": "1", "tests/input2.txt": "2", "notes.txt": ""}, "", ["1", "2"]),
        ({**PAIR, "input2.txt": "2"}, "expected: solution", ["2"]),
        ({"input1.txt": "1", "output1.txt": "2", "input2.txt": "2"}, "", ["2"]),
        ({"in/small.txt": "1", "out/small.txt": "2", "in/large.txt": "2"}, "", ["large"]),
        ({}, "tests: [{stdin: a}, {stdin: b, expected: c}]", ["1"]),
        ({}, "expected: any\ntests: [{stdin: a}]", []),
        ({"mazes/small.txt": "#", "mazes/large.html": "##"}, "inputs: [mazes]", ["large.html", "small"]),
        ({}, "expected: solution\ntests: [{stdin: a}, {stdin: b, expected: c}]", ["1"]),
        (PAIR, "calls: [f(), g()]\ntests: [{name: h, call: h()}]", ["h", "call 1", "call 2"]),
    ],
)
def test_the_solution_defines_the_outputs_that_are_missing(read_task, files, settings, derived):
    assignment = read_task(SOLUTION | files, settings)
    assert list_derived(assignment) == derived
    assert not assignment.warnings


@pytest.mark.parametrize("name", ["words.in", "input1.txt", "page.html", "templates/letter.txt"])
def test_a_file_that_a_call_names_is_data(read_task, name):
    assignment = read_task(SOLUTION | {name: "a b"}, f"calls: ['Kiln.count(\"{name}\")']")
    assert [case.name for case in assignment.cases] == ["call 1"]
    assert [file.project_path for file in assignment.data] == [name]
    assert not assignment.warnings


@pytest.mark.parametrize(
    ("files", "settings", "cause"),
    [
        (SOLUTION | {"input1.txt": "20"}, "calls: [f()]", "input1.txt is named like"),
        (SOLUTION | PAIR | {"input2.txt": ""}, "", "input2.txt is named like"),
        ({"input1.txt": "1", "output1.txt": "2", "input2.txt": "2"}, "", "input2.txt is named like"),
        ({}, "tests: [{stdin: a}]", "accept any output"),
        ({"sales.in": "1", "sales.out": "kept", **PAIR}, "output_file: sales.out", "left over from a run"),
    ],
)
def test_each_offered_setting_ends_the_doubt_about_a_test(read_task, files, settings, cause):
    assignment = read_task(files, settings)
    (doubt,) = assignment.warnings
    assert cause in doubt.cause
    offers = [apply_answers(assignment.settings, [answer]) for answer in doubt.answers if answer.settings]
    assert offers
    for offered in offers:
        answered = read_task(
            files, "\n".join([settings, *(format_setting(*each) for each in offered.items())])
        )
        assert list_doubts(answered.warnings, answered.settings) == []


@pytest.mark.parametrize(
    ("files", "settings", "problem"),
    [
        ({"1.in": ""}, "", "the expected output is missing"),
        (PAIR, "calls: [f()]", "calls: it takes the outputs from your solution"),
        (SOLUTION, "calls: [Kiln.add(1, 2)]", r"`Kiln.add\(1` is incomplete"),
        (SOLUTION, "tests: [{call: f(), expected: x}]", "leave out `args`, `expected`"),
        (PAIR, 'main_class: {"part*": Part}', r"no test is called `part\*`: the tests are 1"),
        (PAIR, 'main_class: {"1": Part.java}', "without `.java`"),
        (PAIR, "input_file: args", "write `argument`"),
        (SOLUTION, "input_file: argument\ncalls: [f()]", "there is no input file"),
        (PAIR, "prompts: [a]\ncompare: exact", "do not apply to `compare: exact`"),
    ],
)
def test_a_setting_that_cannot_apply_is_refused(read_task, files, settings, problem):
    with pytest.raises(ConfigError, match=problem):
        read_task(files, settings)


def list_requests(assignment):
    requests = Requests(assignment, Environment(JavaSettings(), "", 1000))
    tasks, _notes = requests.tasks(Contents({"Kiln.java": "class Kiln { }"}, {}, ()))
    return [task.build_request(range(len(task.tests))) for task in tasks]


@pytest.fixture
def with_hidden_driver(read_task):
    driver = "class %s { public static void main(String[] a) { System.out.println(Kiln.heat() == %d); } }"
    files = {**PAIR, "2.in": "", "2.out": "", "A.java": driver % ("A", 1), "B.java": driver % ("B", 4711)}
    return read_task(SOLUTION | files, 'main_class: {"1": A, "2": B}\nhidden: ["2"]')


def test_the_driver_of_a_hidden_test_is_in_no_job_of_a_visible_test(with_hidden_driver):
    visible, hidden = list_requests(with_hidden_driver)
    assert "A.java" in visible.files
    assert b"4711" not in msgspec.json.encode(visible)
    assert "B.java" in hidden.files


def test_compiler_messages_do_not_quote_the_driver_of_a_hidden_test(with_hidden_driver):
    requests = Requests(with_hidden_driver, Environment(JavaSettings(), "", 1000))
    tasks, _notes = requests.tasks(Contents({"Kiln.java": "class Kiln { }"}, {}, ()))
    rounds = tasks[1].run()
    next(rounds)
    error = Compilation("B.java:1: error: cannot find symbol\nKiln.heat() == 4711\n    ^\n")
    with pytest.raises(StopIteration) as end:
        rounds.send([ProgramOutcome("compile_error", compilation=error)])
    assert end.value.value.runs[0].verdict == "compile_error"
    assert "4711" not in repr(end.value.value)


def test_a_hidden_input_file_is_in_no_job_of_a_visible_test(read_task):
    files = {**PAIR, "2.in": "4711", "2.out": "4721"}
    visible, hidden = list_requests(read_task(files, 'input_file: argument\nhidden: ["2"]'))
    assert visible.tests[0].args == ("1.in",)
    assert b"4711" not in msgspec.json.encode(visible)
    assert hidden.files["2.in"] == "4711"


def test_an_input_file_with_a_fixed_name_needs_a_job_for_each_test(read_task):
    requests = list_requests(read_task({**PAIR, "2.in": "5", "2.out": "15"}, "input_file: data.txt"))
    assert [request.files["data.txt"] for request in requests] == ["20", "5"]


def test_stop_applies_across_the_jobs_of_several_main_classes(url, tmp_path):
    settings = 'stop: true\nmain_class: {"1": A, "2": B}'
    task = made(tmp_path / "task", **PAIR, **{"2.in": "", "2.out": "9", "assignment.yml": settings})
    student = made(tmp_path / "ida", **{"A.java": "class A { } class B { } // prints 9"})
    (result,) = Client(url).grade(task, [student])
    assert [test.verdict for test in result.tests] == ["wrong_answer", "not_run"]


def test_feedback_has_the_start_of_a_visible_input_and_no_hidden_one(url, tmp_path):
    files = {
        "1.in": "row\n" * 30,
        "1.out": "1",
        "2.in": "4711",
        "2.out": "2",
        "assignment.yml": 'hidden: ["2"]',
    }
    student = made(tmp_path / "ida", **{"A.java": "class A { } // prints 9"})
    (result,) = Client(url).grade(made(tmp_path / "task", **files), [student])
    text = feedback(result, "Task")
    assert "    input:\n" + "      row\n" * 20 + "      ... (120 bytes in all)\n" in text
    assert "4711" not in text


@pytest.mark.parametrize(
    ("files", "setting", "args", "expected"),
    [
        (PAIR, "plan.txt", (), (b"30",)),
        (PAIR, "argument\ninput_file: argument", ("1.in", "output.txt"), (b"30",)),
        ({**PAIR, "1.plan.txt": "p"}, "[plan.txt, stdout]", (), (b"30", b"p")),
        (
            {**PAIR, "1.output2.txt": "p"},
            "[argument, argument]",
            ("output.txt", "output2.txt"),
            (b"30", b"p"),
        ),
        ({"1.in": "20", "1.out.plan.html": "p"}, "out/plan.html", (), (b"p",)),
        ({"input1.txt": "20", "input1.plan.txt": "p"}, "plan.txt", (), (b"p",)),
        ({**PAIR, **SOLUTION}, "[stdout, plan.txt]", (), (b"30", None)),
        ({}, "argument\ntests: [{args: [a], expected: b}]", ("a", "output.txt"), (b"b",)),
        (PAIR, "[stdout]", (), (b"30",)),
    ],
)
def test_output_file_gives_each_output_its_expected_text(read_task, files, setting, args, expected):
    assignment = read_task(files, f"output_file: {setting}")
    (case,) = assignment.cases
    assert (case.args, case.expected_outputs) == (args, expected)
    assert case.awaits_solution == (None in expected)
    assert not assignment.data
    assert not assignment.warnings


@pytest.mark.parametrize(
    ("files", "setting", "problem"),
    [
        (PAIR, "[plan.txt, stdout]", "add 1.plan.txt, or put your solution"),
        ({**PAIR, "1.plan.txt": "p"}, "plan.txt", "both 1.out and 1.plan.txt"),
        (PAIR, "../plan.txt", "a relative path"),
        (PAIR, "'*.txt'", "without wildcards"),
        (PAIR, "[plan.txt, plan.txt]", "name each file once"),
        (PAIR, "plan.txt\nchecker: Check.java", "gets only standard output"),
        (PAIR, "plan.txt\nprompts: [a]", "add `stdout`"),
        (SOLUTION, "plan.txt\ncalls: [f()]", "no test starts the program"),
    ],
)
def test_an_output_file_that_cannot_be_compared_is_refused(read_task, files, setting, problem):
    with pytest.raises(ConfigError, match=problem):
        read_task(files, f"output_file: {setting}")


def test_a_submitted_file_does_not_pass_for_the_output_file(read_task):
    assignment = read_task(PAIR, "output_file: plan.txt")
    requests = Requests(assignment, Environment(JavaSettings(), "", 100))
    (task,), _notes = requests.tasks(
        Contents({"Kiln.java": "class Kiln { }"}, {"plan.txt": b"30", "a.txt": b""}, ())
    )
    assert sorted(task.request.files) == ["Kiln.java", "a.txt"]
    assert task.request.return_files == ("plan.txt",)


def test_a_submitted_file_does_not_take_the_place_of_the_output_folder(read_task):
    assignment = attrs.evolve(read_task(PAIR, "output_file: out/plan.txt"), output_folders=("out",))
    requests = Requests(assignment, Environment(JavaSettings(), "", 100))
    (task,), _notes = requests.tasks(Contents({"Kiln.java": "class Kiln { }"}, {"out": b""}, ()))
    assert sorted(task.request.files) == ["Kiln.java", "out/.javacluster-folder"]


def test_a_solution_with_several_inputs_is_offered_args_in_place_of_inputs(read_task):
    with pytest.raises(ConfigError, match="give each test its arguments") as refusal:
        read_task({"solution/Join.java": "class Join { void main(String[] a) { join(a[0], a[1]); } }"})
    assert "`inputs`" not in str(refusal.value)


def test_a_corrected_output_file_is_not_taken_from_the_result_cache(read_task):
    def find_keys(expected):
        assignment = read_task({**PAIR, "1.out": expected}, "output_file: plan.txt")
        requests = Requests(assignment, Environment(JavaSettings(), "", 100))
        return requests.tasks(Contents({"Kiln.java": "class Kiln { }"}, {}, ()))[0][0].keys

    assert find_keys("30") != find_keys("31")


@pytest.mark.parametrize("solution", [SOLUTION, {}])
@pytest.mark.parametrize("name", ["1.exp", "1.correct"])
def test_an_output_with_a_rare_extension_is_the_expected_one(read_task, solution, name):
    assignment = read_task({"1.in": "20", name: "30", **solution})
    assert assignment.cases[0].expected == b"30"
    assert not assignment.data


@pytest.mark.parametrize(
    ("files", "settings"),
    [
        ({"1.in": "input.txt", "input.txt": ""}, ""),
        ({"1.in": "1", "1.exp": "", "solution/Kiln.java": 'class Kiln { String end = ".exp"; }'}, ""),
        ({"1.in": "1", "input.txt": ""}, "files: [input.txt]"),
        ({"1.in": "1", "11.dat": "", "table.txt": ""}, ""),
    ],
)
def test_a_data_file_gets_no_warning(read_task, files, settings):
    assignment = read_task(SOLUTION | files, settings)
    assert assignment.cases[0].awaits_solution
    assert not assignment.warnings


@pytest.mark.parametrize("solution", [SOLUTION, {}])
@pytest.mark.parametrize("data", ["sales.txt", "sales_input.txt"])
@pytest.mark.parametrize(("files", "tests"), [(PAIR, ""), ({}, "tests: [{stdin: '20', expected: '30'}]")])
def test_the_output_file_is_no_test_beside_other_tests(read_task, solution, data, files, tests):
    leftovers = {data: "10", "sales_output.txt": "30"}
    assignment = read_task(files | leftovers | solution, f"output_file: sales_output.txt\n{tests}")
    assert [case.name for case in assignment.cases] == ["1"]
    assert assignment.data_paths == {"sales_output.txt"}


@pytest.mark.parametrize(
    ("files", "output_file", "warns"),
    [
        ({"sales.in": "1", "sales.out": "kept", **SOLUTION}, "sales.out", False),
        ({"sales.in": "1", "sales.out": "kept", **PAIR}, "sales.out", True),
        ({"input.txt": "1", "output.txt": "kept", "a.in": "", "a.out": ""}, "argument", False),
    ],
)
def test_a_test_keeps_the_expected_output_that_it_needs(read_task, files, output_file, warns):
    assignment = read_task(files, f"output_file: {output_file}")
    assert b"kept" in [case.output_files[0].expected for case in assignment.cases]
    assert bool(assignment.warnings) == warns


def test_drivers_without_tests_are_offered_main_class(read_task):
    with pytest.raises(ConfigError, match=r"TestCase01\.java, give each an entry .* `main_class`"):
        read_task({"TestCase01.java": "class TestCase01 { public static void main(String[] a) { } }"})


@pytest.mark.parametrize(
    ("given", "other", "is_doubt"),
    [
        ("eingabe#.txt", "ausgabe1.txt", True),
        ("entree.#", "sortie.1", True),
        ("fall#/eingabe.txt", "fall1/ausgabe.txt", True),
        ("eingabe#.txt", "preise2024.txt", False),
        ("eingabe#.txt", "blatt1.pdf", False),
    ],
)
def test_unpaired_file_that_may_be_an_expected_output_is_a_doubt(read_task, given, other, is_doubt):
    inputs = {given.replace("#", number): number for number in "13"}
    assignment = read_task({**inputs, other: "30", **SOLUTION}, f"inputs: {list(inputs)}")
    causes = [doubt.cause for doubt in list_doubts(assignment.warnings, assignment.settings)]
    assert [cause.split()[0] for cause in causes] == [other] * is_doubt
