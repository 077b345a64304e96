"""An exercise for real clusters with one test by input and output: print twice the number."""

from cluster.teaching.scoring.model.assignment import Assignment, Case, Environment, Role, SourceFile
from cluster.teaching.scoring.model.settings import JavaSettings, Settings
from cluster.teaching.scoring.points.rubric import Rubric, build_items
from cluster.teaching.scoring.published.version import create_version

RIGHT, WRONG = 2, 3
"""Factors. A version with the wrong one has a wrong test."""


def build_doubling(factor=RIGHT):
    starter = SourceFile("Main.java", "Main.java", "class Main { }", frozenset({"Main"}), Role.STUDENT)
    case = Case("seven", stdin=b"7", expected=b"%d" % (7 * factor))
    assignment = Assignment("Twice", Settings(), "plain folder", (starter,), (case,))
    items = build_items(assignment, None, is_solution=False)
    return create_version(Rubric(assignment, items, environment=Environment(JavaSettings(), "", 100)), 1, "")


def write_solution(factor, label=""):
    body = f"System.out.print({factor} * (System.in.read() - '0'));"
    main = "public static void main(String[] a) throws Exception"
    return {"Main.java": f"public class Main {{ {main} {{ {body} }} }} // {label}"}
