"""Explains the common errors of beginners for which javac's text misleads or does not say what to do.

Only the first error is explained, because later ones are often its consequences. An error that no rule
recognizes gets no hint.
"""

from __future__ import annotations

import re

import attrs

from cluster.wire.hints import Hint
from cluster.wire.jobs import Compilation, Diagnostic

_CHARACTERS_MAX = 300
"""Characters read of a message, and on each side of javac's caret."""
_CARET = "\0"
_HTML_ENTITY = re.compile(r'^[^"\n]*&(?:lt|gt|amp|quot|#\d+);.*\n *\^', re.MULTILINE)

_PARSERS = {"int": "Integer.parseInt", "long": "Long.parseLong", "double": "Double.parseDouble"}


@attrs.frozen
class _Rule:
    """A hint, and the errors that get it.

    Attributes:
        keys: javac's codes, without `compiler.err.`. They differ between JDKs.
        code: the hint's code.
        text: the hint's message. It is formatted with the named groups of both patterns.
        message: a pattern for javac's message.
        line: a pattern for the source line, in which `‸` stands for javac's caret.
        needs_package: the rule applies only if the JDK has a class of the unknown name, in `{package}`.
    """

    keys: str
    code: str
    text: str
    message: str = ""
    line: str = ""
    needs_package: bool = False

    def match(self, key: str, message: str, line: str) -> dict[str, str] | None:
        """Return the named groups if the rule applies."""
        if key not in self.keys.split():
            return None
        in_message = re.search(self.message, message)
        in_line = re.search(self.line.replace("‸", _CARET), line)
        return in_message.groupdict() | in_line.groupdict() if in_message and in_line else None


_NAME = "cant.resolve cant.resolve.location"
_CALL = "cant.resolve.args cant.resolve.location.args"
_TOP_LEVEL = "expected3 expected4 class.method.or.field.expected"
_UNQUALIFIED = r"^(?!\s*import )(?!.*\bcase ‸).*‸(?!\.)"
_ASSIGNED = r"(?:[^=!<>]=|\breturn\b)(?:[^=()\[\]]|\([^()]*\)|\[[^\[\]]*\])*‸"
"""A value that is assigned or returned. The type of an index or an argument is not the author's to change."""
_LOCATION = r"\n *location: (?:class|interface|variable \w+ of type) "
_OWNER = rf"{_LOCATION}(?P<type>[\w.]+)"
_COLLECTIONS = (
    "ArrayDeque ArrayList BlockingQueue Collection ConcurrentHashMap Deque EnumMap EnumSet HashMap HashSet "
    "Hashtable LinkedHashMap LinkedHashSet LinkedList List Map NavigableMap NavigableSet PriorityQueue Queue "
    "Set SortedMap SortedSet Stack TreeMap TreeSet Vector"
)
_COLLECTION = rf"{_LOCATION}(?P<type>{'|'.join(_COLLECTIONS.split())})(?:<.*>)?$"
_MODIFIER = r"(?:public|private|protected|static)"
_OUTSIDE_METHOD = (
    "This statement is outside of any method. Move it into one, or look for a `}}` above that closes the "
    "method too early."
)

_RULES = (
    _Rule(
        f"{_NAME} doesnt.exist",
        "wrong_case",
        "Java distinguishes upper and lower case: write `{capitalized}`.",
        r"(?:symbol: +class|^package) (?P<name>string|system|scanner)\b(?!\.)",
        r"^(?!\s*import )",
    ),
    _Rule(
        "doesnt.exist",
        "absolute_layout",
        "`AbsoluteLayout` belongs to NetBeans, not to the JDK. Add `AbsoluteLayout.jar` from NetBeans' "
        "folder `java/modules/ext` to the program's files, or choose Null Layout in the form editor.",
        r"\borg\.netbeans\.lib\.awtextra\b",
    ),
    _Rule(
        _NAME,
        "missing_import",
        "No class `{name}` is known here. If you mean Java's, add `import {package}.{name};` at the top of "
        "the file. If you mean your own, check its spelling, or add its file.",
        r"symbol: +(?:class|variable) (?P<name>\w+)",
        _UNQUALIFIED,
        needs_package=True,
    ),
    _Rule(
        "package.not.visible",
        "incubator_module",
        "`{name}` is in an incubator module of the JDK. Such modules are not available here.",
        r"^package (?P<name>jdk\.incubator\.\w+)",
    ),
    _Rule(
        _NAME,
        "unknown_class",
        "No class `{name}` is known here. Check its spelling and case, import it, or add its file.",
        r"symbol: +class (?P<name>\w+)",
        _UNQUALIFIED,
    ),
    _Rule(
        _NAME,
        "unknown_class",
        "No class or variable `{name}` is known here. Check its spelling and case, import it, or add its "
        "file.",
        r"symbol: +variable (?P<name>[A-Z]\w*)",
        rf"{_UNQUALIFIED}\w+\.",
    ),
    _Rule(
        _NAME,
        "unknown_variable",
        "No variable `{name}` is known here. Check its spelling and case, or declare it first. A variable "
        "exists only inside the braces or the loop that declares it.",
        r"symbol: +variable (?P<name>\w+)",
        _UNQUALIFIED,
    ),
    _Rule(
        _NAME,
        "missing_parentheses",
        "The length of a string is a method: write `length()`.",
        r"symbol: +variable length\n.* String$",
    ),
    _Rule(
        f"{_NAME} {_CALL}",
        "collection_size",
        "For the number of elements of this `{type}`, write `size()`.",
        rf"symbol: +(?:variable length|method length\(\)){_COLLECTION}",
        r"‸\.",
    ),
    _Rule(
        _NAME,
        "array_length",
        "For the length of an array, write `length`.",
        r"symbol: +variable size\n.*\[\]$",
    ),
    _Rule(
        _NAME,
        "missing_parentheses",
        "The length of a string is a method: write `length()`.",
        r"symbol: +variable size\n.* (?:String|StringBuilder)$",
    ),
    _Rule(
        _NAME,
        "unknown_field",
        "`{type}` has no field `{name}`. Check its spelling; if it is a method, write `{name}()`.",
        rf"symbol: +variable (?P<name>\w+){_OWNER}(?:<.*>)?$",
        r"‸\.",
    ),
    _Rule(
        _CALL,
        "array_length",
        "For the length of an array, write `length` without parentheses.",
        r"symbol: +method (?:length|size)\(\)\n.*\[\]$",
    ),
    _Rule(
        _CALL,
        "unknown_method",
        "`{type}` has no method `{name}`. Check its spelling and case, and the type before the dot.",
        rf"symbol: +method (?P<name>\w+)\(.*{_OWNER}(?:<.*>)?$",
        r"‸\.",
    ),
    _Rule(
        _CALL,
        "unknown_method",
        "No method `{name}` is known here. Check its case. To create an object, write `new {name}(...)`.",
        r"symbol: +method (?P<name>[A-Z]\w*)\(",
        _UNQUALIFIED,
    ),
    _Rule(
        _CALL,
        "unknown_method",
        "No method `{name}` is known here. Check its spelling and case. A method of another class needs an "
        "object or the class before it, or a static import.",
        r"symbol: +method (?P<name>\w+)\(",
        _UNQUALIFIED,
    ),
    _Rule(
        "premature.eof",
        "missing_brace",
        "A `}}` is missing, perhaps far above this line. Check that each `{{` has its `}}`.",
        line=r"[{};]‸|‸[{};]",
    ),
    _Rule(
        _TOP_LEVEL,
        "outside_class",
        "This `}}` has no `{{`. Remove it, or look for a `}}` above that closes the class too early.",
        line=r"‸\}",
    ),
    _Rule(
        _TOP_LEVEL,
        "outside_class",
        "This code is outside of any class. Move it into one, or look for a `}}` above that closes the class "
        "too early.",
        "^class, ",
        r"(?i)^(?!.*(?:class|interface|enum|record|import|package)\b).*‸.*[(=]",
    ),
    _Rule(
        "implicit.class.does.not.have.main.method",
        "outside_class",
        "A method or field of this file is outside of any class. Move it into one, or look for a `}}` that "
        "closes the class too early. A file without a class needs `void main()`.",
    ),
    _Rule(
        "illegal.start.of.expr",
        "nested_declaration",
        "A method can't be declared inside another one. A `}}` is probably missing above this line.",
        line=rf"^\s*‸(?:{_MODIFIER} +)+(?!class |record )[\w<>\[\], ]*\w\(",
    ),
    _Rule("statement.not.expected", "outside_method", _OUTSIDE_METHOD),
    _Rule(
        "illegal.start.of.type",
        "outside_method",
        _OUTSIDE_METHOD,
        line=r"^\s*‸(?:if|for|while|do|switch|try|return)\b",
    ),
    _Rule(
        "expected",
        "outside_method",
        _OUTSIDE_METHOD,
        "^<identifier> expected",
        r"^\s*(?:\w+(?:\.\w+)+‸\(|\w+‸ *(?:=|\+\+|\+=))",
    ),
    _Rule(
        "illegal.start.of.type illegal.start.of.expr",
        "reversed_operator",
        "Java has no operator `={sign}`: write `{sign}=`.",
        line=r"\w *=(?=‸>|< *\w*‸|< *‸)‸?(?P<sign>[<>])",
    ),
    _Rule(
        "prob.found.req",
        "assignment_as_condition",
        "`=` assigns a value. To compare, write `{comparison}`.",
        r": (?P<type>\w+) cannot be converted to boolean",
        r"\b(?:if|while) *\([\w.\[\] ]+‸=(?!=)",
    ),
    _Rule(
        "prob.found.req",
        "text_as_number",
        "A string is not a number, even if it has only digits. Convert it with `{parser}(...)`, or change "
        "the type.",
        rf": String cannot be converted to (?P<type>{'|'.join(_PARSERS)})$",
        _ASSIGNED,
    ),
    _Rule(
        "prob.found.req",
        "lossy_conversion",
        "`{type}` can't hold every `{source}`. Use the type `{source}`, or cast with `({type})` if digits "
        "may be lost.",
        r"lossy conversion from (?P<source>double|float|long) to (?P<type>\w+)",
        _ASSIGNED,
    ),
    _Rule(
        "type.found.req",
        "primitive_type_argument",
        "Only classes can stand between `<` and `>`: write `{wrapper}` instead of `{type}`.",
        r"required: reference\s+found: +(?P<type>boolean|byte|char|short|int|long|float|double)$",
        r"[<,] *‸",
    ),
    _Rule(
        "missing.ret.stmt",
        "missing_return",
        "The method can reach its end without a `return`. Return a value in every case, also if no `if` "
        "applies or a loop never runs.",
    ),
    _Rule(
        "dot.class.expected expected",
        "type_in_call",
        "A call takes values without their types: remove `{type}`.",
        r"^'\.class' expected",
        r"\b(?!(?:if|while|for|switch|return)\b)\w+\("
        r"(?:[^()]*, *)?(?P<type>\w+(?:\[\])*) +‸\w+ *[,)]",
    ),
    _Rule(
        "non-static.cant.be.ref",
        "static_context",
        "`{name}` belongs to an object, and static code such as `main` has none. Declare `{name}` as "
        "`static`, or create an object with `new` and use its `{name}`.",
        r"^non-static (?:method|variable) (?!this\b|super\b)(?P<name>\w+)",
        _UNQUALIFIED,
    ),
    _Rule(
        "var.might.not.have.been.initialized",
        "uninitialized",
        "`{name}` may have no value yet. Give it one where it is declared, or in every case before this use.",
        r"^variable (?P<name>\w+)",
        r"‸\w",
    ),
    _Rule(
        "else.without.if",
        "else_without_if",
        "The `if` ended before this `else`. Look for a `;` right after its condition, or for missing braces "
        "around its statements.",
    ),
    _Rule(
        "invalid.meth.decl.ret.type.req",
        "missing_return_type",
        "A method needs a return type, such as `void`, before `{name}`. A constructor needs exactly the name "
        "of its class.",
        line=r"‸(?P<name>\w+) *\([^;]*(?:\{|$)",
    ),
    _Rule(
        "missing.meth.body.or.decl.abstract",
        "semicolon_after_header",
        "The `;` after the parentheses ends the method before its body. Remove it.",
        line=r"‸.*\) *; *\{",
    ),
    _Rule(
        "unclosed.char.lit",
        "single_quotes",
        "Single quotes hold one character. A string needs double quotes.",
        line=r"‸'[^'\\]{2,}'(?!\w')",
    ),
    _Rule(
        "illegal.char",
        "typographic_quotes",
        "These are typographic quotes, as word processors write them. Type straight ones instead.",
        r"'\\u201[89cde]'",
    ),
    _Rule(
        "illegal.char",
        "invisible_character",
        "This is a special space (U+{point}), as in code that was copied from a web page or a PDF. Replace "
        "each one by an ordinary space, or type the lines again.",
        r"'\\u(?P<point>00a0|1680|200[0-9a]|202[89f]|205f|3000)'",
    ),
    _Rule(
        "illegal.char",
        "invisible_character",
        "This is an invisible character (U+{point}), as in copied code. Delete it, or type the line again.",
        r"'\\u(?P<point>00ad|200[b-f]|2060|feff)'",
    ),
    _Rule(
        "illegal.char",
        "typographic_dash",
        "This is a typographic dash, as word processors write it. Type the minus sign `-` instead.",
        r"'\\u(?:201[0-5]|2212)'",
    ),
    _Rule(
        "illegal.char",
        "foreign_character",
        "Java allows this character (U+{point}) only in strings and comments. Type its ASCII form, such as "
        "`*`, `<=` or `;`.",
        r"'\\u(?P<point>(?!00[0-7])[0-9a-f]{4})'",
    ),
)


def explain_first_error(compilation: Compilation) -> Hint | None:
    """Return the hint for javac's first error, if it has one."""
    error = next((each for each in compilation.diagnostics if each.severity == "error"), None)
    if error is None or not (line := _find_line(error, compilation.text)):
        return None
    key = error.code.removeprefix("compiler.err.")
    message = error.message[:_CHARACTERS_MAX]
    package = compilation.missing_package
    for rule in _RULES:
        if (package or not rule.needs_package) and (groups := rule.match(key, message, line)) is not None:
            text = rule.text.format_map({**groups, **_derive_words(groups), "package": package})
            return Hint(rule.code, text, dict(groups), error.file, error.line)
    return None


def explain_escaped_source(text: str) -> str:
    """Return advice if javac's text shows Java in Markdown, a string or HTML, as models may send it.

    Hints would mislead then, because the first error is often in the text around the program.
    """
    if "illegal character: '`'" in text:
        return "Pass Java only, without the lines that have ``` and without text around them."
    if "illegal character: '\\'" in text:
        return "Pass line ends and quotation marks as in a Java file, without a backslash before them."
    if _HTML_ENTITY.search(text):
        return "Pass `<`, `>`, `&` and quotes as they are, not as `&lt;`, `&gt;`, `&amp;` and `&quot;`."
    return ""


def _find_line(error: Diagnostic, text: str) -> str:
    """Return the source line that javac prints for an error, if any, with its caret inserted."""
    lines = text.partition(f"{error.file}:{error.line}: error: ")[2].split("\n", 3)
    if len(lines) < 3 or lines[2].strip() != "^":
        return ""
    line = lines[1]
    column = lines[2].index("^")
    return f"{line[:column][-_CHARACTERS_MAX:]}{_CARET}{line[column:][:_CHARACTERS_MAX]}"


def _derive_words(groups: dict[str, str]) -> dict[str, str]:
    name = groups.get("name", "")
    type_name = groups.get("type", "")
    return {
        "capitalized": name.capitalize(),
        "point": groups.get("point", "").upper(),
        "parser": _PARSERS.get(type_name, ""),
        "wrapper": {"int": "Integer", "char": "Character"}.get(type_name, type_name.capitalize()),
        "comparison": "==" if type_name.islower() else "equals(...)",
    }
