"""Reads the commands of a Makefile that has only plain rules and variables."""

from __future__ import annotations

import re

NAMES = ("GNUmakefile", "makefile", "Makefile")
"""The files that `make` looks for, in its order."""

_VALUE_MAX = 2_000
_VARIABLE = re.compile(r"([A-Za-z_]\w*) *:?= *(.*)")
_REFERENCE = re.compile(r"\$(?:\((\w+)\)|\{(\w+)\})")
_RULE = re.compile(r"(\w[\w./-]*|\.PHONY) *:([\w./*\s-]*)")
_SPECIAL_VARIABLES = frozenset({"SHELL", "MAKEFLAGS", "VPATH", "PATH"})


def parse_makefile(text: str) -> tuple[dict[str, tuple[list[str], list[str]]], list[str]]:
    """Return the prerequisites and the recipe of each target in their order, and the phony targets.

    Variables are expanded. Other references stay in the recipes.

    Raises:
        ValueError: with a line that is neither a plain rule nor a variable.
    """
    variables: dict[str, str] = {}
    rules: dict[str, tuple[list[str], list[str]]] = {}
    phony: list[str] = []
    recipe: list[str] | None = None

    def expand(line: str) -> str:
        expanded = _REFERENCE.sub(lambda found: variables.get(found[1] or found[2], found[0]), line)
        if max(len(line), len(expanded)) > _VALUE_MAX:
            raise ValueError(line)
        return expanded

    for line in text.replace("\r\n", "\n").replace("\\\n", " ").split("\n"):
        statement = line.partition("#")[0].strip()
        if not statement:
            continue
        if line.startswith("\t") and recipe is not None:
            recipe.append(line.strip())
        elif (variable := _VARIABLE.fullmatch(statement)) and variable[1] not in _SPECIAL_VARIABLES:
            if variable[1] in variables:  # its earlier uses may or may not see the new value
                raise ValueError(statement)
            variables[variable[1]] = expand(variable[2])
        elif not (rule := _RULE.fullmatch(expand(statement))) or rule[1] in rules:
            raise ValueError(statement)
        elif rule[1] == ".PHONY":
            phony += rule[2].split()
        else:
            recipe = []
            rules[rule[1]] = (rule[2].split(), recipe)
    return {name: (needs, list(map(expand, lines))) for name, (needs, lines) in rules.items()}, phony
