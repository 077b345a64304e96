"""A gateway's HTTPS certificate, and the requests that it still serves as plain HTTP."""

import pytest
from cryptography import x509
from cryptography.hazmat.primitives import serialization
from cryptography.hazmat.primitives.asymmetric import rsa

from twisted.internet.address import IPv4Address
from twisted.internet.task import Clock

from cluster.client.trust import read_authorities
from cluster.config import GatewaySettings
from cluster.errors import EnvironmentFault
from cluster.gateway.server.site import BoundedSite
from cluster.net.clock import unix_seconds
from cluster.net.tls.https_certificate import HttpsCertificate
from tests.support.gateway.fake_gateway import OWNER_TOKEN, Gateway
from tests.support.gateway.http_connection import Connection, Transport
from tests.support.network.https import Authority

PEM = serialization.Encoding.PEM


@pytest.fixture
def authority(tmp_path):
    authority = Authority(tmp_path)
    authority.issue()
    return authority


def load(authority):
    files = {"tls_certificate_file": str(authority.certificate_file), "tls_key_file": str(authority.key_file)}
    return HttpsCertificate(GatewaySettings(**files), unix_seconds)


def chain_of(authority):
    return x509.load_pem_x509_certificates(authority.certificate_file.read_bytes())


def encrypt_key(authority):
    key = serialization.load_pem_private_key(authority.key_file.read_bytes(), None)
    encryption = serialization.BestAvailableEncryption(b"secret")
    authority.key_file.write_bytes(key.private_bytes(PEM, serialization.PrivateFormat.PKCS8, encryption))


def keep_the_old_key(authority):
    old = authority.key_file.read_bytes()
    authority.issue()
    authority.key_file.write_bytes(old)


def reverse_chain(authority):
    authority.certificate_file.write_bytes(b"".join(c.public_bytes(PEM) for c in chain_of(authority)[::-1]))


@pytest.mark.parametrize(
    ("damage", "message"),
    [
        (lambda authority: authority.certificate_file.unlink(), "certificate is missing"),
        (lambda authority: authority.certificate_file.write_text(""), "no certificate in PEM"),
        (lambda authority: authority.key_file.write_text("-----BEGIN"), "no private key in PEM"),
        (lambda authority: authority.key_file.chmod(0o644), "open to others"),
        (lambda authority: authority.issue(days=-1), "valid only from"),
        (lambda authority: authority.issue(days=101), "clock"),
        (lambda authority: authority.issue(key=rsa.generate_private_key(65537, 1024)), "OpenSSL refuses"),
        (encrypt_key, "has a passphrase"),
        (keep_the_old_key, "does not belong"),
        (reverse_chain, "must come before"),
    ],
)
def test_a_bad_certificate_keeps_the_previous_one(authority, damage, message):
    certificate = load(authority)
    before = certificate.options, certificate.expires_at
    damage(authority)
    with pytest.raises(EnvironmentFault, match=message):
        certificate.reload()
    assert (certificate.options, certificate.expires_at, certificate.reload_ok) == (*before, False)
    authority.key_file.chmod(0o600)
    renewed = authority.issue(days=5)
    certificate.reload()
    assert (certificate.expires_at, certificate.reload_ok) == (renewed.not_valid_after_utc.timestamp(), True)


def test_files_saved_on_windows_are_read(authority):
    expected = read_authorities(authority.ca_file)
    for file in (authority.certificate_file, authority.key_file, authority.ca_file):
        file.write_bytes(b"\xef\xbb\xbf" + file.read_bytes().replace(b"\n", b"\r\n"))
    load(authority).require_current()
    assert [each.split() for each in read_authorities(authority.ca_file)] == [expected[0].split()]


def test_a_gateway_starts_with_an_expired_certificate_but_reports_it(authority):
    authority.issue(days=-1)
    certificate = load(authority)
    with pytest.raises(EnvironmentFault, match="renew"):
        certificate.require_current()


def test_a_certificate_needs_its_key():
    assert "$.gateway.tls_key_file" in GatewaySettings(tls_certificate_file="a").problems()[0]
    assert "$.gateway.tls_certificate_file" in GatewaySettings(tls_key_file="a").problems()[0]


def test_an_unusable_ca_file_is_an_error(authority):
    with pytest.raises(EnvironmentFault, match="can't be read"):
        read_authorities(authority.ca_file.with_name("missing"))
    der = chain_of(authority)[0].public_bytes(serialization.Encoding.DER)
    for content in (b"", der, b"-----BEGIN CERTIFICATE-----\nAAAA\n-----END CERTIFICATE-----"):
        authority.ca_file.write_bytes(content)
        with pytest.raises(EnvironmentFault, match="no certificate in PEM"):
            read_authorities(authority.ca_file)


@pytest.mark.parametrize(
    ("peer", "path", "status"),
    [
        *(
            ("192.0.2.2", path, 200)
            for path in ("/livez", "/metrics", "/v1/cluster", "/cluster-info?format=text")
        ),
        *(("192.0.2.2", path, 400) for path in ("/", "/v1/jobs", "/logs/summary", "/livez/../v1/jobs")),
        *((peer, "/v1/runtimes", 200) for peer in ("192.0.2.1", "127.0.0.1", "::1", "::ffff:127.0.0.1")),
    ],
)
def test_other_hosts_may_only_probe_without_tls(gateway, peer, path, status):
    site = BoundedSite(gateway.resource, GatewaySettings(), Clock())
    site.tls_options = object
    transport = Transport(IPv4Address("TCP", "192.0.2.1", 8888), IPv4Address("TCP", peer, 50000))
    request = f"GET {path} HTTP/1.1\r\nHost: g\r\nX-Forwarded-For: 127.0.0.1\r\n\r\n"
    response = Connection(site, transport).send(request.encode())
    assert response.startswith(b"HTTP/1.1 %d " % status)
    assert (b"needs HTTPS" in response) == (status == 400)


@pytest.mark.parametrize(("peer", "status"), [("192.0.2.2", 400), ("127.0.0.1", 200)])
def test_a_probe_that_exposes_a_token_is_refused(gateway, peer, status):
    site = BoundedSite(gateway.resource, GatewaySettings(), Clock())
    site.tls_options = object
    transport = Transport(IPv4Address("TCP", "192.0.2.1", 8888), IPv4Address("TCP", peer, 50000))
    request = b"GET /v1/cluster HTTP/1.1\r\nHost: g\r\nAuthorization: Bearer secret\r\n\r\n"
    response = Connection(site, transport).send(request)
    assert response.startswith(b"HTTP/1.1 %d " % status)
    assert (b"replace it" in response) == (status == 400)


@pytest.mark.parametrize(
    ("peer", "settings", "status"),
    [
        ("192.0.2.2", {}, 400),
        ("192.0.2.1", {}, 200),
        ("127.0.0.1", {}, 200),
        ("192.0.2.2", {"allow_plain_http": True}, 200),
        ("192.0.2.2", {"trusted_proxies": ("192.0.2.2",)}, 200),
    ],
)
def test_owner_token_from_another_host_needs_https_or_a_setting(peer, settings, status):
    gateway = Gateway(GatewaySettings(**settings))
    site = BoundedSite(gateway.resource, gateway.settings, Clock())
    transport = Transport(IPv4Address("TCP", "192.0.2.1", 8888), IPv4Address("TCP", peer, 50000))
    request = f"GET /v1/jobs HTTP/1.1\r\nHost: g\r\nAuthorization: Bearer {OWNER_TOKEN}\r\n\r\n"
    response = Connection(site, transport).send(request.encode())
    assert response.startswith(b"HTTP/1.1 %d " % status)
    assert (b"allow_plain_http" in response) == (status == 400)
