"""The context that all drop-in interfaces share, and running a program with it."""

from __future__ import annotations

import attrs

from twisted.web.server import Request

from cluster.gateway.auth.tokens import Caller
from cluster.gateway.cluster_view import ClusterView
from cluster.gateway.compat.java_options import IgnoredOptions
from cluster.gateway.compat.support_files import runnable
from cluster.gateway.core_bridge import JobResponse, SubmitOptions
from cluster.gateway.routes.context import RouteContext
from cluster.gateway.server.offloader import weigh_program
from cluster.gateway.server.requests import correlation_of
from cluster.wire.jobs import Program
from cluster.wire.runtimes import feature_release


@attrs.frozen
class CompatContext(RouteContext):
    """The context of the drop-in APIs; `ignored` logs options and fields that have no effect."""

    ignored: IgnoredOptions = attrs.field(factory=IgnoredOptions)

    def options_for(self, request: Request, caller: Caller) -> SubmitOptions:
        cache = self.settings.compat.cache
        return SubmitOptions(
            read_cache=cache,
            write_cache=cache,
            tenant=caller.name or "",
            share=caller.share,
            correlation=correlation_of(request),
        )

    async def run_for(self, request: Request, program: Program, caller: Caller) -> JobResponse:
        return await self.run(await self.make_runnable(program, caller), self.options_for(request, caller))

    async def make_runnable(self, program: Program, caller: Caller) -> Program:
        """Have the offloader apply `support_files.runnable`."""
        return await self.jobs.offloader.run(
            weigh_program(program), caller.name or "", lambda: runnable(program, self.jobs.unsupported)
        )

    @property
    def default_version(self) -> str:
        """The version of the JDK for programs that ask for none; empty where there is no JDK."""
        view = self.node.view()
        if view.default_java:
            return self.releases().get(view.default_java, "")
        return next((version for version in reversed(self.versions()) if _is_own(view, version)), "")

    def versions(self) -> list[str]:
        """Return the versions of the JDKs of the live nodes, the oldest first."""
        return list(self.node.view().jdks())

    def releases(self) -> dict[int, str]:
        """Return the newest version of each feature release, the oldest release first."""
        return {feature_release(version): version for version in self.versions()}


def _is_own(view: ClusterView, version: str) -> bool:
    """Whether a JDK is that of some node for programs that ask for none."""
    return any(node.java == version for node in view.jdks()[version])
