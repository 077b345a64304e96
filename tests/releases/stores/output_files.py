"""An exercise that grades written files and reads from a dialog, as releases since 0.7.0 store it."""

from tests.releases.stores.calls import ask, publish_folder, submit

EXERCISE = "written"
POINTS = {"right": 2, "wrong": 1}
"""The points of each submission. The wrong one is right only for the input 2."""

_SOURCE = """import java.nio.file.*;
public class Calc {
    public static void main(String[] args) throws Exception {
        int x = Integer.parseInt(javax.swing.JOptionPane.showInputDialog("Number?"));
        Files.writeString(Path.of("log.txt"), "read " + x);
        Files.writeString(Path.of("plan.txt"), "result " + (%s));
    }
}
"""


def build_submission(kind):
    return {"Calc.java": _SOURCE % ("2 * x" if kind == "right" else "x + 2")}


def fill_output_files(release, work):
    """Publish the exercise, and submit for a student of each kind. Return their credentials by kind."""
    assignment = {
        "assignment.yml": "output_file: [log.txt, plan.txt]\ndialogs: console\n",
        "solution/Calc.java": build_submission("right")["Calc.java"],
        "1.in": "2\n",
        "2.in": "5\n",
    }
    exercise = publish_folder(release, work / EXERCISE, assignment, [])
    people = [{"id": kind} for kind in POINTS]
    enrolled = ask(release.cluster, "POST", f"/v1/exercises/{exercise}/students", body={"students": people})
    credentials = {student["id"]: student["credential"] for student in enrolled["students"]}
    submit_output_files(release.cluster, credentials)
    return credentials


def submit_output_files(cluster, credentials):
    for kind, credential in credentials.items():
        submit(cluster, credential, build_submission(kind))
