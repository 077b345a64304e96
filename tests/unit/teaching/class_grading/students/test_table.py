"""CSV files are read as people save them, and each row is used or named."""

import pytest

from cluster.errors import ConfigError
from cluster.teaching.class_grading.students.table import clean_cell, read_table

PLAIN = 'Login,Name\nann,"Lee, Ann"\nbo,Bo Kim\n'


def read(text, encoding="utf-8"):
    return read_table(text.encode(encoding), "class.csv")


@pytest.mark.parametrize(
    ("text", "ignored"),
    [
        (PLAIN.replace("\n", "\r"), []),
        ('Login, Name\nann, "Lee, Ann"\n\n,\nbo, Bo Kim', []),
        ("sep=;\r\nLogin;Name\r\nann;Lee, Ann\r\nbo;Bo Kim\r\n", []),
        ("Login\tName\nann\tLee, Ann\t\t\nbo\tBo Kim\n", []),
        ("Class list, spring\nLogin;Name\nann;Lee, Ann\nbo;Bo Kim\n", [1]),
        ("Course,CS1\nName,Programming\nContact,teacher@x.test\n\n" + PLAIN, [1, 2, 3]),
        (PLAIN.replace("bo,", "Login,Name\nbo,"), [3]),
    ],
)
def test_saved_forms_give_the_same_rows_and_name_ignored_lines(text, ignored):
    table = read(text)
    assert (table.header, table.rows) == (["Login", "Name"], (["ann", "Lee, Ann"], ["bo", "Bo Kim"]))
    assert [int(each.split()[2]) for each in table.warnings] == ignored


@pytest.mark.parametrize(
    ("text", "header", "count"),
    [
        ("Class list\nEmail\na@x.test\n", ["Email"], 1),
        ("Name\nLee, Ann\nKim, Bo\n", ["Name"], 2),
        ("Tunnus;Nimi;Rooli\n101;Ann;Student\n102;Bo;Student\n", ["Column 1", "Column 2", "Column 3"], 3),
        ("Ann,a@x.test\nBo,b@x.test\n", ["Column 1", "Column 2"], 2),
        (",Login\n0,ann\n1,bo\n", ["", "Login"], 2),
    ],
)
def test_no_student_is_taken_for_the_column_names(text, header, count):
    table = read(text)
    assert (table.header, len(table.rows)) == (header, count)


@pytest.mark.parametrize("rest", ["q3,Kai Lund\n", 'q3,"Kai Lund"\n'])
def test_quote_that_is_not_closed_is_refused_with_its_line(rest):
    with pytest.raises(ConfigError, match=r"line 3 has a quote"):
        read('Login,Name\nq1,"Jon" Ek\nq2,"Ida Berg\n' + rest)


def test_row_with_more_cells_than_headings_widens_the_table_with_a_warning():
    table = read(PLAIN.replace('"', ""))
    assert [len(row) for row in (table.header, *table.rows)] == [3, 3, 3]
    assert "line 2 (ann, Lee, Ann) has more cells" in table.warnings[0]


@pytest.mark.parametrize(
    ("encoding", "count"), [("cp1252", 1), ("utf-8-sig", 0), ("utf-16", 0), ("utf-16-le", 0)]
)
def test_guessed_encoding_gets_a_warning(encoding, count):
    table = read("Login,Name\njg,Jürgen\n", encoding)
    assert table.rows == (["jg", "Jürgen"],)
    assert sum("is not UTF-8, and was read as Windows-1252" in each for each in table.warnings) == count


@pytest.mark.parametrize(
    ("text", "first"),
    [
        ("Roe, Dan\t1001\nPoe, Eva\t1002\n", ["Roe, Dan", "1001"]),
        ("Roe, Dan, Jr.\tdan@x.test", ["Roe, Dan, Jr.", "dan@x.test"]),
        ("Roe,Dan\t1001\nPoe,Eva\t1002\tlate\n", ["Roe,Dan", "1001", ""]),
        ("Roe, Dan;1001\nPoe, Eva;1002\n", ["Roe, Dan", "1001"]),
        ("Dan Roe, 1001\nEva Poe, 1002\n", ["Dan Roe", "1001"]),
        ("Dan Roe,1001\t\nEva Poe,1002\t\n", ["Dan Roe", "1001\t"]),
    ],
)
def test_rows_without_headings_are_not_split_at_the_comma_of_a_name(text, first):
    assert read(text).rows[0] == first


@pytest.mark.parametrize(
    ("cell", "cleaned"),
    [
        ("\u0646\u06cc\u06a9\u200c\u0646\u0627\u0645", "\u0646\u06cc\u06a9\u200c\u0646\u0627\u0645"),
        ("\u0dc1\u0dca\u200d\u0dbb\u0dd3", "\u0dc1\u0dca\u200d\u0dbb\u0dd3"),
        ("Mül\u00adler", "Müller"),
        ("\u200cann\u200d", "ann"),
        ("Ann\u00a0\u202eLee\n", "Ann Lee"),
    ],
)
def test_only_invisible_characters_of_the_spelling_stay(cell, cleaned):
    assert clean_cell(cell) == cleaned
