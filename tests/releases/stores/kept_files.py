"""An exercise with kept files, a locale and an early timeout, as releases since 0.10.0 store them."""

from tests.integration.live import eventually
from tests.releases.stores.calls import GRADING_S, ask, publish_folder, submit

EXERCISE = "kept_files"

_SOURCE = """public class Calc {
    public static void main(String[] args) throws Exception {
        %s
    }
}
"""
SOURCES = {
    "right": _SOURCE % 'System.out.printf("%.1f%n", new java.util.Scanner(System.in).nextInt() / 2.0);',
    "sleeping": _SOURCE % "Thread.sleep(100_000);",
}
POINTS = {"right": 4, "sleeping": 0}
_FILES = {
    "assignment.yml": "keep_files: true\nlanguage: de\njava: {locale: de_DE}\nlimits: {wall_s: 4}\n",
    "README.md": "# Hälfte\n",
    "solution/Calc.java": SOURCES["right"],
    **{f"{number}.in": f"{2 * number + 1}\n" for number in range(4)},
    **{f"{number}.out": f"{number},5\n" for number in range(4)},
}


def fill_kept_files(release, work):
    """Publish the exercise, and submit the solution. Return the students' credentials by their kinds."""
    exercise = publish_folder(release, work / EXERCISE, _FILES, [])
    body = {"students": [{"id": kind} for kind in POINTS]}
    enrolled = ask(release.cluster, "POST", f"/v1/exercises/{exercise}/students", body=body)
    credentials = {student["id"]: student["credential"] for student in enrolled["students"]}
    submit(release.cluster, credentials["right"], {"Calc.java": SOURCES["right"]})
    return credentials


def submit_until_timeout(cluster, credential):
    """Return while an attempt is pending whose first test has timed out."""
    submit(cluster, credential, {"Calc.java": SOURCES["sleeping"]})
    eventually(
        lambda: "timeout" in ask(cluster, "GET", "/v1/student/attempts/1", credential),
        "a test has timed out",
        GRADING_S,
    )
