"""Fit a node.yml to a release, and validate it. Run by a Python that imports that release.

Standard input: `{"document": ..., "installed": ..., "newer": ["java.x", ...]}`. The output has the `document`
without the newer settings that the release does not know, their names as `left_out`, the release's `problems`
with it, `has_other_timings`, whether it `changes_voters` online, and whether it `prepares_jdk` files in
advance. Every other unknown key stays, so that it is a problem. Only in `limits` do nodes accept unknown
keys: these are `ignored`.
"""

from __future__ import annotations

import json
import sys
from importlib.resources import files
from typing import Any

import msgspec
import yaml

from cluster.config import NodeConfig, parse
from cluster.errors import ConfigError

TIMING_KEYS = ("profile", "timing", "gossip")


def is_known(path: str) -> bool:
    """Whether the release has this setting."""
    kind = NodeConfig
    for name in path.split("."):
        types = {field.encode_name: field.type for field in msgspec.structs.fields(kind)}
        if name not in types:
            return False
        kind = types[name]
    return True


def leave_out(document: dict[str, Any], newer: list[str]) -> list[str]:
    """Remove the newer settings that the release does not know; return their names."""
    left_out = []
    for path in newer:
        sections = path.split(".")
        name = sections.pop()
        while sections and not is_known(".".join(sections)):  # the release would refuse the empty section too
            name = sections.pop()
        unknown = ".".join([*sections, name])
        section: Any = document
        for each in sections:
            section = section.get(each)
            if not isinstance(section, dict):  # a mistake, which `parse` reports
                section = {}
        if name in section and not is_known(unknown):
            del section[name]
            left_out.append(unknown)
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
    "left_out": leave_out(given["document"], given["newer"]),
    "problems": [],
    "changes_voters": files("cluster").joinpath("client/voters.py").is_file(),
    "prepares_jdk": files("cluster").joinpath("cli/prepare_jdk.py").is_file(),
}
try:
    wanted = parse(yaml.safe_dump(given["document"]))
    result["ignored"] = [key for key in given["document"].get("limits", {}) if not is_known(f"limits.{key}")]
    installed = given.get("installed")
    result["has_other_timings"] = bool(installed) and has_other_timings(wanted, given["document"], installed)
except ConfigError as error:
    result["problems"] = list(error.problems)
print(json.dumps(result))
