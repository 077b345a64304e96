"""Submissions as learning platforms export them, and as students pack them."""

from __future__ import annotations

import io
import os
import unicodedata
import zipfile
from collections.abc import Mapping
from contextlib import suppress
from pathlib import Path

import pytest

from cluster.errors import JobError
from cluster.grading.files import contents, trees
from cluster.grading.files.contents import contents_of
from cluster.grading.files.online_text import text_in
from cluster.grading.model.submission import Submission
from cluster.grading.sources.java_text import expected_path
from cluster.grading.students.submissions import submissions_in
from cluster.java_source import read_declarations

BANK = "public class Bank { }"
MAIN = "public class Main { public static void main(String[] a) { } }"


def zip_bytes(files: Mapping[str, str | bytes]) -> bytes:
    written = io.BytesIO()
    with zipfile.ZipFile(written, "w") as archive:
        for name, data in files.items():
            archive.writestr(name, data)
    return written.getvalue()


def folder(top: Path, files: Mapping[str, str | bytes]) -> Path:
    for name, data in files.items():
        path = top / name
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_bytes(data.encode() if isinstance(data, str) else data)
    return top


def sources_by_student(found: list[Submission]) -> dict[str, list[str]]:
    return {each.student.name: sorted(contents_of(each.files).sources) for each in found}


LAYOUTS = {
    "moodle": (
        {
            "Ann Lee_101_assignsubmission_file/Bank.java": BANK,
            "Jürgen Groß_102_assignsubmission_file_/src/Bank.java": BANK,
            "Jürgen Groß_102_assignsubmission_onlinetext/onlinetext.html": "<p>please be kind</p>",
        },
        {"Ann Lee": ["Bank.java"], "Jürgen Groß": ["Bank.java"]},
        {("101", "", "moodle"), ("102", "", "moodle")},
    ),
    "moodle, all in one folder": (
        {"Ann Lee_101_assignsubmission_file_Bank.java": BANK, "Bo_7_assignsubmission_file_a b.java": BANK},
        {"Ann Lee": ["Bank.java"], "Bo": ["Bank.java"]},
        {("101", "", "moodle"), ("7", "", "moodle")},
    ),
    "canvas": (
        {
            "leeann_4001_90001_Bank.java": BANK,
            "leeann_4001_90002_Account-1.java": "public class Account { }",
            "grossjürgen_LATE_4002_90003_Bank-2.java": BANK,
            "bo_4003_text.html": "no file",
        },
        {"leeann": ["Account.java", "Bank.java"], "grossjürgen": ["Bank.java"], "bo": []},
        {("4001", "", "canvas"), ("4002", "", "canvas"), ("4003", "", "canvas")},
    ),
    "blackboard": (
        {
            "Sheet 3_ann01_attempt_2026-01-31-08-00-00.txt": "Name: Ann Lee (ann01)\nAssignment: Sheet 3\n",
            "Sheet 3_ann01_attempt_2026-01-31-08-00-00_Bank.java": "public class Bank { int last; }",
            "Sheet 3_ann01_attempt_2026-01-30-08-00-00_Bank.java": BANK,
            "Sheet 3_bo_attempt_2026-01-30-08-00-00_Bank.java": BANK,
        },
        {"Ann Lee": ["Bank.java"], "bo": ["Bank.java"]},
        {("", "ann01", "blackboard"), ("", "bo", "blackboard")},
    ),
    "ilias": (
        {"Abgaben/Lee_Ann_ann01_55/Bank.java": BANK, "Abgaben/Groß_Jürgen_jg_56/Bank.java": BANK},
        {"Ann Lee": ["Bank.java"], "Jürgen Groß": ["Bank.java"]},
        {("55", "ann01", "ilias"), ("56", "jg", "ilias")},
    ),
    "github classroom": (
        {
            "bank-submissions/bank-ann/src/Bank.java": BANK,
            "bank-submissions/bank-bo/src/main/java/Bank.java": BANK,
        },
        {"ann": ["Bank.java"], "bo": ["Bank.java"]},
        {("", "", "")},
    ),
    "a zip file each": (
        {
            "ann.zip": zip_bytes({"Bank.java": BANK}),
            "bo.zip": zip_bytes({"bo/Bank.java": BANK}),
            "list.csv": "a",
        },
        {"ann": ["Bank.java"], "bo": ["Bank.java"]},
        {("", "", "")},
    ),
    "a source each": (
        {"ann.java": MAIN, "bo.java": MAIN},
        {"ann": ["Main.java"], "bo": ["Main.java"]},
        {("", "", "")},
    ),
}


@pytest.mark.parametrize("zipped", [False, True])
@pytest.mark.parametrize("layout", LAYOUTS)
def test_exports_of_learning_platforms_are_understood(tmp_path: Path, layout: str, zipped: bool) -> None:
    files, students, identities = LAYOUTS[layout]
    if zipped:
        (tmp_path / "export.zip").write_bytes(zip_bytes(files))
        found = submissions_in([tmp_path / "export.zip"])
    else:
        found = submissions_in([folder(tmp_path / "export", files)])
    assert sources_by_student(found) == students
    assert {(each.student.number, each.student.login, each.student.platform) for each in found} == identities


def test_the_last_attempt_counts(tmp_path: Path) -> None:
    found = submissions_in([folder(tmp_path, LAYOUTS["blackboard"][0])])
    (ann,) = [each for each in found if each.student.login == "ann01"]
    assert "last" in contents_of(ann.files).sources["Bank.java"]
    assert "2 attempts" in ann.notes[0]


ONE = {
    "a project": {
        "Abgabe/Bank/src/main/java/de/uni/Bank.java": "package de.uni;" + BANK,
        "Abgabe/Bank/pom.xml": "",
    },
    "packages alone": {"de/uni/Bank.java": "package de.uni;" + BANK},
    "two packages": {"a/A.java": "package a; class A { }", "b/B.java": "package b; class B { }"},
    "a main class and a folder": {"Main.java": MAIN, "util/Util.java": "package util; class Util { }"},
    "a zip file in one": {"x.zip": zip_bytes({"y/z.zip": zip_bytes({"Bank.java": BANK})})},
}


@pytest.mark.parametrize("files", ONE.values(), ids=ONE)
def test_one_submission_is_one(tmp_path: Path, files: Mapping[str, str | bytes]) -> None:
    (tmp_path / "Ann.zip").write_bytes(zip_bytes(files))
    (found,) = submissions_in([tmp_path / "Ann.zip"])
    assert found.student.name == "Ann"
    assert contents_of(found.files).sources


def test_each_path_may_be_a_submission(tmp_path: Path) -> None:
    folder(tmp_path, {"ann/Bank.java": BANK, "bo.java": BANK, "cy.zip": zip_bytes({"Bank.java": BANK})})
    paths = [tmp_path / "ann", tmp_path / "bo.java", tmp_path / "cy.zip"]
    assert sources_by_student(submissions_in(paths)) == {name: ["Bank.java"] for name in ("ann", "bo", "cy")}
    with pytest.raises(JobError, match="no submissions"):
        submissions_in([folder(tmp_path / "none", {".DS_Store": ""})])


def test_a_submission_that_was_exported_again_replaces_the_earlier_one(tmp_path: Path) -> None:
    name = "Ann_1_assignsubmission_file/Bank.java"
    for place, text, time in (("new", "class New { }", 2e9), ("old", "class Old { }", 1e9)):
        folder(tmp_path / place, {name: text, f"{place}_2_assignsubmission_file/Bank.java": BANK})
        os.utime(tmp_path / place / name, (time, time))
    for places in (("new", "old"), ("old", "new")):
        ann, *others = submissions_in([tmp_path / place for place in places])
        assert list(contents_of(ann.files).sources.values()) == ["class New { }"]
        assert (ann.student.name, ann.notes[0][:23], len(others)) == ("Ann", "2 submissions: that of ", 1)


def test_students_of_the_same_name_are_told_apart(tmp_path: Path) -> None:
    files = {"Ann_1_assignsubmission_file/A.java": BANK, "Ann_2_assignsubmission_file/A.java": BANK}
    assert [each.student.name for each in submissions_in([folder(tmp_path, files)])] == ["Ann", "Ann (2)"]


def read_zip(files: Mapping[str, str | bytes], tmp_path: Path) -> contents.Contents:
    (tmp_path / "one.zip").write_bytes(zip_bytes(files))
    return contents_of(trees.tree_of(tmp_path / "one.zip"))


def test_what_systems_and_tools_add_is_left_out(tmp_path: Path) -> None:
    found = read_zip(
        {
            "P/src/Bank.java": BANK,
            "P/src/module-info.java": "module p { }",
            "P/src/test/java/OwnTest.java": "class OwnTest { }",
            "P/accounts.csv": "ann,3",
            "P/report.pdf": b"%PDF",
            "P/bin/Bank.class": b"\xca\xfe",
            "P/.idea/workspace.xml": "<x/>",
            "__MACOSX/P/src/._Bank.java": b"\0\5",
            "P/.DS_Store": b"\0",
        },
        tmp_path,
    )
    assert (list(found.sources), found.data) == (["Bank.java"], {"accounts.csv": b"ann,3"})


@pytest.mark.parametrize(
    ("encoding", "noted"),
    [("utf-8", False), ("utf-8-sig", False), ("utf-16", False), ("utf-16-le", False), ("cp1252", True)],
)
def test_sources_are_read_as_editors_saved_them(tmp_path: Path, encoding: str, noted: bool) -> None:
    text = 'public class Bank {\r\n  String s = "Grüße";\r\n}\r\n'
    found = read_zip({"Übung 1.java": text.encode(encoding)}, tmp_path)
    assert found.sources == {"Bank.java": text.replace("\r\n", "\n")}
    assert bool(found.notes) == noted


@pytest.mark.parametrize(("age", "counts"), [(0, "whole"), (-1e6, "whole"), (1e6, "single")])
def test_a_single_source_beside_its_project_is_no_newer_version(
    tmp_path: Path, age: float, counts: str
) -> None:
    """The copy may be from before, or a later correction; the project stays whole."""
    cart = "public class Cart { Bank bank; } //"
    files = {
        "shop/src/Bank.java": BANK,
        "shop/src/Cart.java": f"{cart} whole",
        "x/Cart.java": f"{cart} single",
    }
    folder(tmp_path / "s", files)
    for name in files:
        os.utime(tmp_path / "s" / name, (1.5e9, 1.5e9 + (age + 1 if name.startswith("x") else 0)))
    found = contents_of(trees.tree_of(tmp_path / "s"))
    assert found.sources == {"Bank.java": BANK, "Cart.java": f"{cart} {counts}"}
    assert len(found.notes) == 1


@pytest.mark.parametrize("place", ["src/a.csv", "src/main/resources/a.csv"])
def test_data_lies_where_the_program_looks_for_it(tmp_path: Path, place: str) -> None:
    """A development environment starts it in the project's folder, others where its classes are."""
    source = (
        f"{place.partition('resources')[0].rpartition('/')[0]}{'/java' if 'main' in place else ''}/Bank.java"
    )
    for text, expected in ((BANK, ["a.csv"]), (f'{BANK} // "{place}"', sorted(["a.csv", place]))):
        found = read_zip({f"Shop/{source}": text, f"Shop/{place}": "ann,3"}, tmp_path)
        assert sorted(found.data) == expected


def test_an_old_encoding_of_many_sources_is_reported_once(tmp_path: Path) -> None:
    found = read_zip(
        {f"{name}.java": f"class {name} {{ }} // ü".encode("cp1252") for name in "ABCD"}, tmp_path
    )
    assert found.notes == ("A.java, B.java, C.java, ... are not UTF-8, and were read as Windows-1252",)


def test_copies_and_earlier_versions_do_not_count(tmp_path: Path) -> None:
    old, new = tmp_path / "s/v1/Bank.java", tmp_path / "s/v2/Bank.java"
    files = {"s/v1/Bank.java": BANK, "s/v1/Old.java": "class Old { }", "s/v2/Bank.java": BANK + "// new"}
    folder(tmp_path, {**files, "s/v2/Bank - Kopie.java": BANK, "s/v2/Bank (1).java": BANK})
    for path in (tmp_path / "s").rglob("*.java"):
        os.utime(path, (1e9, 2e9 if "v2" in path.parts else 1e9))
    assert old.exists()
    assert new.exists()
    found = contents_of(trees.tree_of(tmp_path / "s"))
    assert found.sources == {"Bank.java": BANK + "// new"}
    assert len(found.notes) == 3


def test_a_source_may_be_typed_into_the_platforms_text_field(tmp_path: Path) -> None:
    html = "<title>x</title><p>public class Bank {</p><p>&nbsp; int a = 1 &lt; 2 ? 1 : 0;<br>}</p>"
    found = read_zip({"onlinetext.html": html}, tmp_path)
    assert found.sources == {"Bank.java": "public class Bank {\n  int a = 1 < 2 ? 1 : 0;\n}"}
    assert "text field" in found.notes[0]
    assert read_zip({"onlinetext.html": "<p>please be kind</p>"}, tmp_path).sources == {}


PAGES = {
    "<p>a&lt;b<br/>c <!-- <p> --> d</p>": "a<b\nc  d",
    "<title>T</title><style>p > b {}</style>a <b title='x > y'>b</b> < c": "a b < c",
    "<!DOCTYPE html><DIV>a</DIV><script src=x />b": "ab",
    "a" + "<a b='" * 100_000: "a",  # Python's own parser takes an hour for it
    "a" + "<!--" * 100_000: "a",
}


@pytest.mark.parametrize("number", range(len(PAGES)))
def test_of_a_page_the_text_counts_that_a_browser_shows(number: int) -> None:
    page, text = list(PAGES.items())[number]
    assert text_in(page) == text


def test_zip_files_in_a_submission_are_bounded_together(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    inner = zip_bytes({"Bank.java": BANK})
    files = {f"{number}.zip": inner for number in range(3)}
    monkeypatch.setattr(contents, "ARCHIVES_BYTES_MAX", 3 * len(inner))
    assert read_zip(files, tmp_path).sources
    monkeypatch.setattr(contents, "ARCHIVES_BYTES_MAX", 3 * len(inner) - 1)
    with pytest.raises(trees.Unreadable, match="the zip files have more than"):
        read_zip(files, tmp_path)


def test_no_member_leads_out_of_its_archive(tmp_path: Path) -> None:
    found = read_zip({"../../Bank.java": BANK, "/etc/a.txt": "a", "C:\\b\\..\\c.txt": "c"}, tmp_path)
    assert list(found.sources) == ["Bank.java"]
    assert all(".." not in name and not name.startswith("/") for name in found.data)


def test_a_students_link_leads_to_no_file_of_the_teachers(tmp_path: Path) -> None:
    (tmp_path / "secret.txt").write_text("key")
    folder(tmp_path / "ann", {"Bank.java": BANK})
    (tmp_path / "ann/data.txt").symlink_to(tmp_path / "secret.txt")
    assert [file.name for file in trees.tree_of(tmp_path / "ann")] == ["Bank.java"]


def test_names_are_decoded_as_they_were_written(tmp_path: Path) -> None:
    """macOS writes UTF-8 in decomposed form without saying so, older Windows the encoding of its console."""
    for raw in (unicodedata.normalize("NFD", "Jürgen/A.java").encode(), "Jürgen/A.java".encode("cp850")):
        data = zip_bytes({"J" * len(raw): MAIN}).replace(b"J" * len(raw), raw)
        (tmp_path / "a.zip").write_bytes(data)
        (found,) = trees.tree_of(tmp_path / "a.zip")
        assert found.name == "Jürgen/A.java"


def test_few_zip_files_are_opened(tmp_path: Path) -> None:
    inner = zip_bytes({f"{number}.zip": zip_bytes({"a": "a"}) for number in range(contents.ARCHIVES_MAX)})
    with pytest.raises(trees.Unreadable, match="more than 20 zip files"):
        read_zip({"all.zip": inner}, tmp_path)


def test_sizes_are_bounded(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    with pytest.raises(trees.Unreadable, match="larger than 2 MiB"):
        read_zip({"A.java": " " * (contents.SOURCE_MAX + 1)}, tmp_path)
    monkeypatch.setattr(trees, "ENTRIES_MAX", 2)
    with pytest.raises(trees.Unreadable, match="more than 2 files"):
        read_zip(dict.fromkeys("abc", ""), tmp_path)
    (tmp_path / "bad.zip").write_bytes(b"PK\3\4 no zip")
    with pytest.raises(trees.Unreadable, match=r"bad\.zip: this zip file"):
        trees.tree_of(tmp_path / "bad.zip")


def test_a_size_that_an_archive_tells_is_not_believed(tmp_path: Path) -> None:
    data = zip_bytes({"A.java": " " * 3_000_000})
    size = (3_000_000).to_bytes(4, "little")
    (tmp_path / "a.zip").write_bytes(data.replace(size, (9).to_bytes(4, "little")))
    (entry,) = trees.tree_of(tmp_path / "a.zip")
    assert entry.size == 9
    with suppress(trees.Unreadable):
        assert len(entry.read(1000)) <= 1000


@pytest.mark.parametrize(
    ("text", "place"),
    [
        (
            'package de . uni ;\n/* class X */ @A("{") public final class Bank { class In { } }',
            "de/uni/Bank.java",
        ),
        ("class Helper { } public enum Kind { A }", "Kind.java"),
        ("record Point(int x) { }", "Point.java"),
        ("// nothing", "Main.java"),
        ('interface A { String s = """\n } public class No {\n"""; }', "A.java"),
    ],
)
def test_a_source_is_named_after_what_it_declares(text: str, place: str) -> None:
    assert expected_path(read_declarations(text), "x/Übung 1.java") == place


@pytest.mark.parametrize(
    "files",
    [
        {"Ann Lee_1_assignsubmission_file/Bank.java": BANK, "Bo_2_assignsubmission_file/Bank.class": "x"},
        {"Ann Lee_1_assignsubmission_file/Bank.java": BANK, "Bo_2_assignsubmission_file/": ""},
        {"leeann_1_11_Bank.java": BANK, "bo_2_12_Bank.class": "x"},
        {"ann/Bank.java": BANK, "cy/Bank.java": BANK, "bo/Bank.class": "x", "bin/Bank.class": "x"},
        {"ann/Bank.java": BANK, "cy/Bank.java": BANK, "bo/": "", ".git/x": "x"},
        {"class/ann.java": BANK, "class/cy.java": BANK, "class/BO.JAVA": BANK},
        {"class/ann.java": BANK, "class/cy.java": BANK, "class/bo.java.txt": BANK},
    ],
)
@pytest.mark.parametrize("zipped", [False, True])
def test_nobody_who_handed_something_in_is_missing(
    tmp_path: Path, files: Mapping[str, str], zipped: bool
) -> None:
    if zipped:
        (tmp_path / "all.zip").write_bytes(zip_bytes(files))
    else:
        for name, text in files.items():
            if name.endswith("/"):
                (tmp_path / "all" / name).mkdir(parents=True)
            else:
                folder(tmp_path / "all", {name: text})
    found = submissions_in([tmp_path / ("all.zip" if zipped else "all")])
    names = [each.student.name.casefold() for each in found]
    assert names in (["ann", "bo", "cy"], ["ann lee", "bo"], ["bo", "leeann"])


@pytest.mark.parametrize(
    ("files", "why"),
    [
        ({"a.docx": "x", "b.txt": "x"}, "there is no Java source, only a.docx, b.txt"),
        ({"Bank.class": "x"}, "there is no Java source, only what the compiler made of it: Bank.class"),
        (
            {"a.zip": zip_bytes({"out/Bank.class": "x"})},
            "there is no Java source, only what the compiler made of it: a/out/Bank.class",
        ),
        ({"bank.rar": "x"}, "there is no Java source; bank.rar is no zip file, and was not unpacked"),
        ({"a.zip": zip_bytes({})}, "there is no file"),
    ],
)
def test_who_hands_in_no_source_is_reported_what_came(
    tmp_path: Path, files: Mapping[str, str | bytes], why: str
) -> None:
    (found,) = submissions_in([folder(tmp_path / "ann_1_assignsubmission_file", files)])
    assert contents_of(found.files).trouble == why


def test_an_upload_that_failed_is_reported(tmp_path: Path) -> None:
    (found,) = submissions_in([folder(tmp_path / "ann", {"bank.zip": ""})])
    with pytest.raises(trees.Unreadable, match=r"bank\.zip is empty: the upload may have failed"):
        contents_of(found.files)


def test_an_ending_that_windows_hides_does_not_matter(tmp_path: Path) -> None:
    found = read_zip({"Bank.java.txt": BANK, "Line.java.txt": "class Line { }", "notes.txt": "x"}, tmp_path)
    assert sorted(found.sources) == ["Bank.java", "Line.java"]
    assert sorted(found.data) == ["notes.txt"]
