"""CSV files are read as people save them, and each row is used or named."""

import sys

import pytest

from cluster.errors import ConfigError
from cluster.teaching.class_grading.students.table import read_table
from tests.support.zips import zip_bytes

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


def ods(*rows, repeat=1):
    def cell(value):
        kind = 'string"' if isinstance(value, str) else f'float" office:value="{value}"'
        start = f'<table:table-cell table:number-columns-repeated="{repeat}" office:value-type="{kind}>'
        return f"{start}<text:p>{value}</text:p></table:table-cell>"

    start = f'<table:table-row table:number-rows-repeated="{repeat}">'
    table = "".join(f"{start}{''.join(map(cell, row))}</table:table-row>" for row in rows)
    sheets = (
        f'<table:table table:name="empty"></table:table><table:table table:name="a">{table}</table:table>'
    )
    return zip_bytes(
        {
            "mimetype": "application/vnd.oasis.opendocument.spreadsheet",
            "META-INF/manifest.xml": "<manifest:manifest/>",
            "content.xml": f"<office:spreadsheet>{sheets}</office:spreadsheet>",
        }
    )


def xlsx(*rows):
    def cell(value):
        return (
            f'<c t="inlineStr"><is><t>{value}</t></is></c>'
            if isinstance(value, str)
            else f"<c><v>{value}</v></c>"
        )

    table = "".join(f"<row>{''.join(map(cell, row))}</row>" for row in rows)
    sheet = '<sheet name="a" r:id="a"/>'
    kinds = "http://schemas.openxmlformats.org/officeDocument/2006/relationships"
    link = f'<Relationships><Relationship Id="a" Type="{kinds}/{{}}" Target="{{}}"/></Relationships>'.format
    return zip_bytes(
        {
            "_rels/.rels": link("officeDocument", "xl/workbook.xml"),
            "xl/workbook.xml": f'<workbook xmlns:r="{kinds}"><sheets>{sheet}</sheets></workbook>',
            "xl/_rels/workbook.xml.rels": link("worksheet", "worksheets/a.xml"),
            "xl/worksheets/a.xml": f"<worksheet><sheetData>{table}</sheetData></worksheet>",
        }
    )


@pytest.mark.parametrize("save", [ods, xlsx])
def test_spreadsheet_gives_its_cells_as_text(save):
    table = read_table(save(["ID", "Name"], [20270000417, "Groß, Jürgen"], ["007", 1.5]), "class")
    assert (table.header, table.rows) == (["ID", "Name"], (["20270000417", "Groß, Jürgen"], ["007", "1.5"]))


@pytest.mark.exhaustive
@pytest.mark.skipif(sys.platform != "linux", reason="only Linux limits the memory")
def test_small_spreadsheet_with_millions_of_cells_is_refused():
    with pytest.raises(ConfigError, match="too large"):
        read_table(ods(["a"], repeat=9000), "class.ods")
