"""Warns of stored exercises and courses that no client can reach, because their tenant has no token."""

from __future__ import annotations

from collections.abc import Mapping

from twisted.logger import Logger

from cluster.gateway.auth.tokens import Tokens
from cluster.gateway.store.engine import Execute
from cluster.teaching.exercise_server.store import holdings

_REMEDY = "on the gateway's host, `javacluster keys transfer` lists them, and gives them to a tenant"
_WITHOUT_TOKENS = "they belong to tenants, so set `gateway.tokens_file` again"


class UnreachableData:
    """Reports only numbers, because status and logs are not private.

    Attributes:
        warning: empty if all data can be reached.
    """

    _log = Logger()

    def __init__(self, tokens: Tokens) -> None:
        self.warning = ""
        self._tokens = tokens
        self._counted: tuple[Mapping[str, int], str] = ({}, "")
        """The last sizes of the tenants without a token, and their warning."""

    def measure(self, execute: Execute, held: Mapping[str, int]) -> str:
        """Return the warning, in the store's thread. It counts only if `held`, the tenants' bytes, differ."""
        sizes = {tenant: size for tenant, size in held.items() if not self._tokens.has_tenant(tenant)}
        if not sizes:
            self._counted = ({}, "")
        elif sizes != self._counted[0]:
            found = holdings.count(execute, sizes).describe()
            remedy = _REMEDY if self._tokens.has_tenants else _WITHOUT_TOKENS
            self._counted = (sizes, f"no token reaches {found}, and their links do not work: {remedy}")
        return self._counted[1]

    def report(self, warning: str) -> None:
        """Publish a result of `measure`, and log it if it is new."""
        if warning != self.warning:
            self._log.warn("{text}", text=warning or "no exercise or course is out of reach any more")
        self.warning = warning
