"""Options, file names and comments mean to the worker's compiler what they mean to `javac`."""

from __future__ import annotations

import pytest

from cluster.wire.jobs import Options, Program, Source, Support, Verdict
from tests.support.engine.plain_javac import compile_each

MAIN = "public class Main { public static void main(String[] a) {\n%s\n} }"
BODIES = [
    "",
    "new java.util.ArrayList().add(1);",
    "new java.util.Date(1, 2, 3);",
    "new Integer(1);",
    "int n = 1 / 0;",
    "int n = (int) 1; int m = missing;",
]


@pytest.mark.parametrize("lint", [(), ("all",)])
def test_werror_gives_the_verdict_and_text_of_javac(java, tmp_path, lint):
    files = [("Main.java", MAIN % body) for body in BODIES]
    plain = compile_each(tmp_path, files, ["-Werror", *(f"-Xlint:{name}" for name in lint)])
    for file, (text, _) in zip(files, plain, strict=True):
        java.outcome(Program((Source(*file),), options=Options(lint=lint)))  # must not answer the next one
        outcome = java.outcome(Program((Source(*file),), options=Options(werror=True, lint=lint)))
        assert outcome.compilation.text == text
        assert (outcome.verdict is Verdict.COMPILE_ERROR) == ("error: " in text)
        if "-Werror" in text:
            assert outcome.message == "warnings found and -Werror specified"


def test_a_folder_may_have_a_dot_in_its_name(java):
    outcome = java.outcome(Program((Source("week1.2/Main.java", MAIN % "System.out.print(5);"),)))
    assert outcome.runs[0].stdout == b"5"


@pytest.mark.parametrize(
    "text",
    [
        "package /* ; */ lib // a\n; public record Pair /* b */ (int n) { }",
        "// class Old {\rpackage lib;\rpublic record Pair(int n) { }",
        'package lib; class Text { String s = \\u0022{"; } public record P\\u0061ir(int n) { }',
    ],
)
def test_comments_and_escapes_hide_no_class_of_a_support_source(java, text):
    main = Source("Main.java", MAIN % "System.out.print(new lib.Pair(5).n());")
    outcome = java.outcome(Program((main,), support=Support((Source("lib/Pair.java", text),))))
    assert outcome.verdict is Verdict.OK, outcome.message
