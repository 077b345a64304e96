"""The forward proxy for each URL."""

import os

import pytest

from cluster.client.proxy import find_proxy
from cluster.errors import EnvironmentFault


def test_which_hosts_use_the_proxy(monkeypatch):
    for name in [name for name in os.environ if name.lower().endswith("_proxy")]:
        monkeypatch.delenv(name)
    monkeypatch.setenv("HTTP_PROXY", "proxy.test:3128")
    monkeypatch.setenv("NO_PROXY", ".inner.test, 192.0.2.0/24")
    for host in ("localhost", "127.8.0.1:8888", "[::1]", "a.inner.test:8888", "192.0.2.7"):
        assert find_proxy(f"http://{host}") is None
    assert find_proxy("https://gateway.test") is None
    for host in ("gateway.test", "198.51.100.1", "localhost.test"):
        assert find_proxy(f"http://{host}") == ("http://proxy.test:3128", {})
    monkeypatch.setenv("HTTP_PROXY", "socks5://ann:secret@proxy.test")
    with pytest.raises(EnvironmentFault, match=r"^HTTP_PROXY is not http://HOST:PORT") as caught:
        find_proxy("http://gateway.test")
    assert "secret" not in str(caught.value)
