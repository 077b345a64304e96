"""Hints of `javacluster run`, in a pseudo-terminal."""

import re
import sys

import pytest

from tests.support.clients.terminal import Terminal
from tests.support.programs.beginner_errors import COMMON, COMPACT, SHORT_MAIN, WITHOUT_STATIC

_CONTROL = re.compile(r"\x1b\[[\d;?]*[A-Za-z]|\r")


@pytest.fixture
def run(shared, tmp_path):
    """Run a source in a terminal; return the exit status and the screen."""

    def run(source, *flags, command=("run", "src/Main.java")):
        (tmp_path / "src").mkdir(exist_ok=True)
        (tmp_path / "src/Main.java").write_text(source)
        gateway = f"127.0.0.1:{shared.http_port}"
        arguments = (*command, "--gateway", gateway, *flags)
        with Terminal(sys.executable, "-m", "cluster.cli", *arguments, cwd=tmp_path) as terminal:
            return terminal.finish(), _CONTROL.sub("", terminal.screen)

    return run


def test_a_forgotten_static_is_one_error_with_its_line(run):
    status, screen = run(WITHOUT_STATIC, "--java", "17")
    if "no worker has Java 17" in screen:
        pytest.skip("needs JDK 17")
    error = "src/Main.java:3: error: 'main' must be static. Write 'public static void main(String[] args)'.\n"
    assert (status, screen.endswith(error), screen.count("error")) == (1, True, 1), screen


def test_the_command_test_prints_hints_too(run, tmp_path):
    (tmp_path / "test").mkdir()
    test = "class MainTest { @org.junit.jupiter.api.Test void runs() { Main.main(null); } }"
    (tmp_path / "test/MainTest.java").write_text(f"import org.junit.jupiter.api.*; {test}")
    status, screen = run(COMMON["unknown class"].source, command=("test",))
    assert (status, screen.count("'import java.util.Scanner;'")) == (1, 1), screen


@pytest.mark.parametrize("source", [SHORT_MAIN, COMPACT], ids=["in a class", "compact"])
def test_the_flag_in_the_hint_makes_the_program_run(run, source):
    status, screen = run(source, "--java", "25")
    if "no worker has Java 25" in screen or run(source)[0] == 0:
        pytest.skip("needs JDK 25 beside an older default")
    assert (status, screen.endswith("hello\n")) == (0, True), screen
    assert run(source)[1].endswith("add --java 25 to the command.\n")


def test_a_common_error_has_its_hint_below_javacs_text(run):
    """`tests/engine/test_beginner_errors.py` has the whole table."""
    case = COMMON["unknown variable"]
    status, screen = run(case.source)
    javac, _, hint = screen.partition("\nhint: ")
    assert (status, "`" in screen) == (1, False), screen
    assert case.words.replace("`", "'") in hint
    assert f"src/Main.java:{case.line}: error: " in javac


def test_an_error_without_a_hint_has_only_javacs_text(run):
    case = COMMON["missing semicolon"]
    status, screen = run(case.source)
    assert (status, "hint: " in screen) == (1, False), screen
    assert f"src/Main.java:{case.line}: error: {case.words}" in screen
