"""`javacluster mcp`: the cluster as tools of an assistant, on standard input and output."""

from __future__ import annotations

import asyncio
import importlib.util
import ssl
from collections.abc import Mapping
from http import HTTPStatus
from pathlib import Path
from typing import TYPE_CHECKING, Any, TypeVar

import click
import msgspec

from cluster import client
from cluster.cli.options import directory_option, gateway_option, local_cluster
from cluster.cli.systems import LINUX, system
from cluster.client.address import LOCAL, PORT, hint_for
from cluster.client.encoding import build_headers, decode_response
from cluster.errors import EnvironmentFault, JobError, RemoteProtocolError, Unavailable
from cluster.gateway.mcp import MISSING
from cluster.gateway.routes.schemas import ProgramResult, Runtimes

if TYPE_CHECKING:
    import httpx2

T = TypeVar("T")

CONNECT_S = 10.0


@click.command()
@directory_option
@gateway_option
def mcp(directory: Path, gateway: str | None) -> None:
    """Let an assistant run Java on the cluster.

    This is a server of the Model Context Protocol on standard input and output. Add the command to the
    assistant's settings. If the gateway requires a token, set $JAVACLUSTER_TOKEN, or name a file that has it
    in $JAVACLUSTER_TOKEN_FILE.
    """
    if importlib.util.find_spec("mcp") is None:
        raise EnvironmentFault(MISSING)
    asyncio.run(_serve(gateway or _usual(directory), client.token_of_environment() or ""))


def _usual(directory: Path) -> str:
    """Return the address of the local cluster's gateway, or the usual one: assistants start this anywhere."""
    if system() in LINUX and (cluster := local_cluster(directory)).exists:
        return cluster.gateway_url
    return f"http://{LOCAL}:{PORT}"


async def _serve(address: str, token: str) -> None:
    import httpx2
    from mcp.server.stdio import stdio_server

    from cluster.gateway.mcp.server import server_of

    tls = ssl.create_default_context() if address.startswith("https:") else False
    timeout = httpx2.Timeout(client.PATIENCE_S, connect=CONNECT_S)
    # The environment's proxies are for the web; the other commands use none either.
    async with httpx2.AsyncClient(base_url=address, timeout=timeout, verify=tls, trust_env=False) as http:
        server = server_of(_Gateway(http, address, token))
        async with stdio_server() as (received, sent):
            await server.run(received, sent, server.create_initialization_options())


class _Gateway:
    """Runs programs on a gateway. Cancelling a call closes its connection, which cancels the program."""

    def __init__(self, http: httpx2.AsyncClient, address: str, token: str) -> None:
        self._http = http
        self._address = address
        self._token = token

    async def run(self, request: Mapping[str, Any], _context: Any) -> ProgramResult:
        """Run a request to `/v1/run`."""
        return await self._call("POST", "/v1/run", ProgramResult, msgspec.json.encode(request))

    async def runtimes(self) -> Runtimes:
        """Return what programs may use."""
        return await self._call("GET", "/v1/runtimes", Runtimes)

    async def _call(self, method: str, path: str, kind: type[T], body: bytes = b"") -> T:
        import httpx2

        from cluster.gateway.mcp.server import NotTaken

        try:
            answer = await self._http.request(method, path, content=body, headers=build_headers(self._token))
        except httpx2.ConnectError as error:
            raise Unavailable(
                f"no gateway answers at {self._address} ({error}){hint_for(self._address)}. Start one, "
                "on Linux with `javacluster up`, or name another one: `javacluster mcp --gateway URL`"
            ) from error
        except httpx2.TransportError as error:
            raise Unavailable(
                f"the connection to {self._address} failed ({str(error) or type(error).__name__}): try again"
            ) from error
        if answer.is_redirect:
            place = answer.headers.get("Location", "another address")
            raise RemoteProtocolError(
                "not a gateway", f"{self._address} redirects to {place}: use that address"
            )
        wait = answer.headers.get("Retry-After", "")
        try:
            return decode_response(answer.status_code, wait, answer.content, kind, answer.reason_phrase)
        except client.Refused as error:
            raise NotTaken(str(error), error.retry_after_s) from error
        except client.Rejected as error:
            if error.status == HTTPStatus.UNAUTHORIZED:
                raise
            raise JobError(error.detail) from error


COMMANDS = (mcp,)
