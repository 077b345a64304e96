"""Scripts of Judge0's programs of several files, read without a shell."""

from __future__ import annotations

import base64
import io
import subprocess
import zipfile

import attrs
import pytest

from cluster.config import CompatSettings, GatewaySettings
from cluster.gateway.compat.judge0.scripts import SCRIPT_MAX, Start, Unreadable, read_scripts
from cluster.gateway.compat.routes import INTERFACES
from tests.support.drop_in.drop_in_requests import SOURCE, exchange, judge0
from tests.support.gateway.fake_gateway import Gateway, a_view, header

RUN = b"java Main"


@pytest.mark.parametrize(
    ("compiling", "running", "start"),
    [
        (b"", RUN, Start("Main")),
        (b"", b"exec java Main", Start("Main")),
        (b"#!/bin/bash\nset -e\n/usr/local/openjdk13/bin/javac Main.java\n", RUN, Start("Main")),
        (b"mkdir -p out && javac -d out -Xlint:all src/*.java", RUN, Start("Main", "-Xlint:all")),
        (b'javac --release 17 $(find . -name "*.java")', RUN, Start("Main", "--release 17")),
        (b"find . > all.txt; javac @all.txt", RUN, Start("Main")),
        (
            b"",
            b'java -cp "out:lib/*" \\\n  -Xss64m a.b.Main 1 \'2 3\' "$@"',
            Start("a.b.Main", "-cp 'out:lib/*' -Xss64m", ("1", "2 3"), is_open=False),
        ),
    ],
)
def test_they_name_options_and_the_class(compiling: bytes, running: bytes, start: Start) -> None:
    files = [("a.txt", b"x"), ("compile", compiling), ("run", running)]
    assert read_scripts(files) == (start, [("a.txt", b"x")])


@pytest.mark.parametrize(("file", "name"), [("Main.java", "Main"), ("./src/a/Test.java", "a.Test")])
def test_a_source_file_names_its_class(file: str, name: str) -> None:
    files = [("Main.java", b"class Main { }"), ("src/a/Test.java", b"// Test\npackage a;\nclass Test { }")]
    start, others = read_scripts([*files, ("run", f"java {file} 1".encode())])
    assert (start, others) == (Start(name, args=("1",), is_open=False), files)


def test_the_script_with_an_ending_goes_first() -> None:
    assert read_scripts([("run", b"x"), ("run.sh", RUN)]) == (Start("Main"), [])


@pytest.mark.parametrize(
    ("files", "words"),
    [
        ({}, "there is no file `run`"),
        ({"run": b""}, "`run` names no class"),
        ({"run": b"java -jar a.jar"}, "`java -jar` is not supported"),
        ({"run": b"java Main.java"}, "`run` starts `Main.java`, which is not among the files"),
        ({"run": b"java Main < in.txt"}, "`run` has `<`"),
        ({"run": b"cat in.txt | java Main"}, "`run` has `|`"),
        ({"run": b"java Main; rm -rf /"}, "`run` has `rm -rf /`"),
        ({"run": b"java 'Main"}, "`run` can't be split"),
        ({"run": RUN, "compile": b"make"}, "`compile` has `make`"),
        ({"run": b"#" * (SCRIPT_MAX + 1)}, "`run` has more than"),
    ],
)
def test_what_they_can_not_say_here_is_named(files: dict[str, bytes], words: str) -> None:
    with pytest.raises(Unreadable, match="^" + words.replace("|", r"\|")):
        read_scripts(files.items())


@pytest.mark.parametrize(
    "arguments",
    [
        "$1",
        '"$1" $2 x',
        '$@ "$@" $* "$*" "${@}"',
        "$# ${#} # it's $1",
        "C# a#b '#' \\#c ''#d;# it's a comment",
        "a${1}b $10 ${10}",
        '${1:-5 6} "${2-7 8}"',
        """'$1' "'$1'" \\$1 '$@'""",
    ],
)
def test_script_parameters_expand_as_in_bash_without_arguments(arguments):
    script = f"java Main {arguments}"
    bash = ["bash", "-c", f"java() {{ printf '%s\\n' \"$@\"; }}; {script}"]
    printed = subprocess.run(bash, capture_output=True, text=True, check=True).stdout
    assert list(read_scripts([("run", script.encode())])[0].args) == printed.splitlines()[1:]


@pytest.mark.parametrize("argument", ["$HOME", "*.java", "what?", "`date`"])
def test_other_expansions_stay_text_and_are_reported(argument):
    start = read_scripts([("run", f"java Main {argument}".encode())])[0]
    assert (start.args, start.ignored) == ((argument,), (f"shell expansion of {argument}",))


@pytest.mark.parametrize("variable", ["$JAVA_OPTS", "${JAVA_OPTS}"])
def test_a_variable_before_the_class_is_skipped_and_reported(variable):
    start = read_scripts([("run", f"java {variable} -ea Main".encode())])[0]
    assert start == Start("Main", "-ea", ignored=(f"shell expansion of {variable}",))


def test_module_options_and_assigned_parameters_are_reported():
    compiling = b"javac --module-source-path src -m app -d out"
    start = read_scripts([("compile", compiling), ("run", b"set -- a; java -p lib app.Main")])[0]
    assert start == Start("app.Main", ignored=("--module-source-path src", "-m app", "set -- a", "-p lib"))


def test_a_quoted_argument_is_literal():
    assert read_scripts([("run", b"java Main '$x' \"*\"")])[0].args == ("$x", "*")


@pytest.fixture
def gateway():
    gateway = Gateway(GatewaySettings(compat=CompatSettings(interfaces=tuple(INTERFACES))))
    gateway.view = a_view(nodes=tuple(attrs.evolve(node, java="17.0.15") for node in gateway.view.nodes))
    return gateway


@pytest.mark.parametrize(("source", "started"), [(SOURCE, "p.First"), ("class B {} void main() {}", "A")])
def test_a_script_starts_a_source_file_as_java_does(source, started):
    assert read_scripts([("run", b"java A.java"), ("A.java", source.encode())])[0].main_class == started


@pytest.mark.parametrize("script", [b"java -p out -m a/a.Main", b"java --module=a/a.Main"])
def test_a_script_with_modules_is_refused(script):
    with pytest.raises(Unreadable, match="named modules"):
        read_scripts([("run", script)])


@pytest.mark.parametrize(
    ("script", "args", "ignored"),
    [
        ("java Main $1", (), "command_line_arguments"),
        ('java Main "$@"', ("given",), None),
        ("java Main $HOME", ("$HOME",), "shell expansion of $HOME, command_line_arguments"),
    ],
)
def test_judge0_scripts_with_expansions_run(gateway, script, args, ignored):
    archive = io.BytesIO()
    with zipfile.ZipFile(archive, "w") as packed:
        packed.writestr("run", script)
        packed.writestr("Main.java", "class Main {}")
    files = base64.b64encode(archive.getvalue()).decode()
    request = judge0(language_id=89, source_code="", additional_files=files, command_line_arguments="given")
    program, response, _ = exchange(gateway, request)
    assert (program.inputs[0].args, header(response, "X-Ignored")) == (args, ignored)
