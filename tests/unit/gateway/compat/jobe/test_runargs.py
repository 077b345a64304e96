"""Jobe's `runargs` are split as by the shell."""

from __future__ import annotations

import subprocess

import pytest

from cluster.gateway.compat.jobe.translate import split_runargs


@pytest.mark.parametrize("runargs", [["a b", 3], ["'a b'", '"c', 'd"', ""], [r'a\ b "\$\"\x" "" a#b'], []])
def test_runargs_are_split_as_by_the_shell(runargs):
    command = "printf '%s\\n' first " + " ".join(map(str, runargs))
    printed = subprocess.run(["/bin/sh", "-c", command], capture_output=True, text=True, check=True).stdout
    assert list(split_runargs(runargs, pytest.fail)) == printed.splitlines()[1:]


def test_runargs_with_an_open_quote_are_passed_unchanged_and_reported():
    ignored = []
    assert split_runargs(["it's", "a b"], ignored.append) == ("it's", "a b")
    assert ignored == ["unbalanced quotes in runargs"]
