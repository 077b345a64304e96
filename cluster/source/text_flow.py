"""Builds the graph along which the texts of a program may travel, from any tokens and in linear time.

The graph errs towards too many edges. Variables of one name are one node. Whatever it does not follow, such
as an element of an array or a returned value, goes into the node `ANYWHERE`, and comes out of it again.
"""

# ruff: noqa: S105 (the tokens are those of the lexer, not secrets)

from __future__ import annotations

from collections import defaultdict
from collections.abc import Hashable, Iterable, Sequence

import msgspec

from cluster.source.folded_tokens import PRIMITIVES, ends_type, is_name, is_text, list_lambda_parameters
from cluster.source.lexer import KEYWORDS
from cluster.source.usage import find_closure

Node = Hashable
"""A literal's position among the tokens, a variable's name, or any other object for an intermediate value."""

ANYWHERE: Node = object()

_CONDITIONS = frozenset({"if", "while", "try", "catch", "synchronized"})
_UNTRACKED_PARENTHESES = frozenset({"for", "switch", "this", "super", "yield", ">"})
"""The graph does not follow values in parentheses after these tokens. `>` ends a generic class's name."""
_TEXTLESS_CLASSES = frozenset({"System", "File"})
"""Their fields, such as `out`, hold no text of the program."""


class Expression(msgspec.Struct):
    """A value, and the variable with which it begins: `file` in `file.getName()`."""

    node: Node = msgspec.field(default_factory=object)
    variable: str = ""


class Call(msgspec.Struct, frozen=True):
    """A call of a method or a constructor. The graph has no edges for it, because they depend on its meaning.

    Attributes:
        qualifier: the token before the dot, such as `Files`; empty without a dot.
        starts: the position of each argument's first token.
        end: the position of the closing parenthesis.
    """

    name: str
    qualifier: str
    receiver: Expression
    arguments: Sequence[Expression]
    result: Node
    starts: Sequence[int]
    end: int


class Method(msgspec.Struct, frozen=True):
    """A declared method or constructor. `is_callback`: other code than calls of its name may run it."""

    name: str
    parameters: Sequence[str]
    is_callback: bool


class Compared(msgspec.Struct, frozen=True):
    """The node for the texts with which a variable is compared."""

    variable: str


class _Bracket(msgspec.Struct):
    """The state inside a pair of brackets.

    Attributes:
        start: the position of the opening bracket.
        receiver: the operand before the bracket.
        parts: the expressions between its commas or semicolons.
        starts: the position of each part's first token.
        target: the node that gets the next operands.
        operand: the last value; a dot may still make it the receiver of a call.
        declared: the names that it declares without a value.
        is_internal: the current declaration is static or private.
        in_label: the current part is the label of a `case`.
    """

    start: int
    receiver: Expression
    is_array: bool = False
    parts: list[Expression] = []
    starts: list[int] = []
    target: Node = msgspec.field(default_factory=object)
    operand: Expression | None = None
    declared: list[str] = []
    is_internal: bool = False
    in_label: bool = False


class TextFlow:
    """The graph for the result of `fold_tokens`."""

    def __init__(self, tokens: Sequence[str]) -> None:
        self.calls: list[Call] = []
        self.methods: list[Method] = []
        self._tokens = tokens
        self._origins: defaultdict[Node, list[Node]] = defaultdict(list)
        self._bound: set[str] = set()  # names that are declared or assigned
        self._primitives: set[Node] = set()  # names that are declared with a type that holds no text
        self._objects: set[str] = set()  # names that are declared with any other type
        self._brackets = [_Bracket(0, Expression())]
        self._begin_part(0)
        for position in range(len(tokens)):
            self._read(position)
        self._primitives -= self._objects
        self._connect_undeclared_names()

    def connect(self, origin: Node, target: Node) -> None:
        self._origins[target].append(origin)

    def find_origins(self, targets: Iterable[Node]) -> set[Node]:
        """Return the nodes whose text may reach these, without passing through `ANYWHERE`."""
        direct_origins: list[Node] = []
        for target in targets:
            direct_origins += self._origins.get(target, ())
        return set(find_closure(direct_origins, self._list_origins))

    def _list_origins(self, node: Node) -> Sequence[Node]:
        if node is ANYWHERE or node in self._primitives:
            return ()
        return self._origins.get(node, ())

    def _connect_undeclared_names(self) -> None:
        for name in self._bound - self._objects:  # a field of a library's class
            self.connect(name, ANYWHERE)
        for name in set(self._tokens) - self._bound:  # such as `this`, or a constant of an enum
            self.connect(ANYWHERE, name)

    def _read(self, position: int) -> None:
        token = self._tokens[position]
        if token in {"(", "[", "{"}:
            self._open(position)
        elif token in {")", "]", "}"} and len(self._brackets) > 1:
            self._close(position)
        elif is_text(token):
            self._set_operand(Expression(position))
        elif token in {"=", "+="}:
            self._assign(position)
        elif token == "this" or (is_name(token) and token != "yield"):
            self._read_name(position)
        elif token != ".":
            self._read_separator(position)

    def _read_name(self, position: int) -> None:
        qualifier, before, name, after = self._tokens[position - 2 : position + 2]
        bracket = self._brackets[-1]
        if before != ".":
            self._set_operand(None)
        if after == "(":  # a method, which is recorded at the closing parenthesis
            return
        is_textless = before == "." and qualifier in _TEXTLESS_CLASSES
        bracket.operand = Expression() if is_textless else Expression(node=name, variable=name)
        self._record_declaration(before, name, after)

    def _record_declaration(self, before: str, name: str, after: str) -> None:
        """Record a variable, if the tokens around its name declare it."""
        bracket = self._brackets[-1]
        follows_type = ends_type(before)
        is_further_declarator = before == "," and after in {"=", ";"}
        if before in PRIMITIVES:
            self._primitives.add(name)
        elif follows_type or is_further_declarator:
            self._objects.add(name)
        if follows_type and after != "=":  # `_assign` binds a variable with a value
            self._bound.add(name)
            if self._tokens[bracket.start] == "(":
                bracket.declared.append(name)
            elif after not in {";", ","}:  # a pattern
                self.connect(ANYWHERE, name)

    def _read_separator(self, position: int) -> None:
        token = self._tokens[position]
        bracket = self._brackets[-1]
        if token in {"::", "instanceof"} and bracket.operand:
            self.connect(bracket.operand.node, ANYWHERE)
        self._set_operand(None)
        part_separator = ":" if bracket.in_label else ","
        if token in {"static", "private"}:
            bracket.is_internal = True
        elif token == "case":
            bracket.in_label = True
            bracket.target = Compared(bracket.receiver.variable)
        elif token in {";", part_separator}:
            self._begin_part(position + 1)
        elif token in {"return", "yield", "default", "->"}:
            bracket.in_label = False
            bracket.target = ANYWHERE
        if token == "->":
            for name in list_lambda_parameters(self._tokens, position):
                self._objects.add(name)
                self.connect(ANYWHERE, name)

    def _assign(self, position: int) -> None:
        bracket = self._brackets[-1]
        name = self._tokens[position - 1]
        value = object()
        self._bound.add(name)
        variable = name if is_name(name) else ANYWHERE  # an element of an array has no node
        self.connect(value, variable)
        self.connect(value, bracket.target)  # an assignment is an expression too
        self._set_operand(None)
        bracket.target = value

    def _set_operand(self, operand: Expression | None) -> None:
        """Send the previous operand to the current target, and hold the next one."""
        bracket = self._brackets[-1]
        if bracket.operand:
            self.connect(bracket.operand.node, bracket.target)
            bracket.parts[-1].variable = bracket.operand.variable
        bracket.operand = operand

    def _begin_part(self, position: int) -> None:
        bracket = self._brackets[-1]
        bracket.parts.append(Expression())
        bracket.starts.append(position)
        bracket.target = bracket.parts[-1].node
        bracket.is_internal = False
        bracket.in_label = False

    def _open(self, position: int) -> None:
        outer = self._brackets[-1]
        before, token = self._tokens[position - 1 : position + 1]
        is_array = token == "{" and (outer.is_array or before in {"=", "]", "(", "default"})
        receiver = outer.operand or Expression()
        if token == "{":
            self._set_operand(None)
        outer.operand = None
        self._brackets.append(_Bracket(position, receiver, is_array))
        self._begin_part(position + 1)

    def _close(self, position: int) -> None:
        self._set_operand(None)
        token = self._tokens[position]
        bracket = self._brackets.pop()
        result = Expression(variable=bracket.receiver.variable)
        if token == ")":
            self._close_parenthesis(bracket, position, result)
        elif token == "]":
            self._lose_track([bracket.receiver], result)
        elif bracket.is_array:
            self._lose_track(bracket.parts, result)
        elif _begins_statement(self._tokens[position + 1]):
            self._begin_part(position + 1)
            return
        self._brackets[-1].operand = result

    def _close_parenthesis(self, bracket: _Bracket, end: int, result: Expression) -> None:
        before, name = self._tokens[bracket.start - 2 : bracket.start]
        has_body = self._tokens[end + 1] in {"{", "throws"}
        if has_body and is_name(name) and before not in {"new", "."}:
            self._add_method(name, bracket, result)
            return
        for variable in bracket.declared:  # of a loop, a `catch` or a lambda
            self.connect(ANYWHERE, variable)
        if name in _UNTRACKED_PARENTHESES:
            self._lose_track(bracket.parts, result)
            result.variable = bracket.parts[0].variable  # a `switch` compares its labels with it
        elif is_name(name):
            self._add_call(bracket, end, result)
        elif name not in _CONDITIONS:  # the parentheses only group an expression
            for part in bracket.parts:
                self.connect(part.node, result.node)

    def _add_method(self, name: str, bracket: _Bracket, result: Expression) -> None:
        is_internal = self._brackets[-1].is_internal
        may_be_constructor = not name[0].islower()
        is_callback = name == "main" or may_be_constructor or not is_internal
        self.methods.append(Method(name, bracket.declared, is_callback))
        if not bracket.declared:  # it may be a constant of an enum, with a body
            self._lose_track(bracket.parts, result)

    def _add_call(self, bracket: _Bracket, end: int, result: Expression) -> None:
        qualifier, before, name = self._tokens[bracket.start - 3 : bracket.start]
        has_arguments = end > bracket.start + 1
        call = Call(
            name=name,
            qualifier=qualifier if before == "." else "",
            receiver=bracket.receiver,
            arguments=bracket.parts if has_arguments else [],
            result=result.node,
            starts=bracket.starts,
            end=end,
        )
        self.calls.append(call)

    def _lose_track(self, values: Iterable[Expression], result: Expression) -> None:
        """Assume that the values may go anywhere, and that the result may come from anywhere."""
        for value in values:
            self.connect(value.node, ANYWHERE)
        self.connect(ANYWHERE, result.node)


def _begins_statement(token: str) -> bool:
    """Whether a token after a `}` begins a statement or a member, instead of continuing an expression."""
    return is_name(token) or token in KEYWORDS or token == "@"
