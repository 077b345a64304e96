"""`javacluster keys purge` beside a running gateway, on SQLite and PostgreSQL."""

from __future__ import annotations

from pathlib import Path

import attrs
import msgspec
import pytest
from click.testing import CliRunner

from cluster.cli import keys, main
from cluster.config import GatewaySettings
from cluster.gateway.jobs.purge_watcher import POLL_S, PurgeWatcher
from cluster.gateway.store import retention, tenant_purge
from cluster.gateway.store.postgres_config import connect_shared_engine
from cluster.gateway.store.sqlite import FILE, SqliteEngine
from cluster.gateway.store.store import JobStore
from cluster.net.clock import monotonic_seconds, unix_seconds
from cluster.net.disk.atomic_write import read_secret
from tests.support.gateway import fake_gateway as fakes
from tests.support.store.job_store import add, claim, end_one, ending, hash_of, job
from tests.support.store.postgres import needed, running


@attrs.frozen
class Config:
    state_directory: str
    gateway: GatewaySettings
    cluster: str = "demo"
    node: int = 0


@pytest.fixture
def purge(tmp_path, monkeypatch):
    monkeypatch.setattr(tenant_purge, "PAUSE_S", 0.0)
    monkeypatch.setattr(retention, "PURGE_MAX", 2)

    def run(*arguments, settings=None, **options):
        monkeypatch.setattr(keys, "load", lambda _path: Config(str(tmp_path), settings or GatewaySettings()))
        return CliRunner().invoke(main, ["keys", "purge", *arguments, "--config", "node.yml"], **options)

    return run


@pytest.fixture(params=["sqlite", pytest.param("postgres", marks=[pytest.mark.exhaustive, needed])])
def store(request, tmp_path):
    """The store as a running gateway has it open."""
    if request.param == "sqlite":
        engine = SqliteEngine(tmp_path / FILE, GatewaySettings())
        yield JobStore(engine)
        engine.close()
        return
    with running() as server:
        address = tmp_path / "database"
        address.touch(0o600)
        address.write_text(server.address)
        config = Config("", GatewaySettings(jobs_store_file=str(address)))
        engine = connect_shared_engine(config, 0, monotonic_seconds, print, read_secret)
        yield JobStore(engine)
        engine.close()


def test_all_data_of_one_tenant_is_deleted_and_the_gateway_goes_on(store, purge, tmp_path):
    now = unix_seconds()
    for tenant in ("bob", "ann"):
        jobs = (job(f"{tenant}{number}", tenant, key=f"{tenant}{number}") for number in range(5))
        add(store, *(attrs.evolve(one, callback=f"http://{tenant}.example/") for one in jobs))
    assert len(claim(store)) == 10
    with store.transaction():
        for tenant in ("ann", "bob"):
            end_one(store, f"{tenant}0", ending(), now)
            store.delete_all([f"{tenant}1"], now)
            store.put_file(tenant, hash_of(b"shared"), b"shared", now)
        store.put_file("ann", "1" * 64, b"secret of ann", now)

    ran = purge("ann", "--yes", settings=store.engine.settings)
    assert (ran.exit_code, ran.stdout) == (0, "deleted from ann: 5 jobs, 4 pending callbacks, 2 uploads\n")

    add(store, job("new", "ann", key="ann1"))
    assert claim(store) == ["new"], "bob's running jobs are not requeued"
    with store.transaction():
        assert not end_one(store, "ann2", ending(), now)
        assert end_one(store, "bob2", ending(), now)
        assert {call.job for call in store.claim_callbacks(9, now + 1, 1).due} == {"bob0", "bob2"}
        assert store.file_sizes("ann", [hash_of(b"shared"), "1" * 64], now) == {}
        assert store.read_files([hash_of(b"shared")]) == [b"shared"]
    assert attrs.astuple(store.totals())[:2] == (3, 3)
    store.validate()
    assert not any(b"secret of ann" in file.read_bytes() for file in tmp_path.iterdir())


def test_nothing_is_deleted_without_confirmation_and_mistakes_are_named(purge, tmp_path):
    missing = purge("ann", "--yes")
    assert (missing.exit_code, list(tmp_path.iterdir())) == (78, [])
    assert "a gateway's node.yml" in missing.stderr
    store = JobStore(SqliteEngine(tmp_path / FILE, GatewaySettings()))
    add(store, job("a", "ann"))
    assert purge("ann", input="n\n").exit_code == 1
    assert "has nothing of `Ann`" in purge("Ann", "--yes").stdout
    assert claim(store) == ["a"]
    store.engine.close()


def test_a_running_job_is_cancelled_and_its_waiter_gets_a_response(purge, tmp_path, monkeypatch):
    engine = SqliteEngine(Path(tmp_path / FILE), GatewaySettings())
    monkeypatch.setattr(fakes, "MemoryEngine", lambda *_arguments: engine)
    gateway = fakes.Gateway()
    PurgeWatcher(gateway.jobs, engine, gateway.clock).start()
    sent = msgspec.json.encode({"source": "class A {}", "tenant": "ann"})
    gateway.fetch("POST", "/v1/jobs", data=sent, headers={"Content-Type": "application/json"})
    waiting = gateway.send("GET", f"/v1/jobs/{fakes.JOB}?wait=60")
    assert purge("ann", "--yes").exit_code == 0
    gateway.clock.advance(POLL_S)
    assert msgspec.json.decode(gateway.result(waiting)[1])["problem"]["verdict"] == "cancelled"
    assert len(gateway.jobs._dispatcher) == 0
    assert gateway.fetch("GET", f"/v1/jobs/{fakes.JOB}")[0].code == 404
    engine.close()
