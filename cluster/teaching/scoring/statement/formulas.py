"""Markdown rules for GitHub's formulas: `$x$`, `$$x$$`, and a code span between dollar signs.

No pattern reads past the next delimiter of its own kind, so the time is linear.
"""

from __future__ import annotations

import re

from markdown_it.rules_block import StateBlock
from markdown_it.rules_inline import StateInline

FORMULA = "formula"
"""The type of a token with TeX. Its `markup` is its opening delimiter."""

DISPLAY = "$$"

_INLINE = re.compile(
    r"""
      (\$`) ([^`]++) `\$
    | (\$\$) ((?> [^$\\] | \\. | \$(?!\$) )++) \$\$
    # These conditions keep prices and names such as `Outer$Inner` text.
    | (?<![A-Za-z0-9\\]) (\$) (?!\s) ((?> [^$\\`<] | \\. | <(?!/) )++) (?<!\s) \$ (?![A-Za-z0-9])
    """,
    re.VERBOSE | re.DOTALL,
)
_DOUBLED_BACKSLASH = re.compile(r"(?<!\\)\\\\(?=[{}%#,;!|])")


def parse_inline_formula(state: StateInline, silent: bool) -> bool:
    """Parse a formula within a paragraph."""
    found = _INLINE.match(state.src, state.pos, state.posMax)
    if found is None:
        return False
    if not silent:
        token = state.push(FORMULA, "", 0)
        token.markup, tex = filter(None, found.groups())
        token.content = _restore_escapes(tex)
        token.info = found[0]
    state.pos = found.end()
    return True


def parse_block_formula(state: StateBlock, start: int, end: int, silent: bool) -> bool:
    """Parse a formula of several lines, which may look like list items or like a heading's underline."""
    first = _read_line(state, start)
    if state.is_code_block(start) or not first.startswith(DISPLAY) or first.count(DISPLAY) > 1:
        return False
    lines = [first]
    for number in range(start + 1, end):
        lines.append(_read_line(state, number))
        if not lines[-1] or DISPLAY in lines[-1]:
            break
    tex, delimiter, rest = "\n".join(lines).removeprefix(DISPLAY).partition(DISPLAY)
    if not delimiter or rest:
        return False
    if not silent:
        token = state.push(FORMULA, "", 0)
        token.markup = DISPLAY
        token.content = _restore_escapes(tex)
        state.line = start + len(lines)
    return True


def _read_line(state: StateBlock, number: int) -> str:
    return state.src[state.bMarks[number] + state.tShift[number] : state.eMarks[number]].rstrip()


def _restore_escapes(tex: str) -> str:
    """Undo the doubled backslashes that GitHub needs before punctuation. An environment has real ones."""
    return tex if "\\begin" in tex else _DOUBLED_BACKSLASH.sub(r"\\", tex)
