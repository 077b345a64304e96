"""Renders `report.html`, the teacher's overview of a class. It is self-contained, and all text is escaped."""

from __future__ import annotations

import base64
import hashlib
import html
import statistics
from collections import Counter
from collections.abc import Collection, Iterator, Sequence

from cluster.errors import JobError
from cluster.grading.files.contents import contents_of
from cluster.grading.formatting import number
from cluster.grading.model.assignment import Role
from cluster.grading.reports.csv_output import shown
from cluster.grading.reports.feedback import find_location, points_of
from cluster.grading.scoring.grades import SKIPPED, Grade, Test
from cluster.grading.scoring.source_roles import find_test_words

_BINS = 10
_SOURCE_MAX = 200_000
"""Characters of source that are shown for one student."""

_STYLE = """
:root{color-scheme:light dark;--line:#8884;--bar:#3b76c4}
body{font:15px/1.45 system-ui,sans-serif;max-width:80rem;margin:2rem auto;padding:0 1rem}
table{border-collapse:collapse;width:100%}
th,td{text-align:left;padding:.25rem .6rem;border-bottom:1px solid var(--line);vertical-align:top}
td,p,li{overflow-wrap:anywhere}td:first-child{min-width:7rem}td[data-value]{white-space:nowrap}
th button{all:unset;cursor:pointer;white-space:nowrap}th button:focus-visible{outline:2px solid var(--bar)}
th[aria-sort=ascending] button::after{content:" \\25b2"}
th[aria-sort=descending] button::after{content:" \\25bc"}
progress{width:min(24rem,30vw);accent-color:var(--bar)}
details{border-bottom:1px solid var(--line);padding:.4rem 0}summary{cursor:pointer}
.columns{display:grid;grid-template-columns:repeat(auto-fit,minmax(min(24rem,100%),1fr));gap:1.5rem}
.columns>div{min-width:0}h4{margin:.8rem 0 .2rem}
pre{margin:0;padding:.5rem;background:#8881;font-size:13px;white-space:pre-wrap;overflow-wrap:anywhere}
pre.source{counter-reset:line;max-height:36rem;overflow:auto}
pre.source>*::before{counter-increment:line;content:counter(line);display:inline-block;width:3em;opacity:.6}
mark{background:#e5484d44;color:inherit}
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
    policy = f"default-src 'none'; style-src '{_digest(_STYLE)}'; script-src '{_digest(_SCRIPT)}'"
    yield (
        '<!doctype html><html lang="en"><meta charset="utf-8">'
        '<meta name="viewport" content="width=device-width,initial-scale=1">'
        f'<meta http-equiv="Content-Security-Policy" content="{policy}">'
        f"<title>{_escape(title)}: results</title><style>{_STYLE}</style><h1>{_escape(title)}</h1>"
    )
    if warnings:
        yield f"<h2>Warnings</h2><ul>{''.join(f'<li>{_escape(each)}' for each in warnings)}</ul>"
    yield from _distribution(grades)
    yield from _pass_rates(grades)
    yield "<h2>Students</h2>" + _table("students", "Student", "Points", "Passed", "Remarks")
    for at, grade in enumerate(grades):
        points = "-" if grade.points is None else number(grade.points)
        yield (
            f'<tr><td><a href="#student-{at}">{_escape(grade.name)}</a>'
            f'<td data-value="{-1 if grade.points is None else grade.points}">{points}'
            f'<td data-value="{grade.passed}">{grade.passed} of {len(grade.tests)}'
            f"<td>{_escape(grade.remarks)}"
        )
    yield "</table><h2>Failures and sources</h2>"
    assignment = grades[0].rubric.assignment if grades and grades[0].rubric else None
    tested = find_test_words(assignment) if assignment else set()
    supplied = {each.name for each in assignment.select(Role.TEST, Role.PROVIDED)} if assignment else set()
    for at, grade in enumerate(grades):
        yield f'<details id="student-{at}"><summary>{_escape(grade.name)}: {points_of(grade)}</summary>'
        yield f'<div class="columns"><div>{"".join(_failures(grade)) or "<p>No test failed."}</div>'
        yield f"<div>{''.join(_sources(grade, tested, supplied))}</div></div></details>"
    yield f"<script>{_SCRIPT}</script></html>\n"


def _distribution(grades: Sequence[Grade]) -> Iterator[str]:
    points = [grade.points for grade in grades if grade.points is not None]
    yield f"<h2>Scores</h2><p>{len(points)} of {len(grades)} submissions are graded."
    if not points or not (maximum := grades[0].points_max):
        return
    mean, median = number(statistics.mean(points)), number(statistics.median(points))
    yield f" Mean {mean}, median {median}, out of {number(maximum)}."
    counts = Counter(min(int(round(each * _BINS / maximum, 6)), _BINS - 1) for each in points)
    yield '<table id="scores"><thead><tr><th>Score<th>Students<tbody>'
    for at in reversed(range(_BINS)):
        upper = 100 if at == _BINS - 1 else (at + 1) * 100 // _BINS - 1
        bar = _bar(counts[at], max(counts.values()))
        yield f"<tr><td>{at * 100 // _BINS} to {upper} %<td>{bar} {counts[at]}"
    yield "</table>"


def _pass_rates(grades: Sequence[Grade]) -> Iterator[str]:
    passed: Counter[str] = Counter()
    counted: Counter[str] = Counter()
    tests: dict[str, Test] = {}
    for grade in grades:
        for test in grade.tests:
            if test.verdict != SKIPPED and test.share is not None:
                tests.setdefault(test.key, test)
                counted[test.key] += 1
                passed[test.key] += test.passed
    yield "<h2>Tests</h2>" + _table("tests", "Test", "Points", "Pass rate")
    for key, test in tests.items():
        rate = passed[key] / counted[key]
        yield (
            f"<tr><td>{_escape(key)}{' (hidden)' * test.hidden}"
            f'<td data-value="{test.points_max}">{number(test.points_max)}'
            f'<td data-value="{rate}">{_bar(passed[key], counted[key])} {rate:.0%}'
        )
    yield "</table>"


def _failures(grade: Grade) -> Iterator[str]:
    if grade.trouble:
        yield f"<p>Not graded: {_escape(grade.trouble)}"
    if grade.unverified:
        reasons = "\n".join(reason.describe() for reason in grade.unverified)
        yield f"<h4>Unverified</h4><pre>{_escape(reasons)}</pre>"
    if grade.compiler:
        yield f"<h4>Compiler</h4><pre>{_escape(grade.compiler)}</pre>"
    for test in grade.tests:
        if test.is_failure:
            yield f"<h4>{_escape(test.key)}: {_escape(test.verdict.replace('_', ' '))}</h4>"
            if text := "\n".join(filter(None, (test.message, *find_location(test)))):
                yield f"<pre>{_escape(text)}</pre>"


def _sources(grade: Grade, tested: Collection[str], supplied: Collection[str]) -> Iterator[str]:
    """Yield the student's sources, with the lines marked that a trace, a reason or the compiler names."""
    try:
        sources = contents_of(grade.submission.files, tested).sources
    except JobError:
        return  # it is the grade's `trouble`
    traces = "".join(test.trace for test in grade.tests if test.is_failure)
    traces += "".join(f"({each.file.rpartition('/')[2]}:{each.line})" for each in grade.unverified)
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
        for at, line in enumerate(text.rstrip().split("\n"), 1):
            tag = "mark" if f"({file}:{at})" in traces or f"{name}:{at}:" in grade.compiler else "span"
            yield f"<{tag}>{_escape(line)}</{tag}>\n"
        yield "</pre>"


def _table(identifier: str, *columns: str) -> str:
    header = "".join(f"<th><button>{name}</button>" for name in columns)
    return f'<table id="{identifier}"><thead><tr>{header}<tbody>'


def _bar(value: int, maximum: int) -> str:
    return f'<progress aria-hidden="true" value="{value}" max="{maximum}"></progress>'


def _escape(text: str) -> str:
    return html.escape(shown(text))


def _digest(text: str) -> str:
    return f"sha256-{base64.b64encode(hashlib.sha256(text.encode()).digest()).decode()}"
