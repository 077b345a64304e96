"""Exercises with the forms of output tests that releases since 0.6.0 store."""

import yaml

from tests.releases.stores.calls import ask, publish_folder, submit

_SOURCE = """import java.nio.file.*;
public class Calc {
    static int twice(int x) {
        if (x < 0) throw new IllegalArgumentException("negative");
        return %(result)s;
    }

    public static void main(String[] args) throws Exception {
        System.out.print("%(prompt)s");
        System.out.println(twice(new java.util.Scanner(%(input)s).nextInt()) + " is twice that");
    }
}
"""
_OTHER = 'public class Other { public static void main(String[] args) { System.out.println("other"); } }\n'

_FORMS = {
    "calls": (
        "System.in",
        {"1.in": "2\n", "2.in": "5\n"},
        {
            "calls": ["Calc.twice(2)", "Calc.twice(-1)", "int[] a = {Calc.twice(3)}; a"],
            "tests": [{"name": "half", "call": "Calc.twice(7) / 4.0", "points": 2}],
            "prompts": ["Number:"],
            "hidden": ["2", "call 3"],
        },
    ),
    "sheet": (
        "Path.of(args[0])",
        {"two.txt": "2\n", "five.txt": "5\n"},
        {
            "inputs": ["two.txt", "five.txt"],
            "input_file": "argument",
            "expected": "solution",
            "main_class": "Calc",
            "tests": [{"name": "other", "main_class": "Other"}],
            "prompts": ["Number:"],
        },
    ),
    "contains": (
        'Path.of("input.txt")',
        {"part1.in": "2\n", "part1.out": "4 is\n", "part2.in": "5\n", "part2.out": "10 is\n"},
        {"compare": "contains", "input_file": "input.txt", "main_class": {"part*": "Calc"}},
    ),
}
"""For each exercise: where its program reads, its inputs and outputs, and its `assignment.yml`."""

POINTS = {
    "calls": {"right": 7, "wrong": 3},
    "sheet": {"right": 3, "wrong": 2},
    "contains": {"right": 2, "wrong": 1},
}
"""The points of each exercise's submissions. The wrong one is right only for the input 2."""


def _build_program(exercise, result, prompt):
    source = _SOURCE % {"result": result, "prompt": prompt, "input": _FORMS[exercise][0]}
    return {"Calc.java": source} | ({"Other.java": _OTHER} if exercise == "sheet" else {})


def build_submission(exercise, kind):
    """Return the files of a key of `POINTS[exercise]`. Its prompt differs from the solution's."""
    return _build_program(exercise, "2 * x" if kind == "right" else "x + 2", "Your value? ")


def fill_output_tests(release, work):
    """Publish the exercises, and submit for a student of each kind. Return their credentials by both."""
    credentials = {}
    for name, (_input, files, settings) in _FORMS.items():
        solution = _build_program(name, "2 * x", "Number: ")
        assignment = {f"solution/{path}": source for path, source in solution.items()}
        assignment |= files | {"assignment.yml": yaml.safe_dump(settings)}
        path = f"/v1/exercises/{publish_folder(release, work / name, assignment, [])}/students"
        people = [{"id": kind} for kind in POINTS[name]]
        for student in ask(release.cluster, "POST", path, body={"students": people})["students"]:
            credentials[name, student["id"]] = student["credential"]
    submit_output_tests(release.cluster, credentials)
    return credentials


def submit_output_tests(cluster, credentials):
    for (exercise, kind), credential in credentials.items():
        submit(cluster, credential, build_submission(exercise, kind))
