"""Each id of a rule, invariant, scenario or hostile program has one meaning, and cited ids exist."""

from __future__ import annotations

import ast
import re
from collections import Counter

import pytest

from tests.hostile.catalogue import ELSEWHERE, NOT_HERE, ROWS
from tests.hostile.forgeries import FORGERIES
from tests.support.repository import DOCS, ROOT

PROTOCOL = (DOCS / "internals/protocol.md").read_text(encoding="utf-8")
HOSTILE = {*(re.sub(r"[a-z]$", "", row.id) for row in ROWS), *ELSEWHERE, *NOT_HERE}
FORGED = [row.id for row in FORGERIES]


def _rules() -> list[str]:
    return re.findall(r"^- \*\*([A-Z]\d+)\*\*", PROTOCOL, re.MULTILINE)


def _ids_in_test_names(pattern: str) -> list[str]:
    text = "\n".join(file.read_text(encoding="utf-8") for file in (ROOT / "tests").glob(pattern))
    names = re.findall(r"^def test_((?:[a-z]\d+_)+)", text, re.MULTILINE)
    return [part.upper() for name in names for part in name.split("_") if part]


def _defined() -> list[str]:
    """Return every id once for each place that defines it."""
    invariants = re.findall(r"I\d+", " ".join(re.findall(r"^\| (I\d[^|]*)", PROTOCOL, re.MULTILINE)))
    scenarios = [
        name
        for file in (ROOT / "tests/protocol").glob("test_scenarios_*.py")
        for name in set(_ids_in_test_names(f"protocol/{file.name}"))
    ]
    return [*_rules(), *invariants, *scenarios, *HOSTILE, *FORGED]


def test_ids_are_defined_once() -> None:
    counts = Counter(_defined())
    assert {"W4", "I11", "M4", "S30", "H-M4", "H-W4"} <= set(counts)
    assert [name for name, count in counts.items() if count > 1] == []


def test_hostile_ids_have_their_prefix() -> None:
    assert [name for name in (*HOSTILE, *FORGED) if not re.fullmatch(r"H-[A-Z]\d+", name)] == []


def test_ids_in_test_names_are_defined() -> None:
    assert set(_ids_in_test_names("**/test_*.py")) - set(_defined()) == set()


def test_every_rule_of_the_protocol_has_a_test_that_is_named_after_it() -> None:
    """The page promises this for all but two groups of rules.

    W12 is about processes, which the core does not know; X1 to X4 are about the wire.
    """
    rules = set(_rules())
    named = {*_ids_in_test_names("protocol/test_*.py"), *_ids_in_test_names("unit/gateway/routes/test_*.py")}
    assert {"N1", "E1", "L1", "G1", "W1", "C1", "X1"} <= rules
    assert {rule for rule in rules - named if not rule.startswith("X")} == {"W12"}


def test_every_rule_that_is_cited_is_on_the_protocols_page() -> None:
    """A citation is the letter of a group of rules with a number, within brackets on any page."""
    rules = set(_rules())
    cited = {
        rule
        for page in DOCS.rglob("*.md")
        for brackets in re.findall(r"\(([^()]*)\)", page.read_text(encoding="utf-8"))
        for rule in re.findall(r"\b[NELRGWTDQVCX]\d+\b", brackets)
    }
    assert "D1" in cited
    assert cited <= rules


def _list_messages(source: str) -> list[str]:
    """Return the strings of a module, except its docstrings."""
    nodes = list(ast.walk(ast.parse(source)))
    docstrings = {id(node.value) for node in nodes if isinstance(node, ast.Expr)}
    constants = (node for node in nodes if isinstance(node, ast.Constant) and id(node) not in docstrings)
    return [node.value for node in constants if isinstance(node.value, str)]


@pytest.mark.exhaustive
def test_no_help_message_or_log_line_has_an_id() -> None:
    """The ids mean nothing to users. Docstrings reach users through the generated reference."""
    ids = re.compile(rf"(?<![\w.-])(?:{'|'.join(_defined())})(?![\w-])")
    texts = {}
    for folder in ("cluster", "roles", "playbooks"):
        for file in (ROOT / folder).rglob("*.py"):
            source = file.read_text(encoding="utf-8")
            texts[file] = "\n".join(_list_messages(source)) if ids.search(source) else ""
    for pattern in ("roles/**/*.yml", "playbooks/**/*.yml", "charts/**/*.yaml"):
        for file in ROOT.glob(pattern):
            texts[file] = re.sub(r"#.*", "", file.read_text(encoding="utf-8"))
    for file in (DOCS / "reference").glob("*.md"):
        text = file.read_text(encoding="utf-8")
        texts[file] = text if text.startswith("<!-- Generated") else ""
    found = {str(file.relative_to(ROOT)): ids.findall(text) for file, text in texts.items()}
    assert {file: each for file, each in found.items() if each} == {}
