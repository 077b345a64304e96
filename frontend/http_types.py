"""Generates the TypeScript types of the gateway's responses from its OpenAPI description."""

from __future__ import annotations

import importlib
import inspect
import json
import pkgutil
import re
import shutil
import subprocess
from collections.abc import Iterable, Iterator
from pathlib import Path
from typing import Any

import msgspec

from cluster.config import GatewaySettings
from cluster.gateway.routes.openapi import document
from cluster.gateway.routes.route import Route
from cluster.limits import HIGHEST
from frontend.bundle import PAGE_PACKAGES
from frontend.packages import HERE, BuildError

OUTPUT = HERE / "http.d.ts"

_ROUTE_PACKAGES = [f"cluster.{package.replace('/', '.')}.routes" for package in PAGE_PACKAGES]
_BANNER = "// Generated from /openapi.json by `python -m frontend lint`. Do not edit."
_GENERATOR = "json-schema-to-typescript/dist/src/cli.js"
_OPTIONS = ("--unreachableDefinitions", "--no-additionalProperties", "--ignoreMinAndMaxItems")
_REFERENCE = re.compile(r'"#/components/schemas/(\w+)"')
_DECLARATION = re.compile(r"^(?:interface|type) (\w+)", re.MULTILINE)


def generate(modules: Path) -> None:
    """Write `OUTPUT`. Its types are global, so that the pages' comments name them without an import."""
    if (node := shutil.which("node")) is None:
        raise BuildError("the types of the pages are generated with Node.js: install it (Debian: nodejs)")
    schema = json.dumps({"title": "Responses", "type": "object", "definitions": _read_schemas()})
    done = subprocess.run(
        [node, modules / _GENERATOR, *_OPTIONS, f"--bannerComment={_BANNER}"],
        input=_REFERENCE.sub(r'"#/definitions/\1"', schema),
        capture_output=True,
        encoding="utf-8",
        check=False,
    )
    if done.returncode:
        raise BuildError(f"json-schema-to-typescript failed:\n{done.stderr}")
    declarations = re.sub("(?m)^export ", "", done.stdout)
    OUTPUT.write_text(declarations, encoding="utf-8")
    _refuse_duplicates({*_DECLARATION.findall(declarations)})


def _read_schemas() -> dict[str, Any]:
    """Return the schemas of all responses, with the fields that the gateway always sends as required."""
    routes = list(_list_routes())
    described = json.loads(document(HIGHEST, GatewaySettings(), routes))
    operations = (each for item in described["paths"].values() for each in item.values())
    waiting = _REFERENCE.findall(
        json.dumps([each["responses"] for each in operations if "responses" in each])
    )
    always_sent = dict(_list_always_sent(msgspec.inspect.multi_type_info(list_types(routes))))
    schemas: dict[str, Any] = {}
    while waiting:
        if (name := waiting.pop()) not in schemas:
            schema = schemas[name] = described["components"]["schemas"][name]
            waiting.extend(_REFERENCE.findall(json.dumps(schema)))
            if name in always_sent:
                schema["required"] = always_sent[name]
            for field in schema.get("properties", {}).values():
                field.pop("default", None)  # beside `$ref`, it would make a copy of the type
    return dict(sorted(schemas.items()))


def _list_routes() -> Iterator[Route]:
    """Yield the routes that pages may call. They are read from their classes, so no gateway has to run."""
    for package in map(importlib.import_module, _ROUTE_PACKAGES):
        for module in pkgutil.iter_modules(package.__path__, f"{package.__name__}."):
            for _name, kind in inspect.getmembers(importlib.import_module(module.name), inspect.isclass):
                for method in vars(kind).values():
                    yield from getattr(method, "routes", ())


def list_types(routes: Iterable[Route]) -> list[type]:
    """Return the types that these routes name for their bodies and responses."""
    found: list[type] = []
    msgspec.to_builtins([(each.response, each.body) for each in routes], enc_hook=found.append)
    return found


def _list_always_sent(node: object) -> Iterator[tuple[str, list[str]]]:
    """Yield each struct within a type with the fields that it sends, which OpenAPI may call optional."""
    if isinstance(node, msgspec.inspect.StructType) and not node.cls.__struct_config__.omit_defaults:
        fields = msgspec.structs.fields(node.cls)
        yield node.cls.__name__, [each.encode_name for each in fields if each.default is not msgspec.UNSET]
    if isinstance(node, msgspec.Struct):
        node = msgspec.structs.astuple(node)
    for child in node if isinstance(node, tuple) else ():
        yield from _list_always_sent(child)


def _refuse_duplicates(generated: set[str]) -> None:
    """TypeScript would merge two interfaces of one name, and so accept fields that the gateway lacks."""
    for file in {*HERE.glob("*.d.ts"), *HERE.parent.glob("cluster/**/pages/*.d.ts")} - {OUTPUT}:
        if names := generated.intersection(_DECLARATION.findall(file.read_text(encoding="utf-8"))):
            raise BuildError(f"{file}: remove {', '.join(sorted(names))}, which {OUTPUT.name} declares")
