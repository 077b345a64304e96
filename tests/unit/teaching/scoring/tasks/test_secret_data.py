"""The data files of hidden tests, by the literals of visible and of hidden code."""

import pytest

from cluster.teaching.scoring.model.assignment import DataFile
from cluster.teaching.scoring.tasks.secret_data import classify_data


@pytest.mark.parametrize(
    ("visible", "hidden", "public", "secret", "unknown"),
    [
        ("data/sample.txt", "data/case .txt", "data/sample.txt", "data/case1.txt data/other.txt", ""),
        ("data/ sample .txt", "case", "", "data/case1.txt data/case-a.txt", "data/sample.txt data/cases.txt"),
        ("sample.txt", "case%02d.txt", "sample.txt", "case01.txt", "words.txt"),
        ("open/1.txt", "secret/1.txt", "open/1.txt", "secret/1.txt secret/2.txt", ""),
        ("open 1.txt", "secret", "", "secret/1.txt", "open/1.txt"),
        ("./data/a.txt", "data", "data/a.txt", "data/b.txt", ""),
        ("/a.txt", "classpath:b.txt", "shop/a.txt", "b.txt", ""),
        ("data", "data\\\\exam\\\\", "", "data/exam/1.txt", "data/1.txt"),
        ("open/", "1 .txt", "", "", "open/1.txt 1.txt"),
    ],
)
def test_a_file_is_secret_if_only_hidden_code_can_compute_its_name(visible, hidden, public, secret, unknown):
    files = [DataFile((path,), b"") for path in f"{public} {secret} {unknown}".split()]
    found = classify_data(files, {*visible.split()}, {*hidden.split()}, ())
    assert [each.paths[0] for each in found.secret] == secret.split()
    assert [each.paths[0] for each in found.unknown] == unknown.split()


def test_a_file_that_students_have_is_never_secret():
    files = [DataFile(("rates.txt",), b"", replaceable=True), DataFile(("words.txt",), b"")]
    assert classify_data(files, set(), {"rates.txt", "words.txt"}, ["words.txt"]).secret == []
