"""A Squid of the tests' own, which caches a gateway's responses as a school's network might."""

import contextlib
import shutil
import subprocess

import pytest

from tests.integration.live import eventually, free_base_port

PROGRAM = shutil.which("squid") or shutil.which("squid", path="/usr/sbin")
needed = pytest.mark.skipif(not PROGRAM, reason="needs Squid")

# Squid looks up no name, pings nobody, and has no other target than the gateway.
CONFIGURATION = """
http_port 127.0.0.1:{port} accel
cache_peer 127.0.0.1 parent {gateway} 0 no-query no-digest no-netdb-exchange originserver
http_access allow all
never_direct allow all
maximum_object_size_in_memory 4 MB
visible_hostname cache.test
pinger_enable off
pid_filename none
access_log none
cache_log /dev/null
netdb_filename none
shutdown_lifetime 0 seconds
"""


@contextlib.contextmanager
def running(folder, gateway_port):
    """Yield the port of the cache."""
    port = free_base_port()
    (folder / "squid.conf").write_text(CONFIGURATION.format(port=port, gateway=gateway_port))
    log = folder / "squid.log"
    command = [PROGRAM, "-N", "-d1", "-n", f"test{port}", "-f", folder / "squid.conf"]
    with log.open("w") as output, subprocess.Popen(command, stderr=output, cwd="/") as process:
        try:
            eventually(lambda: "Accepting" in log.read_text(), "Squid listens")
            yield port
        finally:
            process.terminate()
