"""Jobe's `runargs`: it joins them with spaces, and `sh` splits the result into arguments."""

from __future__ import annotations

import re
import shlex

from cluster.api.schemas import ARG_CHARACTERS_MAX, ARGS_MAX
from cluster.gateway.parsing.ignored_input import Ignored

TEXT_MAX = 128 * 1024
"""Characters of all arguments: Linux allows no longer command for `sh -c`."""

_QUOTED = re.compile(r"""\\.|'[^']*'?|"(?:\\.|[^"\\])*"?""", re.DOTALL)
_ESCAPED_EXPANSION = re.compile(r"\\(.)", re.DOTALL)
_SHELL_SYNTAX = re.compile(r"[$`<>|&;()*?\n]|(?:^|\s)[#~]")


def split_runargs(given: object, ignored: Ignored) -> tuple[str, ...]:
    """Split at white space and remove quotes. Other shell syntax stays text, and is reported.

    Raises:
        ValueError: the arguments cannot be passed; the message completes "The runargs ...".
    """
    words = given if isinstance(given, list) else [] if given is None else [given]
    text = " ".join(map(str, words[: ARGS_MAX + 1]))
    too_large = ValueError("are too many, too long, or hold a NUL")
    if len(words) > ARGS_MAX or len(text) > TEXT_MAX or "\0" in text:
        raise too_large
    try:
        args = tuple(shlex.split(_QUOTED.sub(_unescape_expansions, text)))
    except ValueError:
        ignored("unbalanced quotes in runargs")
        args = tuple(map(str, words))
    if len(args) > ARGS_MAX or any(len(arg) > ARG_CHARACTERS_MAX for arg in args):
        raise too_large
    if _SHELL_SYNTAX.search(_QUOTED.sub("_", text)):
        ignored("shell syntax in runargs")
    return args


def _unescape_expansions(quoted: re.Match[str]) -> str:
    """Remove the backslash before a dollar or a backtick in double quotes, which `shlex` would keep."""
    if not quoted[0].startswith('"'):
        return quoted[0]
    return _ESCAPED_EXPANSION.sub(lambda pair: pair[1] if pair[1] in "$`" else pair[0], quoted[0])
