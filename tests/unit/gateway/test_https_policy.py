"""The reuse of TLS contexts for the gateway's own requests."""

from cryptography import x509
from cryptography.hazmat.primitives.serialization import load_pem_private_key

from twisted.internet.protocol import Factory, Protocol
from twisted.internet.ssl import CertificateOptions
from twisted.internet.task import Clock
from twisted.protocols.tls import TLSMemoryBIOFactory
from twisted.test import iosim

from cluster.gateway.https_policy import HOSTS_MAX, KEPT_S, HttpsPolicy
from tests.support.network.certificates import write_certificate


def test_a_host_keeps_its_own_context_until_the_authorities_are_read_again():
    clock = Clock()
    policy = HttpsPolicy(clock)
    first = policy.creatorForNetloc(b"a.test", 443)
    assert policy.creatorForNetloc(b"b.test", 443) is not first
    assert policy.creatorForNetloc(b"a.test", 443) is first
    clock.advance(KEPT_S)
    assert policy.creatorForNetloc(b"a.test", 443) is not first


def test_many_hosts_displace_the_context_that_was_used_least_recently():
    policy = HttpsPolicy(Clock())
    busy = policy.creatorForNetloc(b"busy.test", 443)
    idle = policy.creatorForNetloc(b"idle.test", 443)
    for number in range(HOSTS_MAX):
        policy.creatorForNetloc(b"host%d.test" % number, 443)
        assert policy.creatorForNetloc(b"busy.test", 443) is busy
    assert policy.creatorForNetloc(b"idle.test", 443) is not idle


def test_a_reused_context_verifies_each_connection(tmp_path, monkeypatch):
    for name in ("trusted", "unknown"):
        write_certificate(tmp_path / name, "a.test")
    monkeypatch.setenv("SSL_CERT_FILE", str(tmp_path / "trusted"))
    clock = Clock()
    policy = HttpsPolicy(clock)

    def connects(host, name):
        pem = (tmp_path / name).read_bytes()
        options = CertificateOptions(load_pem_private_key(pem, None), x509.load_pem_x509_certificate(pem))
        plain = Factory.forProtocol(Protocol)
        server = TLSMemoryBIOFactory(options, False, plain, clock).buildProtocol(None)
        client = TLSMemoryBIOFactory(policy.creatorForNetloc(host, 443), True, plain, clock).buildProtocol(
            None
        )
        iosim.connect(server, iosim.makeFakeServer(server), client, iosim.makeFakeClient(client))
        return not client.transport.disconnecting

    assert [connects(b"a.test", name) for name in ("trusted", "unknown", "trusted")] == [True, False, True]
    assert not connects(b"b.test", "trusted")
