"""Fit a node.yml to a release, and validate it. Run by a Python that imports that release.

Standard input: `{"document": ..., "installed": ..., "is_return": ...}`. The output has the `document`, the
release's `problems` with it, and `has_other_timings`. An unknown key is a problem, except in a return,
where unknown keys are the later release's settings, and are `left_out`.
"""

from __future__ import annotations

import json
import sys
from typing import Any

import msgspec
import yaml

from cluster.config import NodeConfig, parse
from cluster.errors import ConfigError

TIMING_KEYS = ("profile", "timing", "gossip")


def list_fields(kind: Any) -> dict[str, Any]:
    """Return the type of each setting in a section."""
    return {field.encode_name: field.type for field in msgspec.structs.fields(kind)}


def leave_out(section: dict[str, Any], kind: Any, path: str = "") -> list[str]:
    """Remove the settings that the release does not know; return their names."""
    known = list_fields(kind)
    left_out = []
    for name, value in list(section.items()):
        if name not in known:
            del section[name]
            left_out.append(f"{path}{name}")
        elif isinstance(value, dict) and hasattr(known[name], "__struct_fields__"):
            left_out += leave_out(value, known[name], f"{path}{name}.")
    return left_out


def has_other_timings(config: NodeConfig, document: dict[str, Any], installed: dict[str, Any]) -> bool:
    """Whether nodes with the installed timings would refuse this node (G7)."""
    earlier = {key: value for key, value in document.items() if key not in TIMING_KEYS}
    earlier |= {key: value for key, value in installed.items() if key in TIMING_KEYS}
    try:
        return parse(yaml.safe_dump(earlier)).timing_digest() != config.timing_digest()
    except ConfigError:
        return True


given = json.load(sys.stdin)
result = {
    "document": given["document"],
    "left_out": leave_out(given["document"], NodeConfig) if given["is_return"] else [],
    "problems": [],
}
try:
    wanted = parse(yaml.safe_dump(given["document"]))
    installed = given.get("installed")
    result["has_other_timings"] = bool(installed) and has_other_timings(wanted, given["document"], installed)
except ConfigError as error:
    result["problems"] = list(error.problems)
print(json.dumps(result))
