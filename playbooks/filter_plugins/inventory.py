"""Ansible filters that derive what an inventory leaves out. A variable that the inventory has always wins.

Most return arguments of `add_host`, which unlike `set_fact` also reaches the hosts outside --limit.
"""

from __future__ import annotations

import json
import re
from collections import defaultdict
from collections.abc import Callable, Mapping
from contextlib import suppress
from difflib import get_close_matches
from typing import Any

from jinja2 import UndefinedError

Groups = Mapping[str, list[str]]
Hosts = Mapping[str, Mapping[str, Any]]
"""Ansible's `hostvars`. Reading a value evaluates its template."""
Record = Mapping[str, Any]
"""The controller's nodes.yml: `nodes` by their hosts' names, and the `next_id`."""

ROLES = {"gateways": "gateway", "peers": "peer", "workers": "worker"}
GROUPS = (*ROLES, "retired", "monitoring", "jobs_database")
SIMILARITY = 0.82
"""Makes `monitor` a misspelling of `monitoring`, but `required` none of `retired`."""
FILLERS = {"javacluster", "cluster", "job", "jobs", "host", "hosts", "node", "nodes", "server", "servers"}
"""Words that add nothing to a group's name: `retired_hosts` is `retired`."""
DATABASE_HOSTS_MIN = 3
PORTS = {
    "gateway": {"udp": 8000, "tcp": 0, "http": 8888},
    "peer": {"udp": 8010, "tcp": 8012, "http": 8013},
    "worker": {"udp": 8010, "tcp": 0, "http": 8013},
}
SUFFIX = "-peer"
"""Ends the name, the unit, the user and the directories of a peer on a gateway's host."""
SECOND_NODE = {
    "javacluster_role": "peer",
    "javacluster_tokens_file": "",
    **{f"javacluster_{name}": port for name, port in PORTS["peer"].items()},
    **dict.fromkeys(
        ("javacluster_service", "javacluster_user", "base_user", "pki_group"), "javacluster-peer"
    ),
    **dict.fromkeys(("javacluster_directory", "base_directory", "pki_directory"), "/etc/javacluster-peer"),
    "javacluster_prefix": "/opt/javacluster-peer",
    "javacluster_state_directory": "/var/lib/javacluster-peer",
    "javacluster_log_directory": "/var/log/javacluster-peer",
}
"""The variables of a peer on a gateway's host. With its own user, it can't read the gateway's store."""
NOT_INHERITED = {*SECOND_NODE, "ansible_facts", "javacluster_id", "javacluster_member", "javacluster_members"}
MACHINE_GROUPS = {"all", "gateways", "monitoring", "jobs_database"}
"""The groups of a gateway's host that its peer does not join."""

_UNIT = re.compile(r"^Description=javacluster (?P<role>gateway|peer|worker) (?P<id>\d+)", re.MULTILINE)


def _list_roles(groups: Groups, name: str) -> list[str]:
    return [role for group, role in ROLES.items() if name in groups.get(group, ())]


def _list_hosts(groups: Groups) -> list[str]:
    return list(dict.fromkeys(name for group in (*ROLES, "cluster") for name in groups.get(group, ())))


def _inherit(host: Mapping[str, Any], *prefixes: str) -> dict[str, Any]:
    """Return the host's variables. One that reads `hostvars` has no value here, and comes from a group."""
    inherited = {}
    for key in host:
        if key.startswith(prefixes) and key not in NOT_INHERITED:
            with suppress(UndefinedError):
                json.dumps(host[key], default=str)  # evaluates the nested templates too
                inherited[key] = host[key]
    return inherited


def _guess_meant(groups: Groups, group: str) -> list[str]:
    """Return the one of `GROUPS` that a group seems to stand for, if any.

    An inventory may have groups of its own, such as another program's `database`. So a name that is not close
    to ours counts only if the group has nothing but this cluster's hosts.
    """
    if close := get_close_matches(group.lower(), GROUPS, 1, SIMILARITY):
        return close
    if not {*groups[group]} <= {*_list_hosts(groups)}:
        return []
    words = [word for word in re.split("[_-]", group.lower()) if word not in FILLERS]
    if words == ["retired"]:
        return ["retired"]
    could_replicate = len(groups[group]) >= DATABASE_HOSTS_MIN and not groups.get("jobs_database")
    return ["jobs_database"] if words in (["database"], ["databases"]) and could_replicate else []


def _list_misspelt(groups: Groups) -> list[str]:
    return [
        f"The group `{group}` has no effect: if you mean `{meant}`, rename it, "
        "and otherwise give it a less similar name"
        for group, members in groups.items()
        for meant in _guess_meant(groups, group)
        if not {*members} <= {*groups.get(meant, ())}
    ]


def check_groups(groups: Groups, hosts: Hosts, installs: bool) -> list[str]:
    """Return why the groups make no cluster. Only a run that `installs` needs a complete one."""
    names = _list_hosts(groups)
    if not names:
        found = ", ".join(group for group in groups if groups[group] and group != "all") or "none"
        return [f"The inventory has no host in `gateways`, `peers` or `workers`. Groups with hosts: {found}"]
    problems = _list_misspelt(groups) if installs else []
    staying = set()
    for name in names:
        roles, given = _list_roles(groups, name), hosts[name].get("javacluster_role")
        if roles == ["gateway", "peer"]:
            if given not in {None, "gateway"}:
                problems.append(
                    f"{name} is gateway and peer, so it can't have one javacluster_role. Remove that "
                    "variable and the ports from the groups' variables: they follow from the groups"
                )
            if name + SUFFIX in groups["all"]:
                problems.append(f"{name}{SUFFIX} is the name of the peer on {name}: rename that host")
        elif len(roles) > 1 and (not given or "gateway" in roles):
            problems.append(f"{name} can't be {' and '.join(roles)}. A peer also works: list it in `peers`")
        elif given:
            roles = [given]
        elif not roles and installs:
            problems.append(f"{name} has no role: list it in `gateways`, `peers` or `workers`")
        if name not in groups.get("retired", ()):
            staying.update(roles)
    if installs:
        problems += [
            f"The cluster needs a host in `{role}s` that is not retired. One host can be gateway and peer"
            for role in ("gateway", "peer")
            if role not in staying
        ]
    return problems


def derive_nodes(groups: Groups, hosts: Hosts, record: Record) -> list[dict[str, Any]]:
    """Return each host with its role and its ports, and a further host for a peer beside a gateway."""
    recorded = record.get("nodes", {})
    nodes = []
    for name in _list_hosts(groups):
        host, roles = hosts[name], _list_roles(groups, name)
        role = host.get("javacluster_role") or next(iter(roles), "")
        derived = {"role": role, **PORTS[role]} if role in PORTS else {}
        missing = {f"javacluster_{key}": derived[key] for key in derived if f"javacluster_{key}" not in host}
        nodes.append({"name": name, "groups": ["cluster"], "javacluster_recorded": recorded, **missing})
        is_shared = roles == ["gateway", "peer"]
        if is_shared or recorded.get(name + SUFFIX, {}).get("machine") == name:
            joined = {*host["group_names"], "cluster", "peers", "cohosted"} - MACHINE_GROUPS
            nodes.append(
                {
                    "ansible_host": name,
                    **_inherit(host, "ansible_", "inventory_dir", "inventory_file"),
                    **SECOND_NODE,
                    "name": name + SUFFIX,
                    "groups": sorted(joined if is_shared else {*joined, "retired"}),
                    "javacluster_machine": name,
                    "javacluster_recorded": recorded,
                }
            )
    return nodes


def _read_unit(host: Mapping[str, Any]) -> dict[str, str]:
    """Return the role and the id of the installed node, from the output of reach.yml's probe."""
    found = _UNIT.search(host.get("reach_attempt", {}).get("stdout", ""))
    return found.groupdict() if found else {}


def derive_ids(groups: Groups, hosts: Hosts, record: Record) -> dict[str, int]:
    """Return each node's id: the inventory's, the installed one, the recorded one, or else an unused one."""
    names, recorded = _list_hosts(groups), record.get("nodes", {})
    ids = {}
    for name in names:
        found = hosts[name].get("javacluster_id", _read_unit(hosts[name]).get("id"))
        if found is not None:
            ids[name] = int(found)
    for name in names:
        if name not in ids and name in recorded and recorded[name]["id"] not in ids.values():
            ids[name] = recorded[name]["id"]
    unused = max([record.get("next_id", 0), *(number + 1 for number in ids.values())])
    return ids | {name: number for number, name in enumerate((n for n in names if n not in ids), unused)}


def _advise_on_same_address(hosts: Hosts, names: list[str]) -> str:
    # A server that has installed itself has this variable for `all`, so the hosts that it adds get it too.
    if sum(hosts[name].get("ansible_connection") == "local" for name in names) > 1:
        return (
            "With `ansible_connection: local`, each of them is the controller itself: set that variable "
            "for one host only, and `ansible_user` for the others"
        )
    return "For a gateway and a peer on one host, list one name in both groups"


def check_machines(groups: Groups, hosts: Hosts, record: Record) -> list[str]:
    """Return why the nodes, whose addresses are known, can't be installed on the hosts as they are."""
    names = [name for name in _list_hosts(groups) if name not in groups.get("retired", ())]
    problems = []
    by_address = defaultdict(list)
    for name in names:
        host = hosts[name]
        if "javacluster_machine" not in host:
            by_address[host["javacluster_address"]].append(name)
        if name + SUFFIX not in groups.get("cohosted", ()):
            continue
        installed = _read_unit(host).get("role") or record.get("nodes", {}).get(name, {}).get("role")
        if {installed or "gateway", host["javacluster_role"]} != {"gateway"}:
            problems.append(
                f"{name} is installed as a {installed}, and can't change that role in place. Keep its groups "
                "as they were, retire it, and then list it again"
            )
        if {int(host[f"javacluster_{port}"]) for port in ("udp", "http")} & {*PORTS["peer"].values()}:
            problems.append(f"The gateway on {name} has a port of its peer: {PORTS['peer']}")
    return problems + [
        f"{' and '.join(same)} have the same address, {address}. {_advise_on_same_address(hosts, same)}"
        for address, same in by_address.items()
        if len(same) > 1
    ]


def list_unknown(groups: Groups, hosts: Hosts, record: Record) -> list[str]:
    """Return the peers and gateways of an installed cluster whose ids this run could only guess."""
    names = _list_hosts(groups)
    if record or not any(_read_unit(hosts[name]) for name in names):
        return []
    skipped = {*groups.get("reachable", ()), *groups.get("retired", ()), *groups.get("workers", ())}
    return [name for name in names if name not in skipped and "javacluster_id" not in hosts[name]]


def _describe(host: Mapping[str, Any]) -> dict[str, Any]:
    numbers = {key: int(host[f"javacluster_{key}"]) for key in ("udp", "tcp", "http")}
    identity = {"id": int(host["javacluster_id"]), "role": host["javacluster_role"]}
    return {**identity, "host": host["javacluster_address"], **numbers}


def _needs_tokens(host: Mapping[str, Any]) -> bool:
    if host.get("javacluster_role") != "gateway" or "javacluster_tokens_file" in host:
        return False
    settings = {}
    for part in ("javacluster_settings", "javacluster_role_settings"):
        settings.update(host.get(part, {}).get("gateway", {}))
    return not settings.get("allow_anonymous") and not settings.get("tokens_file")


def derive_members(groups: Groups, hosts: Hosts) -> list[dict[str, Any]]:
    """Return each host with the variables that need the ids and addresses of the nodes."""
    names = [name for name in _list_hosts(groups) if "javacluster_role" in hosts[name]]
    members = [_describe(hosts[name]) for name in names if name not in groups.get("retired", ())]
    nodes = []
    for name in names:
        host = hosts[name]
        derived: dict[str, Any] = {} if "javacluster_members" in host else {"javacluster_members": members}
        if "javacluster_machine" in host:
            derived |= _inherit(hosts[host["javacluster_machine"]], "javacluster_", "java_", "base_", "pki_")
        if _needs_tokens(host):
            derived |= {
                "javacluster_tokens_file": f"{host['inventory_dir']}/tokens.yml",
                "__javacluster_makes_tokens": True,
            }
        if derived:
            nodes.append({**derived, "name": name})
    return nodes


def record_nodes(groups: Groups, hosts: Hosts, record: Record) -> dict[str, Any]:
    """Return the record of the inventory's nodes. A host that was deleted from it leaves its id unused."""
    nodes = {}
    for name in _list_hosts(groups):
        if name in groups.get("retired", ()) and name not in record.get("nodes", {}):
            continue
        member = _describe(hosts[name])
        nodes[name] = {"id": member["id"], "role": member["role"], "address": member["host"]}
        if "javacluster_machine" in hosts[name]:
            nodes[name]["machine"] = hosts[name]["javacluster_machine"]
    next_id = max([record.get("next_id", 0), *(node["id"] + 1 for node in nodes.values())])
    return {"next_id": next_id, "nodes": nodes}


def order_reboots(groups: Groups) -> list[list[str]]:
    """Return the nodes of each machine, the leader's last. A gateway shares the turn of its host's peer."""
    turns = ("turn_broken", "turn_gateway", "turn_follower", "turn_leader")
    cohosted = groups.get("cohosted", ())
    ordered = [name for turn in turns for name in groups.get(turn, ())]
    return [
        [name.removesuffix(SUFFIX), name] if name in cohosted else [name]
        for name in ordered
        if not (name + SUFFIX in cohosted and name + SUFFIX in ordered)
    ]


class FilterModule:
    """Ansible's entry point."""

    def filters(self) -> dict[str, Callable[..., Any]]:
        """Return the filters by name."""
        checks = (check_groups, check_machines, list_unknown)
        functions = (*checks, derive_nodes, derive_ids, derive_members, record_nodes, order_reboots)
        return {f"inventory_{function.__name__}": function for function in functions}
