"""The authority, certificates and keys: made once, kept if good, refused if open to others (X1, X2)."""

from __future__ import annotations

import stat
from datetime import UTC, datetime, timedelta
from pathlib import Path

import pytest
from cryptography import x509

from cluster.errors import ConfigError, EnvironmentFault, RemoteProtocolError
from cluster.ids import NodeId, Role
from cluster.net.tls.ca import create_authority, create_key_file, issue
from cluster.net.tls.identity import Identity, load_keyring, load_tls_options, read_identity, require_identity
from tests.support.core.channels import files_of

NOW = datetime(2026, 1, 1, tzinfo=UTC)
FILES = ("node.key", "node.pem", "authority.pem")


@pytest.fixture
def authority(tmp_path: Path) -> Path:
    create_authority(tmp_path / "authority", "c", at=NOW)
    return tmp_path / "authority"


@pytest.fixture
def node(authority: Path, tmp_path: Path) -> Path:
    issue(authority, "c", NodeId(2), Role.WORKER, tmp_path / "node", at=NOW)
    return tmp_path / "node"


def content(directory: Path) -> dict[str, bytes]:
    return {path.name: path.read_bytes() for path in directory.iterdir()}


def certificate(directory: Path) -> x509.Certificate:
    return x509.load_pem_x509_certificate((directory / "node.pem").read_bytes())


def test_x2_a_certificate_names_node_role_and_cluster(node: Path) -> None:
    assert read_identity(certificate(node)) == Identity("c", Role.WORKER, NodeId(2))
    assert Identity("c", Role.WORKER, NodeId(2)).to_uri() == "javacluster://c/worker/2"


def test_certificates_are_long_lived_and_backdated(node: Path, authority: Path) -> None:
    mine = certificate(node)
    theirs = x509.load_pem_x509_certificate((authority / "authority.pem").read_bytes())
    assert mine.not_valid_before_utc == NOW - timedelta(days=1)
    assert mine.not_valid_after_utc > NOW + timedelta(days=2 * 365)
    assert theirs.not_valid_after_utc == NOW + timedelta(days=36500)


def test_only_the_owner_may_read_keys(node: Path, authority: Path, tmp_path: Path) -> None:
    create_key_file(tmp_path / "cluster.key")
    for path in (node / "node.key", authority / "authority.key", tmp_path / "cluster.key"):
        assert stat.S_IMODE(path.stat().st_mode) == 0o600


def test_a_second_run_changes_no_file(node: Path, authority: Path, tmp_path: Path) -> None:
    create_key_file(tmp_path / "cluster.key")
    before = content(node), content(authority), (tmp_path / "cluster.key").read_bytes()
    create_authority(authority, "c", at=NOW)
    issue(authority, "c", NodeId(2), Role.WORKER, node, at=NOW)
    create_key_file(tmp_path / "cluster.key")
    assert before == (content(node), content(authority), (tmp_path / "cluster.key").read_bytes())


def test_a_certificate_that_expires_soon_or_names_another_node_is_replaced(
    node: Path, authority: Path
) -> None:
    old = content(node)
    issue(authority, "c", NodeId(2), Role.WORKER, node, at=NOW + timedelta(days=700))
    renewed = content(node)
    assert all(renewed[name] != old[name] for name in ("node.key", "node.pem"))
    issue(authority, "c", NodeId(2), Role.PEER, node, at=NOW + timedelta(days=700))
    assert read_identity(certificate(node)).role is Role.PEER


@pytest.mark.parametrize("missing", FILES)
def test_a_crash_in_the_middle_is_repaired_by_the_next_run(node: Path, authority: Path, missing: str) -> None:
    (node / missing).unlink()
    issue(authority, "c", NodeId(2), Role.WORKER, node, at=NOW)
    assert set(content(node)) == set(FILES)
    load_tls_options(files_of(node))


def test_an_incomplete_authority_is_not_accepted(tmp_path: Path, authority: Path) -> None:
    (authority / "authority.key").unlink()
    with pytest.raises(EnvironmentFault, match="the authority's private key is missing"):
        issue(authority, "c", NodeId(2), Role.WORKER, tmp_path / "node")


def test_another_clusters_authority_is_refused(authority: Path) -> None:
    with pytest.raises(EnvironmentFault, match="another cluster's authority, not that of d"):
        create_authority(authority, "d")


@pytest.mark.parametrize("mode", [0o644, 0o604, 0o660, 0o666])
def test_a_secret_that_is_open_to_others_is_refused_with_the_remedy(node: Path, mode: int) -> None:
    (node / "node.key").chmod(mode)
    with pytest.raises(EnvironmentFault, match=r"chmod 600 .*node\.key"):
        load_tls_options(files_of(node))


def test_the_services_group_may_read_a_secret(node: Path) -> None:
    (node / "node.key").chmod(0o640)
    load_tls_options(files_of(node))


@pytest.mark.parametrize("name", FILES)
def test_missing_or_damaged_files_are_named(node: Path, name: str) -> None:
    path = node / name
    path.write_bytes(b"not PEM")
    with pytest.raises(EnvironmentFault, match=name):
        load_tls_options(files_of(node))
    path.unlink()
    with pytest.raises(EnvironmentFault, match=rf"{name}: the .* is missing; run `javacluster init`"):
        load_tls_options(files_of(node))


def test_files_that_do_not_fit_each_other_are_refused(node: Path, authority: Path, tmp_path: Path) -> None:
    issue(authority, "c", NodeId(3), Role.WORKER, tmp_path / "three", at=NOW)
    key = (node / "node.key").read_bytes()
    (node / "node.key").write_bytes((tmp_path / "three" / "node.key").read_bytes())
    with pytest.raises(EnvironmentFault, match="does not belong to"):
        load_tls_options(files_of(node))
    (node / "node.key").write_bytes(key)
    create_authority(tmp_path / "other", "c", at=NOW)
    (node / "authority.pem").write_bytes((tmp_path / "other" / "authority.pem").read_bytes())
    with pytest.raises(EnvironmentFault, match="not issued by"):
        load_tls_options(files_of(node))


def test_a_node_refuses_to_start_with_another_nodes_certificate(node: Path) -> None:
    """X2: the node itself says what is wrong; else only the refusals of its peers would show it."""
    require_identity(files_of(node), Identity("c", Role.WORKER, NodeId(2)))
    with pytest.raises(EnvironmentFault, match="is that of javacluster://c/worker/2"):
        require_identity(files_of(node), Identity("c", Role.WORKER, NodeId(3)))


def test_the_key_file_is_a_keyring(tmp_path: Path) -> None:
    path = tmp_path / "keys" / "cluster.key"
    create_key_file(path)
    assert load_keyring(path).newest == 1
    path.write_text("1 short\n")
    with pytest.raises(ConfigError, match=r"cluster\.key: line 1"):
        load_keyring(path)


def test_x2_an_authority_names_no_node(authority: Path) -> None:
    with pytest.raises(RemoteProtocolError, match="names no node"):
        read_identity(x509.load_pem_x509_certificate((authority / "authority.pem").read_bytes()))
