"""The doubts about a submission that may have lacked a data file."""

from tests.support.folders import made


def test_pasted_answers_do_not_both_give_and_withhold_a_file(command, tmp_path):
    opens = 'class A { java.io.File open(String name) { return new java.io.File("data", name); } }'
    made(tmp_path / "task", **{"1.in": "", "1.out": "1", "A.java": opens, "data/expected.txt": "1"})
    made(tmp_path / "class", **{"ann/A.java": f"{opens} class B {{ }}", "bo/A.java": "class A { }"})
    result = command("task", "class")
    assert result.exit_code == 78
    pasted = result.output.partition("paste this into assignment.yml")[2]
    assert "leave_out: [data/expected.txt]" in pasted
    assert "files: [data/expected.txt]" not in pasted
