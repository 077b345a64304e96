"""Files in the encodings of people's editors: read, or refused with the place and a remedy."""

from __future__ import annotations

import codecs

import pytest

from cluster.text_files import NotText, decode_source, json_of, text_of

TEXT = "// Zoë\r\nclass A { }\r\n"


@pytest.mark.parametrize(
    "data",
    [
        TEXT.encode(),
        TEXT.encode("utf-8-sig"),
        codecs.BOM_UTF16_LE + TEXT.encode("utf-16-le"),
        codecs.BOM_UTF16_BE + TEXT.encode("utf-16-be"),
        TEXT.encode("utf-16-le"),
        TEXT.encode("utf-16-be"),
    ],
)
def test_unicode_text_is_read(data: bytes) -> None:
    assert text_of(data) == TEXT


@pytest.mark.parametrize("data", [b"", codecs.BOM_UTF8, codecs.BOM_UTF16_LE, codecs.BOM_UTF16_BE])
def test_empty_file_is_empty_text_in_each_encoding(data: bytes) -> None:
    assert (text_of(data), *decode_source(data)) == ("", "", False)


@pytest.mark.parametrize(
    ("data", "text", "is_legacy"),
    [
        (codecs.BOM_UTF8 + b"class A { } // \xfc", "class A { } // ü", True),
        (b" " * 300_000 + b"\xfc", " " * 300_000 + "ü", True),
        (b"// \x81\x41", "// \ufffdA", True),
        (b"a\x01\x02b", "a\x01\x02b", False),
    ],
    ids=["stray byte after a mark", "late letter", "unassigned byte", "control characters"],
)
def test_source_reports_a_guessed_encoding(data: bytes, text: str, is_legacy: bool) -> None:
    assert decode_source(data) == (text, is_legacy)


@pytest.mark.parametrize(
    ("data", "says"),
    [
        (TEXT.encode("cp1252"), 'line 1 has the byte 0xeb ("ë" in Windows-1252)'),
        (b"a\nb\rc\r\nd \xfc", "line 4 has the byte 0xfc"),
        ("// Привет".encode("cp1251"), "the byte 0xcf: save"),
        (TEXT.encode("utf-32"), "line 1 has the byte 0xff"),
        (TEXT.encode("utf-16").replace(b"\0", b"").replace(b"\n", b""), "--data-binary"),
        (TEXT.encode("utf-16") + b"\0", "line"),
    ],
)
def test_other_text_is_refused_with_a_remedy(data: bytes, says: str) -> None:
    """A byte is another letter in each encoding: none is guessed."""
    with pytest.raises(NotText, match="UTF-8") as caught:
        text_of(data)
    assert says in str(caught.value)


@pytest.mark.parametrize("encoding", ["utf-8", "utf-8-sig", "utf-16"])
def test_json_is_in_utf_8_for_its_parser(encoding: str) -> None:
    assert json_of(TEXT.encode(encoding)) == TEXT.encode()
    assert json_of(b"\xff\xfe{") == b"\xff\xfe{"
