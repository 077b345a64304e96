"""The account of a drill: how every request ended, and whether the promises of the docs held (W5-W9; pure).

A violation is anything that the documentation does not allow: an answer that is wrong, later than the
deadline or missing; a refusal that does not say why or when to try again; a connection that broke although
its gateway had no fault; one job's answer given to two requests; a job started a second time although the
node that ran it had no fault.
"""

from __future__ import annotations

from collections import Counter, defaultdict
from collections.abc import Callable, Collection, Iterable, Iterator, Sequence

import msgspec

from cluster.tools.bench import Spread
from cluster.tools.drill.history import History
from cluster.tools.drill.load import TRY_LATER, Request, Try
from cluster.tools.drill.schedule import Kind
from cluster.tools.http_client import OK

GATEWAY_TIMEOUT = 504

SLACK_S = 0.5
"""How far a log's clock and ours may differ, and how long before a fault's recorded time a node may fail."""

SOON_S = 1.5
"""A node with a fault so soon after a leader's counts as lost together with that leader."""

SHOWN_MAX = 50
"""Violations that are listed; any more are only counted."""


class Strike(msgspec.Struct, frozen=True):
    """A fault at a node, which had recovered at `end`; monotonic seconds.

    Attributes:
        signal: the signal's name, or the kind of a network cut.
        leader: the node led when the fault began.
    """

    node: int
    signal: str
    begin: float
    end: float
    leader: bool = False


class Account(msgspec.Struct, frozen=True):
    """Results of a drill.

    Attributes:
        sent: requests; each is exactly one of answered (rightly), refused, lost and wrong.
        refusals: tries that were refused, by the reason's first words.
        cut: tries whose connection broke, or could not be made.
        doubled: job ids that more than one request was answered with.
        reruns: jobs started again after a fault of their worker or gateway; no violation, as the cluster runs
            a job at least once.
        unexplained_reruns: jobs started again although neither had a fault.
        latency: times of right answers, from the first try.
        to_leading: from the kill of a leader alone until another node leads; to_assignment: until another
            node first assigns a job, which needs a job that waits; to_answer: until the end of the first
            right answer to a request sent after the kill.
        double_to_assignment: like to_assignment, where another node was lost shortly before the leader or
            together with it: the jobs of that node wait a second for a report that never comes (W7).
        asked_to_leading: from asking a leader to stop until another node leads (W10).
        cut_to_leading: from cutting a leader off from all nodes, without a sign, until another node leads.
        violations: in words; none means that the drill passed.
    """

    sent: int
    answered: int
    refused: int
    lost: int
    wrong: int
    doubled: int
    cut: int
    refusals: dict[str, int]
    reruns: int
    unexplained_reruns: int
    latency: Spread | None
    to_leading: Spread | None
    to_assignment: Spread | None
    to_answer: Spread | None
    double_to_assignment: Spread | None
    asked_to_leading: Spread | None
    cut_to_leading: Spread | None
    violations: tuple[str, ...]


def judge(
    requests: Sequence[Request],
    strikes: Sequence[Strike],
    history: History,
    utc_offset: float,
    owners: Callable[[str], Collection[int]] = lambda _job: (),
) -> Account:
    """Judge every request and every run.

    Args:
        requests: the requests whose clients waited for the answer.
        strikes: all faults.
        history: the nodes' logs.
        utc_offset: UTC minus the monotonic clock.
        owners: returns the gateways that may have run another job, given its name in the logs.
    """
    violations: list[str] = []
    ends: Counter[str] = Counter()
    refusals: Counter[str] = Counter()
    cut = 0
    for request in requests:
        ends[_end_of(request)] += 1
        if (text := _wrong_end(request)) is not None:
            violations.append(text)
        violations.extend(broken_promises(f"request {request.number}", request.tries, strikes))
        cut += sum(tried.status == 0 for tried in request.tries)
        refusals.update(reason_of(tried) for tried in request.tries if tried.status in TRY_LATER)
    doubled = _doubled(requests)
    violations.extend(f"job {job} was the answer to requests {numbers}" for job, numbers in doubled.items())
    reruns = history.reruns()
    owned = {name_of(t.job): (t.gateway,) for request in requests for t in request.tries if t.job}
    unexplained = [
        f"job {first.job} was sent to node {first.node}, which was well, and again to node {second.node}"
        for first, second in reruns
        if not any(
            strike.node in {first.node, *(owned.get(first.job) or owners(first.job))}
            and strike.begin + utc_offset <= max(first.at, second.at) + SLACK_S
            and strike.end + utc_offset >= min(first.at, second.at) - SLACK_S
            for strike in strikes
        )
    ]
    violations.extend(unexplained)
    kills = [strike for strike in strikes if strike.leader and strike.signal == "SIGKILL"]
    asked = [strike for strike in strikes if strike.leader and strike.signal == "SIGTERM"]
    cuts = [strike for strike in strikes if strike.leader and strike.signal == Kind.CUT_LEADER]
    single = [strike for strike in kills if _is_alone(strike, strikes)]
    double = [strike for strike in kills if strike not in single]
    to_leading, to_assignment, to_answer = failovers(requests, single, history, utc_offset)
    _, double_to_assignment, _ = failovers(requests, double, history, utc_offset)
    asked_to_leading, _, _ = failovers(requests, asked, history, utc_offset)
    cut_to_leading, _, _ = failovers(requests, cuts, history, utc_offset)
    latency = [request.end - request.begin for request in requests if request.answered_rightly]
    return Account(
        sent=len(requests),
        answered=ends["answered"],
        refused=ends["refused"],
        lost=ends["lost"],
        wrong=ends["wrong"],
        doubled=len(doubled),
        cut=cut,
        refusals=dict(refusals.most_common()),
        reruns=len(reruns) - len(unexplained),
        unexplained_reruns=len(unexplained),
        latency=spread_of(latency),
        to_leading=spread_of(to_leading),
        to_assignment=spread_of(to_assignment),
        to_answer=spread_of(to_answer),
        double_to_assignment=spread_of(double_to_assignment),
        asked_to_leading=spread_of(asked_to_leading),
        cut_to_leading=spread_of(cut_to_leading),
        violations=tuple(violations),
    )


def _is_alone(strike: Strike, strikes: Iterable[Strike]) -> bool:
    """Tell whether no other node had a fault at that time or soon after."""
    return not any(
        other is not strike and other.begin < strike.begin + SOON_S and other.end > strike.begin
        for other in strikes
    )


def failovers(
    requests: Sequence[Request], strikes: Iterable[Strike], history: History, utc_offset: float
) -> tuple[list[float], list[float], list[float]]:
    """Return the seconds from each fault to the next leader, its first assignment, and the next answer."""
    to_leading, to_assignment, to_answer = [], [], []
    for strike in strikes:
        killed = strike.begin + utc_offset
        led = [reign.begin - killed for reign in history.reigns if reign.begin >= killed]
        assigned = [a.at - killed for a in history.assigned if a.at >= killed and a.node != strike.node]
        answered = [r.end - strike.begin for r in requests if r.answered_rightly and r.begin >= strike.begin]
        to_leading.extend(sorted(led)[:1])
        to_assignment.extend(sorted(assigned)[:1])
        to_answer.extend(sorted(answered)[:1])
    return to_leading, to_assignment, to_answer


def _end_of(request: Request) -> str:
    last = request.tries[-1]
    if request.answered_rightly:
        return "answered"
    if last.status in TRY_LATER:
        return "refused"
    return "lost" if last.status in {0, GATEWAY_TIMEOUT} else "wrong"


def _wrong_end(request: Request) -> str | None:
    last = request.tries[-1]
    match _end_of(request):
        case "lost":
            return f"request {request.number} was lost: {last.status or 'no answer'}, {last.said}"
        case "wrong":
            return f"request {request.number}: wrong answer, {last.status}: {last.said[:200]}"
        case _:
            return None


def name_of(job: str) -> str:
    """Return a job's name in the logs."""
    return job[:8]


def reason_of(refused: Try) -> str:
    """Return the first words of a refusal."""
    return " ".join(refused.said.split()[:4])


def broken_promises(who: str, tries: Iterable[Try], strikes: Sequence[Strike]) -> Iterator[str]:
    """Yield each connection that broke without a fault, and each refusal that does not say why or when."""
    for tried in tries:
        if tried.status == 0 and not any(_explains(strike, tried) for strike in strikes):
            yield f"{who}: gateway {tried.gateway} was well, but {tried.said}"
        elif tried.status in TRY_LATER and not (tried.retry_after.isdigit() and tried.said):
            yield f"{who}: {tried.status} without Retry-After or reason"


def _explains(strike: Strike, tried: Try) -> bool:
    """Tell whether the fault was at the try's gateway while the try lasted."""
    return strike.node == tried.gateway and strike.begin <= tried.end + SLACK_S and strike.end >= tried.begin


def _doubled(requests: Iterable[Request]) -> dict[str, list[int]]:
    numbers: dict[str, list[int]] = defaultdict(list)
    for request in requests:
        for tried in request.tries:
            if tried.job and tried.status == OK:
                numbers[tried.job].append(request.number)
    return {job: found for job, found in numbers.items() if len(found) > 1}


def spread_of(seconds: list[float]) -> Spread | None:
    """Return the figures of these times, if there are any."""
    return Spread.of(seconds) if seconds else None


def as_lines(account: Account) -> list[str]:
    """Format the account as lines for people."""
    lines = [
        f"requests            {account.sent}",
        f"answered rightly    {account.answered}",
        f"refused honestly    {account.refused}",
        f"lost {account.lost}, wrong {account.wrong}, doubled {account.doubled}",
        f"ran again           {account.reruns} with a cause, {account.unexplained_reruns} without",
        f"tries cut short     {account.cut}, with their gateway",
    ]
    lines.extend(f"tries refused       {count}: {reason} ..." for reason, count in account.refusals.items())
    for title, spread in (
        ("latency", account.latency),
        ("leader killed, another leads", account.to_leading),
        ("leader killed, next assignment", account.to_assignment),
        ("leader killed, next answer", account.to_answer),
        ("leader and another killed, next assignment", account.double_to_assignment),
        ("leader asked to stop, another leads", account.asked_to_leading),
        ("leader cut off, another leads", account.cut_to_leading),
    ):
        if spread is not None:
            lines.append(f"{title:<44}{spread}")
    shown = account.violations[:SHOWN_MAX]
    lines.extend(f"VIOLATION: {text}" for text in shown)
    if len(account.violations) > SHOWN_MAX:
        lines.append(f"... and {len(account.violations) - SHOWN_MAX} more violations")
    lines.append("no violation" if not account.violations else f"{len(account.violations)} violations")
    return lines
