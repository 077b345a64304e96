"""Mutual TLS 1.3 under the cluster's own authority, and the identity in a certificate (X2).

A certificate names a node by a URI, `javacluster://CLUSTER/ROLE/ID`; host names play no part.
"""

from __future__ import annotations

from pathlib import Path
from typing import TYPE_CHECKING, Any, cast
from urllib.parse import urlsplit

import attrs
from cryptography import x509
from cryptography.hazmat.primitives.asymmetric.ec import EllipticCurvePrivateKey, EllipticCurvePublicKey
from cryptography.hazmat.primitives.serialization import load_pem_private_key

from cluster.config import TlsFiles
from cluster.errors import ConfigError, EnvironmentFault, RemoteProtocolError
from cluster.ids import NodeId, Role
from cluster.net.disk.atomic_write import INIT_ADVICE, read_file, read_secret
from cluster.wire.certificates import Expiry
from cluster.wire.keyring import Keyring

if TYPE_CHECKING:
    from twisted.internet.ssl import CertificateOptions

SCHEME = "javacluster"


@attrs.frozen
class Identity:
    """The node that a certificate names."""

    cluster: str
    role: Role
    node: NodeId

    def to_uri(self) -> str:
        """Return the URI that is the certificate's subject alternative name."""
        return f"{SCHEME}://{self.cluster}/{self.role.value}/{self.node}"


def read_identity(certificate: x509.Certificate) -> Identity:
    """Read which node a certificate names; the TLS handshake checks whether the certificate is valid.

    Raises:
        RemoteProtocolError: it does not name exactly one node of a cluster.
    """
    try:
        extension = certificate.extensions.get_extension_for_class(x509.SubjectAlternativeName)
        uris = extension.value.get_values_for_type(x509.UniformResourceIdentifier)
    except (x509.ExtensionNotFound, x509.DuplicateExtension, ValueError) as error:
        raise RemoteProtocolError("certificate", "it names no node") from error
    if len(uris) != 1:
        raise RemoteProtocolError("certificate", f"it names {len(uris)} nodes")
    try:
        parts = urlsplit(uris[0])
        _, role, node = parts.path.split("/")
        identity = Identity(parts.netloc, Role(role), NodeId(int(node)))
    except ValueError as error:
        raise RemoteProtocolError("certificate", "its name is not a node's") from error
    if identity.to_uri() != uris[0]:
        raise RemoteProtocolError("certificate", "its name is not a node's")
    return identity


def require_identity(files: TlsFiles, expected: Identity) -> None:
    """Refuse to start with another node's certificate: every peer would refuse it, with a less clear error.

    Raises:
        EnvironmentFault: the certificate can't be read, or names another node.
    """
    try:
        found = read_identity(_load_certificate(Path(files.certificate), "node's certificate"))
    except RemoteProtocolError as error:
        raise EnvironmentFault(f"{files.certificate}: names no node; {_REISSUE_ADVICE}") from error
    if found != expected:
        raise EnvironmentFault(
            f"{files.certificate}: is that of {found.to_uri()}, and this node is {expected.to_uri()}; "
            f"{_REISSUE_ADVICE}"
        )


def load_tls_options(files: TlsFiles) -> CertificateOptions:
    """Return the TLS options of channels: version 1.3, our certificate, and our authority to check peers.

    The same options serve for dialling and for listening.

    Raises:
        EnvironmentFault: a file can't be read, is open to others, or does not fit the others.
    """
    authority = _load_certificate(Path(files.authority), "authority's certificate")
    certificate = _load_certificate(Path(files.certificate), "node's certificate")
    key_path = Path(files.key)
    try:
        key = load_pem_private_key(read_secret(key_path, "node's private key"), None)
    except (ValueError, TypeError) as error:
        raise EnvironmentFault(f"{key_path}: no private key in PEM form; {_REISSUE_ADVICE}") from error
    if not isinstance(key, EllipticCurvePrivateKey) or key.public_key() != certificate.public_key():
        raise EnvironmentFault(f"{key_path}: does not belong to {files.certificate}; {_REISSUE_ADVICE}")
    try:
        certificate.verify_directly_issued_by(authority)
    except Exception as error:
        raise EnvironmentFault(
            f"{files.certificate}: not issued by {files.authority}; {_REISSUE_ADVICE}"
        ) from error
    # Imported here, because the commands that only make certificates need neither.
    from OpenSSL import crypto

    from twisted.internet import ssl

    return ssl.CertificateOptions(
        # Twisted only hands these to pyOpenSSL, which has deprecated the types that Twisted declares.
        privateKey=cast(Any, key),
        certificate=cast(Any, certificate),
        trustRoot=ssl.trustRootFromCertificates([ssl.Certificate(crypto.X509.from_cryptography(authority))]),
        raiseMinimumTo=ssl.TLSVersion.TLSv1_3,
    )


def read_expiry(files: TlsFiles) -> Expiry:
    """Return the end of the node's certificate, or of its authority's if that is not later.

    Raises:
        EnvironmentFault: one of them can't be read.
    """
    own_end = _load_certificate(Path(files.certificate), "node's certificate").not_valid_after_utc
    authority_end = _load_certificate(Path(files.authority), "authority's certificate").not_valid_after_utc
    first_end = min(own_end, authority_end)
    return Expiry(int(first_end.timestamp()), is_authority=authority_end <= own_end)


def load_authority_key(files: TlsFiles) -> EllipticCurvePublicKey | None:
    """Return the public key of the cluster's authority; None if it is of a type that `init` does not make.

    Raises:
        EnvironmentFault: its certificate can't be read.
    """
    key = _load_certificate(Path(files.authority), "authority's certificate").public_key()
    return key if isinstance(key, EllipticCurvePublicKey) else None


def load_keyring(path: Path) -> Keyring:
    """Read the cluster's datagram keys (X1).

    Raises:
        EnvironmentFault: the file can't be read, or is open to others.
        ConfigError: it is not a key file.
    """
    raw = read_secret(path, "cluster key")
    try:
        return Keyring.from_text(raw.decode("ascii", "replace"))
    except ConfigError as error:
        raise ConfigError(*(f"{path}: {problem}" for problem in error.problems)) from error


_REISSUE_ADVICE = f"to issue it again, {INIT_ADVICE}"


def _load_certificate(path: Path, description: str) -> x509.Certificate:
    raw = read_file(path, description)
    try:
        return x509.load_pem_x509_certificate(raw)
    except ValueError as error:
        raise EnvironmentFault(f"{path}: no certificate in PEM form; {_REISSUE_ADVICE}") from error
