"""The pages of a launch: the choice of an exercise, the form for a code, a refusal. They have no scripts."""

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


@attrs.frozen
class CodeForm:
    """The address to which a code is posted, and the fields that prove its launch."""

    url: str
    state: str
    launch: str


def render_choice(return_url: str, choices: Sequence[tuple[ExerciseRecord, str]], code: CodeForm) -> Reply:
    """Return a form whose buttons post the signed response for each exercise to the platform."""
    rows = (
        (
            *map(escape, (exercise.newest.title, exercise.name, number(exercise.newest.points_max))),
            f'<button class="primary" name="JWT" value="{escape(token)}"'
            f' aria-label="Add {escape(exercise.name)}">Add</button>',
        )
        for exercise, token in choices
    )
    table = _render_table(("Exercise", "Name", "Points", "Action"), rows)
    # The responses are signed now, and Canvas refuses one whose `iat` is five minutes old.
    note = "<p>Canvas accepts a choice for four minutes. After that, open this list again.</p>"
    form = f'<form method="post" action="{escape(return_url)}">{table}</form>{note}'
    return _render_page("Choose an exercise", f"{form}<h2>Another exercise</h2>{_render_code_form(code)}")


def render_code_request(code: CodeForm, refusal: str) -> Reply:
    """Return the form for a code, with the reason why the last code was refused."""
    alert = refusal and f'<p class="bad" role="alert">{escape(refusal)}</p>'
    page = _render_page("Enter the exercise's code", alert + _render_code_form(code))
    return attrs.evolve(page, status=HTTPStatus.FORBIDDEN, cause=refusal) if refusal else page


def _render_code_form(code: CodeForm) -> str:
    return (
        "<p>This course can use an exercise only after the exercise's owner has offered it. "
        "The owner gets a code on this server's page <code>/teach</code>, with <strong>Links</strong> and "
        "<strong>Offer</strong>, or with <code>javacluster exercises offer</code>.</p>"
        f'<form id="code" method="post" action="{escape(code.url)}">'
        f'<input type="hidden" name="state" value="{escape(code.state)}">'
        f'<input type="hidden" name="launch" value="{escape(code.launch)}">'
        '<label>Code <input name="code" required autocomplete="off" spellcheck="false"></label>'
        "<button>Continue</button></form>"
    )


def render_refusal(problem: HttpProblem) -> Reply:
    """Return the page that the platform's frame shows in place of the exercise."""
    reason = problem.detail[:1].upper() + problem.detail[1:]
    advice = "If this page appears again, show it to your teacher."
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
