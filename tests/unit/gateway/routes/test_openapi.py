"""The OpenAPI description matches the routes: no endpoint and no token requirement can be forgotten."""

from __future__ import annotations

import json
import re
from typing import Any, Literal

import attrs
import pytest

from cluster.config import CompatSettings, GatewaySettings
from cluster.config.tokens import Token, digest_of
from cluster.gateway.compat.routes import INTERFACES
from cluster.gateway.logs import LINES_MAX
from tests.support.gateway.fake_gateway import Gateway, a_view
from tests.support.repository import DOCS

Name = Literal["jobe", "piston", "judge0"]
SWITCHED_ON: tuple[tuple[Name, ...], ...] = (
    (),
    ("jobe",),
    ("piston",),
    ("judge0",),
    ("jobe", "piston", "judge0"),
)
METHODS = {"get", "post", "put", "patch", "delete"}


def a_gateway(*interfaces: Name) -> Gateway:
    gateway = Gateway(GatewaySettings(compat=CompatSettings(interfaces=interfaces)))
    nodes = tuple(attrs.evolve(node, java="17.0.15") for node in gateway.view.nodes)
    gateway.view = a_view(nodes=nodes)
    return gateway


def described(gateway: Gateway) -> dict[str, Any]:
    told: dict[str, Any] = json.loads(gateway.fetch("GET", "/openapi.json")[1])
    return told


def operations(told: dict[str, Any]) -> dict[tuple[str, str], dict[str, Any]]:
    return {
        (method.upper(), path): operation
        for path, item in told["paths"].items()
        for method, operation in item.items()
        if method in METHODS
    }


@pytest.mark.parametrize("interfaces", SWITCHED_ON, ids=lambda names: "-".join(names) or "none")
def test_every_route_is_described_and_nothing_else(interfaces: tuple[Name, ...]) -> None:
    gateway = a_gateway(*interfaces)
    routes = [
        (each.method, re.sub(r"<(\w+)>", r"{\1}", each.path)) for each in gateway.resource.site.routes()
    ]
    assert len(set(routes)) == len(routes)
    with_slash = {(method, f"{path}/") for method, path in routes}
    lti = {route for route in routes if route[1].startswith("/lti/")}  # its specification describes them
    assert set(operations(described(gateway))) == set(routes) - with_slash - lti


@pytest.mark.exhaustive
@pytest.mark.parametrize("interfaces", SWITCHED_ON, ids=lambda names: "-".join(names) or "none")
def test_names_and_variables_are_complete(interfaces: tuple[Name, ...]) -> None:
    told = described(a_gateway(*interfaces))
    names = [operation["operationId"] for operation in operations(told).values()]
    assert len(set(names)) == len(names)
    schemes = set(told["components"]["securitySchemes"])
    for (_method, path), operation in operations(told).items():
        variables = set(re.findall(r"{(\w+)}", path))
        assert variables == {one["name"] for one in told["paths"][path].get("parameters", ())}
        assert operation["summary"]
        assert operation["responses"]
        assert {name for one in operation.get("security", ()) for name in one} <= schemes


def test_cited_pages_exist() -> None:
    """The paths of the drop-in interfaces' pages are computed, so no search of the source finds them."""
    cited = set(re.findall(r"docs/([\w/-]+\.md)", json.dumps(described(a_gateway(*INTERFACES)))))
    assert {f"use/drop-in/{name}.md" for name in INTERFACES} <= cited
    assert [page for page in cited if not (DOCS / page).is_file()] == []


@pytest.mark.exhaustive
def test_a_token_is_described_where_one_is_needed_and_nowhere_else() -> None:
    """Requests without a token are refused exactly where the description requires one."""
    gateway = a_gateway("jobe", "piston", "judge0")
    gateway.access.needed = True
    gateway.access.replace([Token(name="ann", sha256=digest_of("secret"))])
    told = described(gateway)
    for (method, path), operation in operations(told).items():
        code = gateway.fetch(method, path.replace("{", "").replace("}", ""), data=b"")[0].code
        needed = "security" in operation and {} not in operation["security"]
        refused = code == 403 if path.startswith("/jobe/") else code == 401
        assert needed == refused, f"{method} {path}: {code}"


@pytest.mark.exhaustive
@pytest.mark.parametrize("interfaces", SWITCHED_ON, ids=lambda names: "-".join(names) or "none")
def test_the_methods_that_a_path_reports_are_those_that_are_described(interfaces: tuple[Name, ...]) -> None:
    gateway = a_gateway(*interfaces)
    every: dict[str, set[str]] = {}
    for method, path in operations(described(gateway)):
        every.setdefault(path, set()).update({method, "HEAD"} if method == "GET" else {method})
    for path, methods in every.items():
        if path == "/compileandrun":  # this route has no OPTIONS
            continue
        response, _ = gateway.fetch("OPTIONS", path.replace("{", "").replace("}", ""))
        told = response.headers.getRawHeaders("Allow")[0]
        assert (response.code, set(told.split(", "))) == (204, methods), path


def test_where_nobody_is_asked_a_token_may_still_be_sent() -> None:
    told = described(a_gateway("judge0"))
    for key in (("POST", "/v1/run"), ("POST", "/submissions")):
        assert {} in operations(told)[key]["security"]


def test_the_parameters_of_a_log_are_those_that_it_takes() -> None:
    """Try the parameters at their maximum, and each of them one above it."""
    gateway = a_gateway()
    for kind in ("summary", "verbose"):
        parameters = operations(described(gateway))["GET", f"/logs/{kind}"]["parameters"]
        bounds = {one["name"]: one["schema"]["maximum"] for one in parameters}
        assert bounds == {"lines": LINES_MAX, "node": 2**31 - 1, "follow": 1}
        for name, most in bounds.items():
            assert gateway.fetch("GET", f"/logs/{kind}?{name}={most + 1}")[0].code == 400
        assert gateway.fetch("HEAD", f"/logs/{kind}?follow=1&lines={LINES_MAX}")[0].code == 200


@pytest.mark.parametrize("path", ["/cluster-info", "/v1/cluster"])
def test_the_forms_of_the_cluster_are_those_that_it_has(path: str) -> None:
    gateway = a_gateway()
    operation = operations(described(gateway))["GET", path]
    (form,) = operation["parameters"]
    kinds = [
        gateway.fetch("GET", f"{path}?format={one}")[0].headers.getRawHeaders("Content-Type")[0]
        for one in form["schema"]["enum"]
    ]
    assert {kind.partition(";")[0] for kind in kinds} == set(operation["responses"]["200"]["content"])


def test_patterns_are_such_that_any_regular_expression_reads_alike() -> None:
    """Patterns have no ranges beyond U+FFFF and no lone surrogates.

    JavaScript refuses such ranges without its Unicode flag; Rust refuses lone surrogates.
    """
    told = described(a_gateway("jobe", "piston", "judge0"))
    patterns = [found for found in _values(told, "pattern") if isinstance(found, str)]
    assert any(r"\.java" in pattern for pattern in patterns)
    assert all(pattern.isascii() and not re.search(r"\\U|\\u[dD][89a-fA-F]", pattern) for pattern in patterns)


def _values(told: Any, key: str) -> list[Any]:
    """Return all values of this key, at any depth."""
    if isinstance(told, list):
        return [found for each in told for found in _values(each, key)]
    if not isinstance(told, dict):
        return []
    own = [told[key]] if key in told else []
    return own + [found for each in told.values() for found in _values(each, key)]


@pytest.mark.teaching
def test_the_editors_answers_describe_the_header_x_busy() -> None:
    paths = {
        path
        for (_method, path), operation in operations(described(a_gateway())).items()
        if "X-Busy" in operation["responses"].get("200", {}).get("headers", {})
    }
    assert paths == {
        "/v1/diagnostics",
        "/v1/completions",
        "/v1/student/diagnostics",
        "/v1/student/completions",
    }
