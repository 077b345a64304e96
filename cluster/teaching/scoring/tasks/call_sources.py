"""Generates the Java sources that evaluate calls. They have no expected value.

Each call has a source of its own, so the file of a compile error tells which call a submission cannot serve.
"""

from __future__ import annotations

from collections.abc import Iterable, Mapping, Sequence
from functools import cache
from importlib.resources import files
from itertools import pairwise

from cluster.source.lexer import tokenize
from cluster.teaching.scoring.model.assignment import Call
from cluster.teaching.scoring.points.java_names import get_package, strip_package

MAIN_CLASS = "GradedCalls"

TRACE_MARK = "The call has thrown:"
"""In standard error, this line separates the stack trace of a call from what the program has printed."""

_PACKAGES = ("io", "math", "nio.file", "time", "util", "util.function", "util.stream")
"""The packages of `java` that a call may use without their names."""

_JAVA_LANG = """AssertionError Boolean Byte CharSequence Character Class Double Enum Error Exception Float
    Integer Long Object ReflectiveOperationException Short String StringBuilder System Throwable"""
"""The main class imports these, so that no submitted class hides one."""

_CLOSING = {"(": ")", "[": "]", "{": "}"}


def is_balanced(text: str) -> bool:
    """Whether a call has some code, and closes each bracket that it opens."""
    tokens = [token.text for token in tokenize(text)]
    expected: list[str] = []
    for token in tokens:
        if token in _CLOSING:
            expected.append(_CLOSING[token])
        elif token in _CLOSING.values() and (not expected or expected.pop() != token):
            return False
    return not expected and any(word != ";" for word in tokens)


def split_call(text: str) -> tuple[str, str]:
    """Return the statements of a call, and the expression after them without its semicolon."""
    tokens = tokenize(text)
    while tokens[-1].text == ";":
        tokens.pop()
    depth = 0
    expression_start = 0
    for token, following in pairwise(tokens):
        depth += (token.text in _CLOSING) - (token.text in _CLOSING.values())
        if depth == 0 and _ends_statement(token.text, following.text):
            expression_start = following.start
    return text[:expression_start], text[expression_start : tokens[-1].end]


def _ends_statement(current: str, following: str) -> bool:
    """Whether a statement ends here. An expression may go on after a brace: `new int[] {1}.length`."""
    if current == "}":
        initial = following[0]
        return (initial.isalnum() or initial in "_$\"'(") and following != "instanceof"
    return current == ";"


def find_class(name: str, declared: Sequence[str]) -> str:
    """Return the declared class of this qualified name, or else one of its simple name; empty if none is."""
    namesakes = (each for each in declared if strip_package(each) == strip_package(name))
    return name if name in declared else next(namesakes, "")


class CallSource:
    """The source that evaluates one call, in the package that a submission's classes have.

    Args:
        number: the argument with which the main class evaluates it.
        classes: the qualified names that the call's classes have in the submission.
    """

    def __init__(self, number: int, call: Call, classes: Sequence[str]) -> None:
        # The first class's package, or the unnamed one if a class is there: it cannot be imported.
        package = get_package(classes[0]) if classes and all(map(get_package, classes)) else ""
        simple_name = f"GradedCall{number}"
        qualified_name = f"{package}.{simple_name}" if package else simple_name
        statements, expression = split_call(call.text)
        if call.is_void:
            result_type = "void"
            body = f"{statements}{expression};"
            dispatch = f"{qualified_name}.evaluate(); return NOTHING;"
        else:
            result_type = "java.lang.Object"
            body = f"{statements}return {expression};"
            dispatch = f"return {qualified_name}.evaluate();"
        self.name = qualified_name.replace(".", "/") + ".java"
        self.text = (
            (f"package {package};\n" if package else "")
            + "".join(f"import {name};\n" for name in _list_imports(classes))
            + f"public final class {simple_name} {{\n"
            + f"public static {result_type} evaluate() throws java.lang.Throwable {{\n{body}\n}}\n}}\n"
        )
        self.dispatch = f"if (number == {number}) {{ {dispatch} }}"


def _list_imports(classes: Sequence[str]) -> list[str]:
    """Return the imports of a call. Java allows only one for each simple name."""
    by_simple_name = {strip_package(name): name for name in classes if "." in name}
    return [*(f"java.{package}.*" for package in _PACKAGES), *by_simple_name.values()]


def create_sources(
    calls: Sequence[CallSource], supplied: Iterable[str], *, prints_traces: bool = False
) -> Mapping[str, str]:
    """Return the sources of some calls with their main class.

    Args:
        supplied: the teacher's classes.
        prints_traces: a call that throws an exception prints its stack trace to standard error.
    """
    main = _read_main_class()
    if prints_traces:
        main = main.replace("/* trace */", f'System.err.println("{TRACE_MARK}"); thrown.printStackTrace();')
    main = main.replace("/* supplied classes */", ", ".join(f'"{name}"' for name in sorted(supplied)))
    main = main.replace("/* calls */", "\n".join(call.dispatch for call in calls))
    imports = "".join(f"import java.lang.{name};" for name in _JAVA_LANG.split())
    return {f"{MAIN_CLASS}.java": imports + main, **{call.name: call.text for call in calls}}


@cache
def _read_main_class() -> str:
    return files(__package__).joinpath(f"{MAIN_CLASS}.java").read_text("utf-8")
