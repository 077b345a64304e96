"""No schema has one of the unions whose decoders corrupt memory in msgspec 0.22.

msgspec keeps the details of a union's members in one array, and computes two positions in it wrongly:

- With a `pattern` and a list, set, dict or variable-length tuple, it frees and traverses the compiled pattern
  as if it were the type of the items. The process crashes in a garbage collection.
- With a fixed-length tuple and a numeric or length constraint, it reads the constraint as the tuple's length.
"""

from __future__ import annotations

import ast
import importlib
import os
import pkgutil
import subprocess
import sys
from collections import abc
from contextlib import suppress
from pathlib import Path
from types import UnionType
from typing import Annotated, Union, get_args, get_origin, get_type_hints

import msgspec
import pytest
from msgspec import Meta

import cluster

BOUNDS = ("gt", "ge", "lt", "le", "multiple_of", "min_length", "max_length")
COLLECTIONS = (list, tuple, set, frozenset, dict, *(getattr(abc, name) for name in abc.__all__))
PATTERN = "Annotated[str, Meta(pattern='a')]"
SHORT = "Annotated[str, Meta(max_length=3)]"
UNSAFE = [
    *(f"{PATTERN} | {other}" for other in ("tuple[str, ...]", "list[int]", "set[int]", "dict[str, int]")),
    *(f"tuple[int, int] | {other}" for other in (SHORT, "Annotated[int, Meta(ge=1)]")),
    f"dict[str, list[{PATTERN} | frozenset[int] | None]]",
]
SAFE = [
    *(f"{PATTERN} | {other}" for other in ("None", "int", "tuple[int, int]")),
    f"{SHORT} | tuple[{PATTERN}, ...]",
    "tuple[int, int] | str",
]


def list_members(kind, metas=()):
    """Return the members of a union, each with its constraints. Any other type is its only member."""
    if get_origin(kind) is Annotated:
        inner, *more = get_args(kind)
        return list_members(inner, (*metas, *more))
    if get_origin(kind) in {Union, UnionType}:
        return [member for each in get_args(kind) for member in list_members(each, metas)]
    if hasattr(kind, "__supertype__"):
        return list_members(kind.__supertype__, metas)
    return [(kind, metas)]


def is_unsafe(kind):
    """Whether a type has an unsafe union. `msgspec.inspect` can't tell: it creates a decoder, and crashes."""
    members = list_members(kind)
    constraints = {
        name
        for _member, metas in members
        for meta in metas
        for name in ("pattern", *BOUNDS)
        if getattr(meta, name, None) is not None
    }
    for member, _metas in members:
        origin, arguments = get_origin(member) or member, get_args(member)
        if origin is tuple and arguments and arguments[-1] is not Ellipsis:
            if not constraints.isdisjoint(BOUNDS):
                return True
        elif origin in COLLECTIONS and "pattern" in constraints:
            return True
        if any(map(is_unsafe, arguments)):
            return True
    return False


def list_written_types(module):
    """Yield the types that a module passes to functions, such as `decode(data, type=list[Name])`."""
    calls = (
        each for each in ast.walk(ast.parse(Path(module.__file__).read_bytes())) if type(each) is ast.Call
    )
    for argument in (each for call in calls for each in (*call.args, *(k.value for k in call.keywords))):
        if isinstance(argument, ast.BinOp | ast.Subscript):
            called = {ast.unparse(each.func) for each in ast.walk(argument) if isinstance(each, ast.Call)}
            if called <= {"Meta", "msgspec.Meta"}:
                with suppress(NameError, TypeError, AttributeError, LookupError):  # it is not a type
                    yield f"line {argument.lineno}", eval(ast.unparse(argument), dict(vars(module)))


def list_subclasses(kind):
    return [found for each in kind.__subclasses__() for found in (each, *list_subclasses(each))]


def list_schemas():
    """Return the types of all aliases, arguments of calls and fields of classes, by where they are."""
    schemas = {}
    for found in pkgutil.walk_packages(cluster.__path__, "cluster."):
        if not found.name.endswith("__main__"):
            module = importlib.import_module(found.name)
            values = (*vars(module).items(), *list_written_types(module))
            schemas |= {f"{found.name}: {name}": value for name, value in values if get_origin(value)}
    for kind in (*list_subclasses(msgspec.Struct), *list_subclasses(tuple), *type.__subclasses__(object)):
        if str(kind.__module__).startswith("cluster."):
            with suppress(NameError):  # it names types that are not imported, so it has no decoder either
                fields = get_type_hints(kind, include_extras=True).items()
                schemas |= {f"{kind.__module__}: {kind.__name__}.{name}": each for name, each in fields}
    return schemas


@pytest.mark.exhaustive
def test_no_schema_has_an_unsafe_union():
    schemas = list_schemas()
    assert [name for name, kind in schemas.items() if is_unsafe(kind)] == []
    assert {"cluster.teaching.scoring.model.settings: RuleSettings.forbid", "cluster.wire.codec: Frame"} <= {
        *schemas
    }
    assert any(name.startswith("cluster.gateway.parsing.json_body: line") for name in schemas)


@pytest.mark.parametrize("text", UNSAFE + SAFE)
def test_the_check_recognises_unsafe_unions(text):
    assert is_unsafe(eval(text, {"Annotated": Annotated, "Meta": Meta})) is (text in UNSAFE)


def test_the_unions_that_count_as_safe_do_not_crash_msgspec():
    script = (
        "import gc, sys, msgspec\nfrom typing import Annotated\nfrom msgspec import Meta\n"
        "for text in sys.argv[1:] * 20:\n    gc.get_referents(msgspec.json.Decoder(eval(text)))"
    )
    environment = {**os.environ, "PYTHONMALLOC": "debug"}
    assert subprocess.run([sys.executable, "-c", script, *SAFE], env=environment, check=False).returncode == 0
