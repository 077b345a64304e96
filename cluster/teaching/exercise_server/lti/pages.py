"""The pages of a launch: the choice of an exercise, and a refusal. They have no scripts."""

from __future__ import annotations

from collections.abc import Iterable, Sequence
from html import escape
from http import HTTPStatus

import attrs

from cluster.formatting import number
from cluster.gateway.problems import HttpProblem, Reply
from cluster.teaching.exercise_server.store.exercises import ExerciseRecord

_HEADERS = {
    # Any site may frame it: only a launch shows it, and the browser holds no session.
    "Content-Security-Policy": "default-src 'none'; style-src 'self'; base-uri 'none'",
    "Referrer-Policy": "no-referrer",
}


def render_choice(return_url: str, choices: Sequence[tuple[ExerciseRecord, str]]) -> Reply:
    """Return a form whose buttons post the signed response for each exercise to the platform."""
    rows = (
        (
            *map(escape, (exercise.title, exercise.name, number(exercise.points_max))),
            f'<button class="primary" name="JWT" value="{escape(token)}"'
            f' aria-label="Add {escape(exercise.name)}">Add</button>',
        )
        for exercise, token in choices
    )
    table = _render_table(("Exercise", "Name", "Points", "Action"), rows)
    # The responses are signed now, and Canvas refuses one whose `iat` is five minutes old.
    note = "<p>Canvas accepts a choice for four minutes. After that, open this list again.</p>"
    form = f'<form method="post" action="{escape(return_url)}">{table}</form>{note}'
    empty = (
        "<p>There is no exercise yet. Make one on this server's page <code>/teach</code>, with your token, "
        "or with <code>javacluster publish</code>. Then open this list again.</p>"
    )
    return _render_page("Choose an exercise", form if choices else empty)


def render_refusal(problem: HttpProblem) -> Reply:
    """Return the page that the platform's frame shows in place of the exercise."""
    reason = problem.detail[:1].upper() + problem.detail[1:]
    advice = "Open the activity from your course again. If that does not help, show your teacher this page."
    page = _render_page("The exercise can't be opened", f"<p>{escape(reason)}.</p><p>{advice}</p>")
    headers = {**page.headers, **problem.headers}
    return attrs.evolve(page, status=problem.status, headers=headers, cause=problem.detail)


def _render_table(headings: Iterable[str], rows: Iterable[Iterable[str]]) -> str:
    head = "".join(f"<th>{each}</th>" for each in headings)
    body = "".join(f"<tr>{''.join(f'<td>{cell}</td>' for cell in row)}</tr>\n" for row in rows)
    return f"<table><thead><tr>{head}</tr></thead><tbody>\n{body}</tbody></table>"


def _render_page(title: str, content: str) -> Reply:
    text = (
        '<!doctype html>\n<html lang="en"><meta charset="utf-8">'
        '<meta name="viewport" content="width=device-width, initial-scale=1">'
        '<link rel="stylesheet" href="../pages/theme.css"><link rel="stylesheet" href="../pages/lti.css">'
        f"<title>{escape(title)}</title>\n<main><h1>{escape(title)}</h1>\n{content}</main></html>\n"
    )
    return Reply(HTTPStatus.OK, text.encode(), "text/html; charset=utf-8", _HEADERS)
