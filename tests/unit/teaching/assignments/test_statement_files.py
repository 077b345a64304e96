"""The statement among an assignment's files."""

from cluster.teaching.assignments.folder import read_assignment
from cluster.teaching.assignments.statement_files import label_statement_files
from tests.support.folders import made


def test_the_statement_and_its_images_are_not_listed_as_ignored(tmp_path):
    files = {"ReadMe.md": "![A plan](plan.png)", "plan.png": "", "notes.md": "", "1.in": "1", "1.out": "1"}
    assignment = label_statement_files(read_assignment(made(tmp_path, **files)))
    roles = {file.path: file.role for file in assignment.files}
    assert [roles[name] for name in ("ReadMe.md", "plan.png", "notes.md")] == [
        "statement",
        "statement",
        "ignored",
    ]
