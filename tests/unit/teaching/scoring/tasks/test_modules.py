"""The modules of a project are graded apart."""

from __future__ import annotations

import pytest

from cluster.errors import ConfigError
from cluster.teaching.assignments.folder import read_assignment
from cluster.teaching.scoring.files.contents import contents_of
from cluster.teaching.scoring.files.trees import tree_of
from cluster.teaching.scoring.model.assignment import Environment
from cluster.teaching.scoring.model.settings import JavaSettings
from cluster.teaching.scoring.points.rubric import Rubric, build_items
from cluster.teaching.scoring.tasks.modules import ModuleRequests
from tests.support.folders import made
from tests.support.teaching.data_roles import settle_by_names

MAIN, TEST = "src/main/java/", "src/test/java/"
JUNIT = "import org.junit.jupiter.api.Test;"
PROJECT = {
    f"one/{MAIN}Bank.java": "class Bank { }",
    f"one/{TEST}BankTest.java": f"""{JUNIT} class BankTest {{ Bank bank; @Test void pays() {{ }}
        String name = "/start.txt"; }}""",
    "one/src/test/resources/start.txt": "1",
    f"two/{MAIN}Shop.java": "class Shop { }",
    f"two/{TEST}ShopTest.java": f"""{JUNIT} class ShopTest {{ Shop shop; @Test void sells() {{ }}
        String name = "/start.txt"; @Test void owes() {{ read("secret.txt"); }} }}""",
    "two/src/test/resources/start.txt": "2",
    "secret.txt": "77",
}


def build_requests(tmp_path, submission, **files):
    assignment = read_assignment(made(tmp_path / "task", **PROJECT, **files))
    rubric = settle_by_names(Rubric(assignment, build_items(assignment, None, is_solution=False)))
    requests = ModuleRequests(rubric.assignment, Environment(JavaSettings(), "", 100)).for_submissions(rubric)
    tree = tree_of(made(tmp_path / "ann", **submission))
    tasks, _notes = requests.tasks(contents_of(tree, modules=requests.module_words))
    return [task.request for task in tasks]


@pytest.mark.parametrize("top", ["", "two/"])
def test_each_module_gets_its_own_classes_and_resources_and_the_classes_that_it_uses(tmp_path, top):
    submission = {
        f"{top}one/{MAIN}Bank.java": "class Bank { Node node; }",
        f"{top}one/{MAIN}Node.java": "class Node { int one; }",
        f"{top}two/{MAIN}Shop.java": "class Shop { Bank bank; }",
        f"{top}two/{MAIN}Node.java": "class Node { int two; }",
    }
    one, two = build_requests(tmp_path, submission)
    assert sorted(one.files) == ["Bank.java", "Node.java"]
    assert sorted(two.files) == ["Bank.java", "Node.java", "Shop.java"]
    assert ("one" in one.files["Node.java"], "two" in two.files["Node.java"]) == (True, True)
    assert [each.unit_tests.files["start.txt"] for each in (one, two)] == ["1", "2"]
    assert "ShopTest.java" not in one.unit_tests.files


def test_no_visible_job_has_the_data_of_another_modules_hidden_test(tmp_path):
    settings = {"assignment.yml": "hidden: [ShopTest.owes]"}
    requests = build_requests(tmp_path, {"Bank.java": "class Bank { }"}, **settings)
    assert ["secret.txt" in each.unit_tests.files for each in requests] == [True, True, False, False]


def test_the_points_of_all_modules_are_added(grade, tmp_path):
    submissions = {
        f"ann/one/{MAIN}Bank.java": "class Bank { void pays() { } }",
        f"ann/one/{MAIN}Main.java": "class Main { }",
        f"ann/two/{MAIN}Shop.java": "class Shop { void sells() { } }",
        f"ann/two/{MAIN}Main.java": "class Main { }",
        f"bo/one/{MAIN}Bank.java": "class Bank { void pays() { } }",
        f"bo/two/{MAIN}Shop.java": "class Shop { does not compile }",
    }
    made(tmp_path / "class", **submissions)
    settings = "confirmed: [nobody passes ShopTest.owes]"
    assert grade({**PROJECT, "assignment.yml": settings}) == {"ann": (2, 3), "bo": (1, 3)}
    assert grade({"assignment.yml": f"{settings}\nhidden: [ShopTest.owes]"}) == {"ann": (2, 3), "bo": (1, 3)}


def test_test_classes_of_the_same_name_are_refused(tmp_path):
    copy = {f"two/{TEST}BankTest.java": PROJECT[f"one/{TEST}BankTest.java"]}
    with pytest.raises(ConfigError, match="grade each module's folder separately"):
        read_assignment(made(tmp_path, **PROJECT, **copy))
