"""Description of the drop-in interfaces in `/openapi.json`: their paths, and the tokens that they need.

Their requests and responses are defined by the systems whose clients they serve; docs/use/drop-in has
a page for each.
"""

from __future__ import annotations

import inspect
import re
from collections import Counter
from collections.abc import Mapping
from typing import Any

from cluster.gateway.auth.audience import Audience, audience_of
from cluster.gateway.auth.token_headers import OTHER_HEADERS
from cluster.gateway.problems import JSON
from cluster.gateway.routes.interfaces import Interface

SCHEMES = {
    name: {
        "type": "apiKey",
        "in": "header",
        "name": name,
        "description": "The same token, as clients of other systems send it.",
    }
    for name in OTHER_HEADERS
}

_VARIABLE = re.compile(r"<(\w+)>")
_PAGES = {"mcp": "docs/use/assistants.md"}
"""Pages about interfaces that replace no other system."""

_BODIES = frozenset({"POST", "PUT"})


def compat_paths(interfaces: Mapping[str, Interface]) -> dict[str, Any]:
    """Describe the paths of these interfaces, given by their names, without the slash that may follow."""
    paths: dict[str, Any] = {}
    used = Counter[str]()
    for name, interface in interfaces.items():
        page = _PAGES.get(name, f"docs/use/drop-in/{name}.md")
        for path, method, endpoint in interface.endpoints():
            if path.endswith("/"):
                continue
            operation_id = f"{name}_{endpoint.__name__}"
            used[operation_id] += 1
            if used[operation_id] > 1:  # the same endpoint at another path
                operation_id += f"_{used[operation_id]}"
            operation: dict[str, Any] = {
                "operationId": operation_id,
                "tags": [name],
                "summary": inspect.getdoc(endpoint),
                "responses": {"default": {"description": f"As clients of {name} expect it: {page}."}},
            }
            if method in _BODIES:
                operation["requestBody"] = {"content": {JSON: {"schema": {"type": "object"}}}}
            if audience_of(endpoint) is not Audience.PUBLIC:
                operation["security"] = [{"bearer": []}, *({scheme: []} for scheme in SCHEMES)]
            described = paths.setdefault(_VARIABLE.sub(r"{\1}", path), {})
            described[method.lower()] = operation
            if variables := _VARIABLE.findall(path):
                described["parameters"] = [
                    {"in": "path", "name": one, "required": True, "schema": {"type": "string"}}
                    for one in variables
                ]
    return paths
