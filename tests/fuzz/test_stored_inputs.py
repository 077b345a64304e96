"""The files of the corpus keep each byte of an input, and `keep` replaces only the inputs that it chose."""

import pytest

from tests.fuzz import stored_inputs
from tests.fuzz.stored_inputs import add_input, read_inputs, replace_reached_inputs


@pytest.fixture(autouse=True)
def empty_corpus(tmp_path, monkeypatch):
    monkeypatch.setattr(stored_inputs, "CORPUS", tmp_path)


def test_inputs_keep_their_bytes_and_are_sorted_by_name():
    inputs = {"quotes": b" '\"\\ ", "every-byte": bytes(range(256)), "empty": b""}
    for name, data in inputs.items():
        add_input("http", name, data)
    assert list(read_inputs("http").items()) == sorted(inputs.items())


def test_only_the_reached_inputs_are_replaced():
    add_input("http", "finding", b"broke")
    replace_reached_inputs("http", [b"old"])
    replace_reached_inputs("http", [b"new"])
    assert list(read_inputs("http").values()) == [b"broke", b"new"]


@pytest.mark.parametrize("name", ["finding", "two words", "größe", "reached-1"])
def test_a_name_that_would_lose_an_input_is_refused(name):
    add_input("http", "finding", b"first")
    with pytest.raises(ValueError, match=name):
        add_input("http", name, b"second")
    assert read_inputs("http") == {"finding": b"first"}
