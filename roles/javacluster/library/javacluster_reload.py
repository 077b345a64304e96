"""Ansible module: give a running node other members, and leave the rest of its node.yml alone."""

from __future__ import annotations

import os
import time
from collections.abc import Iterable
from pathlib import Path

from ansible.module_utils import javacluster_probes as probes
from ansible.module_utils.basic import AnsibleModule
from ansible.module_utils.javacluster_files import locate_marker, replace_members, write

DOCUMENTATION = """
module: javacluster_reload
short_description: Reload the node's members
description: Fails unless the node then reports these peers.
author: javacluster
options:
  config: {description: The path of node.yml., type: path, required: true}
  service: {description: The name of the node's unit., type: str, default: javacluster}
  node: {description: The node's id., type: int, required: true}
  members: {description: The new members., type: list, elements: dict, required: true}
  section: {description: The same as YAML with the key C(members)., type: str, required: true}
"""

ARGUMENTS = {
    "config": {"type": "path", "required": True},
    "service": {"type": "str", "default": "javacluster"},
    "node": {"type": "int", "required": True},
    "members": {"type": "list", "elements": "dict", "required": True},
    "section": {"type": "str", "required": True},
}
RELOAD_S = 30.0
POLL_S = 0.5


def list_endpoints(peers: Iterable[probes.Member]) -> list[str]:
    """Return the id, address and ports of each peer."""
    return sorted(f"{peer['id']} at {peer['host']}:{peer['udp']}/{peer['tcp']}" for peer in peers)


def require_peers(node: int, members: list[probes.Member]) -> None:
    """Raise `ProbeError` unless the node has the peers of these members: it only logs a refused file."""
    (me,) = (member for member in members if int(member["id"]) == node)
    info = probes.read_cluster(me)
    wanted = list_endpoints(member for member in members if member["role"] == "peer")
    found = list_endpoints(row for row in info["nodes"] if row["id"] in info["voters"]["peers"])
    if found != wanted:
        raise probes.ProbeError(f"it has the peers {found} instead of {wanted}")


def reload(module: AnsibleModule) -> None:
    """Repeat the reload until it takes effect: a node keeps a voter until it has heard of its removal."""
    deadline = time.monotonic() + RELOAD_S  # noqa: TID251
    while True:
        module.run_command(["systemctl", "reload", module.params["service"]], check_rc=True)
        time.sleep(POLL_S)
        try:
            require_peers(module.params["node"], module.params["members"])
        except probes.ProbeError as error:
            if time.monotonic() > deadline:  # noqa: TID251
                module.fail_json(msg=f"the node did not reload its members: {error}. Its journal says why")
        else:
            return


def main() -> None:
    """Run the module."""
    module = AnsibleModule(ARGUMENTS)
    os.umask(0o022)
    config = Path(module.params["config"])
    installed = config.read_text(encoding="utf-8")
    try:
        text = replace_members(installed, module.params["section"])
    except ValueError as error:
        module.fail_json(msg=f"{config}: {error}")
    marker = locate_marker(module.params["service"])
    owns_marker = not marker.exists()
    if owns_marker:
        marker.write_text("RELOAD")
    if text != installed:
        write(config, text.encode(), config.group(), "0640")
    if probes.is_running(module.params["service"]):  # a retired gateway has stopped by now
        reload(module)
    if owns_marker:
        marker.unlink()
    module.exit_json(changed=text != installed)


if __name__ == "__main__":
    main()
