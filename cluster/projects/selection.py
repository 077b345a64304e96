"""Selects tests as a build does: by patterns for classes and methods, and by JUnit's tag expressions."""

from __future__ import annotations

import re
from collections.abc import Collection, Sequence
from fnmatch import fnmatchcase
from typing import Literal

import attrs

ENGINE_TAG = "engine:"
"""Prefix of a tag that each test has implicitly, as in `engine:junit-jupiter`."""

_EXPRESSION_MAX = 2000
_NESTING_MAX = 50
_TAG_TOKEN = re.compile(r"(?:any|none)\(\)|[!&|()]|[^\s!&|()]+")


@attrs.frozen
class NameFilter:
    """Admits the tests that match one of `includes`, if there are any, and none of `excludes`.

    Attributes:
        syntax: `surefire` as in `**/Bank*.java#pay*`, `files` for Gradle's patterns of class files, `names`
            for Gradle's `shop.BankTest.pay*`.
    """

    syntax: Literal["surefire", "files", "names"]
    includes: tuple[str, ...] = ()
    excludes: tuple[str, ...] = ()

    def admits(self, test_class: str, method: str) -> bool:
        """Whether a test passes the filter; `test_class` is a binary name."""
        match = {"surefire": _match_surefire, "files": _match_file, "names": _match_name}[self.syntax]
        is_included = not self.includes or any(match(each, test_class, method) for each in self.includes)
        return is_included and not any(match(each, test_class, method) for each in self.excludes)


def _match_surefire(pattern: str, test_class: str, method: str) -> bool:
    classes, _hash, methods = pattern.replace("\\", "/").partition("#")
    classes = re.sub(r"\.(java|class|\*)$", "", classes.strip()).replace(".", "/") or "*"
    path = test_class.partition("$")[0].split(".")  # nested tests run with their top-level class
    has_method = not methods or any(fnmatchcase(method, each.strip()) for each in methods.split("+"))
    return has_method and match_path(f"**/{classes}", path)


def _match_file(pattern: str, test_class: str, _method: str) -> bool:
    *package, name = test_class.partition("$")[0].split(".")
    return match_path(pattern, [*package, f"{name}.class"])


def match_path(pattern: str, path: Sequence[str]) -> bool:
    """Match an Ant pattern, in which `**` stands for any number of folders."""
    positions = {0}
    for part in filter(None, (f"{pattern}**" if pattern.endswith("/") else pattern).split("/")):
        if part == "**":
            positions = set(range(min(positions, default=len(path) + 1), len(path) + 1))
        else:
            positions = {at + 1 for at in positions if at < len(path) and fnmatchcase(path[at], part)}
    return len(path) in positions


def _match_name(pattern: str, test_class: str, method: str) -> bool:
    name = test_class.rpartition(".")[2] if pattern[:1].isupper() else test_class
    return any(fnmatchcase(each, pattern) for each in (name, f"{name}.{method}", name.partition("$")[0]))


def match_tags(expression: str, tags: Collection[str]) -> bool:
    """Evaluate a tag expression such as `fast & !(bonus | slow)`.

    Raises:
        ValueError: it is malformed.
    """
    if len(expression) > _EXPRESSION_MAX:
        raise ValueError("the tag expression is too long")
    pending = ["", *reversed(_TAG_TOKEN.findall(expression))]
    has_tags = any(not tag.startswith(ENGINE_TAG) for tag in tags)

    def read_alternatives(depth: int) -> bool:
        result = False
        conjunction = read_operand(depth)
        while pending[-1] in {"&", "|"}:
            if pending.pop() == "|":
                result = result or conjunction
                conjunction = True
            conjunction &= read_operand(depth)
        return result or conjunction

    def read_operand(depth: int) -> bool:
        word = pending.pop()
        if word in {"", "&", "|", ")"} or depth > _NESTING_MAX:
            raise ValueError("the tag expression lacks an operand")
        if word == "!":
            return not read_operand(depth + 1)
        if word != "(":
            return {"any()": has_tags, "none()": not has_tags}.get(word, word in tags)
        result = read_alternatives(depth + 1)
        if pending.pop() != ")":
            raise ValueError("the tag expression has an unclosed parenthesis")
        return result

    result = read_alternatives(0)
    if pending != [""]:
        raise ValueError("the tag expression lacks an operator")
    return result
