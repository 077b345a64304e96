"""Repeats an operator's request for other voters until the leader has taken all steps."""

from __future__ import annotations

from collections.abc import Callable, Collection
from http import HTTPStatus
from time import monotonic, sleep  # noqa: TID251 (an operator waits on real time)

from cryptography.hazmat.primitives.asymmetric.ec import EllipticCurvePrivateKey

from cluster.api.voters import VoterProgress, VotersInfo, build_voters_target
from cluster.client.cli_requests import look
from cluster.client.encoding import decode_json
from cluster.client.errors import error_detail, raise_for_status
from cluster.client.operators import TIMEOUT_S, send_signed
from cluster.errors import ConfigError, RemoteProtocolError, Unavailable

WAIT_S = 120
POLL_S = 0.25

_DURING_ELECTION = frozenset({HTTPStatus.BAD_GATEWAY, HTTPStatus.UNAUTHORIZED})
"""Statuses for a request that reached no leader, or another one than had issued its challenge."""


def fetch_voters(url: str) -> VotersInfo:
    """Return the voters as the node at `url` knows them.

    Raises:
        Unavailable: no node responds.
    """
    if (voters := look(url, TIMEOUT_S).voters) is None:
        raise RemoteProtocolError("not a node", f"{url} reports no voters")
    return voters


def change_voters(
    url: str,
    key: EllipticCurvePrivateKey,
    ids: Collection[int] | None,
    *,
    wait_s: float = WAIT_S,
    report: Callable[[str], object] = lambda _step: None,
) -> VotersInfo:
    """Let the leader change the voters to `ids`, or with None stamp the present ones; return the result.

    Args:
        url: a gateway, or any other node if the leader's HTTP port can be reached from here.
        key: the key of the cluster's authority.
        ids: the wanted voters.
        wait_s: how long all steps may take.
        report: called with each new step or reason to wait.

    Raises:
        ConfigError: the leader refuses.
        Rejected: the key is not the authority's.
        Unavailable: the change has not ended in time. A repetition continues it.
    """
    deadline = monotonic() + wait_s
    last_step = ""
    while True:
        try:
            progress = request_step(url, key, ids)
        except Unavailable as error:
            step = f"waiting: {error}"
        else:
            if progress.done:
                return progress.voters
            step = progress.step
        if step != last_step:
            report(step)
            last_step = step
        if monotonic() >= deadline:
            raise Unavailable(f"the change has not ended after {wait_s:g} s ({step}): repeat the command")
        sleep(POLL_S)


def request_step(url: str, key: EllipticCurvePrivateKey, ids: Collection[int] | None) -> VoterProgress:
    """Ask the leader for one step. The errors are those of `change_voters`."""
    response = send_signed(_find_endpoint(url), key, "PUT", build_voters_target(ids))
    if response.status == HTTPStatus.CONFLICT:
        raise ConfigError(error_detail(response))
    if response.status in _DURING_ELECTION:
        raise Unavailable(error_detail(response))
    raise_for_status(response)
    return decode_json(response.body, VoterProgress)


def _find_endpoint(url: str) -> str:
    """Return `url` if that is a gateway, which forwards requests, or the leader; else the leader's URL."""
    view = look(url, TIMEOUT_S)
    asked = None if view.told_by is None else view.node(view.told_by)
    leader = None if view.leader is None else view.node(view.leader)
    if asked is None or leader is None or asked.role == "gateway" or asked.id == leader.id:
        return url
    if not leader.http:
        raise ConfigError(f"leader {leader.id} has no HTTP port: give it one in `members`")
    host = f"[{leader.host}]" if ":" in leader.host else leader.host
    return f"http://{host}:{leader.http}"
