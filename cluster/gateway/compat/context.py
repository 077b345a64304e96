"""The context that all drop-in interfaces share."""

from __future__ import annotations

from collections.abc import Callable

import attrs

from twisted.internet.defer import Deferred
from twisted.web.server import Request

from cluster.gateway.auth.tokens import Caller
from cluster.gateway.compat.java_options import IgnoredOptions
from cluster.gateway.core_bridge import JobResponse, SubmitOptions
from cluster.gateway.problems import Reply
from cluster.gateway.routes.context import RouteContext, weigh_response
from cluster.gateway.routes.responses import cache_headers, entry_headers
from cluster.gateway.server.large_json import encode_large_reply
from cluster.gateway.server.requests import correlation_of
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

    def reply_with(
        self,
        request: Request,
        response: JobResponse,
        translate: Callable[[JobResponse], object],
        headers: dict[str, str],
    ) -> Deferred[Reply]:
        """Have the offloader translate and encode a result, which may be large."""
        headers = headers | cache_headers(response) | entry_headers(response)
        size = weigh_response(response)
        return self.offload(request, size, lambda: encode_large_reply(translate(response), headers=headers))

    @property
    def default_version(self) -> str:
        """The version of the JDK for programs that ask for none; empty where there is no JDK."""
        view = self.node.view()
        if view.default_java:
            return self.releases().get(view.default_java, "")
        own = [version for version, nodes in view.jdks().items() if any(one.java == version for one in nodes)]
        return own[-1] if own else ""

    def versions(self) -> list[str]:
        """Return the versions of the JDKs of the live nodes, the oldest first."""
        return list(self.node.view().jdks())

    def releases(self) -> dict[int, str]:
        """Return the newest version of each feature release, the oldest release first."""
        return {feature_release(version): version for version in self.versions()}
