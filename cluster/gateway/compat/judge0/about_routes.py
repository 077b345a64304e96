"""Judge0's endpoints that describe the service itself."""

from __future__ import annotations

from http import HTTPStatus

from twisted.web.server import Request

from cluster.gateway.auth.audience import PUBLIC
from cluster.gateway.compat.context import CompatContext
from cluster.gateway.compat.judge0 import about as judge0_info
from cluster.gateway.compat.judge0 import attributes as judge0
from cluster.gateway.compat.judge0.statistics import Statistics
from cluster.gateway.problems import TEXT, Reply, encode_reply
from cluster.gateway.routes.route import route
from cluster.version import __version__

UNKNOWN = {"status": 404, "error": "Not Found"}


class Judge0About:
    """The endpoints that describe the service; they need no token."""

    def __init__(self, context: CompatContext, statistics: Statistics) -> None:
        self._context = context
        self._statistics = statistics

    @route("GET", "/languages", to=PUBLIC)
    async def languages(self, _request: Request) -> Reply:
        """List the languages: Java, under two numbers and one for each further JDK."""
        return self._languages(archived=False)

    @route("GET", "/languages/all", to=PUBLIC)
    async def all_languages(self, _request: Request) -> Reply:
        """List the languages, archived ones included; none is."""
        return self._languages(archived=True)

    @route("GET", "/languages/<language>", to=PUBLIC)
    async def language(self, _request: Request, language: str) -> Reply:
        """Describe one language."""
        number = int(language) if language.isascii() and language.isdigit() and len(language) < 10 else 0
        releases = self._context.releases()
        if judge0.release_of(number, releases) is None:
            return encode_reply(UNKNOWN, HTTPStatus.NOT_FOUND)
        version = judge0_info.version_of(number, self._context.default_version, releases)
        return encode_reply(judge0_info.language(number, version))

    @route("GET", "/statuses", to=PUBLIC)
    async def statuses(self, _request: Request) -> Reply:
        """List the fourteen statuses."""
        return encode_reply(judge0_info.statuses())

    @route("GET", "/config_info", to=PUBLIC)
    async def config_info(self, _request: Request) -> Reply:
        """Report the gateway's limits, as Judge0's configuration."""
        known = self._context
        return encode_reply(judge0_info.config_info(known.limits, known.limits_max, known.settings.compat))

    @route("GET", "/about", to=PUBLIC)
    async def about(self, _request: Request) -> Reply:
        """Describe the service, with the version of Judge0 whose interface this is."""
        return encode_reply(judge0_info.about(__version__))

    @route("GET", "/version", to=PUBLIC)
    async def version(self, _request: Request) -> Reply:
        """Return the version of Judge0 whose interface this is, as text."""
        return Reply(HTTPStatus.OK, judge0_info.VERSION.encode(), TEXT)

    @route("GET", "/isolate", to=PUBLIC)
    async def isolate(self, _request: Request) -> Reply:
        """Name the sandbox that programs run in."""
        levels = sorted({node.sandbox for node in self._context.node.view().nodes if node.sandbox})
        return Reply(HTTPStatus.OK, f"javacluster {__version__}: {', '.join(levels)}\n".encode(), TEXT)

    @route("GET", "/license", to=PUBLIC)
    async def license(self, _request: Request) -> Reply:
        """Name the license of this software."""
        return Reply(HTTPStatus.OK, b"javacluster is licensed under the Apache License 2.0\n", TEXT)

    @route("GET", "/workers", to=PUBLIC)
    async def workers(self, _request: Request) -> Reply:
        """Report how many slots the live nodes have, and how many are in use."""
        return encode_reply(judge0_info.workers(self._context.node.view()))

    @route("GET", "/system_info", to=PUBLIC)
    async def system_info(self, _request: Request) -> Reply:
        """Report how much the cluster can run at once, as if it were one machine."""
        return encode_reply(judge0_info.system_info(self._context.node.view()))

    @route("GET", "/statistics", to=PUBLIC)
    async def statistics(self, _request: Request) -> Reply:
        """Count this gateway's submissions."""
        known = self._context
        size = known.jobs.totals().size
        return encode_reply(self._statistics.document(known.utc(), known.default_version, size))

    def _languages(self, *, archived: bool) -> Reply:
        known = self._context
        return encode_reply(judge0_info.languages(known.default_version, known.releases(), archived=archived))
