"""Only `Main` or a program's only `main` can succeed, and the response names the method that started."""

from __future__ import annotations

import json

import pytest
from msgspec.structs import replace

from cluster.wire.hints import OTHER_MAIN, Hint
from cluster.wire.jobs import Compilation
from tests.support.drop_in.sandboxfusion import GOOD, answer, send

OTHER = (Hint(OTHER_MAIN, "`X.main` started, not `Checks.main`."),)


@pytest.mark.parametrize(
    ("started", "hints", "status"),
    [
        ("Problem", (), "Success"),
        ("Main", OTHER, "Success"),
        ("p.Main", OTHER, "Success"),
        ("Half", OTHER, "Failed"),
        ("Half$Main", OTHER, "Failed"),
    ],
)
def test_among_several_mains_only_that_of_the_class_main_counts(gateway, started, hints, status):
    compilation = Compilation(main_class=started, entry="main", hints=hints)
    _code, body = answer(gateway, replace(GOOD, compilation=compilation))
    assert (body["status"], "Checks.main" in body["message"]) == (status, bool(hints))


def test_headers_name_the_entry_point_and_an_early_exit(gateway):
    sent = send(gateway)
    runs = (replace(GOOD.runs[0], exited_early=True),)
    gateway.answer(replace(GOOD, compilation=Compilation(main_class="Übung", entry="main"), runs=runs))
    response, body = gateway.result(sent)
    headers = [response.headers.getRawHeaders(name) for name in ("X-Entry-Point", "X-Exited-Early")]
    assert headers == [["%C3%9Cbung.main"], ["true"]]
    assert "main did not return" in json.loads(body)["message"]
