"""`exercises links` with a gateway's real routes: no student gets another's link, or a second one."""

import csv
import io

import pytest

from tests.support.teaching.spreadsheets import SAVED, SAVED_STUDENTS
from tests.support.teaching.teacher_commands import Teacher

NUMBERED = "Number,Name,Email\n1,Ida Berg,ida@x.test\n"
RENUMBERED = "Number,Name,Email\n1,Ada Aho,ada@x.test\n2,Ida Berg,ida@x.test\n"


class ListingTeacher(Teacher):
    """Runs `links` with the text of a class list."""

    def __init__(self, folder, monkeypatch):
        super().__init__(monkeypatch)
        self.file = folder / "class.csv"

    def store(self, identifier, name):
        """Enrol a student as 0.4.0 does, and return the link."""
        body = {"students": [{"id": identifier, "name": name}]}
        students = self.world.call("POST", f"{self.world.path}/students", "ann", body)[1]["students"]
        return f"{self.link}#{students[-1]['credential']}"

    def run(self, text, *options, answers=None):
        """Return the result, with `links` by name and `ids`."""
        self.file.write_text(text)
        ran = self.command("exercises", "links", self.link, self.file, *options, answers=answers, status=None)
        rows = [row for row in csv.reader(io.StringIO(ran.stdout)) if row and row[-1].startswith("http")]
        ran.ids, ran.links = [row[0] for row in rows], {row[1]: row[2] for row in rows}
        return ran


@pytest.fixture
def teacher(tmp_path, monkeypatch):
    return ListingTeacher(tmp_path, monkeypatch)


@pytest.mark.exhaustive
@pytest.mark.parametrize(
    ("first", "second"),
    [
        (NUMBERED, RENUMBERED),
        ("Name,Email\nIda Berg,Ida@x.test\n", "Name,Email\nIda Berg,ida@X.test\n"),
        ("Login,Email,Name\nida,i@x.test,Ida Berg\n", "Email,Login,Name\ni@x.test,ida,Ida Berg\n"),
        ("Login,Name\nida,Ida Berg\n", "Email,Account,Name\ni@x.test,ida,Ida Berg\n"),
        ("Login,Name\nida,Ida Berg\n", "Login\nida\n"),
    ],
)
def test_student_keeps_the_link_when_the_list_changes(teacher, first, second):
    assert teacher.run(first).links["Ida Berg"] == teacher.run(second).links["Ida Berg"]


@pytest.mark.exhaustive
@pytest.mark.parametrize(
    ("text", "identifier", "name"),
    [
        (NUMBERED, "1", "Ida Berg"),
        ("ID,Student\n24CS05,Ida Berg\n", "canvas:05", "Ida Berg"),
        ("Login,Name,Grade,Maximum grade\ns21,Ida Berg,,10\n", "moodle:21", "Ida Berg"),
        ("Course name,Student name,Email\nCS1,Ida Berg,i@x.test\n", "i@x.test", "CS1 Ida Berg"),
        ("Benutzername;Vorname;Nachname;Matrikelnummer\nida;Ida;Berg;77\n", "77", "ida Ida Berg"),
    ],
)
def test_student_of_0_4_0_keeps_link_and_id_without_a_question(teacher, text, identifier, name):
    link = teacher.store(identifier, name)
    for _repetition in range(2):
        ran = teacher.run(text)
        assert (ran.ids, ran.links) == ([identifier], {"Ida Berg": link})


def test_students_whom_0_4_0_could_not_tell_apart_get_their_own_links(teacher):
    link = teacher.store("canvas:17", "Jon Ek")
    ran = teacher.run("ID,Student\nA17,Ida Berg\nB17,Jon Ek\n")
    assert (ran.ids, ran.links["Jon Ek"]) == (["A17", "canvas:17"], link)


def test_stored_ids_that_differ_only_in_case_keep_their_own_links(teacher):
    links = {"Ab": teacher.store("Ab", "Ida Berg"), "aB": teacher.store("other", "Jon Ek")}
    teacher.world.gateway.store.database.engine.execute(
        "UPDATE students SET external = 'aB', name = 'Ida Berg' WHERE external = 'other'", ()
    )
    for identifier, link in links.items():
        assert teacher.run(f"Login,Name\n{identifier},Ida Berg\n").links == {"Ida Berg": link}
    for text in ("Login,Name\nAB,Ida Berg\n", "Login\nAB\n"):
        unclear = teacher.run(text, "--changed", "same")
        assert (unclear.exit_code, unclear.links) == (78, {})
    assert "spell it exactly" in teacher.command("exercises", "revoke", teacher.link, "AB", status=78).stderr
    assert teacher.command("exercises", "revoke", teacher.link, "aB").stdout == "revoked Ida Berg (aB)\n"


@pytest.mark.parametrize("name", ["Ida Berg", "Ida Lund"])
def test_known_id_with_another_name_needs_confirmation(teacher, name):
    link = teacher.store("ida", name)
    refused = teacher.run("Login,Name\nida,Eva Lund\n")
    assert refused.exit_code == 78
    assert refused.links == {}
    assert f"the ID ida was {name}, and is now Eva Lund" in refused.stderr
    for options in (["--changed", "same"], []):
        assert teacher.run("Login,Name\nida,Eva Lund\n", *options).links == {"Eva Lund": link}


def test_known_name_with_a_new_id_gets_no_link_until_it_is_confirmed(teacher):
    link = teacher.store("00417", "Ida Berg")
    refused = teacher.run("ID,Name\n417,Ida Berg\n")
    assert (refused.exit_code, refused.links, "--changed same" in refused.stderr) == (78, {}, True)
    for options in (["--changed", "same"], []):
        assert teacher.run("ID,Name\n417,Ida Berg\n", *options).links == {"Ida Berg": link}


def test_list_without_headings_keeps_its_first_student(teacher):
    for options in (["--id", "2"], []):
        ran = teacher.run("Ida Berg\t1001\nJon Ek\t1002\n", *options)
        assert (ran.ids, [*ran.links]) == (["1001", "1002"], ["Ida Berg", "Jon Ek"])


def test_different_person_gets_a_new_link_but_never_a_known_id(teacher):
    first = teacher.run("Login,Name\nida,Ida Berg\n")
    assert "cannot get the ID ida" in teacher.run("Login,Name\nida,Jon Ek\n", "--changed", "different").stderr
    namesake = teacher.run("Login,Name\nberg,Ida Berg\n", "--changed", "different")
    assert namesake.links["Ida Berg"] != first.links["Ida Berg"]


def test_links_follow_their_students_when_rows_are_renumbered(teacher):
    link = teacher.run(NUMBERED, "--id", "Number").links["Ida Berg"]
    assert teacher.run(RENUMBERED).exit_code == 78
    ran = teacher.run(RENUMBERED, "--changed", "same")
    assert (ran.ids, ran.links["Ida Berg"], "seems to number the rows" in ran.stderr) == (
        ["1", "2"],
        link,
        True,
    )
    assert ran.links["Ada Aho"] != link


def test_another_id_column_is_remembered_after_confirmation(teacher):
    text = "Login,Email\nida,i@x.test\n"
    first = teacher.run(text)
    assert teacher.run(text, "--id", "Email").exit_code == 78
    teacher.run(text, "--id", "Email", "--changed", "same")
    ran = teacher.run(text)
    assert (ran.ids, ran.links, "the ID is the column `Email`" in ran.stderr) == (
        ["i@x.test"],
        first.links,
        True,
    )


def test_list_that_cannot_be_compared_with_the_exercise_is_refused(teacher):
    teacher.run("Login\nida\n")
    refused = teacher.run("Email\ni@x.test\n")
    assert (refused.exit_code, "neither the ID column `Login`" in refused.stderr) == (78, True)


def test_only_students_without_a_change_get_links_before_confirmation(teacher):
    teacher.run(NUMBERED, "--id", "Number")
    ran = teacher.run(RENUMBERED + "3,Jon Ek,jon@x.test\n")
    assert (ran.exit_code, ran.ids) == (78, ["3"])
    assert ran.stdout.splitlines()[1:3] == ["1,Ada Aho,", "2,Ida Berg,"]


def test_answer_for_all_gives_nobody_the_link_of_a_student_with_a_namesake(teacher):
    teacher.run(NUMBERED, "--id", "Number")
    ran = teacher.run("Number,Name\n1,Ada Aho\n2,Ida Berg\n3,Ida Berg\n", "--changed", "same")
    assert (ran.exit_code, ran.links) == (78, {})


def test_namesakes_are_confirmed_one_by_one_in_a_terminal(teacher):
    link = teacher.store("ida", "Ida Berg")
    text = "Login,Name\nberg1,Ida Berg\nberg2,Ida Berg\n"
    assert "Several students have such a name" in teacher.run(text, "--changed", "same").stderr
    teacher.use_terminal()
    ran = teacher.run(text, answers="n\ny\n")
    assert (ran.ids, ran.links) == (["berg1", "berg2"], {"Ida Berg": link})


def test_output_keeps_columns_and_separator_and_names_rows_without_an_id(teacher, tmp_path):
    output = tmp_path / "links.csv"
    ran = teacher.run("Name;Login;Section\nIda;ida;A\nJon;;A\nIda;IDA;B\n", "--output", str(output))
    header, first, second = (line.split(";") for line in output.read_text("utf-8-sig").splitlines())
    assert (header, first[:3], second[3]) == (
        ["Name", "Login", "Section", "Link"],
        ["Ida", "ida", "A"],
        first[3],
    )
    assert "line 3 (Jon, A) has no `Login`, and gets no link" in ran.stderr


def test_options_choose_the_columns_of_the_id_and_the_name(teacher):
    ran = teacher.run("Roe,Dan,droe\n", "--id", "3", "--name", "2", "--name", "1")
    assert (ran.ids, [*ran.links]) == (["droe"], ["Dan Roe"])


@pytest.mark.exhaustive
@pytest.mark.parametrize("file", SAVED, ids=lambda file: file.suffix)
def test_spreadsheet_gives_links_to_the_sheet_that_was_open_and_names_it(teacher, file):
    ran = teacher.command("exercises", "links", teacher.link, file)
    _header, *rows = csv.reader(io.StringIO(ran.stdout))
    assert [(identifier, name) for identifier, name, link in rows if link] == SAVED_STUDENTS
    assert "`2027`" in ran.stderr
