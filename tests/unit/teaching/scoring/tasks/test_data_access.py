"""The secret and the hidden data files of an assignment without a solution."""

import json

import attrs
import pytest

from cluster.teaching.assignments.folder import read_assignment
from cluster.teaching.scoring.model.doubts import apply_answers, list_doubts
from cluster.teaching.scoring.points.protection import Policy
from cluster.teaching.scoring.points.rubric import Rubric, build_items
from cluster.teaching.scoring.tasks.data_access import restrict_stored_data, settle_by_names
from tests.support.grading_files import made

READS = 'Files.readString(Path.of("due.txt"));'


def prepare(folder, visible, hidden, paths, **files):
    test = (
        f"import org.junit.Test; class T {{ @Test void a() {{ {visible} }} @Test void b() {{ {hidden} }} }}"
    )
    files = {"T.java": test, "assignment.yml": "hidden: [b]", **dict.fromkeys(paths.split(), "x"), **files}
    assignment = attrs.evolve(read_assignment(made(folder, **files)), shown=())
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
    rubric = settle_by_names(prepare(tmp_path, visible, hidden, f"{public} {expected}"))
    assert (select(rubric, "is_hidden"), select(rubric, "is_secret")) == (expected, "")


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
