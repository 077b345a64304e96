"""The timeline of a drill as SVG: leaders, absent nodes, responses per second, latency, faults (pure)."""

from __future__ import annotations

import math
from collections import Counter
from collections.abc import Iterable, Sequence

import msgspec

from cluster.tools.drill.audit import Outage
from cluster.tools.drill.history import Term
from cluster.tools.drill.load import RETRYABLE, Request
from cluster.tools.reports import INK, Canvas

WIDTH = 1200
LEFT = 90
RIGHT = 20
ROW = 18
BARS = 110
DOTS = 170
GAP = 34
LATENCY_S = (0.05, 0.1, 0.5, 1.0, 5.0, 10.0, 50.0)
"""Lines of the logarithmic latency scale; the first and the last are its ends."""

ALIVE = "#d9e2ec"
LEADING = "#2f855a"
AWAY = "#c53030"
STOPPED = "#dd6b20"
CUT = "#6b46c1"
REFUSED = "#dd6b20"


class Mark(msgspec.Struct, frozen=True):
    """A fault of the schedule."""

    number: int
    label: str
    begin: float
    end: float


class Timeline(msgspec.Struct, frozen=True):
    """Everything that is drawn; all times are monotonic seconds, and the drill lasted `seconds`."""

    title: str
    begin: float
    seconds: float
    nodes: dict[int, str]
    terms: Sequence[Term]
    outages: Sequence[Outage]
    marks: Sequence[Mark]
    requests: Sequence[Request]


def draw(line: Timeline) -> str:
    """Draw the whole timeline; returns an SVG document."""
    canvas = _Canvas(line.begin, line.seconds)
    canvas.text(LEFT, 22, line.title, size=15)
    top = 44.0
    bottom = top + ROW * len(line.nodes) + GAP + BARS + GAP + DOTS
    for mark in line.marks:
        x = canvas.x(mark.begin)
        canvas.line(x, top - 6, x, bottom, "#9b2c2c", 0.6, tip=f"{mark.number}: {mark.label}")
        canvas.text(x, top - 8, str(mark.number), size=8, anchor="middle", colour="#9b2c2c")
    top = _nodes(canvas, line, top) + GAP
    top = _rates(canvas, line, top) + GAP
    top = _latencies(canvas, line, top) + 16
    for second in range(0, int(line.seconds) + 1, _step(line.seconds)):
        canvas.text(canvas.x(line.begin + second), top, f"{second} s", size=10, anchor="middle")
    top += 22
    for at, mark in enumerate(line.marks):
        row, column = divmod(at, 3)
        text = f"{mark.number}: {mark.label}, {mark.begin - line.begin:.0f} to {mark.end - line.begin:.0f} s"
        canvas.text(LEFT + column * 370, top + 14 * row, text, size=10)
    height = top + 14 * math.ceil(len(line.marks) / 3) + 10
    return canvas.render(WIDTH, height)


def _nodes(canvas: _Canvas, line: Timeline, top: float) -> float:
    """Draw one row per node: running, leading, stopped, away or cut off; returns the lower edge."""
    rows = {node: top + ROW * at for at, node in enumerate(line.nodes)}
    last = line.begin + line.seconds
    for node, name in line.nodes.items():
        canvas.text(LEFT - 6, rows[node] + 11, name, anchor="end")
        canvas.bar(line.begin, last, rows[node], ROW - 5, ALIVE)
    terms = sorted(line.terms, key=lambda term: term.begin)
    for at, term in enumerate(terms):
        following = terms[at + 1].begin if at + 1 < len(terms) else last
        affected = [
            outage.begin
            for outage in line.outages
            if outage.node == term.node and outage.begin > term.begin and outage.signal.startswith("SIG")
        ]
        end = min([following, last if term.end is None else term.end, *affected])
        tip = f"node {term.node} leads epoch {term.epoch}"
        canvas.bar(max(term.begin, line.begin), end, rows[term.node], ROW - 5, LEADING, tip)
    legend = "green leads, red away, orange stopped, violet cut off or degraded"
    canvas.text(WIDTH - RIGHT, 22, legend, size=10, anchor="end")
    for outage in line.outages:
        colour = STOPPED if outage.signal == "SIGSTOP" else AWAY if outage.signal.startswith("SIG") else CUT
        tip = f"{outage.signal}, node {outage.node}"
        canvas.bar(outage.begin, outage.end, rows[outage.node] + 3, ROW - 11, colour, tip)
    return top + ROW * len(line.nodes)


def _rates(canvas: _Canvas, line: Timeline, top: float) -> float:
    """Draw the correct responses and refusals in each second; returns the lower edge."""
    correct = Counter(int(request.end - line.begin) for request in line.requests if request.is_correct)
    attempts = (attempt for request in line.requests for attempt in request.attempts)
    refused = Counter(int(attempt.end - line.begin) for attempt in attempts if attempt.status in RETRYABLE)
    most = max([1, *(correct[second] + refused[second] for second in {*correct, *refused})])
    canvas.text(LEFT - 6, top + 10, f"{most}/s", anchor="end")
    canvas.text(LEFT - 6, top + BARS, "0", anchor="end")
    canvas.text(LEFT, top - 5, "responses per second (green correct, orange refused)", size=10)
    for second in sorted({*correct, *refused}):
        at = line.begin + second
        height = BARS * correct[second] / most
        canvas.bar(at, at + 0.9, top + BARS - height, height, LEADING)
        above = BARS * refused[second] / most
        canvas.bar(at, at + 0.9, top + BARS - height - above, above, REFUSED)
    canvas.line(LEFT, top + BARS, WIDTH - RIGHT, top + BARS, INK, 0.5)
    return top + BARS


def _latencies(canvas: _Canvas, line: Timeline, top: float) -> float:
    """Draw one dot per request at the time of its end, on a logarithmic scale; returns the lower edge."""
    low = math.log(LATENCY_S[0])
    high = math.log(LATENCY_S[-1])

    def y(seconds: float) -> float:
        share = (math.log(min(max(seconds, LATENCY_S[0]), LATENCY_S[-1])) - low) / (high - low)
        return top + DOTS * (1 - share)

    canvas.text(LEFT, top - 5, "latency of each request, from its first try", size=10)
    for seconds in LATENCY_S:
        canvas.line(LEFT, y(seconds), WIDTH - RIGHT, y(seconds), "#bcccdc", 0.5)
        canvas.text(LEFT - 6, y(seconds) + 4, f"{seconds:g} s", anchor="end")
    for correct, colour in ((True, LEADING), (False, AWAY)):
        shown = (request for request in line.requests if request.is_correct is correct)
        canvas.dots(((request.end, y(request.end - request.begin)) for request in shown), colour)
    return top + DOTS


def _step(seconds: float) -> int:
    """Return a round number of seconds that divides the axis into at most a dozen parts."""
    return next(step for step in (1, 2, 5, 10, 20, 30, 60, 120, 300, 600, 10**6) if seconds / step <= 12)


class _Canvas(Canvas):
    """A canvas whose x axis is the time."""

    def __init__(self, begin: float, seconds: float) -> None:
        super().__init__()
        self._begin = begin
        self._scale = (WIDTH - LEFT - RIGHT) / max(seconds, 1.0)

    def x(self, seconds: float) -> float:
        return LEFT + (seconds - self._begin) * self._scale

    def bar(self, begin: float, end: float, y: float, height: float, colour: str, tip: str = "") -> None:
        self.rectangle(self.x(begin), y, max(0.5, (end - begin) * self._scale), height, colour, tip)

    def dots(self, places: Iterable[tuple[float, float]], colour: str) -> None:
        """Draw all dots of one colour as a single path, as a drill has thousands."""
        path = "".join(f"M{self.x(seconds):.1f} {y:.1f}h0" for seconds, y in places)
        if path:
            look = f'stroke="{colour}" stroke-opacity="0.6" stroke-width="3" stroke-linecap="round"'
            self._parts.append(f'<path d="{path}" {look} fill="none"/>')
