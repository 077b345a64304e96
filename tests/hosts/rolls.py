"""The changes that a playbook made on the hosts, and their order."""

from __future__ import annotations

from tests.hosts.fleet import Fleet


def releases(fleet: Fleet, host: str) -> str:
    return fleet.run(host, "readlink /opt/javacluster/current").strip()


def changes(said: str) -> list[str]:
    """Return the changes that a playbook's output reports, as tasks with hosts."""
    found, task = [], ""
    for line in said.splitlines():
        if line.startswith(("TASK [", "RUNNING HANDLER [")):
            task = line.partition("[")[2].rpartition("]")[0]
        elif line.startswith("changed: ["):
            found.append(f"{task}: {line.removeprefix('changed: ').removesuffix(' => ')}")
    return found


def restarts(said: str) -> list[str]:
    """Return the hosts whose nodes a playbook restarted one after the other, in their order."""
    turns = said.split("PLAY [Restart one node after the other]")[1:]
    changed = [change for turn in turns for change in changes(turn.partition("\nPLAY ")[0])]
    return [change.rpartition("[")[2].removesuffix("]") for change in changed]


def in_turn(fleet: Fleet, said: str, leader: str, *dead: str) -> None:
    """Check that a roll restarted each node once: the gateway first, the leader last."""
    turns = restarts(said)
    assert sorted(turns) == sorted(set(fleet.all) - set(dead))
    assert turns[0] == fleet.group("gateways")[0]
    assert turns[-1] == leader
