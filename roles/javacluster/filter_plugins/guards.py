"""Decides whether a run may start: it must not strand a job store, start an empty one, or revive a token.

The filters read nothing. They get the inventory's gateways and the surveys of the hosts.
"""

from __future__ import annotations

import hashlib
import re
from collections.abc import Callable, Iterator, Mapping, Sequence
from dataclasses import dataclass, field
from typing import Any
from urllib.parse import unquote

import yaml

Survey = Mapping[str, Any]
"""The result of library/javacluster_survey.py."""

_LEAVE = "`-e javacluster_require_move=false`"
_MANUAL = "docs/operate/maintenance.md#replace-a-gateway"
_DIGEST = re.compile(r"\b[0-9a-f]{64}\b")


@dataclass(frozen=True)
class Gateway:
    """A gateway of the inventory. The last five attributes are known only for the hosts that the run changes.

    Attributes:
        found: its survey; empty if it is dead or outside `--limit`.
        state_directory: that of its new node.yml.
        has_database: whether its new node.yml names a database.
        database: the connection string that the inventory gives it, if any.
        former_database: the one on its host.
        tokens: the hashes of the tokens that it gets.
    """

    host: str
    id: int
    address: str
    is_retired: bool = False
    found: Survey = field(default_factory=dict)
    state_directory: str = ""
    has_database: bool = False
    database: str = field(default="", repr=False)
    former_database: str = field(default="", repr=False)
    tokens: Sequence[str] = ()


@dataclass(frozen=True)
class Member:
    """A gateway that the cluster had before this run. Only the controller's record knows its `host`."""

    id: int
    address: str
    host: str = ""

    def is_same(self, gateway: Gateway) -> bool:
        """Whether the inventory still names this machine. A new machine may have been given the same id."""
        config = _read_config(gateway.found)
        has_moved = config.get("node") == self.id and _is_gateway(config)
        return gateway.address == self.address or has_moved


def _read_config(found: Survey) -> Mapping[str, Any]:
    """Return the host's node.yml; nothing for a bare host, or a damaged file that the run replaces."""
    try:
        config = yaml.safe_load(str(found.get("config", "")))
    except yaml.YAMLError:
        return {}
    return config if isinstance(config, dict) else {}


def _read_role(config: Mapping[str, Any]) -> str:
    return next((one["role"] for one in config.get("members", ()) if one["id"] == config.get("node")), "")


def _is_gateway(config: Mapping[str, Any]) -> bool:
    return _read_role(config) == "gateway"


def _uses_database(found: Survey) -> bool:
    return bool((_read_config(found).get("gateway") or {}).get("jobs_store_file"))


def _list_members(surveys: Sequence[Survey], recorded: Mapping[str, Mapping[str, Any]]) -> list[Member]:
    """Return the gateways of the controller's record, and of the node.yml that was written last.

    An older node.yml, as on a host that was down, may list gateways that have been retired since.
    """
    members = {
        node["address"]: Member(int(node["id"]), node["address"], host)
        for host, node in recorded.items()
        if node["role"] == "gateway"
    }
    witnesses = [found for found in surveys if _read_role(_read_config(found)) in {"gateway", "peer"}]
    if witnesses:
        for one in _read_config(max(witnesses, key=lambda found: found["config_time"]))["members"]:
            if one["role"] == "gateway":
                members.setdefault(one["host"], Member(int(one["id"]), one["host"]))
    return list(members.values())


def _locate(connection: str) -> tuple[set[str], str]:
    """Return the hosts and the database's name in a libpq connection string of either form."""
    uri = re.match(r"\s*postgres(?:ql)?://(?:[^/?]*@)?([^/?]*)/?([^?]*)", connection)
    words = dict(re.findall(r"(?:^|[\s?&])(host|hostaddr|dbname)\s*=\s*'?([^\s'&]*)", connection))
    hosts = words.get("host") or words.get("hostaddr") or (uri[1] if uri else "")
    names = {re.sub(r"(\]|^[^:]*):\d+$", r"\1", host).strip("[]") for host in hosts.split(",")}
    return names, words.get("dbname") or (unquote(uri[2]).strip() if uri else "")


def _is_other_database(gateway: Gateway) -> bool:
    """A new password, or another host beside a former one, leads to the same data."""
    if not (gateway.database and gateway.former_database):
        return False
    (hosts, name), (former_hosts, former_name) = _locate(gateway.database), _locate(gateway.former_database)
    return name != former_name or hosts.isdisjoint(former_hosts)


def _declare_lost(name: str) -> str:
    return f"`-e javacluster_lost_gateways={name}`"


def _check_unlisted(gateways: Sequence[Gateway], members: Sequence[Member]) -> Iterator[str]:
    for member in members:
        if not any(map(member.is_same, gateways)):
            name = f"{member.host} ({member.address})" if member.host else f"at {member.address}"
            yield (
                f"The gateway {name} has left the inventory without being retired. It would keep its grades, "
                "and accept revoked tokens. List it in `gateways` again, and retire it. If it is dead for "
                f"good, declare that with {_declare_lost(member.host or member.address)}. See {_MANUAL}"
            )


def _check_lost_stores(gateways: Sequence[Gateway], members: Sequence[Member]) -> Iterator[str]:
    """Name each gateway that has had a store of its own, and whose host lacks it."""
    for gateway in gateways:
        found = gateway.found
        if not gateway.state_directory or gateway.has_database or _uses_database(found) or found["stores"]:
            continue
        # The members name a new gateway when it has its release, and its first start makes the store.
        is_replaced = not found["releases"] and any(member.is_same(gateway) for member in members)
        if is_replaced or (_is_gateway(_read_config(found)) and not found["is_pending"]):
            yield (
                f"{gateway.host} would start with an empty job store, because {gateway.state_directory} has "
                "none. Mount its disk, or correct its address. If the store is lost, declare that with "
                f"{_declare_lost(gateway.host)}, and then restore a backup. See {_MANUAL}"
            )


def _check_switch(gateway: Gateway) -> Iterator[str]:
    """Name the store that an installed gateway would no longer serve."""
    if _uses_database(gateway.found):
        if not gateway.has_database or _is_other_database(gateway):
            yield (
                f"{gateway.host} has its jobs and grades in a database that the inventory no longer names. "
                f"Name it again. If you have moved the data, or will restore a backup, pass {_LEAVE}"
            )
    elif gateway.has_database and gateway.found["stores"]:
        yield (
            f"{gateway.host} has its jobs and grades in its own file, and the inventory now has a database. "
            "Move them and complete this run with `ansible-playbook playbooks/move_store.yml`. To leave them "
            f"behind, pass {_LEAVE}"
        )
    elif former := set(gateway.found["stores"]) - {gateway.state_directory.rstrip("/")}:
        yield (
            f"{gateway.host} would leave its jobs and grades behind in {former.pop()}. Set "
            "javacluster_state_directory to that again, or stop the gateway and move the directory to "
            f"{gateway.state_directory}. To leave them behind, pass {_LEAVE}"
        )


def _check_succession(gateways: Sequence[Gateway], members: Sequence[Member]) -> Iterator[str]:
    """Name the retired gateways if only new ones remain, which don't get their store."""
    known = [gateway for gateway in gateways if any(member.is_same(gateway) for member in members)]
    remaining = [gateway for gateway in gateways if not gateway.is_retired]
    if not remaining or any(gateway in known or gateway.found.get("stores") for gateway in remaining):
        return
    is_shared = any(gateway.has_database for gateway in remaining)
    for gateway in known:
        if not gateway.found and not is_shared:
            yield (
                f"The retired gateway {gateway.host} does not respond, and its successor would start with an "
                f"empty job store. If it is dead for good, declare that with {_declare_lost(gateway.host)}, "
                f"and then restore a backup. See {_MANUAL}"
            )
        elif gateway.found and not (is_shared and _uses_database(gateway.found)):
            yield (
                f"The retired gateway {gateway.host} has the jobs and grades, and its successor would start "
                "with an empty job store. Take it out of `retired` until you have moved them. To leave them "
                f"behind, pass {_LEAVE}. See {_MANUAL}"
            )


def _check_database(gateways: Sequence[Gateway], hosts: Sequence[Survey]) -> Iterator[str]:
    """Refuse a new replicated database in place of an earlier one. `hosts` has an empty survey if absent."""
    if not hosts or not all(hosts) or any(found["has_database"] for found in hosts):
        return
    kept = sorted(path for found in hosts for path in found["kept_databases"])
    if kept or any(_uses_database(gateway.found) for gateway in gateways):
        remains = f" reset.yml has kept the former one in {kept[0]}." if kept else ""
        yield (
            f"No host of jobs_database has the database, so the gateways would get an empty one.{remains} "
            f"Correct the hosts' addresses, or pass {_LEAVE} and then restore a backup"
        )


def _check_tokens(gateways: Sequence[Gateway]) -> Iterator[str]:
    revoked = set(list_revoked_tokens([gateway.found for gateway in gateways]))
    if revived := sorted(revoked.intersection(digest for one in gateways for digest in one.tokens)):
        yield (
            "The controller's tokens.yml or owner.token is outdated: it would revive the revoked tokens "
            f"whose hashes begin with {', '.join(digest[:8] for digest in revived)}. Get the current file "
            "from the controller that last changed the cluster. See docs/operate/access.md#change-tokens"
        )


def hash_tokens(tokens_file: str, owner_token: str = "") -> list[str]:
    """Return the hashes in the text of a tokens.yml, and that of the owner's token."""
    owner = [hashlib.sha256(owner_token.strip().encode()).hexdigest()] if owner_token.strip() else []
    return _DIGEST.findall(re.sub("#.*", "", tokens_file)) + owner


def list_revoked_tokens(surveys: Sequence[Survey]) -> list[str]:
    """Return the hashes of the tokens that a gateway has had, and no longer has."""
    revoked = (set(found["tokens_seen"]) - set(found["tokens"]) for found in surveys if found)
    return sorted(set().union(*revoked))


def guard(
    inventory: Sequence[Mapping[str, Any]],
    surveys: Mapping[str, Survey],
    *,
    retired: Sequence[str] = (),
    database_hosts: Sequence[str] = (),
    recorded: Mapping[str, Mapping[str, Any]] | None = None,
    lost: str | Sequence[str] = (),
    may_leave_store: bool = False,
) -> list[str]:
    """Return each reason why the run must stop, with its remedy.

    Args:
        inventory: the attributes of each `Gateway`, also of a retired one.
        surveys: those of all hosts that were asked, by host.
        retired: the retired hosts.
        database_hosts: the hosts of the replicated database.
        recorded: the controller's record of the nodes, by host.
        lost: the names or addresses of gateways whose stores are lost; a text separates them by commas.
        may_leave_store: whether a gateway may stop serving a store that still exists.
    """
    gateways = [
        Gateway(**one, is_retired=one["host"] in retired, found=surveys.get(one["host"], {}))
        for one in inventory
    ]
    if gateways and all(gateway.is_retired for gateway in gateways):
        return [f"No client could use the cluster without a gateway: add a successor first. See {_MANUAL}"]
    names = set(re.split(r"[\s,]+", lost) if isinstance(lost, str) else lost) - {""}
    names |= {gateway.address for gateway in gateways if gateway.host in names}
    staying = [found for host, found in surveys.items() if host not in retired]
    members = [
        member
        for member in _list_members(staying, recorded or {})
        if names.isdisjoint({member.host, member.address})
    ]
    problems = [
        *_check_unlisted(gateways, members),
        *_check_lost_stores([gateway for gateway in gateways if gateway.address not in names], members),
        *_check_tokens(gateways),
    ]
    if not may_leave_store:
        problems += [text for one in gateways if one.state_directory for text in _check_switch(one)]
        problems += _check_succession(gateways, members)
        problems += _check_database(gateways, [surveys.get(host, {}) for host in database_hosts])
    return problems


class FilterModule:
    """Ansible's entry point."""

    def filters(self) -> dict[str, Callable[..., Any]]:
        return {
            "javacluster_guard": guard,
            "javacluster_hash_tokens": hash_tokens,
            "javacluster_list_revoked_tokens": list_revoked_tokens,
        }
