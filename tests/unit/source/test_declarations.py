"""The Java source scanner, and that no comment or literal changes what its users decide."""

from __future__ import annotations

import base64
import json

import pytest
from hypothesis import given, settings
from hypothesis import strategies as st

from cluster.core.jobs.gateway.library_detector import (
    LibraryDetector,
    count_tests,
    detect_unit_tests,
    find_test_runners,
    may_need_libraries,
)
from cluster.gateway.compat.jobe import translate as jobe
from cluster.gateway.compat.judge0.scripts import read_scripts
from cluster.gateway.compat.piston import translate as piston
from cluster.gateway.compat.sandboxfusion.translate import call_of
from cluster.limits import HIGHEST, MIB, Limits
from cluster.source import lexer
from cluster.source.declarations import find_identifiers, read_declarations
from cluster.source.java_text import expected_path
from cluster.source.lexer import strip_code
from cluster.wire.jobs import Program, Source
from cluster.wire.runtimes import Library


@pytest.mark.parametrize(
    ("source", "words"),
    [
        ("a // b\rc /* d */ e /*/ f */ g", "a c e g"),
        (r'a "b \" // c" d "\\" e', "a d e"),
        (r"a '\'' b '\\' c '" + "\"' d", "a b c d"),
        ('a """\n b " \\""" // c\n """ d "" e', "a d e"),
        (r"a // b \u000a c \uuu0064", "a c d"),
        (r"a // b \\u000a c", "a"),
        (r'a "\u005c\\u0022 b "c', "a b"),
        (r'a "\u005c\u0022 b " c', "a c"),
        ("a // b \\u00\uff10\uff41 c", "a c"),
        ('a """ b "}/*"\n c', "a b c"),
        (r'a "\u005c\u005c\\u0022 b " c', "a c"),
        (r'a \u0022 b " c "\u005c"" d', "a c d"),
        (r"\ud835\udc00 \u12", "\U0001d400 \\u12"),
        ("a \"b\nc 'd\ne /* f\ng", "a c e"),
        ('a """\nb', "a"),
    ],
)
def test_comments_and_literals_are_stripped(source, words):
    assert strip_code(source).split() == words.split()


@pytest.mark.parametrize(
    ("source", "package", "types", "public"),
    [
        ("\ufeffpackage a . /**/ b; class A { public class B {} } public enum C {}", "a.b", ("A", "C"), "C"),
        ('@R(X.class) public @S({"a"}) final class $Ü1 {}', "", ("$Ü1",), "$Ü1"),
        ("public @interface A {} record B(int record) {}", "", ("A", "B"), "A"),
        ("public void main() {} class A {}", "", ("A",), ""),
        ("import a.subclass; import republic.A; interface\nI {", "", ("I",), ""),
        ("package ; class", "", (), ""),
    ],
)
def test_top_level_declarations(source, package, types, public):
    found = read_declarations(source)
    assert (found.package, found.types, found.public) == (package, types, public)


@pytest.mark.parametrize("piece", ['"', '"""\\', "/*", "\\u", "u", "package a ", "class ", "import ", " "])
@pytest.mark.timeout(20)
def test_repetitive_source_is_scanned_in_linear_time(piece):
    """A search that backtracks would take minutes here."""
    assert not read_declarations("\\" + piece * (MIB // 4 // len(piece))).public


PROGRAMS = (
    "§package p; §import org.junit.jupiter.api.*; §class SumTest {§ @Test §void a() { f(¶); } }§",
    "§class Helper { Object o = ¶; }§ public §class §Sum { §static void main(String[] a) {} }§",
    '§import com.google.gson.*;§ class Main { @Tag(§"points=2"§) void a() { f(¶); } }',
)
DECOYS = (
    *("main(", "String run(", "public class Other {", "}", "package old;", "class Main", "@Test", "'", '"'),
    *(
        "void testIt",
        "import org.junit.Test;",
        "org.h2.Driver",
        '@Tag("pts 3")',
        "//",
        "/*",
        "\\",
        "void main(",
    ),
)
DECOY = st.lists(st.sampled_from(DECOYS), max_size=4).map(" ".join)
COMMENT = st.builds(str.format, st.sampled_from(["/* {} */", "/**\n{}\n*/", "// {}\n", "// {}\r"]), DECOY)
LITERAL = DECOY.map(json.dumps) | DECOY.map(lambda text: f'"""\n{json.dumps(text)[1:]} """')
LIBRARIES = LibraryDetector(
    [Library("h2", packages=("org.h2",)), Library("gson", packages=("com.google.gson",))]
)


def decisions(text):
    program = Program((Source("", text),))
    limits = Limits(), HIGHEST, MIB
    files = dict.fromkeys(("Sum.java", "Other.java", "Main.java"), base64.b64encode(b"").decode())
    fusion = json.dumps({"language": "junit", "code": text, "files": files}).encode()
    run_spec = json.dumps({"run_spec": {"language_id": "java", "sourcecode": text}}).encode()
    execute = json.dumps({"language": "java", "version": "*", "files": [{"content": text}]}).encode()
    return (
        detect_unit_tests(program).unit_tests,
        count_tests(program),
        find_test_runners(program.sources),
        expected_path(read_declarations(text), "my file.java"),
        find_identifiers(text),
        [source.name for source in call_of(fusion, *limits).program.sources],
        jobe.program_of(run_spec, {}, *limits, lambda _id: None, print).options,
        piston.program_of(execute, ["17"], "17", *limits)[0].options,
        read_scripts([("run", b"java A.java"), ("A.java", text.encode())])[0],
    )


@settings(max_examples=60, derandomize=True)
@given(st.sampled_from(PROGRAMS), COMMENT, LITERAL)
def test_comments_and_literals_change_no_decision(template, comment, literal):
    plain = template.replace("§", " ").replace("¶", '""')
    assert decisions(template.replace("§", comment).replace("¶", literal)) == decisions(plain)
    commented = Program((Source("", template.replace("§", comment).replace("¶", '""')),))
    assert LIBRARIES.find_mentioned(commented.sources) == LIBRARIES.find_mentioned([Source("", plain)])
    assert may_need_libraries(commented) == may_need_libraries(Program((Source("", plain),)))


def test_a_class_name_in_a_string_mentions_its_library():
    assert LIBRARIES.find_mentioned([Source("", 'Class.forName("org.h2.Driver")')]) == {"org.h2.": {"h2"}}


@given(st.text("/*\"'\\\na ", max_size=40))
def test_scanning_in_steps_gives_the_same_text(source):
    whole = lexer.strip_code(source), lexer.strip_comments(source)
    with pytest.MonkeyPatch.context() as patch:
        patch.setattr(lexer, "_STEP_TOKENS", 1)
        assert (lexer.strip_code(source), lexer.strip_comments(source)) == whole


@pytest.mark.parametrize(
    "source",
    [
        "public class T { @org.junit.Test public void t() {} }",
        "class T { @org.junit.jupiter.api.Test void t() {} }",
        "class T { @org.junit.jupiter.params.ParameterizedTest void t(int n) {} }",
        "public class T extends junit.framework.TestCase { public void testIt() {} }",
    ],
)
def test_qualified_names_mark_tests_as_imports_do(source):
    program = Program((Source("", source),))
    assert read_declarations(source).imports_junit
    assert (detect_unit_tests(program).unit_tests is not None, count_tests(program)) == (True, 1)
    assert not read_declarations(f"// {source}").imports_junit
