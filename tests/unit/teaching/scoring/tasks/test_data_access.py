"""The secret and the hidden data files of an assignment without a solution."""

import json

import attrs
import pytest

from cluster.teaching.assignments.folder import read_assignment
from cluster.teaching.scoring.model.doubts import apply_answers, list_doubts
from cluster.teaching.scoring.points.protection import Policy
from cluster.teaching.scoring.points.rubric import Rubric, build_items
from cluster.teaching.scoring.tasks.data_access import restrict_stored_data, settle_by_names
from tests.support.folders import made

READS = 'Files.readString(Path.of("due.txt"));'


def prepare(folder, visible, hidden, paths, **files):
    test = (
        f"import org.junit.Test; class T {{ @Test void a() {{ {visible} }} @Test void b() {{ {hidden} }} }}"
    )
    files = {"T.java": test, "assignment.yml": "hidden: [b]", **dict.fromkeys(paths.split(), "x"), **files}
    assignment = read_assignment(made(folder, **files)).as_exercise()
    return Rubric(assignment, build_items(assignment, None, is_solution=False), policy=Policy(protected=True))


def select(rubric, flag):
    return " ".join(sorted(file.project_path for file in rubric.assignment.data if getattr(file, flag)))


@pytest.mark.parametrize(
    ("visible", "hidden", "public", "expected"),
    [
        ("data/sample.txt", "data/case .txt", "data/sample.txt", "data/case1.txt data/other.txt"),
        ("data/ sample .txt", "case", "data/sample.txt data/cases.txt", "data/case-a.txt data/case1.txt"),
        ("sample.txt", "case%02d.txt", "sample.txt", "case01.txt"),
        ("open/1.txt", "secret/1.txt", "open/1.txt", "secret/1.txt"),
        ("open 1.txt", "secret", "open/1.txt", "secret/1.txt"),
        ("./data/a.txt", "data", "data/a.txt", "data/b.txt"),
        ("/a.txt", "classpath:b.txt", "shop/a.txt", "b.txt"),
        ("data", "data\\\\exam\\\\", "data/1.txt", "data/exam/1.txt"),
    ],
)
def test_file_is_hidden_if_only_hidden_code_can_compute_its_name(tmp_path, visible, hidden, public, expected):
    visible, hidden = ("".join(f'f("{each}");' for each in names.split()) for names in (visible, hidden))
    paths = f"{public} {expected}"
    settings = {"assignment.yml": json.dumps({"hidden": ["b"], "files": paths.split()})}
    rubric = settle_by_names(prepare(tmp_path, visible, hidden, paths, **settings))
    assert (select(rubric, "is_hidden"), select(rubric, "is_secret")) == (expected, "")


def test_computed_files_that_visible_and_hidden_tests_share_are_a_doubt(tmp_path):
    code = 'Tax.of("case" + n + ".txt");'
    rubric = settle_by_names(prepare(tmp_path, code, code, "case1.txt case2.txt"))
    (doubt,) = list_doubts(rubric.warnings, rubric.assignment.settings)
    assert doubt.answers[1].settings == {"confirmed": ["visible case1.txt, case2.txt"]}


def test_file_that_a_test_passes_to_the_starter_code_is_no_doubt(tmp_path):
    files = {"Tax.java": "class Tax { static int of(String name) { return 0; } }"}
    files["assignment.yml"] = "student_files: [Tax.java]"
    rubric = settle_by_names(
        prepare(tmp_path, f'Tax.of("price.txt"); {READS}', "", "due.txt price.txt", **files)
    )
    (doubt,) = list_doubts(rubric.warnings, rubric.assignment.settings)
    assert (select(rubric, "is_secret"), doubt.answers[0].meaning) == ("due.txt", "only the tests read it")


@pytest.mark.parametrize(("choice", "secret"), [(0, "due.txt"), (1, "")])
def test_each_answer_ends_the_doubts_about_secret_files(tmp_path, choice, secret):
    code = (f'Tax.of("price.txt"); {READS}', "", "due.txt price.txt")
    rubric = settle_by_names(prepare(tmp_path, *code))
    settings = rubric.assignment.settings
    own, passed = list_doubts(rubric.warnings, settings)
    answers = json.dumps(apply_answers(settings, [own.answers[choice], passed.answers[0]]))
    answered = settle_by_names(prepare(tmp_path, *code, **{"assignment.yml": answers}))
    assert select(answered, "is_secret") == secret
    assert not list_doubts(answered.warnings, answered.assignment.settings)


@pytest.mark.parametrize(("call", "secret"), [("Util.rate()", "due.txt"), ("due", "due.txt rate.txt")])
def test_supplied_member_names_files_for_programs_only_if_their_code_reaches_it(tmp_path, call, secret):
    files = {
        "Tax.java": f"class Tax {{ Util util; int due; int of() {{ return {call}; }} }}",
        "Util.java": f"""class Util {{ static final String RATE = "rate.txt";
            int rate() {{ Files.readString(Path.of(RATE)); }} int due() {{ {READS} }} }}""",
        "assignment.yml": "student_files: [Tax.java]\nprovided_files: [Util.java]",
    }
    rubric = prepare(tmp_path, "Util.rate(); Util.due();", "", "due.txt rate.txt", **files)
    assert select(settle_by_names(rubric), "is_secret") == secret


@pytest.mark.parametrize("choice", [0, 1])
def test_file_that_only_its_folder_names_is_left_out_until_the_doubt_is_answered(tmp_path, choice):
    code = (
        'Tax.of("data/" + "May" + ".txt"); Tax.of("data/" + 1);',
        "",
        "data/may.txt data/1 data/notes.txt",
    )
    rubric = settle_by_names(prepare(tmp_path, *code, **{"assignment.yml": ""}))
    assert select(rubric, "path") == "data/1 data/may.txt"
    (doubt,) = list_doubts(rubric.warnings, rubric.assignment.settings)
    answers = json.dumps(apply_answers(rubric.assignment.settings, [doubt.answers[choice]]))
    answered = settle_by_names(prepare(tmp_path, *code, **{"assignment.yml": answers}))
    assert ("notes" in select(answered, "path")) == bool(choice)
    assert not list_doubts(answered.warnings, answered.assignment.settings)


def test_test_resource_that_nothing_names_is_left_out(tmp_path):
    test = "import org.junit.Test; class T { @Test void a() { } }"
    files = {"pom.xml": "<project/>", "src/test/java/T.java": test, "src/test/resources/notes.txt": "B"}
    assignment = read_assignment(made(tmp_path, **files))
    rubric = settle_by_names(Rubric(assignment, (), policy=Policy(protected=True)))
    assert (rubric.assignment.data, rubric.warnings) == ((), ())


def test_stored_version_gets_its_hidden_files_and_a_note_on_the_unclear_ones(tmp_path):
    rubric = prepare(tmp_path, "", READS, "due.txt")
    assert restrict_stored_data(rubric) is rubric
    stored = restrict_stored_data(
        attrs.evolve(rubric, assignment=attrs.evolve(rubric.assignment, other_files=()))
    )
    assert (select(stored, "is_hidden"), select(stored, "is_secret")) == ("due.txt", "")
    assert stored.warnings == ("submissions can read due.txt, which they may not need: publish again",)
    assert restrict_stored_data(stored) is stored


def test_submission_that_names_a_left_out_file_is_in_doubt(command, tmp_path):
    made(tmp_path / "task", **{"1.in": "", "1.out": "1", "words.txt": "tea"})
    made(
        tmp_path / "class",
        **{"ann/A.java": 'class A { String s = "words.txt"; }', "bo/A.java": "class A { }"},
    )
    result = command("task", "class")
    assert result.exit_code == 78
    assert "it names words.txt, which is left out" in result.output
    assert "affects: ann\n" in result.output
    assert "files: [words.txt]" in result.output


def test_first_answers_in_an_exercise_give_programs_no_unnamed_file(tmp_path):
    code = (f'Tax.of("data/price.csv"); {READS}', "", "due.txt data/price.csv src/test/resources/notes.txt")
    rubric = settle_by_names(prepare(tmp_path, *code, **{"pom.xml": "<project/>"}))
    settings = rubric.assignment.settings
    answers = [doubt.answers[0] for doubt in list_doubts(rubric.warnings, settings)]
    assert apply_answers(settings, answers)["files"] == ["data/price.csv"]
