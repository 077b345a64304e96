"""The tables of docs/use/drop-in/ name exactly the code's calls, fields, outcomes and statuses."""

from __future__ import annotations

import re
from collections.abc import Iterator
from typing import Any

import attrs
import pytest

from cluster.config import CompatSettings, GatewaySettings
from cluster.gateway.compat.jobe import translate as jobe
from cluster.gateway.compat.jobe.routes import BASE as JOBE
from cluster.gateway.compat.judge0 import attributes as judge0
from cluster.gateway.compat.judge0.results import ALL_FIELDS, DEFAULT_FIELDS, STATUSES
from cluster.gateway.compat.piston import translate as piston
from cluster.gateway.compat.piston.routes import BASE as PISTON
from cluster.gateway.compat.routes import INTERFACES
from cluster.gateway.compat.sandboxfusion import translate as fusion
from cluster.limits import HIGHEST, Limits
from tests.support.gateway.fake_gateway import Gateway, a_view
from tests.support.repository import DOCS

SOURCE = "public class A { public static void main(String[] a) { } }"
METHODS = {"GET", "POST", "PUT", "DELETE"}
PAGES = {page.stem: page.read_text(encoding="utf-8") for page in (DOCS / "use/drop-in").glob("*.md")}
_NAMES = re.compile(r"`([^`]+)`")


def tables(interface: str) -> dict[str, list[list[str]]]:
    """Return the cells of each row of a page's tables, by the heading of the table's first column."""
    found: dict[str, list[list[str]]] = {}
    rows: list[list[str]] | None = None
    for line in PAGES[interface].splitlines():
        if not line.startswith("| "):
            rows = None
            continue
        cells = [cell.strip() for cell in re.split(r"(?<!\\)\|", line)[1:-1]]
        if rows is None:
            rows = found[cells[0]] = []
        elif not set(cells[0]) <= {"-", " ", ":"}:
            rows.append(cells)
    return found


def names(rows: list[list[str]]) -> dict[str, str]:
    """Map each name in the first column to the text in the last one."""
    return {name: cells[-1] for cells in rows for name in _NAMES.findall(cells[0])}


class Read(dict[str, Any]):
    """A request that records which of its fields were read."""

    def __init__(self, given: dict[str, Any], seen: set[str]) -> None:
        super().__init__(given)
        self._seen = seen

    def get(self, key: str, default: Any = None) -> Any:
        self._seen.add(key)
        return super().get(key, default)

    def __getitem__(self, key: str) -> Any:
        self._seen.add(key)
        return super().__getitem__(key)


def accepted(described: dict[str, str]) -> set[str]:
    """Return the fields that are not described as ignored."""
    return {name for name, words in described.items() if words != "ignored"}


# --- calls -------------------------------------------------------------------------------------------


@pytest.fixture(scope="module")
def gateway() -> Gateway:
    interfaces = CompatSettings(interfaces=tuple(INTERFACES))
    gateway = Gateway(GatewaySettings(compat=interfaces))
    nodes = tuple(attrs.evolve(node, java="17.0.15") for node in gateway.view.nodes)
    gateway.view = a_view(nodes=nodes)
    return gateway


def calls(rows: list[list[str]], base: str) -> Iterator[tuple[str, str, bool]]:
    """Yield method, path, and whether it is served; a path without a method has that of the path before."""
    for cells in rows:
        method = ""
        for name in _NAMES.findall(cells[0].partition("(")[0]):
            first, _space, rest = name.partition(" ")
            if first in METHODS:
                method = first
            path = (rest if first in METHODS else name).partition("?")[0]
            if method and (rest or path.startswith("/")):
                yield method, base + re.sub(r"TOKEN|ID", "<>", path), "not served" not in cells[-1]


@pytest.mark.parametrize(
    ("name", "base"),
    [("jobe", f"{JOBE}/"), ("piston", f"{PISTON}/"), ("judge0", ""), ("sandboxfusion", "")],
)
def test_every_call_is_in_its_table(gateway: Gateway, name: str, base: str) -> None:
    described = list(calls(tables(name)["call"], base))
    settings = GatewaySettings(compat=CompatSettings(interfaces=(name,)))
    alone = Gateway(settings)
    routes = {
        (each.method, re.sub(r"<\w+>", "<>", each.path).rstrip("/").replace(*PUBLIC))
        for each in alone.resource.site.routes()
        if each.path not in OUR_OWN
    }
    assert {(method, path) for method, path, served in described if served} == routes
    for method, path, served in described:
        code = gateway.fetch(method, path.replace("<>", "nobody12"), data=b"{}")[0].code
        if not served:
            assert code in {404, 405}, f"{method} {path}: {code}"


PUBLIC = (f"{PISTON}/piston/", f"{PISTON}/")
"""The beginning of the paths of Piston's public server, which are those of its own with a word more."""

OUR_OWN = {each.path for each in Gateway().resource.site.routes()}


def test_each_interface_has_its_page() -> None:
    assert set(PAGES) - {"index"} == set(INTERFACES)


# --- Jobe --------------------------------------------------------------------------------------------


def test_jobes_fields_are_those_that_are_read(monkeypatch: pytest.MonkeyPatch) -> None:
    spec: set[str] = set()
    parameters: set[str] = set()
    given = {"language_id": "java", "sourcecode": SOURCE, "parameters": Read({"cputime": 1}, parameters)}
    monkeypatch.setattr(jobe, "_run_spec", lambda _body: Read(given, spec))
    jobe.program_of(b"", {}, Limits(), HIGHEST, 1000, lambda _file: None, lambda _word: None)
    described = tables("jobe")
    assert accepted(names(described["field of `run_spec`"])) == spec
    assert accepted(names(described["field of `parameters`"])) == parameters


def test_jobes_response_and_outcomes_are_those_that_it_gives() -> None:
    described = tables("jobe")
    assert set(names(described["field of the response"])) == set(jobe.RunResponse.__struct_fields__)
    told = {int(cells[0]): cells[1] for cells in described["`outcome`"]}
    given = {*jobe.OUTCOMES.values(), jobe.SERVER_OVERLOAD}
    assert {number for number, when in told.items() if not when.startswith("never")} == given
    assert [number for number, when in told.items() if when.startswith("never")] == [jobe.ILLEGAL_SYSCALL]


# --- Piston ------------------------------------------------------------------------------------------


def test_pistons_fields_are_those_that_are_read(monkeypatch: pytest.MonkeyPatch) -> None:
    asked: set[str] = set()
    files: set[str] = set()
    given = {"language": "java", "version": "*", "files": [Read({"content": SOURCE}, files)]}
    monkeypatch.setattr(piston, "decode_object", lambda _body: Read(given, asked))
    piston.program_of(b"", ["17.0.15"], "17.0.15", Limits(), HIGHEST, 1000)
    described = names(tables("piston")["field of the request"])
    nested = {name.partition(".")[2] for name in described if "." in name} | {"content", "encoding"}
    plain = {name for name in described if "." not in name} - {"content", "encoding"} - VALUES
    assert (plain | {"files"}, nested) == (asked, files)


VALUES = {"utf8", "base64", "hex"}
"""Values of `encoding`, which the table names next to the fields."""


def test_pistons_response_is_the_one_that_it_gives() -> None:
    described = tables("piston")
    assert set(names(described["field of the response"])) == set(piston.Execution.__struct_fields__)
    stage = names(described["field of a stage"])
    assert set(stage) == set(piston.Stage.__struct_fields__)
    codes = {*filter(None, piston._STATUS.values()), "EL"}
    assert set(_NAMES.findall(stage["status"])) == codes


# --- Judge0 ------------------------------------------------------------------------------------------


def test_judge0s_attributes_are_those_that_are_read() -> None:
    seen: set[str] = set()
    given = Read({"source_code": SOURCE, "language_id": 62}, seen)
    judge0.submission_of(given, False, {}, Limits(), HIGHEST, 1000, lambda _url: "", lambda _word: None)
    described = names(tables("judge0")["attribute of a submission"])
    assert set(described) == seen


def test_judge0s_response_has_all_that_can_be_asked_for() -> None:
    sent = set(names(tables("judge0")["attribute of a submission"]))
    told = set(names(tables("judge0")["attribute of the response"]))
    assert sent | told == set(ALL_FIELDS)
    assert not sent & told
    words = PAGES["judge0"].partition("Without `fields`, the response has")[2].partition("\n\n")[0]
    assert tuple(_NAMES.findall(words)) == DEFAULT_FIELDS


def test_judge0s_statuses_are_all_fourteen() -> None:
    told = dict(cells[0].split(" ", 1) for cells in tables("judge0")["status"])
    assert {int(number): name for number, name in told.items()} == STATUSES


# --- SandboxFusion -----------------------------------------------------------------------------------


def test_sandboxfusions_fields_are_those_of_its_requests_and_responses() -> None:
    described = tables("sandboxfusion")
    assert set(names(described["field of the request"])) == set(fusion.RunCode.__struct_fields__)
    assert set(names(described["field of the response"])) == set(fusion.Answer.__struct_fields__)
    results = names(described["field of a result"])
    assert set(results) == set(fusion.CommandResult.__struct_fields__)
    assert set(_NAMES.findall(results["status"])) == {fusion.FINISHED, fusion.TIME_LIMIT}
    told = names(described["`status`"])
    assert set(told) == {fusion.SUCCESS, fusion.FAILED, fusion.SANDBOX_ERROR}
