"""Dependencies that all drop-in interfaces share, and running a program with them."""

from __future__ import annotations

from collections.abc import Callable

import attrs

from twisted.internet.interfaces import IReactorTime
from twisted.web.server import Request

from cluster.config import GatewaySettings
from cluster.gateway.auth.token_headers import authorization_of
from cluster.gateway.auth.tokens_and_rates import Access, Caller, Header
from cluster.gateway.callbacks.delivery import Callbacks
from cluster.gateway.cluster_view import ClusterView
from cluster.gateway.compat.java_options import IgnoredOptions
from cluster.gateway.compat.support_files import runnable
from cluster.gateway.core_bridge import CoreBridge, JobResponse
from cluster.gateway.jobs.jobs import Jobs
from cluster.gateway.server.requests import caller_of, sender_of
from cluster.limits import Limits
from cluster.wire.jobs import Program
from cluster.wire.runtimes import feature_release


@attrs.frozen
class CompatDependencies:
    """The dependencies of the drop-in interfaces.

    Attributes:
        limits: the limits of a program whose request asks for none.
        limits_max: the highest limits that a request may ask for.
        jobs: the jobs that clients come back to.
        answered: called with every answer and the seconds that it took.
        utc: returns seconds since 1970; only for display.
        ignored: logs options and fields that have no effect.
    """

    requests: CoreBridge
    access: Access
    settings: GatewaySettings
    limits: Limits
    limits_max: Limits
    view: Callable[[], ClusterView]
    clock: IReactorTime
    jobs: Jobs
    answered: Callable[[JobResponse, float], None]
    utc: Callable[[], float]
    callbacks: Callbacks
    ignored: IgnoredOptions = attrs.field(factory=IgnoredOptions)

    def authorization(self, header: Header) -> str | None:
        """Return the request's token as `authorization_of` does, or None at a gateway that has no tokens.

        The other systems ignore a key where they need none, and some clients have one in their settings from
        the start.
        """
        return authorization_of(header) if self.access.needed or len(self.access) else None

    def caller(self, request: Request) -> Caller:
        """Return the sender of a request.

        Raises:
            HttpProblem: 401.
        """
        return caller_of(request, self.access, self.authorization)

    def sender(self, request: Request) -> Caller:
        """Return the sender of a program, or of a file for one, and count the request towards its rate.

        The request counts before it is parsed.

        Raises:
            HttpProblem: 401; or 429, the sender is over its rate.
        """
        return sender_of(request, self.access, self.authorization)

    async def run(self, program: Program, caller: Caller) -> JobResponse:
        """Run a program and wait for its answer; if the client disconnects, the program is cancelled."""
        began = self.clock.seconds()
        cache = self.settings.compat.cache
        program = runnable(program, self.jobs.unsupported)
        answer, _abandon = self.requests.submit(
            program, cache, cache, tenant=caller.name or "", share=caller.share
        )
        answered = await answer
        self.answered(answered, self.clock.seconds() - began)
        return answered

    @property
    def usual_version(self) -> str:
        """The version of the JDK for programs that ask for none; empty where there is no JDK."""
        view = self.view()
        if view.default_java:
            return self.releases().get(view.default_java, "")
        return next((version for version in reversed(self.versions()) if _is_own(view, version)), "")

    def versions(self) -> list[str]:
        """Return the versions of the JDKs of the living nodes, the oldest first."""
        return list(self.view().jdks())

    def releases(self) -> dict[int, str]:
        """Return the newest version of each feature release, the oldest release first."""
        return {feature_release(version): version for version in self.versions()}


def _is_own(view: ClusterView, version: str) -> bool:
    """Whether a JDK is that of some node for programs that ask for none."""
    return any(node.java == version for node in view.jdks()[version])
