"""`javacluster grade` says each thing once."""

from cluster.teaching.cli.grade_output import print_grades
from cluster.teaching.cli.grade_remarks import ClassRemarks
from cluster.teaching.scoring.model.submission import Student, Submission
from cluster.teaching.scoring.points.grades import Grade, Test


def create_grade(name, points=1.0, **fields):
    return Grade(Submission(Student(name), ()), points, 2.0, **fields)


def test_a_note_of_several_students_is_printed_once(capsys):
    grades = [create_grade(f"s{at}", notes=("A.java was left out",)) for at in range(5)]
    grades.append(create_grade("last", notes=("A.java was left out", "it was moved")))
    print_grades(grades, ClassRemarks(grades))
    *_table, last_row, shared = capsys.readouterr().out.splitlines()
    assert last_row.endswith("0/0     it was moved")
    assert shared == "all 6 students: A.java was left out"


def test_students_without_a_grade_are_listed_by_cause():
    grades = [create_grade(f"s{at}", None, trouble="no Java source") for at in range(5)]
    grades += [create_grade("ann", None, trouble="damaged"), create_grade("bo")]
    assert list(ClassRemarks(grades).list_ungraded()) == [
        "No grade for ann: see the remark in the table",
        "No grade for s0, s1, s2 and 2 more: no Java source",
    ]


def test_a_long_failure_is_cut_in_the_table(capsys):
    grades = [
        create_grade("ann", tests=(Test("pays", "Checks.pays", "failed", 0.0, 1.0, message="x" * 900),))
    ]
    print_grades(grades, ClassRemarks(grades))
    assert capsys.readouterr().out.endswith(f"pays: {'x' * 193}…\n")
