"""Prints the public names of the source tree in the working directory, one a line.

It also runs on the last release, so it searches for modules that may have moved.
"""

import enum
import importlib
import inspect
import json
import pkgutil
import re
import sys
from pathlib import Path

import click
import msgspec
import yaml

TREE = Path.cwd()
METHODS = frozenset({"get", "head", "post", "put", "patch", "delete"})


def list_commands(command, path="javacluster"):
    yield f"command {path}"
    for parameter in command.params:
        if isinstance(parameter, click.Option):
            for flag in (*parameter.opts, *parameter.secondary_opts):
                yield f"flag {path} {flag}"
            for choice in getattr(parameter.type, "choices", ()):
                yield f"flag {path} {max(parameter.opts, key=len)} {choice}"
        if parameter.envvar:
            yield f"environment {path} {parameter.envvar}"
    if isinstance(command, click.Group):
        context = click.Context(command)
        for name in command.list_commands(context):
            yield from list_commands(command.get_command(context, name), f"{path} {name}")


def list_routes():
    """Yield routes, parameters, media types and fields by their paths, as schemas may be renamed."""
    (file,) = (each for each in TREE.glob("cluster/**/*.py") if '"openapi": "3.' in each.read_text("utf-8"))
    module = importlib.import_module(".".join(file.relative_to(TREE).with_suffix("").parts))
    limits, config = map(importlib.import_module, ("cluster.limits", "cluster.config"))
    settings = config.GatewaySettings()
    if file := next(TREE.glob("cluster/**/exercise*/routes/openapi.py"), None):  # the last release's
        exercises = importlib.import_module(".".join(file.relative_to(TREE).with_suffix("").parts))
        parts = [exercises.describe_api(settings)]
    else:
        parts = importlib.import_module("tests.support.gateway.fake_gateway").Gateway().resource.site.routes()
    document = json.loads(module.document(limits.Limits(), settings, parts))
    for path, item in document["paths"].items():
        for method in METHODS.intersection(item):
            route, operation = f"{method.upper()} {re.sub(r'{[^}]*}', '{}', path)}", item[method]
            yield f"route {route}"
            for parameter in (*item.get("parameters", ()), *operation.get("parameters", ())):
                if parameter["in"] != "path":
                    yield f"route {route} {parameter['in']} {parameter['name']}"
            successes = {code: body for code, body in operation["responses"].items() if code.startswith("2")}
            for side, body in {"request": operation.get("requestBody", {}), **successes}.items():
                for media_type, content in body.get("content", {}).items():
                    name = f"field {route} {side} {media_type} $"
                    yield from list_fields(content.get("schema", {}), name, document["components"]["schemas"])


def list_fields(schema, path, schemas, parents=()):
    yield path
    if not isinstance(schema, dict):
        return
    if (name := schema.get("$ref", "").rpartition("/")[2]) and name not in parents:
        yield from list_fields(schemas[name], path, schemas, (*parents, name))
    yield from (f"{path} = {value}" for value in schema.get("enum", ()))
    children = [
        *((f".{key}", child) for key, child in schema.get("properties", {}).items()),
        *(("", child) for key in ("anyOf", "oneOf", "allOf") for child in schema.get(key, ())),
        *(("[]", schema[key]) for key in ("items", "additionalProperties") if schema.get(key)),
    ]
    for step, child in children:
        yield from list_fields(child, path + step, schemas, parents)


def list_settings(kind, path=""):
    for field in msgspec.structs.fields(kind):
        yield f"setting {path}{field.encode_name}"
        if isinstance(field.type, type) and issubclass(field.type, msgspec.Struct):
            yield from list_settings(field.type, f"{path}{field.encode_name}.")


def read_manual():
    """Return the text of the user docs. The internals and earlier changelogs promise no name."""
    pages = [TREE / "README.md", *TREE.glob("docs/**/*.md"), *TREE.glob("examples/*.py")]
    others = {*TREE.glob("docs/internals/**/*.md"), *TREE.glob("docs/changelogs/*.md")}
    return "\n".join(page.read_text("utf-8") for page in pages if page not in others)


def list_metrics():
    """Yield metrics and labels from the generated reference, which another test compares with real nodes."""
    for name, kind, labels in re.findall(r"(?m)^\| `(javacluster_\w+)` \| (\w+) \|([^|]*)\|", read_manual()):
        if kind in {"counter", "gauge", "histogram", "summary"}:
            yield f"metric {name} {kind}"
            yield from (f"metric {name} label {label}" for label in re.findall(r"\w+", labels))


def list_variables():
    for file in TREE.glob("roles/*/defaults/*.yml"):
        yield from (f"ansible {name}" for name in yaml.safe_load(file.read_text(encoding="utf-8")) or ())
    for file in TREE.glob("roles/*/meta/argument_specs.yml"):
        for entry in yaml.safe_load(file.read_text(encoding="utf-8"))["argument_specs"].values():
            yield from (f"ansible {name}" for name in entry.get("options", ()))
    yield from (f"playbook {file.name}" for file in TREE.glob("playbooks/*.yml"))
    for file in TREE.glob("charts/*/values.schema.json"):
        schema = json.loads(file.read_text(encoding="utf-8"))
        yield from list_fields(schema, "chart $", schema.get("definitions") or schema.get("$defs"))


def find_documented_imports():
    manual = read_manual()
    names = {f"cluster.client.{name}" for name in importlib.import_module("cluster.client").__all__}
    for module, imported in re.findall(r"(?m)^ *from ((?:java)?cluster[\w.]*) import ([\w, ]+)$", manual):
        names |= {f"{module}.{name.strip()}" for name in imported.split(",")}
    return names | set(re.findall(r"`(cluster(?:\.\w+){2,})[`(]", manual))


def list_imports(names):
    """Yield those of the dotted names that exist, with their members and parameters."""
    for name in names:
        try:
            value = pkgutil.resolve_name(name)  # also a module that nothing has imported yet
        except (ImportError, AttributeError):
            continue
        yield f"import {name}"
        yield from list_members(value, f"python {name}")


def list_parameters(function, path):
    try:
        parameters = inspect.signature(function).parameters.values()
    except ValueError:  # an exception class without a constructor of its own
        return
    for position, parameter in enumerate(parameters):
        if parameter.kind in {parameter.POSITIONAL_OR_KEYWORD, parameter.KEYWORD_ONLY}:
            yield f"{path}({parameter.name}=)"
        if parameter.kind is parameter.POSITIONAL_OR_KEYWORD:
            yield f"{path}({parameter.name} at {position})"


def list_members(value, path):
    if inspect.isfunction(value):
        yield from list_parameters(value, path)
    elif inspect.isclass(value):
        if issubclass(value, enum.Enum):
            yield from (f"{path}.{member.name} = {member.value}" for member in value)
            return
        yield from list_parameters(value, path)
        yield from (f"{path} is {base.__name__}" for base in value.__mro__ if issubclass(base, Exception))
        for name in {*dir(value), *getattr(value, "__annotations__", ())}:
            if not name.startswith("_"):
                yield f"{path}.{name}"
                if inspect.isfunction(member := getattr(value, name, None)):
                    yield from list_members(member, f"{path}.{name}")


def main():
    """Print the names. Arguments are imports to look for, in addition to those that this tree documents."""
    package = importlib.import_module("cluster")
    assert Path(package.__file__).resolve().is_relative_to(TREE), package.__file__
    names = {
        *list_commands(importlib.import_module("cluster.cli").main),
        *list_routes(),
        *list_settings(importlib.import_module("cluster.config").NodeConfig),
        *list_metrics(),
        *list_variables(),
        *list_imports({*find_documented_imports(), *sys.argv[1:]}),
    }
    print(*sorted(names), sep="\n")


if __name__ == "__main__":
    main()
