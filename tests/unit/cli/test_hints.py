"""The terminal's wording of hints."""

import pytest

from cluster.api.schemas import CompilationResult, ProgramResult
from cluster.cli.hints import format_hints, read_compiler_text, read_message
from cluster.wire.hints import Hint
from cluster.wire.jobs import Verdict


def failed(**fields):
    return ProgramResult(job="j", verdict=Verdict.COMPILE_ERROR, **fields)


@pytest.mark.parametrize(
    ("code", "parameters", "start", "remedy"),
    [
        ("newer_java", {"used": 17, "java": 25}, "hint:", " To use Java 25, add --java 25 to the command."),
        (
            "newer_java",
            {"used": 17},
            "hint:",
            " This cluster has no such version: use Java 17 features only.",
        ),
        (
            "release_too_low",
            {"needed": 16},
            "hint:",
            " Raise the release to 16, where --release or the build file sets it.",
        ),
        ("short_main", {"java": 25}, "A.java:2: error:", " Or add --java 25 to the command."),
        ("several_mains", {}, "A.java:2: error:", " Or choose one with --main-class NAME."),
        ("junit_lacks", {"library": "junit5"}, "hint:", ""),
        ("of_a_later_release", {}, "hint:", ""),
    ],
)
def test_a_hint_gets_the_terminals_remedy(code, parameters, start, remedy):
    hint = Hint(code, "See `x`.", parameters, "A.java", 2, "Ask the operator.")
    assert format_hints(failed(hints=(hint,)), "unused") == [f"{start} See 'x'.{remedy}"]


def test_the_clients_own_hint_is_shown_if_the_gateway_has_none():
    assert format_hints(failed(), "own") == ["hint: own"]
    assert format_hints(failed()) == []


def test_the_clusters_own_error_is_left_out_only_if_a_hint_replaces_it():
    compilation = CompilationResult((), "a warning\nerror: no main\n", 0, "", "")
    fields = {"message": "no main", "compilation": compilation}
    assert read_compiler_text(failed(**fields, hints=(Hint("no_entry_point", ""),))) == "a warning\n"
    assert read_compiler_text(failed(**fields)) == compilation.text


def test_the_message_loses_its_copy_of_the_library_hint():
    assert read_message(failed(message="error (ask `x`)", library_hint="ask `x`")) == "error"
