"""The root resource: it sets the headers of every response and refuses what Klein can't route."""

# mypy: allow-untyped-calls
# Twisted's base classes are not annotated.

from __future__ import annotations

from functools import lru_cache
from typing import TYPE_CHECKING, Generic, TypeVar, cast

from werkzeug.exceptions import NotFound

from twisted.python.failure import Failure
from twisted.web.iweb import IRequest
from twisted.web.resource import IResource, Resource
from twisted.web.server import Request
from zope.interface import implementer

from cluster.gateway.problems import BadRequest

if TYPE_CHECKING:
    from cluster.gateway.routes.app import NodeSite

COMPILE_AND_RUN = "/compileandrun"

HOSTS_KEPT = 64
"""Host names whose check is cached: a gateway has only a few names, whatever else clients may send."""


S_co = TypeVar("S_co", bound="NodeSite", covariant=True)


@implementer(IResource)
class RootResource(Resource, Generic[S_co]):
    """The resource in front of Klein: sets defaults for every response, and refuses what Klein can't route.

    Attributes:
        site: the endpoints.
    """

    isLeaf = True

    def __init__(self, site: S_co, klein: IResource) -> None:
        super().__init__()
        self.site = site
        self._klein = klein

    def render(self, request: IRequest) -> int | bytes:
        known = cast(Request, request)
        known.defaultContentType = None
        known.responseHeaders.removeHeader(b"Server")
        known.setHeader(b"X-Content-Type-Options", b"nosniff")
        path = path_of(known)
        if f"/{path.lstrip('/')}".startswith(COMPILE_AND_RUN):
            known.setHeader(b"Cached-Response", b"false")
        if path.startswith("//"):  # Klein would take it for the path with one slash
            return self.site.failed(known, Failure(NotFound()))
        if not _is_clean(known):
            text = "the address or a header is malformed: not UTF-8, or no host"
            return self.site.failed(known, Failure(BadRequest(text)))
        return cast("int | bytes", self._klein.render(known))


def _is_clean(request: Request) -> bool:
    """Return whether Klein can decode method and URL, endpoints the headers, and the host name is valid."""
    try:
        b"/".join(request.postpath or ()).decode("utf-8")
        request.method.decode("ascii")
        for _name, values in request.requestHeaders.getAllRawHeaders():
            b"".join(values).decode("utf-8")
    except UnicodeError:
        return False
    return _is_host(request.getRequestHostname())


@lru_cache(maxsize=HOSTS_KEPT)
def _is_host(name: bytes) -> bool:
    """Return whether `name` is a valid domain name, also an internationalised one, or an address."""
    try:
        name.decode("ascii").encode("idna")
    except UnicodeError:
        return False
    return True


def path_of(request: Request) -> str:
    """Return the whole decoded path, whether or not Klein has moved its segments to `prepath` already."""
    segments = (*(request.prepath or ()), *(request.postpath or ()))
    return "/" + b"/".join(segments).decode(errors="replace")
