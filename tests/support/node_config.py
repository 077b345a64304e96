"""Documents for `node.yml`, and the problems that parsing finds in them."""

from __future__ import annotations

from typing import Any

import pytest
import yaml

from cluster.config import NodeConfig, parse
from cluster.errors import ConfigError


def node_document(**changes: Any) -> dict[str, Any]:
    return {
        "cluster": "test",
        "node": 1,
        "members": [
            {"id": 0, "role": "gateway", "host": "h", "udp": 8000, "http": 8888},
            {"id": 2, "role": "peer", "host": "h", "udp": 8020, "tcp": 8022},
            {"id": 1, "role": "peer", "host": "h", "udp": 8010, "tcp": 8012},
        ],
        "key_file": "key",
        "tls": {"authority": "a.pem", "certificate": "c.pem", "key": "c.key"},
        **changes,
    }


def parse_node(**changes: Any) -> NodeConfig:
    return parse(yaml.safe_dump(node_document(**changes)))


def problems_of(**changes: Any) -> tuple[str, ...]:
    with pytest.raises(ConfigError) as caught:
        parse_node(**changes)
    return caught.value.problems
