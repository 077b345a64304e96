"""`node.yml`: its defaults, profiles and rules (L4, N5, G3, G7)."""

from __future__ import annotations

from pathlib import Path

import pytest
import yaml

from cluster.config import PROFILES, load, parse
from cluster.errors import ConfigError
from cluster.ids import Role
from tests.support.node_config import node_document, parse_node, problems_of


def test_what_is_left_out_has_the_defaults_of_the_lan() -> None:
    config = parse_node()
    assert (config.timing.heartbeat_s, config.timing.lease_s, config.timing.guard_s) == (0.1, 0.4, 0.425)
    assert (config.gossip.interval_s, config.limits.wall_s) == (0.25, 10.0)


def test_voters_are_the_peers_in_order() -> None:
    assert parse_node().voters == (1, 2)
    assert parse_node().me.role is Role.PEER


def test_a_misspelt_limit_is_refused() -> None:
    assert problems_of(limits={"wal_s": 5}) == ("$.limits.wal_s: unknown key; did you mean `wall_s`?",)


def test_a_repeated_section_is_refused_instead_of_losing_its_tokens_file() -> None:
    text = yaml.safe_dump(node_document(gateway={"tokens_file": "tokens.yml"}))
    with pytest.raises(ConfigError, match=r"\$\.gateway: the key is in line .* merge them"):
        parse(text + "gateway: {mcp: true}\n")


def test_a_peer_needs_a_port_for_work_and_every_port_its_own() -> None:
    members = node_document()["members"]
    problems = problems_of(
        members=[*members, {"id": 3, "role": "peer", "host": "h", "udp": 8010}, members[0] | {"udp": 9000}]
    )
    assert any("peer 3 needs a tcp port" in problem for problem in problems)
    assert any("udp port 8010 of h is used twice" in problem for problem in problems)
    assert any("id 0 appears twice" in problem for problem in problems)


def test_the_shipped_profiles_keep_their_own_rules() -> None:
    for profile in PROFILES:
        parse_node(profile=profile)
    slow, lan = parse_node(profile="slow"), parse_node()
    assert slow.timing.lease_s == 4 * lan.timing.lease_s
    assert slow.timing.guard_s == 4 * lan.timing.guard_s
    assert slow.gossip.interval_s == 4 * lan.gossip.interval_s


def test_own_intervals_win_over_the_profile() -> None:
    config = parse_node(profile="slow", gossip={"interval_s": 0.5})
    assert (config.gossip.interval_s, config.timing.heartbeat_s) == (0.5, 0.4)


def test_different_intervals_have_different_digests() -> None:
    assert parse_node().timing_digest() == parse_node(node=2).timing_digest()
    assert parse_node().timing_digest() != parse_node(gossip={"interval_s": 0.5}).timing_digest()


@pytest.mark.parametrize("text", ["", "[]", "a: [", "just text"])
def test_what_is_no_mapping_of_settings_is_refused_in_one_line(text: str) -> None:
    with pytest.raises(ConfigError) as caught:
        parse(text)
    assert "\n" not in str(caught.value)


def test_relative_paths_count_from_the_files_own_directory(tmp_path: Path) -> None:
    file = tmp_path / "node.yml"
    libraries = {"mine": ["jars/a.jar", "/opt/b.jar"]}
    document = node_document(key_file="/etc/key", log={"directory": "l"}, java={"libraries": libraries})
    document["gateway"] = {"jobs_store_file": "database"}
    file.write_text(yaml.safe_dump(document))
    config = load(file)
    assert config.key_file == "/etc/key"
    assert config.tls.key == str(tmp_path / "c.key")
    assert config.state_directory == str(tmp_path / "state")
    assert config.log.directory == str(tmp_path / "l")
    assert config.gateway.jobs_store_file == str(tmp_path / "database")
    assert config.java.libraries == {"mine": (str(tmp_path / "jars/a.jar"), "/opt/b.jar")}


def test_a_file_that_is_not_there_is_named(tmp_path: Path) -> None:
    with pytest.raises(ConfigError, match=r"none\.yml"):
        load(tmp_path / "none.yml")


@pytest.mark.parametrize(
    "limits", [{"wall_s": -1}, {"cpu_s": 0}, {"memory_bytes": 0}, {"processes": 3}, {"wall_s": float("nan")}]
)
def test_a_limit_that_no_program_could_run_under_is_refused(limits: dict[str, float]) -> None:
    """No value means unlimited, and none is so low that a node could start no JVM and would not know why."""
    (name,) = limits
    assert problems_of(limits=limits)[0].startswith(f"$.limits.{name}: must be at least")


@pytest.mark.parametrize("certificate", [{}, {"certifcate": "node.crt"}, {"certificate": 1}])
def test_a_fault_in_tls_is_one_problem(certificate: dict[str, object]) -> None:
    (problem,) = problems_of(tls={"authority": "ca.crt", "key": "node.key", **certificate})
    assert problem.startswith("$.tls.cert")
