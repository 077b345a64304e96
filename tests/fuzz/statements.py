"""The fuzz target for an exercise's statement."""

from __future__ import annotations

import re

from cluster.teaching.scoring.statement.parser import remove_comments
from cluster.teaching.scoring.statement.renderer import render_statement
from tests.fuzz.target import Target, require

_ACTIVE = re.compile(
    r'<(?:script|style|iframe|object|embed|svg|math|link|meta|base|form|input|video|audio|!)|<[^<>]*\s(?:on\w+="'
    r'|src="(?!data:image/)|href="(?!https?:|mailto:|#))',
    re.IGNORECASE,
)


def render(data: bytes) -> None:
    """Render any text, alone and after a comment."""
    markdown = data.decode(errors="replace")
    require(not _ACTIVE.search(render_statement(markdown, {}).html), "the HTML loads and runs nothing")
    rest = remove_comments(f"<!-- \ud800 -->\n\n{markdown}", [])
    require("\ud800" not in rest, "a comment is removed")


def _list_seeds() -> tuple[bytes, ...]:
    return (
        b"# A\n\n![a](b.png) [![c](https://d/e)](f.pdf) [g][1] <!-- h -->\n\n[1]: #i\n",
        b"$a*b$ $`c`$ $$d$$\n$$\ne\n- f\n$$\n```math\ng\n```\n| a | b |\n|:-|-:|\n| `<!--` |\n> [!NOTE]\n> h",
        b"<details open><img src='a' width=1 onerror=b()><a href=\"javascript:c\">&lt;</a></details><script>",
    )


TARGETS = (Target("statement", "HTML that loads and runs nothing", render, _list_seeds),)
