"""Decides who may have a folder read and get kept files, and detects two editors of one exercise."""

from __future__ import annotations

from http import HTTPStatus

from twisted.web.server import Request

from cluster.gateway.auth.origins import Origins
from cluster.gateway.problems import HttpProblem
from cluster.gateway.routes.context import RouteContext
from cluster.teaching.exercise_server.store.exercises import ExerciseRecord

_PROXY_HEADERS = ("Forwarded", "X-Forwarded-For", "X-Forwarded-Host", "X-Forwarded-Proto", "X-Real-IP")
_OWN_PAGES = Origins((), lambda: False)
_NEEDS_TOKENS = (
    "this gateway has no tokens, and others can reach it, so it neither reads folders nor returns solutions: "
    "use `javacluster publish`, or ask its operator to set `gateway.tokens_file`"
)


def require_private(context: RouteContext, request: Request) -> None:
    """Refuse a tenant's request if strangers are the same tenant.

    Raises:
        HttpProblem: 403.
    """
    if context.access.has_tenants:
        return
    settings = context.settings
    is_published = settings.public_url or settings.lti.url or settings.trusted_proxies
    is_forwarded = any(map(request.getHeader, _PROXY_HEADERS))
    if not context.is_open or is_published or is_forwarded or not _OWN_PAGES.may_call(b"", request.getHeader):
        raise HttpProblem(HTTPStatus.FORBIDDEN, _NEEDS_TOKENS)


def name_revision(exercise: str, version: int) -> str:
    """Return the `revision` of a version. It has the id, as a deleted exercise's name can be used again."""
    return f"{exercise}.{version}"


def check_revision(name: str, stored: ExerciseRecord | None, revision: str) -> None:
    """Refuse a publication whose editor has not seen the newest version.

    Raises:
        HttpProblem: 409.
    """
    if revision == (name_revision(stored.id, stored.version) if stored else ""):
        return
    if stored is None:
        text = f"you have no exercise {name} any more: publish it as a new one"
    elif revision:
        text = (
            f"somebody has published version {stored.version} of {name} since you began: compare them first"
        )
    else:
        text = f"you have an exercise {name} already: choose another name, or edit that one"
    raise HttpProblem(HTTPStatus.CONFLICT, text, path="$.revision")
