"""Files that both `student_files` and `provided_files` match."""

import pytest

from cluster.teaching.assignments.folder import read_assignment
from cluster.teaching.scoring.model.assignment import Role
from tests.support.folders import made
from tests.support.teaching.grading_files import TEST

FILES = {
    "BankTest.java": TEST,
    "Bank.java": "class Bank { }",
    "shop/Tax.java": "package shop; class Tax { }",
    "shop/Price.java": "package shop; class Price { }",
    "util/Text.java": "package util; class Text { }",
}


@pytest.mark.parametrize(
    ("provided", "student", "written", "warns"),
    [
        ("shop", "Bank.java, Tax.java", "Bank Tax", False),
        ("'*.java'", "shop", "Price Tax", False),
        ("util", "Text.java", "Text", False),
        ("Price.java", "shop", "Tax", False),
        ("shop", "'*.java'", "Bank Text", False),
        ("Tax.java", "Bank.java, Tax.java", "Bank", True),
        ("shop", "'*/T*.java'", "Text", True),
    ],
)
def test_the_narrower_entry_wins_and_any_other_overlap_is_a_doubt(
    tmp_path, provided, student, written, warns
):
    settings = f"provided_files: [{provided}]\nstudent_files: [{student}]"
    assignment = read_assignment(made(tmp_path, **FILES, **{"assignment.yml": settings}))
    listed = [source for source in assignment.select(Role.STUDENT) if not source.inferred]
    assert sorted(name for source in listed for name in source.types) == written.split()
    assert any("under both" in doubt.cause for doubt in assignment.warnings) == warns


def test_a_resource_that_students_change_is_not_locked_by_its_folder(tmp_path):
    files = {f"src/main/resources/{name}.txt": "" for name in ("mine", "fixed")}
    files |= {"pom.xml": "<project/>", "src/test/java/BankTest.java": TEST}
    files["assignment.yml"] = "provided_files: [src/main]\nstudent_files: [mine.txt]"
    assignment = read_assignment(made(tmp_path, **files))
    assert [file.path for file in assignment.data if assignment.can_replace(file)] == ["mine.txt"]


def test_a_source_with_its_extension_in_capitals_is_compiled(tmp_path):
    assignment = read_assignment(
        made(tmp_path, **FILES, **{"TaxTest.JAVA": TEST.replace("BankTest", "TaxTest")})
    )
    assert "TaxTest.java" in assignment.tests


def test_a_packages_input_with_its_extension_in_capitals_is_a_doubt(tmp_path):
    files = {f"data/secret/{name}": "1" for name in ("1.in", "1.ans", "2.IN", "2.ANS")}
    assignment = read_assignment(made(tmp_path, **files, **{"problem.yaml": "name: Sum"}))
    assert "data/secret/2.IN" in assignment.warnings[-1].cause
