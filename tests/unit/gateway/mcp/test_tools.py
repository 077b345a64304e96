"""The schemas of the MCP tools."""

from __future__ import annotations

from typing import Any

import pytest

from cluster.gateway.mcp.tools import RUN_TOOLS, schema_of


@pytest.mark.parametrize("tool", RUN_TOOLS, ids=lambda tool: tool.name)
def test_schemas_are_in_one_piece_and_describe_each_argument(tool: Any) -> None:
    schema = schema_of(tool.arguments)
    assert "$ref" not in str(schema)
    assert [name for name, one in schema["properties"].items() if "description" not in one] == []
