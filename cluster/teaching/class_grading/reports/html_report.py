"""Renders `report.html`, the teacher's overview of a class. It is self-contained, and all text is escaped."""

from __future__ import annotations

import base64
import hashlib
import html
import statistics
import time
from collections import Counter, defaultdict
from collections.abc import Collection, Iterator, Sequence
from importlib.resources import files

from cluster.errors import JobError
from cluster.formatting import describe_limits, number, shown
from cluster.teaching.scoring.feedback import explain_failure, points_of
from cluster.teaching.scoring.files.contents import contents_of
from cluster.teaching.scoring.model.assignment import Role
from cluster.teaching.scoring.model.verdict import Verdict
from cluster.teaching.scoring.points.grades import Grade, Test, split_errors
from cluster.teaching.scoring.points.missing_classes import MissingClasses
from cluster.teaching.scoring.points.rubric import Rubric
from cluster.teaching.scoring.points.source_roles import find_test_words
from cluster.teaching.scoring.points.weights import describe_points
from cluster.version import __version__

_BINS = 10
_SOURCE_MAX = 200_000
"""Characters of source that are shown for one student."""

_THEME = "gateway/pages/theme.css"
_STYLE = """
:root{color-scheme:light dark}
body{font:15px/1.45 var(--sans);max-width:80rem;margin:0 auto;padding:1.5rem 1rem;
background:var(--paper);color:var(--ink)}
h1{margin:0;font-size:1.6em}h2{margin:0 0 .5rem;font-size:1.1em}h4{margin:.8rem 0 .2rem}
header p{margin:.2rem 0 0}a{color:var(--accent)}
section{margin-top:1rem;padding:1rem;background:var(--surface);border:1px solid var(--line);
border-radius:10px;overflow-x:auto}
#warnings{background:var(--warn-wash)}#warnings ul{margin:0;padding-left:1.2rem}
.overview{display:flex;flex-wrap:wrap;gap:.5rem 2rem;align-items:end;justify-content:space-between;
margin-bottom:.5rem}.overview p{margin:0}
#scores{width:15rem;fill:var(--accent)}#scores text{fill:var(--soft);font-size:10px}
#scores line{stroke:var(--border)}
table{border-collapse:collapse;width:100%}
th,td{text-align:left;padding:.3rem 1rem .3rem 0;border-bottom:1px solid var(--line);vertical-align:top}
tbody tr:last-child td,details:last-child{border:0}
td,p,li,h1,h4,summary{overflow-wrap:anywhere}td:first-child,#students td:last-child{min-width:7rem}
td[data-value]{white-space:nowrap;font-variant-numeric:tabular-nums}
th button,th button:hover{padding:0;border:0;background:none;color:var(--soft)}
th[aria-sort=ascending] button::after{content:"\\25b2"}
th[aria-sort=descending] button::after{content:"\\25bc"}
progress{width:min(12rem,15vw);accent-color:var(--good)}
details{border-bottom:1px solid var(--line);padding:.4rem 0}summary{cursor:pointer}
.columns{display:grid;grid-template-columns:repeat(auto-fit,minmax(min(24rem,100%),1fr));gap:1.5rem}
.columns>div{min-width:0}
pre{margin:0;padding:.5rem;background:var(--sunk);border:1px solid var(--line);border-radius:7px;
font:13px/1.45 var(--mono);white-space:pre-wrap;overflow-wrap:anywhere}
pre.source{counter-reset:line;max-height:36rem;overflow:auto}
pre.source>*::before{counter-increment:line;content:counter(line);display:inline-block;width:3em;
color:var(--soft)}
mark{background:var(--bad-wash);color:inherit}
pre.source>.finding{display:block;margin-left:3em;padding:0 .4em;background:var(--warn-wash);
font-family:var(--sans)}
pre.source>.finding::before{content:none}
"""
_SCRIPT = """
for (const button of document.querySelectorAll("th button")) button.onclick = () => {
  const header = button.parentNode, body = header.closest("table").tBodies[0];
  const sign = header.getAttribute("aria-sort") === "ascending" ? -1 : 1;
  for (const other of header.parentNode.cells) other.removeAttribute("aria-sort");
  header.setAttribute("aria-sort", sign > 0 ? "ascending" : "descending");
  body.append(...[...body.rows].sort((...rows) => {
    const [a, b] = rows.map(row => row.cells[header.cellIndex]);
    return sign * (a.dataset.value ? a.dataset.value - b.dataset.value
                                   : a.textContent.localeCompare(b.textContent));
  }));
};
for (const link of document.querySelectorAll("td a"))
  link.onclick = () => { document.querySelector(link.hash).open = true; };
"""


def render_report(title: str, grades: Sequence[Grade], warnings: Sequence[str]) -> Iterator[str]:
    """Yield the page in parts, so that only one student's sources are in memory."""
    style = files("cluster").joinpath(_THEME).read_text("utf-8") + _STYLE
    policy = f"default-src 'none'; style-src '{_digest(style)}'; script-src '{_digest(_SCRIPT)}'"
    rubric = grades[0].rubric if grades else None
    conditions = "".join(f'<p class="muted">{_escape(line)}' for line in _describe_conditions(rubric))
    yield (
        '<!doctype html><html lang="en"><meta charset="utf-8">'
        '<meta name="viewport" content="width=device-width,initial-scale=1">'
        f'<meta http-equiv="Content-Security-Policy" content="{policy}">'
        f"<title>{_escape(title)}: results</title><style>{style}</style>"
        f"<header><h1>{_escape(title)}</h1>{conditions}</header>"
    )
    if warnings:
        items = "".join(f"<li>{_escape(each)}" for each in warnings)
        yield f'<section id="warnings"><h2>Warnings</h2><ul>{items}</ul></section>'
    yield f'<section><div class="overview"><div><h2>Students</h2>{"".join(_distribution(grades))}</div>'
    parts = list(dict.fromkeys(part.name for grade in grades for part in grade.parts))
    yield _table("students", "Student", "Points", *parts, "Passed", "Remarks")
    for at, grade in enumerate(grades):
        earned = {part.name: part.points for part in grade.parts}
        remarks = "; ".join(filter(None, (_describe_compilation(grade), grade.remarks)))
        yield (
            f'<tr><td><a href="#student-{at}">{_escape(grade.name)}</a>'
            f"{''.join(map(_points_cell, (grade.points, *map(earned.get, parts))))}"
            f'<td data-value="{grade.passed}">{grade.passed} of {len(grade.tests)}'
            f"<td>{_escape(remarks)}"
        )
    yield "</table></section><section><h2>Failures and sources</h2>"
    assignment = rubric.assignment if rubric else None
    tested = find_test_words(assignment) if assignment else set()
    starter = assignment.source_texts if assignment else set()
    supplied = {each.name for each in assignment.select(Role.TEST, Role.PROVIDED)} if assignment else set()
    for at, grade in enumerate(grades):
        yield f'<details id="student-{at}"><summary>{_escape(grade.name)}: {points_of(grade)}</summary>'
        yield f'<div class="columns"><div>{"".join(_failures(grade)) or "<p>No test failed."}</div>'
        yield f"<div>{''.join(_sources(grade, tested, starter, supplied))}</div></div></details>"
    yield f"</section><section>{''.join(_pass_rates(grades))}</section><script>{_SCRIPT}</script></html>\n"


def _points_cell(points: float | None) -> str:
    return '<td data-value="-1">-' if points is None else f'<td data-value="{points}">{number(points)}'


def _describe_conditions(rubric: Rubric | None) -> Iterator[str]:
    """Yield the facts that an appeal needs."""
    versions = rubric.environment.jdks if rubric and rubric.environment else ()
    jdks = f" and JDK {' or '.join(versions)}" if versions else ""
    yield f"Graded on {time.strftime('%Y-%m-%d %H:%M %z')} with javacluster {__version__}{jdks}"
    if rubric:
        yield f"Points: {describe_points(rubric)}"
    if rubric and rubric.limits:
        yield f"Limits of each test: {describe_limits(rubric.limits)}"


def _describe_compilation(grade: Grade) -> str:
    if not split_errors(grade.compiler):
        return ""
    return MissingClasses(grade).describe() or "compile errors"


def _distribution(grades: Sequence[Grade]) -> Iterator[str]:
    """Yield the summary, the end of its block, and the histogram beside it."""
    points = [grade.points for grade in grades if grade.points is not None]
    yield f"<p>{len(points)} of {len(grades)} submissions are graded."
    if not points or not (maximum := grades[0].points_max):
        yield "</div>"
        return
    mean = number(statistics.mean(points))
    median = number(statistics.median(points))
    yield f" Mean {mean}, median {median}, out of {number(maximum)}.</div>"
    counts = Counter(min(int(round(each * _BINS / maximum, 6)), _BINS - 1) for each in points)
    labels = {
        at: f"{at * 100 // _BINS} to {100 if at == _BINS - 1 else (at + 1) * 100 // _BINS - 1} %: {count}"
        for at, count in sorted(counts.items())
    }
    summary = f"Students by score. {'; '.join(labels.values())}"
    yield f'<svg id="scores" viewBox="0 0 240 66" role="img" aria-label="{summary}">'
    for at, label in labels.items():
        height = max(round(40 * counts[at] / max(counts.values())), 1)
        yield (
            f'<rect x="{24 * at + 1}" y="{52 - height}" width="22" height="{height}">'
            f"<title>{label}</title></rect>"
            f'<text x="{24 * at + 12}" y="{49 - height}" text-anchor="middle">{counts[at]}</text>'
        )
    yield (
        '<line x2="240" y1="52" y2="52"/><text y="64">0 %</text>'
        '<text x="240" y="64" text-anchor="end">100 %</text></svg>'
    )


def _pass_rates(grades: Sequence[Grade]) -> Iterator[str]:
    passed: Counter[str] = Counter()
    counted: Counter[str] = Counter()
    tests: dict[str, tuple[Test, str]] = {}
    for grade in grades:
        shares: dict[int, list[str]] = {}
        for group, _share in grade.groups:
            together = f" for all {len(group.members)}" if len(group.members) > 1 else ""
            for at in group.members:
                shares.setdefault(at, []).append(number(group.points) + together)
        for at, test in enumerate(grade.tests):
            if test.verdict != Verdict.SKIPPED and test.share is not None:
                tests.setdefault(test.key, (test, " + ".join(shares.get(at, [number(test.points_max)]))))
                counted[test.key] += 1
                passed[test.key] += test.passed
    yield "<h2>Tests</h2>" + _table("tests", "Test", "Points", "Pass rate")
    for key, (test, points) in tests.items():
        rate = passed[key] / counted[key]
        bar = f'<progress aria-hidden="true" value="{passed[key]}" max="{counted[key]}"></progress>'
        yield (
            f"<tr><td>{_escape(key)}{' (hidden)' if test.hidden else ''}"
            f'<td data-value="{test.points_max}">{points}'
            f'<td data-value="{rate}">{bar} {rate:.0%}'
        )
    yield "</table>"


def _failures(grade: Grade) -> Iterator[str]:
    if grade.trouble:
        yield f"<p>Not graded: {_escape(grade.trouble)}"
    if grade.unverified:
        reasons = "\n".join(reason.describe() for reason in grade.unverified)
        yield f"<h4>Unverified</h4><pre>{_escape(reasons)}</pre>"
    missing = MissingClasses(grade)
    if missing.names:
        yield f"<p>{_escape(missing.describe())}."
    if missing.other_messages:
        yield f"<h4>Compiler</h4><pre>{_escape(missing.other_messages)}</pre>"
    failed = (group for group, share in grade.groups if share == 0 and group.points)
    if lost := [f"{group.name}: {number(group.points)} points" for group in failed]:
        yield f"<h4>Failed groups</h4><pre>{_escape(chr(10).join(lost))}</pre>"
    for test in grade.tests:
        if test.is_failure and not missing.explains(test):
            yield f'<h4 class="bad">{_escape(test.key)}: {_escape(test.verdict.replace("_", " "))}</h4>'
            if text := "\n".join(explain_failure(test)):
                yield f"<pre>{_escape(text)}</pre>"
    for part in grade.further_parts:
        style = ' class="bad"' if part.is_failure else ""
        yield f"<h4{style}>{_escape(part.describe())}</h4>"
        if text := "\n".join(part.list_lines()):
            yield f"<pre>{_escape(text)}</pre>"


def _sources(
    grade: Grade, tested: Collection[str], starter: Collection[str], supplied: Collection[str]
) -> Iterator[str]:
    """Yield the student's sources, with the lines marked that a trace, a reason or the compiler names.

    Each finding of a part follows its line.
    """
    try:
        sources = contents_of(grade.submission.files, tested, starter=starter).sources
    except JobError:
        return  # it is the grade's `trouble`
    traces = "".join(f"{test.trace}({test.location})" for test in grade.tests if test.is_failure)
    traces += "".join(f"({each.file.rpartition('/')[2]}:{each.line})" for each in grade.unverified)
    findings: dict[tuple[str, int], str] = defaultdict(str)
    for finding in (finding for part in grade.parts for finding in part.findings):
        place = finding.file, max(finding.line, 1)
        findings[place] += f'<span class="finding">{_escape(finding.message)}</span>'
    remaining = _SOURCE_MAX
    for name, text in sources.items():
        if name in supplied:
            continue
        yield f"<h4>{_escape(name)}</h4>"
        if len(text) > remaining:
            yield "<p>Too long to show."
            continue
        remaining -= len(text)
        file = name.rpartition("/")[2]
        yield '<pre class="source">'
        for at, line in enumerate(_escape(text.rstrip()).split("\n"), 1):
            tag = "mark" if f"({file}:{at})" in traces or f"{name}:{at}:" in grade.compiler else "span"
            yield f"<{tag}>{line}</{tag}>\n{findings.get((name, at), '')}"
        yield "</pre>"


def _table(identifier: str, *columns: str) -> str:
    header = "".join(f"<th><button>{name}</button>" for name in columns)
    return f'<table id="{identifier}"><thead><tr>{header}<tbody>'


def _escape(text: str) -> str:
    return html.escape(shown(text))


def _digest(text: str) -> str:
    return f"sha256-{base64.b64encode(hashlib.sha256(text.encode()).digest()).decode()}"
