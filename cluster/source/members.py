"""Parses the types of a Java source and their members, from any text. Bodies and initialisers are skipped."""

from __future__ import annotations

import re
from collections.abc import Iterator, Mapping, Sequence
from functools import lru_cache
from itertools import pairwise

import attrs

from cluster.source.declarations import read_declarations, unqualify
from cluster.source.lexer import WORD, Token, tokenize

_WORD = re.compile(WORD)
_TYPE_KEYWORDS = frozenset({"class", "interface", "enum", "record"})
_CLOSING = {"(": ")", "{": "}"}
_NESTING_MAX = 50
"""Depth of nested types. Deeper ones are skipped, because a binary name repeats all enclosing names."""


@attrs.frozen
class Annotation:
    """An annotation: its simple name, and the source text of each element, with constants resolved."""

    name: str
    elements: Mapping[str, str] = attrs.Factory(dict)

    def text(self, element: str) -> str:
        """Return the value of a string element; empty if it is absent."""
        literal = self.elements.get(element, "")
        content = literal.removeprefix('"').removesuffix('"')
        return content.replace('\\"', '"')


@attrs.define(eq=False)
class Member:
    """A declaration in a source: an import, a type, or a member of a type.

    Attributes:
        start, end: its offsets in the source, with its annotations.
        header_end: where a type's body begins; `end` for other members.
        names: what it declares; nothing for a constructor, an initialiser or an import with `*`.
        is_plain: it has a name, and no annotation by which a framework could find it.
        parameters: their number, if it is a method.
    """

    start: int
    header_end: int
    end: int
    owner: Member | None
    names: tuple[str, ...]
    is_plain: bool
    parameters: int | None = None

    @property
    def has_own_members(self) -> bool:
        """Whether it is a type with a complete body."""
        return self.header_end != self.end


@attrs.frozen
class DeclaredMethod:
    """A method or a constructor.

    Attributes:
        parameter_types: simple names, without type arguments.
        modifiers: all lexemes before the name, so also the result type.
    """

    name: str
    parameter_types: tuple[str, ...]
    modifiers: frozenset[str]
    annotations: tuple[Annotation, ...]

    @property
    def arity(self) -> int:
        """The number of parameters."""
        return len(self.parameter_types)


@attrs.define(eq=False)
class DeclaredType:
    """A class, an interface, an enum, a record or an annotation type.

    Attributes:
        header: the lexemes before the body, without annotations and parentheses.
        member: the type's own declaration.
        methods: only those with a body.
    """

    name: str
    binary_name: str
    header: Sequence[str]
    annotations: tuple[Annotation, ...]
    outer: DeclaredType | None
    member: Member
    methods: list[DeclaredMethod] = attrs.Factory(list)
    members: list[Member] = attrs.Factory(list)
    member_types: list[DeclaredType] = attrs.Factory(list)

    @property
    def package(self) -> str:
        """The name of its package; empty for none."""
        return self.binary_name.rpartition(".")[0]

    @property
    def supertypes(self) -> list[str]:
        """Simple names after `extends` and `implements`, among keywords and commas, which name no type."""
        after_name = self.header.index(self.name) + 1
        names = []
        depth = 0
        for lexeme in self.header[after_name:]:
            if lexeme == "permits":
                break
            if lexeme == "<":
                depth += 1
            elif lexeme == ">":
                depth -= 1
            if depth == 0:
                names.append(unqualify(lexeme))
        return names

    @property
    def is_annotation(self) -> bool:
        """Whether it is declared with `@interface`."""
        return "@" in self.header

    @property
    def is_concrete(self) -> bool:
        """Whether a framework can instantiate it."""
        return "class" in self.header and "abstract" not in self.header and "private" not in self.header

    @property
    def is_inner(self) -> bool:
        """Whether it needs an instance of its enclosing class."""
        return self.outer is not None and "static" not in self.header


@attrs.frozen
class ParsedSource:
    """The types and all declarations of a source, at any depth, in the order of their offsets."""

    types: list[DeclaredType] = attrs.Factory(list)
    members: list[Member] = attrs.Factory(list)


@lru_cache(maxsize=16)
def parse_members(source: str) -> ParsedSource:
    """Return the declarations of a source. Callers share the result, as a grading asks a dozen times."""
    return _Parser(source).parse()


def find_annotation_spans(source: str, member: Member) -> Iterator[tuple[int, int]]:
    """Yield the start and end offsets of each annotation before a method's name."""
    tokens = _read_tokens(source[member.start : member.end])
    lexemes = [token.text for token in tokens]
    position = 0
    while position < len(lexemes) - 2 and lexemes[position] != "(":
        if lexemes[position] == "@":
            end = _skip_annotation(lexemes, position)
            yield member.start + tokens[position].start, member.start + tokens[end - 1].end
            position = end
        else:
            position += 1


@attrs.define
class _Header:
    """The part of the current declaration that the parser has read.

    Attributes:
        start: the position of its first token.
        lexemes: those outside annotations, parentheses and braces.
        method: known once the parameters have been read.
    """

    start: int
    lexemes: list[str] = attrs.Factory(list)
    annotations: list[Annotation] = attrs.Factory(list)
    method: DeclaredMethod | None = None
    has_initializer: bool = False


class _Parser:
    """Collects tokens in a header until a `;` or a `{` shows which kind of member they declare.

    Each `_read` method takes the position of a token, and returns the position of the next unread one.
    """

    def __init__(self, source: str) -> None:
        self._tokens = _read_tokens(source)
        self._lexemes = [token.text for token in self._tokens]
        self._constants = _find_constants(self._lexemes)
        self._declarations = read_declarations(source)
        self._open_types: list[DeclaredType] = []
        self._header = _Header(start=0)
        self._parsed = ParsedSource()

    def parse(self) -> ParsedSource:
        position = 0
        while position < len(self._lexemes):
            position = self._read(position)
        return self._parsed

    @property
    def _owner(self) -> DeclaredType | None:
        return self._open_types[-1] if self._open_types else None

    def _read(self, position: int) -> int:
        lexeme = self._lexemes[position]
        if lexeme == "@" and _peek(self._lexemes, position + 1) not in {"", "interface"}:
            return self._read_annotation(position)
        if lexeme == "(":
            return self._read_parentheses(position)
        if lexeme == "{":
            return self._read_opening_brace(position)
        if lexeme == "}":
            self._close_type(position)
        elif lexeme == ";":
            self._add_member(self._list_declared_names(), end=position + 1)
        else:
            self._header.lexemes.append(lexeme)
            if lexeme == "=":
                self._header.has_initializer = True
        return position + 1

    def _read_annotation(self, position: int) -> int:
        end = _skip_annotation(self._lexemes, position)
        name = unqualify(self._lexemes[position + 1])
        parenthesis = position + 2
        arguments = self._lexemes[parenthesis + 1 : end - 1]
        self._header.annotations.append(Annotation(name, _parse_elements(arguments, self._constants)))
        return end

    def _read_parentheses(self, position: int) -> int:
        end = _skip_brackets(self._lexemes, position)
        if self._expects_parameters():
            *modifiers, name = self._header.lexemes
            parameters = _split_at_commas(self._lexemes[position + 1 : end - 1])
            self._header.method = DeclaredMethod(
                name=name,
                parameter_types=tuple(map(_find_parameter_type, parameters)),
                modifiers=frozenset(modifiers),
                annotations=tuple(self._header.annotations),
            )
        return end

    def _expects_parameters(self) -> bool:
        """Whether a `(` would begin a method's parameters, unlike those of a call or of a record."""
        header = self._header
        if not header.lexemes or header.method or header.has_initializer:
            return False
        return not _find_type_name(header.lexemes)

    def _read_opening_brace(self, position: int) -> int:
        if self._header.has_initializer:  # an array, a lambda or an anonymous class
            return _skip_brackets(self._lexemes, position)
        type_name = _find_type_name(self._header.lexemes)
        if type_name and len(self._open_types) < _NESTING_MAX:
            self._open_type(type_name, position)
            return position + 1
        end = _skip_brackets(self._lexemes, position)
        if self._header.method and self._owner:
            self._owner.methods.append(self._header.method)
        self._add_member(self._list_declared_names(), end)
        return end

    def _open_type(self, name: str, brace: int) -> None:
        header = self._header
        outer = self._owner
        member = self._add_member((name,), end=brace + 1)
        declared_type = DeclaredType(
            name=name,
            binary_name=f"{outer.binary_name}${name}" if outer else self._declarations.qualify(name),
            header=header.lexemes,
            annotations=tuple(header.annotations),
            outer=outer,
            member=member,
        )
        if outer:
            outer.member_types.append(declared_type)
        self._parsed.types.append(declared_type)
        self._open_types.append(declared_type)

    def _close_type(self, brace: int) -> None:
        if self._open_types:
            closed_type = self._open_types.pop()
            closed_type.member.end = self._tokens[brace].end
        self._header = _Header(start=brace + 1)

    def _add_member(self, names: tuple[str, ...], end: int) -> Member:
        """Record the current declaration, and begin the next one at the position `end`."""
        header = self._header
        owner = self._owner
        end_offset = self._tokens[end - 1].end
        member = Member(
            start=self._tokens[header.start].start,
            header_end=end_offset,
            end=end_offset,
            owner=owner.member if owner else None,
            names=names,
            is_plain=bool(names) and not header.annotations,
            parameters=header.method.arity if header.method else None,
        )
        self._parsed.members.append(member)
        if owner:
            owner.members.append(member)
        self._header = _Header(start=end)
        return member

    def _list_declared_names(self) -> tuple[str, ...]:
        """Return the names that the current import, method or list of fields declares."""
        header = self._header
        if self._owner is None:
            return _list_imported_names(header.lexemes)
        if header.method is None:
            return _list_field_names(header.lexemes)
        is_constructor = header.method.name == self._owner.name
        return () if is_constructor else (header.method.name,)


def _read_tokens(source: str) -> list[Token]:
    """Return the tokens of a source, with one for each qualified name: `Foo.class` has no keyword."""
    groups: list[list[Token]] = []
    previous = ""
    for token in tokenize(source):
        is_word_after_dot = previous == "." and _WORD.match(token.text)
        is_dot_after_word = token.text == "." and _WORD.match(previous)
        if is_word_after_dot or is_dot_after_word:
            groups[-1].append(token)
        else:
            groups.append([token])
        previous = token.text
    return [_merge_tokens(group) for group in groups]


def _merge_tokens(tokens: Sequence[Token]) -> Token:
    if len(tokens) == 1:
        return tokens[0]
    text = "".join(token.text for token in tokens)
    return Token(tokens[0].start, tokens[-1].end, text)


def _find_constants(lexemes: Sequence[str]) -> dict[str, str]:
    """Return the value of each `final TYPE NAME = VALUE;` whose value is one token."""
    constants = {}
    for position in range(len(lexemes) - 5):
        if lexemes[position] != "final":
            continue
        _type, name, operator, value, terminator = lexemes[position + 1 : position + 6]
        if operator == "=" and terminator == ";":
            constants[name] = value
    return constants


def _list_imported_names(header: Sequence[str]) -> tuple[str, ...]:
    is_single_import = _peek(header, 0) == "import" and header[-1] != "*"
    return (unqualify(header[-1]),) if is_single_import else ()


def _list_field_names(header: Sequence[str]) -> tuple[str, ...]:
    """Return `a` and `b` for `int a[], b = 1`, and nothing for the `static` of an initialiser."""
    names = []
    for declarator in _split_at_commas(header):
        end = declarator.index("=") if "=" in declarator else len(declarator)
        words = [lexeme for lexeme in declarator[:end] if lexeme not in {"[", "]", "static"}]
        if words:
            names.append(words[-1])
    return tuple(names)


def _find_parameter_type(parameter: Sequence[str]) -> str:
    """Return the simple name of a parameter's type, which is the last word before its own name."""
    lexemes = _drop_arguments(parameter)
    simple_names = [_WORD.findall(lexeme)[-1] for lexeme in lexemes if _WORD.search(lexeme)]
    type_name = simple_names[-2] if len(simple_names) >= 2 else ""
    is_array = "[" in lexemes or "..." in "".join(lexemes)
    return f"{type_name}[]" if is_array else type_name


def _drop_arguments(parameter: Sequence[str]) -> list[str]:
    """Return a parameter without the arguments of its type and of its annotations."""
    kept = []
    depth = 0
    for lexeme in parameter:
        if lexeme in {"(", "<"}:
            depth += 1
        elif lexeme in {")", ">"}:
            depth -= 1
        if depth == 0:
            kept.append(lexeme)
    return kept


def _find_type_name(header: Sequence[str]) -> str:
    """Return the name of the type that a header without initialiser declares; empty for other members."""
    previous = ""
    for lexeme, following in pairwise(header):
        is_method_name = previous == "void" or following == "throws"  # `record` is not reserved
        if lexeme in _TYPE_KEYWORDS and not is_method_name:
            return following
        previous = lexeme
    return ""


def _parse_elements(arguments: Sequence[str], constants: Mapping[str, str]) -> dict[str, str]:
    """Return the source text of an annotation's elements. Concatenated literals become one."""
    elements = {}
    for argument in _split_at_commas(arguments):
        if _peek(argument, 1) == "=":
            name, _equals, *value = argument
        else:
            name = "value"
            value = argument
        text = "".join(constants.get(lexeme, lexeme) for lexeme in value)
        elements[name] = text.replace('"+"', "")
    return elements


def _peek(lexemes: Sequence[str], position: int) -> str:
    return lexemes[position] if position < len(lexemes) else ""


def _skip_annotation(lexemes: Sequence[str], at_sign: int) -> int:
    """Return the position after an annotation and its arguments."""
    after_name = at_sign + 2
    if _peek(lexemes, after_name) == "(":
        return _skip_brackets(lexemes, after_name)
    return after_name


def _skip_brackets(lexemes: Sequence[str], start: int) -> int:
    """Return the position after the bracket that closes the one at `start`."""
    opening = lexemes[start]
    closing = _CLOSING[opening]
    depth = 0
    for position in range(start, len(lexemes)):
        if lexemes[position] == opening:
            depth += 1
        elif lexemes[position] == closing:
            depth -= 1
        if depth == 0:
            return position + 1
    return len(lexemes)


def _split_at_commas(lexemes: Sequence[str]) -> list[list[str]]:
    """Split a list of parameters, elements or fields at its top-level commas."""
    parts: list[list[str]] = [[]]
    depth = 0
    for lexeme in lexemes:
        if lexeme in {"(", "{", "<"}:
            depth += 1
        elif lexeme in {")", "}", ">"}:
            depth -= 1
        if lexeme == "," and depth == 0:
            parts.append([])
        else:
            parts[-1].append(lexeme)
    return [part for part in parts if part]
