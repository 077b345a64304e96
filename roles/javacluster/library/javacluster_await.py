"""Ansible module: wait for a state of this host's node.

One process polls until the state is reached: each retry by Ansible would cost half a second of CPU time,
which a node needs to get ready. The action plugin of the same name repeats the module while nodes advance.
"""

from __future__ import annotations

import time
from typing import Any

from ansible.module_utils import javacluster_probes as probes
from ansible.module_utils.basic import AnsibleModule
from ansible.module_utils.javacluster_ports import find_closed

DOCUMENTATION = """
module: javacluster_await
short_description: Wait for a state of the node
description: >-
  If the state is not reached in time, returns the last C(obstacle), the C(steps) of their starts that nodes
  have reported meanwhile, this node's last C(step), and the C(closed) ports of the other members.
author: javacluster
options:
  state:
    description: >-
      C(ready) if the node serves, C(dispensable) if the cluster keeps its quorum without it, C(idle) if it
      has no job and has handed over leadership, C(led) if it knows a leader.
    type: str
    choices: [ready, dispensable, idle, led]
    required: true
  member: {description: This node's entry of C(members)., type: dict, required: true}
  service: {description: The name of the node's unit., type: str, default: javacluster}
  members: {description: The cluster's members., type: list, elements: dict, default: []}
  cluster: {description: The name that a ready node must have for its cluster., type: str}
  alive: {description: Ids that the node must see alive., type: list, elements: int, default: []}
  former_leader: {description: Id of a node that must not lead., type: int}
  timeout_s: {description: How long to wait., type: float, required: true}
  poll_s: {description: Pause between two queries., type: float, required: true}
"""

ARGUMENTS = {
    "state": {"type": "str", "choices": ["ready", "dispensable", "idle", "led"], "required": True},
    "member": {"type": "dict", "required": True},
    "service": {"type": "str", "default": "javacluster"},
    "members": {"type": "list", "elements": "dict", "default": []},
    "cluster": {"type": "str"},
    "alive": {"type": "list", "elements": "int", "default": []},
    "former_leader": {"type": "int"},
    "timeout_s": {"type": "float", "required": True},
    "poll_s": {"type": "float", "required": True},
}
PREPARING = "preparing: "
"""Precedes the step of a node's start in its `trouble`."""


def check_ready(params: dict[str, Any]) -> dict[str, Any]:
    """Return the leader and the members that are not alive, if the node serves."""
    probes.require_ready(params["member"])
    info = probes.read_cluster(params["member"])
    alive = {row["id"] for row in info["nodes"] if row["status"] == "ALIVE"}
    if params["cluster"] not in {None, info["cluster"]}:
        return {"failed": True, "msg": f"the host belongs to the cluster `{info['cluster']}`"}
    if info["leader"] is None:
        raise probes.ProbeError("no leader is known")
    if info["leader"] == params["former_leader"]:
        raise probes.ProbeError(f"node {info['leader']} still leads")
    if awaited := sorted(set(params["alive"]) - alive):
        raise probes.ProbeError(f"the nodes {awaited} are not alive; alive are {sorted(alive)}")
    missing = {int(member["id"]) for member in params["members"]} - alive
    return {"leader": info["leader"], "missing": sorted(missing)}


def check_dispensable(params: dict[str, Any]) -> dict[str, Any]:
    """Return if the cluster keeps its quorum without this node."""
    required = probes.count_required_votes(params["member"], params["members"])
    if required and probes.is_running(params["service"]):
        votes = probes.find_other_votes(params["member"], params["members"])
        if len(votes) < required:
            raise probes.ProbeError(
                f"the quorum needs this peer: {required} other peers must be ready, but only {votes} are. "
                "Repair the others first, or accept an outage with `-e javacluster_allow_outage=true`"
            )
    return {}


def check_idle(params: dict[str, Any]) -> dict[str, Any]:
    """Return if the node has no job, and leads only because it is the only live peer."""
    info = probes.read_cluster(params["member"])
    (own,) = (row for row in info["nodes"] if row["id"] == info["node"])
    live_peers = [row for row in info["nodes"] if row["role"] == "peer" and row["status"] == "ALIVE"]
    if own["running"] or own["waiting"] or (info["leader"] == info["node"] and len(live_peers) > 1):
        raise probes.ProbeError("the node still runs jobs or leads")
    return {}


def check_led(params: dict[str, Any]) -> dict[str, Any]:
    """Return the leader that the node knows."""
    leader = probes.read_cluster(params["member"])["leader"]
    if leader is None:
        raise probes.ProbeError("no leader is known")
    return {"leader": leader}


def read_steps(member: probes.Member) -> dict[int, str]:
    """Return the step of each node that starts, by id, as far as this node knows."""
    try:
        rows = probes.read_cluster(member)["nodes"]
    except probes.ProbeError:
        return {}
    steps = {row["id"]: (row.get("trouble") or "").partition(PREPARING)[2] for row in rows}
    return {node: step for node, step in steps.items() if step}


def read_closed_ports(params: dict[str, Any]) -> list[dict[str, Any]]:
    """Return the ports of other members that do not respond; nothing if this node itself does not."""
    try:
        rows = probes.read_cluster(params["member"])["nodes"]
    except probes.ProbeError:
        return []
    alive = {row["id"] for row in rows if row["status"] == "ALIVE"}
    closed: list[dict[str, Any]] = find_closed(params["member"], params["members"], alive)
    return closed


def main() -> None:
    """Run the module."""
    module = AnsibleModule(ARGUMENTS, supports_check_mode=True)
    checks = {"ready": check_ready, "dispensable": check_dispensable, "idle": check_idle, "led": check_led}
    check = checks[module.params["state"]]
    member = module.params["member"]
    deadline = time.monotonic() + module.params["timeout_s"]  # noqa: TID251
    seen: set[str] = set()
    while True:
        try:
            module.exit_json(changed=False, **check(module.params))
        except probes.ProbeError as error:
            steps = read_steps(member)
            seen.update(f"{node}: {step}" for node, step in steps.items())
            if time.monotonic() > deadline:  # noqa: TID251
                own_step = steps.get(int(member["id"]), "")
                closed = read_closed_ports(module.params)
                module.exit_json(
                    changed=False, obstacle=str(error), steps=sorted(seen), step=own_step, closed=closed
                )
        time.sleep(module.params["poll_s"])


if __name__ == "__main__":
    main()
