"""The generated reference of hints, from the docstrings of their codes and the rules for javac's errors."""

from __future__ import annotations

import re
from collections import defaultdict
from collections.abc import Iterable, Iterator

from cluster.gateway.hints.javac_errors import _RULES
from cluster.wire import hints
from tests.documentation.markdown import GENERATED, REGENERATE, format_table, read_docstrings, to_prose

_INTRODUCTION = """A result's [`hints`](http-api.md#hint) name the likely causes of a failure, and checks that
did not run. javac's own text stays unchanged. A client that does not know a hint's `code` should show its
`message`.

```json
{"code": "wrong_main", "message": "`main` must be static. Write `public static void main(String[] args)`.",
 "parameters": {}, "file": "Main.java", "line": 3, "remedy": ""}
```

`message` gives the cause, and says what to change in the program. If something other than the program must
change, each interface builds its own remedy from `code` and `parameters`:

| interface | remedy for a program that needs Java 25 |
| --- | --- |
| the playground | the button **Use Java 25** |
| the terminal | the option `--java 25` |
| `/v1` | the field `remedy`, which may also name a command for the operator |
| MCP | the argument `java` |
| `grade` | students see no remedy |

Some hints also appear as text:

- The field `hint` has the message and remedy of `newer_java`, `release_too_low` or `null_console`.
- The field `library_hint` has the message and remedy of `library_lacks` or `junit_lacks`.
- The response of `/compileandrun` ends with these texts, except for `null_console`. It also shows the message
  of `bare_statements`.
- The drop-in interfaces have no hints, except that SandboxFusion's `message` has the text of `other_main`.
"""

_WINDOWS = """These hints can come with any verdict. For example, a program still ends with `ok` after an
exception in Swing's event thread.
"""

_COMMON_ERRORS = """javac's first error gets a hint if its text misleads, or does not say what to do. Later
errors are often consequences of the first, and get no hint. A rule sees only javac's diagnostic code, its
message and the source line. Words in braces below stand for parts of the program.

The rules cover errors that are frequent in the Blackbox data of BlueJ users. The selection is the project's
own, based on Altadmri and Brown, *37 Million Compilations* (2015), and Pritchard, *Frequency Distribution of
Error Messages* (2015). `tests/support/programs/beginner_errors.py` has a program for each error.

A missing semicolon, unbalanced parentheses and wrong arguments need no hint. Some mistakes compile **without
any message**: `==` on strings, an ignored return value, `=` instead of `==` with a `boolean` variable, and
`;` after `if (…)`. `--lint empty` warns of that `;`, and a following `else` gets `else_without_if`.
"""

_CHECKS = frozenset({hints.OTHER_MAIN, hints.UNCHECKED_ASSERT})
_DOUBLED_BRACE = re.compile(r"\{(\{)|\}(\})")


def hints_page() -> str:
    """Return the page: a table for each group of codes."""
    codes = dict(_list_codes())
    others = [code for code in codes if code not in hints.OF_WINDOWS | _CHECKS]
    return "\n".join(
        (
            GENERATED,
            "# Hints\n",
            _INTRODUCTION,
            "## Versions and entry points\n",
            _format_codes(codes, others),
            "## Windows\n",
            _WINDOWS,
            _format_codes(codes, hints.OF_WINDOWS),
            "## Checks that did not run\n",
            "These hints can come with any verdict, also with `ok`.\n",
            _format_codes(codes, _CHECKS),
            "## Common errors\n",
            _COMMON_ERRORS,
            _format_rules(),
        )
    )


def _list_codes() -> Iterator[tuple[str, str]]:
    for name, docstring in read_docstrings(hints).items():
        code = getattr(hints, name)
        if isinstance(code, str):
            assert docstring, f"give the hint `{code}` a docstring in {hints.__name__}, {REGENERATE}"
            yield code, to_prose(docstring)


def _format_codes(codes: dict[str, str], chosen: Iterable[str]) -> str:
    wanted = set(chosen)
    rows = ((f"`{code}`", meaning) for code, meaning in codes.items() if code in wanted)
    return format_table(("code", "cause and parameters"), rows)


def _format_rules() -> str:
    messages = defaultdict(dict)
    for rule in _RULES:
        messages[rule.code][_DOUBLED_BRACE.sub(r"\1\2", rule.text)] = None
    rows = ((f"`{code}`", text) for code, texts in messages.items() for text in texts)
    return format_table(("code", "`message`"), rows)
