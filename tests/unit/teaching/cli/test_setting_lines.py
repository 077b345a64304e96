"""Errors about `assignment.yml` that arise after it was read."""

from tests.support.clients.cli import invoke
from tests.support.teaching.problem_packages import icpc, write


def test_setting_that_does_not_fit_the_assignment_is_reported_with_its_line(tmp_path):
    write(tmp_path, icpc("name: A") | {"assignment.yml": "title: A\nfiles: [words.txt]\n"})
    ran = invoke("grade", "--check", str(tmp_path))
    assert ran.exit_code == 78
    assert "files: no file matches `words.txt`: correct the name, or remove it (line 2)" in ran.stderr
