"""Exercises with the fields that `publish` infers since release 0.8.0, one for each field."""

from tests.releases.stores.calls import ask, publish_folder, submit

_SOURCE = """import java.nio.file.*;
public class Calc {
    public static void main(String[] args) throws Exception {
        int x = new java.util.Scanner(System.in).nextInt();
        int y = %s;
        %s
    }
}
"""
_STATEMENTS = {
    "output_folders": 'Files.writeString(Path.of("reports/plan.txt"), "result " + y);',
    "converts_output": r'System.out.println("Gr\u00f6\u00dfe " + y);',
    "idle_program_earns_all": 'if (y % 2 != 0) System.out.println("odd");',
}
EXERCISES = tuple(_STATEMENTS)
POINTS = {"right": 2, "wrong": 1}
"""The points of each submission. The wrong one is right only for the input 2."""


def _build_source(exercise, kind):
    return _SOURCE % ("2 * x" if kind == "right" else "x + 2", _STATEMENTS[exercise])


_FILES = {
    "output_folders": {
        "assignment.yml": "output_file: reports/plan.txt\n",
        "solution/Calc.java": _build_source("output_folders", "right"),
    },
    "converts_output": {"1.out": "Größe 4\n".encode("cp1252"), "2.out": "Größe 10\n".encode("cp1252")},
    "idle_program_earns_all": {"1.out": "", "2.out": ""},
}
_CONFIRMATIONS = {"idle_program_earns_all": {"assignment.yml": "confirmed: [doing nothing passes 1 2]\n"}}
"""A release that has doubts publishes these exercises only with an answer."""


def fill_inferred_fields(release, work, *, has_doubts):
    """Publish the exercises, and submit for a student of each kind. Return their credentials by both."""
    credentials = {}
    for name, files in _FILES.items():
        answers = _CONFIRMATIONS.get(name, {}) if has_doubts else {}
        exercise = publish_folder(release, work / name, files | answers | {"1.in": "2\n", "2.in": "5\n"}, [])
        body = {"students": [{"id": kind} for kind in POINTS]}
        enrolled = ask(release.cluster, "POST", f"/v1/exercises/{exercise}/students", body=body)
        credentials |= {(name, student["id"]): student["credential"] for student in enrolled["students"]}
    submit_inferred_fields(release.cluster, credentials)
    return credentials


def submit_inferred_fields(cluster, credentials):
    for (exercise, kind), credential in credentials.items():
        submit(cluster, credential, {"Calc.java": _build_source(exercise, kind)})
