"""The files of a program that the command line reads, also those made on Windows."""

from __future__ import annotations

from pathlib import Path, PureWindowsPath

import pytest

from cluster.cli.sources import common_names, read_sources, sources_of
from cluster.errors import JobError


def test_sources_keep_their_folders_on_windows() -> None:
    files = [PureWindowsPath(r"C:\work\Main.java"), PureWindowsPath(r"c:\Work\shapes\Circle.java")]
    assert common_names(files) == ["Main.java", "shapes/Circle.java"]
    with pytest.raises(JobError, match="different drives"):
        common_names([*files, PureWindowsPath(r"D:\Other.java")])


def test_a_path_may_lead_up_and_down_again(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    (tmp_path / "a").mkdir()
    (tmp_path / "b").mkdir()
    (tmp_path / "a" / "A.java").write_text("class A {}")
    (tmp_path / "b" / "B.java").write_text("class B {}")
    monkeypatch.chdir(tmp_path / "a")
    assert read_sources([Path("A.java"), Path("../b/B.java")]) == {
        "a/A.java": "class A {}",
        "b/B.java": "class B {}",
    }


@pytest.mark.parametrize("encoding", ["utf-8", "utf-8-sig", "utf-16"])
def test_text_is_read_as_windows_writes_it(encoding: str, tmp_path: Path) -> None:
    (tmp_path / "A.java").write_bytes("// Grüße\r\nclass A {}\r\n".encode(encoding))
    assert read_sources([tmp_path / "A.java"]) == {"A.java": "// Grüße\nclass A {}\n"}


def test_windows_1252_is_read_with_a_warning(tmp_path, capsys):
    file = tmp_path / "A.java"
    file.write_bytes("class A {\r\n  // grün €\r\n}".encode("cp1252"))
    assert read_sources([file]) == {"A.java": "class A {\n  // grün €\n}"}
    assert capsys.readouterr().err == f"warning: {file} is not UTF-8, and was read as Windows-1252\n"


@pytest.mark.parametrize(
    ("build", "text", "word"),
    [
        ("pom.xml", "<project.build.sourceEncoding>ISO-8859-2</project.build.sourceEncoding>", "żółw"),
        ("build.gradle", "compileJava.options.encoding = 'ISO-8859-2'", "żółw"),
        ("pom.xml", "<encoding>UTF-8</encoding>", "¿ó³w"),
        ("pom.xml", "<encoding>hex</encoding>", "¿ó³w"),
    ],
)
def test_legacy_source_is_read_in_the_encoding_that_its_build_states(tmp_path, capsys, build, text, word):
    (tmp_path / build).write_text(text)
    (tmp_path / "src").mkdir()
    (tmp_path / "src/A.java").write_bytes("class A {} // żółw".encode("iso-8859-2"))
    assert read_sources([tmp_path / "src/A.java"]) == {"A.java": f"class A {{}} // {word}"}
    assert bool(capsys.readouterr().err) == (word != "żółw")


def test_a_binary_file_is_refused(tmp_path):
    (tmp_path / "A.class").write_bytes(b"\xca\xfe\xba\xbe\0\0\0=")
    with pytest.raises(JobError, match="binary file"):
        read_sources([tmp_path / "A.class"])


def test_a_jar_alone_is_refused_with_a_remedy(tmp_path):
    jar = tmp_path / "app.jar"
    with pytest.raises(JobError, match="a jar can't run alone: name it together with a Java source"):
        sources_of([jar], [jar])
