"""The file with the address of the database that gateways share: errors have remedies and no secrets."""

from __future__ import annotations

import sys
from pathlib import Path

import msgspec
import pytest

from twisted.internet.task import Clock

from cluster.config import GatewaySettings, NodeConfig
from cluster.errors import ConfigError
from cluster.gateway.store.engine import SharedEngine
from cluster.gateway.store.postgres_config import create_shared_database
from cluster.net.disk.atomic_write import read_secret


def opened(path: Path | str) -> SharedEngine | None:
    """Nothing connects here."""
    config = msgspec.convert(
        {
            "cluster": "demo",
            "node": 0,
            "key_file": "cluster.key",
            "tls": {"authority": "a", "certificate": "c", "key": "k"},
            "members": [{"id": 0, "host": "127.0.0.1", "udp": 1, "http": 2, "role": "gateway"}],
        },
        NodeConfig,
    )
    config = msgspec.structs.replace(config, gateway=GatewaySettings(jobs_store_file=str(path)))
    return create_shared_database(config, Clock(), read_secret)


@pytest.fixture
def address(tmp_path: Path) -> Path:
    path = tmp_path / "address"
    path.touch(0o600)
    path.write_text(f"host={tmp_path} dbname=jobs password=secret\n")
    return path


def test_connection_string_file_must_be_private(address: Path) -> None:
    assert opened("") is None
    assert opened(address) is not None
    address.chmod(0o644)
    with pytest.raises(ConfigError, match=r"jobs_store_file: .*open to others .*chmod 600"):
        opened(address)


def test_missing_file_and_invalid_connection_string_are_reported_with_a_remedy(address: Path) -> None:
    with pytest.raises(ConfigError, match=r"jobs_store_file: .*none: the address of the database is missing"):
        opened(address.with_name("none"))
    address.write_text("secret")
    with pytest.raises(ConfigError, match="write `host=") as caught:
        opened(address)
    assert "secret" not in str(caught.value)


def test_a_missing_driver_is_named_with_the_command_that_installs_it(
    address: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setitem(sys.modules, "psycopg", None)
    for name in ("postgres", "postgres_connection"):
        monkeypatch.delitem(sys.modules, f"cluster.gateway.store.{name}", raising=False)
    with pytest.raises(ConfigError, match=r"driver is missing .*: run `pip install"):
        opened(address)
