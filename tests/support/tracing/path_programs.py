"""Generates programs that record their own path, as a reference that does not depend on javac's line tables.

Each part of a statement or expression has a line of its own, and counts its runs in `hits`. A condition has
the same result each time, so a branch without hits has never run. Braces vary: each has a line of its own,
or shares one, as in `} else {`.
"""

from __future__ import annotations

import random

_HEAD = """import java.util.*; import java.util.function.*; public class Main {
enum Day { MON, TUE } static int id(int n) { return n; }
record Box(int n) implements AutoCloseable { public void close() { } } record Pair(int n, Object rest) { }"""
_DEPTH = 3


class PathProgram:
    """A random program, whose output is its `hits`.

    Attributes:
        counted: the lines that count their runs.
        statements: those of them at which a statement starts.
        else_lines: the lines with only `else` and braces, in which nothing runs.
        assignments: for each line that assigns `1000 * line + hits`, the variable's name.
        counters: for each line with a `for` loop that runs to its end, the counter and its last value.
    """

    def __init__(self, seed: int, methods: int, *, has_patterns: bool) -> None:
        self._random = random.Random(seed)
        self._has_patterns = has_patterns
        self._lines = _HEAD.split("\n")
        self.counted: set[int] = set()
        self.statements: set[int] = set()
        self.else_lines: set[int] = set()
        self.assignments: dict[int, str] = {}
        self.counters: dict[int, tuple[str, str]] = {}
        for number in range(methods):
            self._add(f"static void run{number}(int[] hits) {{")
            self._add_statements(_DEPTH)
            self._add("}")
        self._add("public static void main(String[] args) { int[] hits = new int[$];")
        self._add(" ".join(f"run{number}(hits);" for number in range(methods)))
        self._add("System.out.print(Arrays.toString(hits)); } }")
        self.source = "\n".join(self._lines)

    @property
    def _line(self) -> int:
        return len(self._lines) + 1

    def _add(self, text: str) -> None:
        """Add a line, in which `#` stands for its count, and `$` for its number."""
        has_outer_call = ").n()" in text or ").getAs" in text  # runs although the branch before it does not
        if "#" in text and not has_outer_call:
            self.counted.add(self._line)
        count = self._random.choice(["++hits[$]", "++hits[$]", "Math.abs(++hits[$])", "id(++hits[$])"])
        self._lines.append(text.replace("#", count).replace("$", str(self._line)))

    def _take_braces(self, probability: float = 0.7) -> str:
        """Maybe remove a last line of closing braces, and return it as the start of the next line."""
        has_only_braces = not self._lines[-1].strip("} ")
        if has_only_braces and self._random.random() < probability:
            return self._lines.pop() + " "
        return ""

    def _open_block(self) -> None:
        if self._random.random() < 0.5:
            self._lines[-1] += " {"
        else:
            self._add("{")

    def _close_block(self) -> None:
        self._add(self._take_braces(probability=0.3) + "}")

    def _add_statement_line(self, text: str) -> None:
        self.statements.add(self._line)
        self._add(text)

    def _add_assignment(self, name: str, prefix: str = "", suffix: str = "") -> None:
        self.assignments[self._line] = name
        self._add_statement_line(f"{prefix}{name} = 1000 * $ + #;{suffix}")

    def _add_condition(self, prefix: str, suffix: str, depth: int) -> None:
        if depth > 0 and self._random.random() < 0.5:
            self._add_condition(prefix + "(", "", depth - 1)
            self._add_condition(self._random.choice(["&& ", "|| "]), ")" + suffix, depth - 1)
        else:
            self._add(f"{prefix}# {self._random.choice('<>')} 0{suffix}")

    def _add_value(self, prefix: str, suffix: str, depth: int) -> None:
        kind = self._random.choice(["plain", "conditional", "switch", "sum"]) if depth > 0 else "plain"
        if kind == "conditional":
            self._add_condition(prefix + "(", "", depth - 1)
            self._add_value("? ", "", depth - 1)
            self._add_value(": ", ")" + suffix, depth - 1)
        elif kind == "sum":
            self._add_value(prefix + "new Box(", ").n()", depth - 1)
            self._add_value("+ ", suffix, depth - 1)
        elif kind == "switch":
            labels = self._open_switch(prefix)
            for label in labels[:-1]:
                if "Pair" in label or "Box" in label:  # a pattern is also tried if its case does not run
                    self._add(label)
                    self._add_value("-> ", ";", depth - 1)
                else:
                    self._add_value(f"{label} -> ", ";", depth - 1)
            self._add('default -> throw new Error("" + #);')
            self._add("}" + suffix)
        else:
            self._add(f"{prefix}#{suffix}")

    def _open_switch(self, prefix: str) -> list[str]:
        """Add the head of a switch that does not take its default; return its labels."""
        choices = {
            "# * 0 + 1": ["case 1", "case 2"],
            '# > 0 ? "a" : "b"': ['case "a"', 'case "b"'],
            "Day.values()[# * 0]": ["case MON", "case TUE"],
        }
        if self._has_patterns:
            choices['(Object) new Pair(#, "a")'] = [
                "case Pair(int a$, Integer b$)",
                "case Pair(int a$, String b$) when a$ < 0",
                "case Pair(int a$, CharSequence b$) when a$ > 0",
                "case Box(int a$) when a$ < 0",
            ]
        selector = self._random.choice(list(choices))
        self._add(f"{prefix}switch ({selector}) {{")
        labels = self._random.sample(choices[selector], len(choices[selector]))
        return [*labels, "default"]

    def _add_statements(self, depth: int) -> None:
        for _ in range(self._random.randint(1, 2)):
            kinds = [self._add_declaration, self._add_call]
            if depth > 0:
                kinds += [self._add_use, self._add_use, self._add_if, self._add_if, self._add_loop]
                kinds += [self._add_loop, self._add_try, self._add_switch, self._add_late_assignment]
            self._random.choice(kinds)(depth - 1)

    def _add_declaration(self, _depth: int) -> None:
        self._add_assignment(f"v{self._line}", "int ")

    def _add_call(self, _depth: int) -> None:
        self._add_statement_line(self._random.choice(["id(#);", "Math.abs(#);", "hits[0] = #;"]))

    def _add_late_assignment(self, depth: int) -> None:
        name = f"v{self._line}"
        self._add(f"{{ int {name}{self._random.choice(['', ' = 0'])};")
        self._add_condition("if (", ")", depth)
        self._add_assignment(name)
        if self._random.random() < 0.5:
            self._add("else")
            self._add_assignment(name)
        self._add("}")

    def _add_use(self, depth: int) -> None:
        add, prefix, suffix = self._random.choice(
            [
                (self._add_value, "int v$ = ", ";"),
                (self._add_value, "Integer v$ = ", ";"),
                (self._add_value, 'String v$ = "" + ', ";"),
                (self._add_value, "Math.max(0, ", ");"),
                (self._add_value, "((IntSupplier) () -> ", ").getAsInt();"),
                (self._add_condition, "boolean v$ = ", ";"),
                (self._add_condition, "((BooleanSupplier) () -> ", ").getAsBoolean();"),
            ]
        )
        add(prefix, suffix, depth + 1)

    def _add_body(self, depth: int) -> None:
        kind = self._random.choice(["block", "block", "call", "if"])
        if kind == "block":
            self._open_block()
            self._add_statements(depth)
            self._close_block()
            return
        if kind == "if":
            self._add_condition("if (", ")", depth)
        self._add_call(depth)

    def _add_if(self, depth: int, prefix: str = "") -> None:
        self._add_condition(prefix + "if (", ")", depth + 1)
        self._add_body(depth)
        continuation = self._random.choice(["", "else", "else", "else if"])
        if continuation == "else if":
            self._add_if(depth - 1, self._take_braces() + "else ")
        elif continuation == "else":
            braces = self._take_braces()
            self.else_lines.add(self._line)
            self._add(braces + "else")
            self._add_body(depth)

    def _add_loop(self, depth: int) -> None:
        name = f"i{self._line}"
        kind = self._random.choice(["for", "while", "array", "list", "break"])
        if kind == "for":
            self.counters[self._line] = (name, "2")
            self._add_statement_line(f"for (int {name} = # * 0; {name} < 2; {name}++)")
        elif kind == "while":
            self._add(f"int {name} = 0;")
            self._add_statement_line(f"while (# > 0 && {name}++ < 2)")
        elif kind == "break":
            self._add("while (true) {")
            self._add_statements(depth)
            self._add("break; }")
            return
        else:
            items = "new int[] {#, 2}" if kind == "array" else "List.of(#, 2)"
            self._add_statement_line(f"for (int {name} : {items})")
            if self._random.random() < 0.3:
                self._add_assignment(name)
                return
        self._add_body(depth)

    def _add_try(self, depth: int) -> None:
        head = self._random.choice(["try", "try (Box b$ = new Box(#))", "synchronized (hits)"])
        self._add(head)
        self._open_block()
        self._add_statements(depth)
        if head.startswith("try"):
            self._add_handlers(depth)
        self._close_block()

    def _add_handlers(self, depth: int) -> None:
        """End the body of a `try`, and leave its last handler open."""
        if self._random.random() < 0.7:
            self._add_condition("if (", ")", 0)
            self._add('throw new IllegalStateException("" + #);')
        exceptions = ["IllegalStateException", *self._random.choice([[], ["ArithmeticException"]])]
        self._random.shuffle(exceptions)
        for exception in exceptions:
            self._close_block()
            self._add_statement_line(self._take_braces() + f"catch ({exception} e$) {{ id(#);")
            self._add_statements(0)
        if self._random.random() < 0.5:
            self._close_block()
            self._add(self._take_braces() + "finally {")
            self._add_statements(depth)

    def _add_switch(self, depth: int) -> None:
        has_arrows = self._random.random() < 0.5
        for label in self._open_switch(""):
            if has_arrows:
                self._add(f"{label} -> {{")
                self._add_statements(depth)
                self._add("}")
            elif label == "default":
                self._add('default: throw new Error("" + #);')
            else:
                self._add(f"{label}:")
                self._add_body(depth)
                self._add("break;")
        self._add("}")
