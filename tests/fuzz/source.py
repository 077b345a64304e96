"""Fuzz target for the Java source scanner."""

from __future__ import annotations

from cluster.gateway.hints.javac_errors import explain_first_error
from cluster.gateway.parsing.lost_line_ends import hint_for
from cluster.source.bare_statements import find_first_statement, wrap_statements
from cluster.source.declarations import has_top_level_main, read_declarations
from cluster.source.java_text import find_imports, fingerprint
from cluster.source.junit_source import find_tests
from cluster.source.lexer import mask_code, normalize, strip_code, strip_comments
from cluster.source.path_texts import find_path_texts
from cluster.source.plain_classes import list_plain_classes
from cluster.source.tested_files import sort_test_texts
from cluster.source.wrapped_source import LINE_END
from cluster.teaching.scoring.parts.faulty.allowed_api import find_refused
from cluster.teaching.scoring.parts.faulty.flattening import flatten
from cluster.teaching.scoring.parts.faulty.suite import create_suite, list_bodies, remove_copies
from cluster.teaching.scoring.tasks.hidden_tests import blank_hidden_tests
from cluster.wire.jobs import Compilation, Diagnostic
from tests.fuzz.target import Target, require


def _explain_as_error(source: str) -> None:
    """Take the first line for the one with an error, and the rest for javac's message."""
    line, _, message = source.partition("\n")
    text = f"A.java:1: error: x\n{line}\n{' ' * (len(line) // 2)}^\n"
    for key in ("cant.resolve", "cant.resolve.args", "expected", "expected4", "prob.found.req"):
        error = Diagnostic("A.java", 1, 1, "error", f"compiler.err.{key}", message)
        hint = explain_first_error(Compilation((error,), text))
        require(hint is None or len(hint.message) < 2000, "a hint is short")


def _wrap(source: str) -> None:
    line_count = len(LINE_END.split(source))
    wrapped = wrap_statements(source, "Main") if find_first_statement(source) else None
    if wrapped is not None:
        require(len(LINE_END.split(wrapped.text)) == len(wrapped.origins), "each line has an origin")
        require(all(1 <= each.line <= line_count for each in wrapped.origins), "origins are in the source")
        copied = {offset for copy in wrapped.copies for offset in range(copy.start, copy.end)}
        require(copied == set(range(len(source))), "wrapping loses no text")


def scan(data: bytes) -> None:
    """Scan any text; the scanner's views of it must agree."""
    source = data.decode(errors="replace")
    code = strip_code(source)
    require(len(code) <= len(source), "the code is no longer than the source")
    require(not any(mark in code for mark in ('"', "'", "//", "/*")), "no comment or literal is left")
    masked = mask_code(source)
    require(len(masked) == len(source), "masking keeps the offsets")
    require(strip_code(masked).split() == code.split(), "the tokens are exactly what is stripped")
    declarations = read_declarations(source)
    require(all(name in code for name in declarations.types), "types come from the code")
    require(declarations.public in {"", *declarations.types}, "the public type is one of them")
    require("".join(declarations.names()).encode() is not None, "names can be encoded")
    require(read_declarations(f"/* class X {{ */{source}") == declarations, "a comment changes nothing")
    strip_comments(source)
    has_top_level_main(source)
    paths = find_path_texts([source], has_libraries=True)
    require(paths.certain <= {*paths.read}, "a certain path is a possible one")
    uses = sort_test_texts([source], [source])
    require(all(isinstance(text, str) for texts in uses for text in texts), "tests pass texts")
    _wrap(source)
    hint_for(source)
    _explain_as_error(source)
    find_imports(source)
    fingerprint(source)
    require(list_plain_classes([source]) <= declarations.names(), "plain classes come from the source")
    tests = [(test.test_class, test.method, test.parameters) for test in find_tests([source])]
    require(
        all(method in normalize(source) for _class, method, _count in tests), "tests come from the source"
    )
    visible = blank_hidden_tests({"": source}, tests[::2], tests[1::2])[""]
    pairs = zip(source, visible, strict=True)
    require(all(new == old or (new == " " and old != "\n") for old, new in pairs), "hiding only blanks text")
    require(len(flatten(source)) <= len(source), "flattening adds nothing")
    require(all(line > 0 for line, _name in find_refused(source, frozenset({"assertj"}))), "uses have lines")
    suite = create_suite({"A.java": source}, {})
    suite.without([*suite.places][::2])
    copies = remove_copies(suite, {body for *_test, body in list_bodies(suite.sources)})[1]
    require({*copies} == {*suite.places}, "each test is a copy of itself")


def _seeds() -> tuple[bytes, ...]:
    return (
        b"package a.b; import org.junit.*; /* c */ public class A { String s = \"\\\"}\"; char c = '\\''; }",
        b'record R(int a) { String t = """\n  \\""" // no\n  """; } // \\u000a enum E {}',
        b'void main() { IO.println("\\\\u0022"); } class \\uuD835\\uDC00 {} class \\ud800 {} /* open',
        b"import a.*; static int n = 1, m[] = {2}; <T> int f() { return n; } record R() {} for (;;) f();",
        b"class A extends B<C> { @Nested class D { @Test(a = 1, b = {2}) void e(int f) { } } }",
        b'A<B> a = new A<>(); assertEquals("m", a.b(c(1)), 2); assertThat(A.d()).isEqualTo(3);',
    )


TARGETS = (Target("source", "code without comments and literals, and its declarations", scan, _seeds, 2048),)
