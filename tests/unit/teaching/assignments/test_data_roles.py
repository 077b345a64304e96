"""The secret and the hidden data files of an assignment without a solution."""

import json

import attrs
import pytest

from cluster.teaching.assignments.folder import read_assignment
from cluster.teaching.migrations.exercise_data import restrict_stored_data
from cluster.teaching.scoring.model.doubts import list_doubts
from cluster.teaching.scoring.points.protection import Policy
from cluster.teaching.scoring.points.rubric import Rubric, build_items
from tests.support.folders import made
from tests.support.teaching.data_roles import settle_by_names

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
    assert (doubt.code, doubt.answers[1].settings) == (
        "exposed_data",
        {"confirmed": ["visible case1.txt, case2.txt"]},
    )


def test_file_that_a_test_passes_to_the_starter_code_is_not_secret(tmp_path):
    files = {"Tax.java": "class Tax { static int of(String name) { return 0; } }"}
    files["assignment.yml"] = "student_files: [Tax.java]"
    rubric = settle_by_names(
        prepare(tmp_path, f'Tax.of("price.txt"); {READS}', "", "due.txt price.txt", **files)
    )
    assert (select(rubric, "is_secret"), rubric.warnings) == ("due.txt", ())


@pytest.mark.parametrize(
    ("reads", "secret", "writable"),
    [
        (READS, "due.txt price.txt", ()),
        ("", "", ("*",)),
        ('Files.write(Path.of("price.txt"), bytes);', "", ("*",)),
    ],
)
def test_files_are_secret_and_read_only_only_if_the_tests_can_read_files(tmp_path, reads, secret, writable):
    rubric = settle_by_names(prepare(tmp_path, f'Tax.of("price.txt"); {reads}', "", "due.txt price.txt"))
    assert (select(rubric, "is_secret"), rubric.assignment.settings.writable_files) == (secret, writable)


def test_file_in_a_list_that_programs_get_is_given_too(tmp_path):
    files = {"Tax.java": 'class Tax { String list = "index.dat"; }', "index.dat": "b.txt"}
    rubric = settle_by_names(
        prepare(
            tmp_path,
            f"new Tax(); {READS}",
            "",
            "due.txt b.txt",
            **files,
            **{"assignment.yml": "student_files: [Tax.java]"},
        )
    )
    assert (select(rubric, "path"), select(rubric, "is_secret")) == ("b.txt due.txt index.dat", "due.txt")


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


def test_file_that_only_its_folder_names_is_left_out(tmp_path):
    code = 'Tax.of("data/" + "May" + ".txt"); Tax.of("data/" + 1);'
    rubric = settle_by_names(
        prepare(tmp_path, code, "", "data/may.txt data/1 data/notes.txt", **{"assignment.yml": ""})
    )
    assert (select(rubric, "path"), rubric.warnings) == ("data/1 data/may.txt", ())
    assert [file.path for file in rubric.assignment.spare_data] == ["data/notes.txt"]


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
