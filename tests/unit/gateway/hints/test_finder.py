"""The order of hints, their remedies, and which of them the older fields have."""

from types import SimpleNamespace

import pytest

from cluster.gateway.hints.finder import IN_HINT, find_hints, format_first
from cluster.wire.hints import Hint
from cluster.wire.jobs import Compilation, Diagnostic, JobResult, Verdict

MESSAGE = "cannot find symbol\n  symbol:   method {}()\n  location: variable l of type List<String>"


def missing_method(name, hints=()):
    first, _, details = MESSAGE.format(name).partition("\n")
    text = f"A.java:1: error: {first}\nl.{name}();\n ^\n{details}\n1 error\n"
    error = Diagnostic(
        "A.java", 1, 2, "error", "compiler.err.cant.resolve.location.args", MESSAGE.format(name)
    )
    return JobResult(Verdict.COMPILE_ERROR, first, Compilation((error,), text, java="17.0.9", hints=hints))


def with_jdks(*versions):
    return lambda: SimpleNamespace(jdks=lambda: versions)


@pytest.mark.parametrize(
    ("jdks", "offered", "remedy"),
    [(("17.0.9",), None, "install-jdk 21"), (("17.0.9", "25.0.1", "21.0.2"), 21, "`--java 21`")],
)
def test_the_remedy_depends_on_the_clusters_jdks(jdks, offered, remedy):
    (hint,) = find_hints(missing_method("getFirst"), with_jdks(*jdks))
    assert (hint.code, hint.parameters.get("java")) == ("newer_java", offered)
    assert remedy in hint.remedy
    assert format_first([hint], IN_HINT) == f"{hint.message} {hint.remedy}"


def test_a_name_that_a_library_lacks_is_not_called_a_misspelling():
    assert [hint.code for hint in find_hints(missing_method("later"), None)] == ["unknown_method"]
    lacks = Hint("library_lacks", "", {"library": "gson"})
    (hint,) = find_hints(missing_method("later", (lacks,)), None)
    assert "java.libraries.gson" in hint.remedy


def test_new_codes_stay_out_of_the_field_that_old_graders_take_for_a_wrong_jdk():
    short = Hint("short_main", "Needs Java 25.", {"needed": 25, "used": 17})
    hints = find_hints(JobResult(Verdict.COMPILE_ERROR, "", Compilation(hints=(short,))), with_jdks("25"))
    assert hints[0].parameters["java"] == 25
    assert format_first([*hints, *find_hints(missing_method("later"), None)], IN_HINT) == ""


def test_method_after_the_class_is_still_explained_with_the_java_that_allows_it():
    message = "compact source file does not have main method"
    error = Diagnostic(
        "A.java", 1, 1, "error", "compiler.err.implicit.class.does.not.have.main.method", message
    )
    text = f"A.java:1: error: {message}\npublic class A {{\n^\n1 error\n"
    outcome = JobResult(Verdict.COMPILE_ERROR, message, Compilation((error,), text, java="25.0.1"))
    assert [hint.code for hint in find_hints(outcome, None)] == ["outside_class"]


def test_bare_statements_are_not_said_to_need_a_newer_java():
    text = "Main.java:1: error: class, interface, enum, or record expected\nint x = 5;\n^\n"
    compilation = Compilation(text=text, java="17.0.9", hints=(Hint("bare_statements", "Write `main`."),))
    (hint,) = find_hints(JobResult(Verdict.COMPILE_ERROR, "", compilation), with_jdks("25"))
    assert hint.code == "bare_statements"
    assert "java.statements" in hint.remedy


@pytest.mark.parametrize("key", ["is.preview", "preview.feature.disabled", "preview.feature.disabled.plural"])
def test_a_preview_gets_the_option_that_allows_it(key):
    error = Diagnostic("A.java", 3, 1, "error", f"compiler.err.{key}", "in other words")
    (hint,) = find_hints(JobResult(Verdict.COMPILE_ERROR, "", Compilation((error,), java="25.0.1")), None)
    assert (hint.code, hint.line, "java.preview" in hint.remedy) == ("preview_feature", 3, True)
