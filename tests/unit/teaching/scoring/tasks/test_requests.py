"""Which version of a supplied class a submission's jobs get."""

import pytest

from cluster.errors import JobError
from cluster.teaching.assignments.folder import read_assignment
from cluster.teaching.scoring.model.assignment import Environment
from cluster.teaching.scoring.model.settings import JavaSettings
from cluster.teaching.scoring.model.submission import Contents
from cluster.teaching.scoring.points.protection import create_policy
from cluster.teaching.scoring.points.rubric import Rubric, build_items
from cluster.teaching.scoring.published.version import create_version, decode_version, encode_version
from cluster.teaching.scoring.tasks.requests import Requests
from tests.support.folders import made

ENVIRONMENT = Environment(JavaSettings(), "", 100)
MAIN = "public static void main(String[] args) { }"
MONEY = "package shop; class Money { }"
PROJECT = {
    "pom.xml": "<project/>",
    "src/main/java/shop/Money.java": MONEY,
    "src/main/java/shop/Till.java": "package shop; class Till { }",
    "src/test/java/shop/TillTest.java": "package shop; class TillTest { Money m; @Test void adds() { } }",
    "solution/Till.java": "package shop; class Till { int solved; }",
}
OWN_MONEY = "confirmed: [own shop/Money.java]"
SUBMISSION = {
    "shop/Till.java": "package shop; class Till { }",
    "shop/Money.java": f"{MONEY} class Forged {{ }}",
}


def read(folder, settings=""):
    return read_assignment(made(folder, **PROJECT, **{"assignment.yml": settings}))


def build(assignment, sources):
    (task,), notes = Requests(assignment, ENVIRONMENT).tasks(Contents(sources, {}, ()))
    return task.request.files, task.request.unit_tests.files, notes


@pytest.mark.parametrize("name", ["shop/Money.java", "shop/Other.java"])
def test_permission_to_replace_one_locked_class_replaces_no_other(tmp_path, name):
    made(tmp_path, **{"src/test/java/shop/Due.java": "package shop; class Due { }"})
    requests = Requests(read(tmp_path, "provided_files: [Money.java, Due.java]"), ENVIRONMENT)

    def try_version(text):
        contents = Contents({**SUBMISSION, "shop/Money.java": MONEY, name: text}, {}, ())
        tasks = requests.build_tasks(contents, ["shop/Money.java"])
        return name in tasks.unit_tests[0].request.files, "shop/Due.java" in tasks.ignored

    assert try_version("package shop; class Money { int own; }") == (True, False)
    assert try_version("package shop; class Money { int own; } class Due { int forged; }") == (False, True)


def test_without_protection_a_students_version_replaces_a_fallback_class(tmp_path):
    own, supplied, notes = build(read(tmp_path, OWN_MONEY), SUBMISSION)
    assert (own, "shop/Money.java" in supplied, notes) == (SUBMISSION, False, ())


@pytest.mark.parametrize("money", [SUBMISSION["shop/Money.java"], "class Money { int withoutPackage; }"])
def test_each_source_that_an_unprotected_exercise_shows_as_locked_is_the_teachers(tmp_path, money):
    assignment = read(tmp_path).as_exercise()
    rubric = Rubric(assignment, build_items(assignment, None, is_solution=False), environment=ENVIRONMENT)
    version = decode_version(encode_version(create_version(rubric, 1, "")))
    _own, supplied, _notes = build(version.rubric.assignment, {**SUBMISSION, "shop/Money.java": money})
    locked = {file.name: file.content.decode() for file in version.files if file.locked}
    assert locked == {"shop/Money.java": MONEY}
    assert locked.items() <= supplied.items()


def test_provided_resource_is_locked_and_replaces_the_students_version(tmp_path):
    made(tmp_path, **{"src/main/resources/sizes.txt": "3"})
    assignment = read(tmp_path, "provided_files: [sizes.txt]").as_exercise()
    contents = Contents({"shop/Till.java": SUBMISSION["shop/Till.java"]}, {"sizes.txt": b"0"}, ())
    (task,), notes = Requests(assignment, ENVIRONMENT).tasks(contents)
    assert ([*task.request.files], task.request.unit_tests.files["sizes.txt"]) == (["shop/Till.java"], "3")
    assert notes == ("sizes.txt ignored: the assignment provides its own version",)
    rubric = Rubric(assignment, build_items(assignment, None, is_solution=False), environment=ENVIRONMENT)
    assert "sizes.txt" in {file.name for file in create_version(rubric, 1, "").files if file.locked}


@pytest.mark.parametrize(
    ("body", "preferred", "has_original", "ignored"),
    [("", (), False, ()), ("int own;", (), True, ("Main.java",)), ("int own;", ["Main.java"], False, ())],
)
def test_driver_that_a_student_has_moved_to_another_package_is_started(
    tmp_path, body, preferred, has_original, ignored
):
    main = "class Main { public static void main(String[] words) { %s } }"
    files = {"src/main/java/Main.java": main % "", "solution/Kiln.java": "class Kiln { }"}
    assignment = read_assignment(
        made(tmp_path, **files, **{"pom.xml": "<project/>", "1.in": "", "1.out": ""})
    )
    sources = {"p/Main.java": f"package p; {main % body}", "p/Kiln.java": "package p; class Kiln { }"}
    tasks = Requests(assignment, ENVIRONMENT).build_tasks(Contents(sources, {}, ()), preferred)
    assert ("Main.java" in tasks.cases[0].request.files, tasks.ignored) == (has_original, ignored)


def test_backup_of_a_test_is_not_sent(tmp_path):
    made(tmp_path, **{"src/test/java/shop/TillTest.java.orig": "secret"})
    _own, supplied, _notes = build(read(tmp_path), SUBMISSION)
    assert [*supplied] == ["shop/Money.java", "shop/TillTest.java"]


def test_file_that_is_also_a_folder_is_left_out_with_a_remark(tmp_path):
    made(tmp_path, **{"src/test/resources/cases": "1"})
    data = dict.fromkeys(("data", "data/a.txt", "cases/a.txt"), b"")
    contents = Contents({"shop/Till.java": SUBMISSION["shop/Till.java"]}, data, ())
    (task,), notes = Requests(read(tmp_path), ENVIRONMENT).tasks(contents)
    assert [*task.request.files] == ["shop/Till.java", "data/a.txt"]
    assert notes == ("cases/a.txt, data ignored: a file and a folder have the same name",)


def test_source_whose_path_the_gateway_would_refuse_is_left_out_with_a_remark(tmp_path):
    name = "A" * 300
    own, _supplied, notes = build(
        read(tmp_path, OWN_MONEY), {**SUBMISSION, f"{name}.java": f"public class {name} {{ }}"}
    )
    assert (own, notes) == (
        SUBMISSION,
        (f"{name[:40]}... ignored: shorten the name of its package or class",),
    )


def test_students_suite_of_the_protected_tests_is_not_sent(tmp_path):
    suite = "package shop; import org.junit.runners.Suite; @Suite.SuiteClasses(TillTest.class) class All { }"
    assignment = read(tmp_path, f"protected: true\n{OWN_MONEY}")
    requests = Requests(assignment, ENVIRONMENT).configure(create_policy(assignment, ()))
    (task,), _notes = requests.tasks(Contents({**SUBMISSION, "shop/All.java": suite}, {}, ()))
    assert [*task.request.files] == [*SUBMISSION]


def test_protected_tests_get_the_teachers_copy_of_an_unchanged_overridable_class(tmp_path):
    assignment = read(tmp_path, "protected: true")
    requests = Requests(assignment, ENVIRONMENT).configure(create_policy(assignment, ()))
    (task,), _notes = requests.tasks(Contents({**SUBMISSION, "shop/Money.java": f"// mine\n{MONEY}"}, {}, ()))
    assert ([*task.request.files], task.request.unit_tests.files["shop/Money.java"]) == (
        ["shop/Till.java"],
        MONEY,
    )


@pytest.mark.parametrize(("member", "is_sent"), [("", False), ("Demo demo;", True)])
def test_source_that_names_a_protected_test_is_sent_only_if_the_tests_reach_it(tmp_path, member, is_sent):
    made(tmp_path, **{"src/test/java/shop/UseTest.java": "class UseTest { Till t; @Test void a() { } }"})
    sources = {"Till.java": f"class Till {{ {member} }}", "Demo.java": "class Demo { TillTest test; }"}
    assignment = read(tmp_path, "protected: true")
    requests = Requests(assignment, ENVIRONMENT).configure(create_policy(assignment, ()))
    (task,), notes = requests.tasks(Contents(sources, {}, ()))
    assert ("Demo.java" in task.request.files, not notes) == (is_sent, is_sent)


def test_students_test_that_another_class_needs_is_left_out_with_a_remark(tmp_path):
    util = "import org.junit.Test; public class Util { @Test public void a() { } }"
    _own, _supplied, notes = build(read(tmp_path), {"Till.java": "class Till { Util u; }", "Util.java": util})
    assert notes == ("Util.java ignored as a test: move what other classes need out of it",)


def test_name_of_a_test_class_exempts_no_source_from_code_rules(tmp_path):
    sources = {"Till.java": "class Till { }", "Demo.java": "class Demo { int TillTest; }"}
    assignment = read(tmp_path, "protected: true\nrules: [{forbid: java.util.Arrays.sort}]")
    requests = Requests(assignment, ENVIRONMENT).configure(create_policy(assignment, ()))
    (task,), _notes = requests.tasks(Contents(sources, {}, ()))
    assert [*task.request.files] == ["Till.java"]
    assert task.with_runners.request.files == sources


@pytest.mark.parametrize(
    ("runner", "member", "settings", "is_sent"),
    [
        ("Demo", MAIN, "", False),
        ("Demo", MAIN, "protected: true", False),
        ("Demo", "", "main_class: Till", False),
        ("Demo", MAIN, "main_class: Demo", True),
        ("Demo", f"Demo demo; {MAIN}", "", True),
        ("Demo", "", "", True),
        ("Main", MAIN, "", True),
    ],
)
def test_input_output_tests_get_a_runner_only_if_they_may_need_it(
    tmp_path, runner, member, settings, is_sent
):
    sources = {
        "Till.java": f"class Till {{ {member} }}",
        f"{runner}.java": f"class {runner} {{ TillTest test; {MAIN} }}",
    }
    assignment = read(tmp_path, f"tests: [{{expected: '1'}}]\n{settings}")
    requests = Requests(assignment, ENVIRONMENT).configure(create_policy(assignment, ()))
    (_units, cases), _notes = requests.tasks(Contents(sources, {}, ()))
    assert (f"{runner}.java" in cases.request.files) is is_sent


def configure_strict(folder):
    assignment = read(folder, "protected: true\nstrict: true")
    policy = create_policy(assignment, [PROJECT["solution/Till.java"]])
    return Requests(assignment, ENVIRONMENT).configure(policy)


@pytest.mark.parametrize("members", ["@Test void guesses() { }", "int TillTest;"])
@pytest.mark.parametrize("imports", ["", "import org.junit.Test;"])
def test_words_of_strict_tests_do_not_choose_a_submissions_files(tmp_path, members, imports):
    sources = {f"{name}.java": f"{imports} class {name} {{ {members} }}" for name in ("adds", "other")}
    requests = configure_strict(tmp_path)
    (task,), _notes = requests.tasks(Contents({**SUBMISSION, **sources}, {}, ()))
    assert ("adds.java" in task.request.files) == ("other.java" in task.request.files)
    assert "adds" not in requests.tested_names


def test_size_of_a_submission_removes_no_data_path_of_strict_tests(tmp_path):
    made(tmp_path, **{f"src/test/resources/{number}.txt": "1" for number in range(10)})
    requests = configure_strict(tmp_path)
    (task,), _notes = requests.tasks(Contents(SUBMISSION, {}, ()))
    assert "src/test/resources/0.txt" in task.request.unit_tests.files
    with pytest.raises(JobError, match="the gateway accepts 100"):
        requests.tasks(Contents(SUBMISSION, {f"pad{number}": b"" for number in range(80)}, ()))
