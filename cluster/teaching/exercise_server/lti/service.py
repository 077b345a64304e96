"""The endpoints below `/lti`. They set no cookie, as browsers block those of a frame."""

from __future__ import annotations

import secrets
from collections.abc import Iterable
from functools import partial
from http import HTTPStatus
from urllib.parse import urlencode

import attrs

from twisted.web.server import Request

from cluster.errors import Unavailable
from cluster.gateway.auth.audience import PUBLIC
from cluster.gateway.auth.early_check import GuardedRoute
from cluster.gateway.auth.tokens import Caller, bearer
from cluster.gateway.problems import HttpProblem, Reply, line_reply, problem_of, problem_reply
from cluster.gateway.routes.context import RouteContext
from cluster.gateway.routes.endpoint import Endpoint
from cluster.gateway.routes.query_parameters import preferred
from cluster.gateway.routes.route import Route, route, routes_of
from cluster.gateway.server.requests import address_of, body_of
from cluster.gateway.store.lanes import Lane
from cluster.teaching.exercise_server.lti import canvas, messages
from cluster.teaching.exercise_server.lti.gradebook import GradebookClient
from cluster.teaching.exercise_server.lti.http_client import Fetch
from cluster.teaching.exercise_server.lti.keys import KeyLoader, ToolKey
from cluster.teaching.exercise_server.lti.launches import LAUNCH, VerifiedLaunch
from cluster.teaching.exercise_server.lti.pages import render_refusal
from cluster.teaching.exercise_server.lti.platforms import PlatformClient
from cluster.teaching.exercise_server.lti.sender import GradeSender
from cluster.teaching.exercise_server.service.problems import Forbidden, NotFound
from cluster.teaching.exercise_server.service.teachers import commit_or_refuse

LOGIN = "/lti/login"

FORM_BYTES_MAX = 64 * 1024
RATE = 50.0
BURST = 5000.0
"""Requests a second, and at once, from one address: a lecture hall may share one, and a launch takes two."""

_refuse = partial(problem_reply, plain=True)


class Lti:
    """The tool, with the sender of its grades."""

    def __init__(self, context: RouteContext, fetch: Fetch) -> None:
        self._context = context
        self._jobs = context.jobs
        self._settings = context.settings.lti
        self._url = self._settings.url.rstrip("/")
        self._key = KeyLoader(self._jobs)
        self._clients = {each: PlatformClient(each, context, fetch) for each in self._settings.platforms}
        gradebooks = {
            platform: GradebookClient(client, context, self._key)
            for platform, client in self._clients.items()
        }
        self.sender = GradeSender(context, gradebooks)

    def routes(self) -> Iterable[Route]:
        """Return the routes. They have no names, as LTI's specification describes them."""
        return (attrs.evolve(each, handler=partial(self._serve, each.handler)) for each in routes_of(self))

    def guarded_routes(self) -> Iterable[GuardedRoute]:
        return (
            GuardedRoute(
                path=path,
                authorization=bearer,
                refusal=_refuse,
                authenticate=lambda _access, _header, address: self._admit(address),
                bytes_max=FORM_BYTES_MAX,
            )
            for path in (LOGIN, LAUNCH)
        )

    def _admit(self, address: str) -> Caller:
        if not self._url:
            raise NotFound("LTI is off: the setting `gateway.lti` turns it on")
        caller = Caller(checked=self._context.access.generation, address=address)
        self._context.access.spend_own(caller, "LTI requests", RATE, BURST)
        return caller

    async def _serve(self, handle: Endpoint, request: Request) -> Reply | None:
        """Report errors as a page or as text, because people read them."""
        try:
            if getattr(request, "caller", None) is None:
                self._admit(address_of(request))
            return await handle(request, await self._key.get())
        except (HttpProblem, Unavailable) as error:
            problem = problem_of(error)
            is_browser = preferred(request, "text/plain", "text/html") == "text/html"
            return render_refusal(problem) if is_browser else _refuse(problem)

    @route("GET", "/lti/keys", to=PUBLIC)
    async def _show_key_set(self, _request: Request, key: ToolKey) -> Reply:
        return line_reply({"keys": [key.jwk]})

    @route("GET", "/lti/key.pem", to=PUBLIC)
    async def _show_pem(self, _request: Request, key: ToolKey) -> Reply:
        return Reply(HTTPStatus.OK, key.pem)

    @route("GET", "/lti/canvas.json", to=PUBLIC)
    async def _show_canvas_configuration(self, _request: Request, key: ToolKey) -> Reply:
        return line_reply(canvas.describe_tool(self._url + LOGIN, self._url + LAUNCH, key.jwk))

    @route("GET", LOGIN, to=PUBLIC)
    @route("POST", LOGIN, to=PUBLIC)
    async def _login(self, request: Request, key: ToolKey) -> Reply:
        """Send the browser to the platform for an ID token. Nothing is stored, as anyone may ask."""
        sent = body_of(request) if request.method == b"POST" else request.uri.partition(b"?")[2]
        form = messages.parse_form(sent, "iss", "login_hint")
        platform = self._settings.find(form["iss"], form.get("client_id"))
        if platform is None:
            sender = f"`issuer` {form['iss'][:255]!a} and `client_id` {form.get('client_id', '')[:255]!a}"
            text = f"this platform is not registered: `gateway.lti.platforms` needs one entry with {sender}"
            raise Forbidden(text)
        login = messages.Login(int(self._jobs.now()) + messages.LOGIN_S, secrets.token_hex(16))
        query: dict[str, str] = {
            "scope": "openid",
            "response_type": "id_token",
            "response_mode": "form_post",
            "prompt": "none",
            "client_id": platform.client_id,
            "redirect_uri": self._url + LAUNCH,
            "state": login.sign(platform, key.secret),
            "nonce": login.nonce,
            **{name: form[name] for name in ("login_hint", "lti_message_hint") if name in form},
        }
        url = platform.authorization_url
        location = f"{url}{'&' if '?' in url else '?'}{urlencode(query)}"
        return Reply(HTTPStatus.SEE_OTHER, headers={"Location": location})

    @route("POST", LAUNCH, to=PUBLIC)
    async def _launch(self, request: Request, key: ToolKey) -> Reply:
        """Take a platform's launch, or the code that an instructor has entered on the page of a launch."""
        form = messages.parse_form(body_of(request))
        is_entry = "launch" in form
        state = messages.require_fields(form, "code" if is_entry else "id_token", "state")["state"]
        platform, login = messages.verify_state(state, self._settings.platforms, key.secret)
        if is_entry:
            launch = messages.unseal_launch(form["launch"], state, login, key.secret, self._jobs.now())
        else:
            public = await self._clients[platform].find_key(messages.read_key_id(form["id_token"]))
            launch = messages.verify_launch(form["id_token"], public, platform, login, self._jobs.now())
        if not self._context.access.has_tenant(platform.tenant):
            raise Forbidden("this platform's tenant has no token: ask the operator")
        verified = VerifiedLaunch(launch, login, platform, key, self._url, self._jobs.now())
        perform = partial(verified.accept, code=form["code"]) if is_entry else verified.perform
        # A refusal is committed too, so that the nonce is used up.
        return await self._context.offload(
            request, *await commit_or_refuse(self._jobs, Lane.EXTENSION, perform)
        )
