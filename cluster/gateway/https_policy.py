"""The TLS settings of the gateway's callbacks."""

from __future__ import annotations

import math
from functools import lru_cache

from twisted.internet.interfaces import IOpenSSLClientConnectionCreator, IReactorTime
from twisted.internet.ssl import optionsForClientTLS
from twisted.web.iweb import IPolicyForHTTPS
from zope.interface import implementer

HOSTS_MAX = 16
"""Hosts whose contexts are kept. Each has its own copy of the system's authorities."""

KEPT_S = 60.0
"""Seconds until the authorities are read again, so that a change of them needs no restart."""


@implementer(IPolicyForHTTPS)
class HttpsPolicy:
    """Verifies hosts against the system's authorities. Loading these costs more than a whole request."""

    def __init__(self, clock: IReactorTime) -> None:
        self._clock = clock
        self._create = lru_cache(HOSTS_MAX)(optionsForClientTLS)
        self._expires_at = -math.inf

    def creatorForNetloc(self, hostname: bytes, port: int) -> IOpenSSLClientConnectionCreator:
        """Return the creator of a host's connections, which share one context."""
        del port
        now = self._clock.seconds()
        if now >= self._expires_at:
            self._create.cache_clear()
            self._expires_at = now + KEPT_S
        return self._create(hostname.decode("ascii"))
