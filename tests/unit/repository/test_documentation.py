"""The documentation is consistent: its links lead somewhere, its generated pages are current.

Whether its commands do what it says is tested in `tests/integration/test_documentation.py`.
"""

from __future__ import annotations

import re
from collections.abc import Iterator
from pathlib import Path

import pytest

from cluster.teaching.scoring.model.settings import read_settings
from tests.documentation.blocks import blocks_of, missing
from tests.documentation.figures import PAGES_WITH_FIGURES, insert_figures
from tests.documentation.reference import DOCS, PAGES, STATIC
from tests.support.repository import text_files

pytestmark = pytest.mark.exhaustive

ROOT = DOCS.parent
TOP_PAGES = (
    "README.md",
    "CHANGELOG.md",
    ".github/CONTRIBUTING.md",
    ".github/SECURITY.md",
    "playbooks/README.md",
)
PAGES_ALL = sorted([*DOCS.rglob("*.md"), *(ROOT / name for name in TOP_PAGES)])
_LINK = re.compile(r"!?\[[^\]]*\]\(([^)\s]+)\)|<img[^>]* src=\"([^\"]+)\"")
_CITED = re.compile(r"(?<![\w/])(docs/[\w/.-]*\w)(?:#([\w-]+))?")
_CODE = re.compile(r"```.*?```|`[^`\n]*`|<!--.*?-->", re.DOTALL)


def _id(page: Path) -> str:
    return page.relative_to(ROOT).as_posix()


def _anchors(page: Path) -> set[str]:
    """Return a page's anchors: those that the site makes from headings, and explicit ones."""
    found: set[str] = set()
    text = re.sub(r"^```.*?^```", "", page.read_text(encoding="utf-8"), flags=re.DOTALL | re.MULTILINE)
    for heading in re.findall(r"^#+ (.*)$", text, re.MULTILINE):
        if explicit := re.search(r"\{ *#([\w-]+) *\}\s*$", heading):
            found.add(explicit[1])
            continue
        plain = re.sub(r"[^\w\s-]", "", re.sub(r"\[([^\]]*)\]\([^)]*\)", r"\1", heading)).strip().lower()
        slug = re.sub(r"[-\s]+", "-", plain)
        while slug in found:
            slug = f"{slug}_1"
        found.add(slug)
    return found


def _exists(path: str, anchor: str) -> bool:
    return (ROOT / path).exists() and (not anchor or anchor in _anchors(ROOT / path))


@pytest.mark.parametrize("page", PAGES_ALL, ids=_id)
def test_no_link_is_dead(page: Path) -> None:
    text = _CODE.sub("", page.read_text(encoding="utf-8"))
    for one, other in _LINK.findall(text):
        target = one or other
        if re.match(r"[a-z]+:", target):
            assert not target.startswith("http:") or "127.0.0.1" in target, target
            continue
        name, _hash, anchor = target.partition("#")
        file = (page.parent / name).resolve() if name else page
        assert file.exists(), f"{_id(page)}: {target}"
        if anchor:
            assert anchor in _anchors(file), f"{_id(page)}: {target}"


def test_pages_cited_by_path_exist() -> None:
    """Messages, comments and deployment files cite pages by their path, which no link check sees."""
    cited = [
        (file.relative_to(ROOT).as_posix(), path, anchor)
        for file, text in text_files()
        for path, anchor in _CITED.findall(text)
    ]
    assert {"cluster", "roles", "charts", "Vagrantfile"} <= {file.partition("/")[0] for file, _, _ in cited}
    dead = [(file, path, anchor) for file, path, anchor in cited if not _exists(path, anchor)]
    assert dead == []


def test_addresses_that_released_messages_name_still_exist() -> None:
    """Installations of the last release keep printing these addresses, whatever today's source cites."""
    addresses = _CITED.findall((ROOT / "tests/documentation/released_addresses.txt").read_text("utf-8"))
    assert addresses
    dead = [(path, anchor) for path, anchor in addresses if not _exists(path, anchor)]
    assert dead == [], "keep this page and heading until the next release"


def _messages(page: str) -> Iterator[str]:
    """Yield what the tables of a page explain: code alone in a cell below the heading `message`."""
    column = None
    for line in page.splitlines():
        cells = [cell.strip() for cell in line.split("|")]
        if "message" in cells:
            column = cells.index("message")
        elif not line:
            column = None
        elif column and cells[column].startswith("`"):
            yield from (code[1] for code in re.findall(r"(`+) ?(.+?) ?\1(?:, |$)", cells[column]))


@pytest.mark.parametrize(("page", "least"), [("troubleshooting.md", 40), ("operate/incidents.md", 15)])
def test_messages_that_are_explained_are_those_of_the_product(page: str, least: int) -> None:
    files = [
        *(ROOT / "cluster").rglob("*.py"),
        ROOT / "scripts" / "prepare",
        ROOT / "playbooks" / "reach.yml",
        ROOT / "roles/base/library/base_prepare_apt.py",
    ]
    source = re.sub(r'"\n\s*f?"', "", "\n".join(file.read_text(encoding="utf-8") for file in files))
    messages = list(_messages((DOCS / page).read_text(encoding="utf-8")))
    assert len(messages) >= least
    for message in messages:
        assert re.search(".*".join(map(re.escape, message.split("…"))), source), message


def test_every_page_is_in_the_sites_navigation() -> None:
    """Pages that only keep an old address working are listed under `not_in_nav` instead."""
    listed = re.findall(
        r"^ +(?:- .*: )?(\S+\.md)$", (ROOT / ".mkdocs.yml").read_text(encoding="utf-8"), re.MULTILINE
    )
    pages = set(DOCS.rglob("*.md")) - set(DOCS.glob("changelogs/*.md"))
    assert sorted(listed) == sorted(page.relative_to(DOCS).as_posix() for page in pages)


@pytest.mark.parametrize("name", sorted(STATIC))
def test_generated_pages_are_current(name: str) -> None:
    assert (PAGES / name).read_text(encoding="utf-8") == STATIC[name](), (
        "run `python -m tests.documentation` and commit what it writes"
    )


def test_the_examples_in_the_reference_of_assignment_yml_are_valid() -> None:
    examples = list(blocks_of((PAGES / "assignment-yml.md").read_text(encoding="utf-8")))
    assert examples
    for example in examples:
        assert read_settings(example.text.encode()) != read_settings(b"")


@pytest.mark.parametrize("name", PAGES_WITH_FIGURES)
def test_figures_are_those_of_the_benchmarks_reports(name: str) -> None:
    page = (ROOT / name).read_text(encoding="utf-8")
    assert page == insert_figures(page), "run `python -m tests.documentation` and commit what it writes"


def test_the_reference_has_each_metric_that_an_alert_uses() -> None:
    rules = (ROOT / "roles/monitoring/files/javacluster.rules.yml").read_text(encoding="utf-8")
    used = set(re.findall(r"\b(javacluster_\w+?)(?:_bucket|_sum|_count)?\b", rules))
    listed = set(re.findall(r"`(javacluster_\w+)`", (PAGES / "metrics.md").read_text(encoding="utf-8")))
    assert used
    assert used - listed == set()


@pytest.mark.parametrize("page", PAGES_ALL, ids=_id)
def test_every_command_is_run_or_says_why_not(page: Path) -> None:
    """Blocks marked `run` or `prints` are checked by the integration test; all others give their reason."""
    blocks = list(blocks_of(page.read_text(encoding="utf-8")))
    bare = [f"{_id(page)}:{block.line}" for block in blocks if block.commands and not block.mark]
    assert bare == [], "put <!-- run --> or <!-- not run: WHY --> before these blocks"


def test_what_is_printed_is_compared_line_by_line() -> None:
    assert missing("a…c\nd", "xabcx\n1\nd\n") == ""
    assert missing("d\na", "a\nd\n") == "a"
    assert missing("a.c", "abc") == "a.c"
