"""The certificate authorities (CAs) by which clients verify a gateway."""

from __future__ import annotations

import os
import re
from pathlib import Path
from typing import TYPE_CHECKING

from cluster.errors import EnvironmentFault
from cluster.text_files import NotText, text_of

if TYPE_CHECKING:
    import ssl

CA_VARIABLE = "JAVACLUSTER_CA_FILE"

UNTRUSTED_ADVICE = f"; for a private CA, use --ca-file, ca_file= or ${CA_VARIABLE}"

_CERTIFICATE = re.compile(r"-----BEGIN CERTIFICATE-----[A-Za-z0-9+/=\s]+-----END CERTIFICATE-----")


def ssl_context(ca_file: str | Path = "") -> ssl.SSLContext | None:
    """Return a context that trusts only the CAs in `ca_file` or $JAVACLUSTER_CA_FILE; None without either.

    Raises:
        EnvironmentFault: the file can't be read, or has no certificate.
    """
    if not (certificates := read_authorities(ca_file)):
        return None
    import ssl  # slow to import

    context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
    context.load_verify_locations(cadata="\n".join(certificates))
    return context


def read_authorities(ca_file: str | Path = "") -> list[str]:
    """Return the PEM certificates for `ssl_context`, with its errors; none if no file is named."""
    if not (name := ca_file or os.environ.get(CA_VARIABLE)):
        return []
    import ssl  # slow to import

    try:
        certificates: list[str] = _CERTIFICATE.findall(text_of(Path(name).read_bytes()))
        ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT).load_verify_locations(cadata="\n".join(certificates))
    except (NotText, ValueError, TypeError, ssl.SSLError) as error:
        raise EnvironmentFault(
            f"the CA file {name} has no certificate in PEM format; `openssl x509 -inform der` converts DER"
        ) from error
    except OSError as error:
        raise EnvironmentFault(f"the CA file {name} can't be read: {error.strerror}") from error
    return certificates
