"""The manual's connection string, with a PostgreSQL server that has a certificate."""

import os
import re
import shutil
import socket
import time
from contextlib import closing
from pathlib import Path

import pytest

from cluster.errors import StorageError
from tests.support.network.certificates import write_certificate
from tests.support.store import postgres

pytestmark = postgres.needed

PAGE = Path(__file__).parents[2] / "docs/operate/high-availability.md"


def test_the_documented_address_verifies_the_server_without_a_home_directory(tmp_path, monkeypatch):
    from cluster.gateway.store.postgres_connection import PostgresConnection  # needs the driver

    monkeypatch.setenv("HOME", str(tmp_path / "missing"))
    documented = re.search(r"echo '(host=.*)' >", PAGE.read_text(encoding="utf-8"))[1]
    with postgres.running() as server:
        server.stop()
        certificate = server.folder / "server.pem"
        write_certificate(certificate, "db.example.org")
        certificate.chmod(0o600)
        if os.getuid() == 0:
            shutil.chown(certificate, postgres.USER)
        with socket.create_server(("127.0.0.1", 0)) as free:
            port = free.getsockname()[1]
        tls = ("ssl=on", f"ssl_cert_file={certificate}", f"ssl_key_file={certificate}")
        server.start("listen_addresses=127.0.0.1", *tls, port=port)
        here = f" hostaddr=127.0.0.1 port={port} dbname=postgres user=jobs"
        errors = []

        def connect(authority):
            address = re.sub(r"(sslrootcert=)\S+", authority, documented) + here
            with closing(PostgresConnection(address, time.monotonic, errors.append)) as connection:
                connection.connect()

        connect(rf"\g<1>{certificate}")
        assert errors == []
        write_certificate(tmp_path / "other.pem", "db.example.org")
        for authority, error in (
            ("", "root certificate file"),
            (rf"\g<1>{tmp_path}/other.pem", "verify failed"),
        ):
            with pytest.raises(StorageError):
                connect(authority)
            assert error in errors[-1]
