"""Grading on a real cluster gives programs the data files and folders that they need, and no others."""

from cluster.client import Client
from cluster.teaching.scoring.points.gate import collect_doubts
from tests.support.folders import made

FILES = "import java.io.*; import java.nio.file.*; import java.util.*;\n"
JUNIT = f"{FILES}import org.junit.jupiter.api.*; import static org.junit.jupiter.api.Assertions.*;\n"
LIMITS = "limits: {wall_s: 60, compile_s: 60}\n"


def grade(cluster, folder, assignment, **students):
    task = made(folder / "task", **assignment)
    folders = [made(folder / name, **files) for name, files in students.items()]
    return {each.name: each for each in Client(f"http://127.0.0.1:{cluster.http_port}").grade(task, folders)}


def test_program_writes_beside_the_expected_file_and_into_an_empty_folder(shared, tmp_path):
    def bill(source):
        return f"""{FILES}class Bill {{ static void write(String from, String to) throws Exception {{
            Files.writeString(Path.of(to), Files.readString(Path.of({source})).toUpperCase()); }} }}"""

    test = f"""{JUNIT}class BillTest {{ @Test void writes() throws Exception {{
        for (String to : List.of("files/actual.txt", "saved/copy.txt")) {{
            Bill.write("files/order" + 1 + ".txt", to);
            assertEquals(Files.readString(Path.of("files/due.txt")), Files.readString(Path.of(to)));
        }} }} }}"""
    task = {"BillTest.java": test, "solution/Bill.java": bill("from"), "assignment.yml": LIMITS}
    task |= {"files/order1.txt": "tea", "files/due.txt": "TEA", "saved/.gitkeep": "", "notes.txt": "?"}
    grades = grade(
        shared, tmp_path, task, ann={"Bill.java": bill("from")}, bo={"Bill.java": bill('"files/due.txt"')}
    )
    assert {name: each.points for name, each in grades.items()} == {"ann": 1, "bo": None}
    (doubt,) = collect_doubts([*grades.values()])
    assert doubt.students == ("bo",)
    data = grades["ann"].rubric.assignment.data
    assert {file.path: file.is_secret for file in data} == {"files/due.txt": True, "files/order1.txt": False}


def test_input_output_tests_get_the_files_that_the_solution_opens_in_them(shared, tmp_path):
    level = f"""{FILES}public class Level {{ public static void main(String[] args) throws Exception {{
        System.out.print(Files.readString(Path.of("level" + new Scanner(System.in).next() + ".txt")));
    }} }}"""
    task = {
        "1.in": "4",
        "2.in": "5",
        "solution/Level.java": level,
        "assignment.yml": f"{LIMITS}hidden: ['2']",
    }
    task |= {f"level{number}.txt": f"map {number}" for number in (4, 5, 6)}
    ann = grade(shared, tmp_path, task, ann={"Level.java": level})["ann"]
    assert ann.points == 2
    assert {file.path: file.is_hidden for file in ann.rubric.assignment.data} == {
        "level4.txt": False,
        "level5.txt": True,
    }
