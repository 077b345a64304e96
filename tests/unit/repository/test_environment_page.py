"""The manual's list of environment variables."""

import re

from tests.support.repository import ROOT

VARIABLE = re.compile(r"JAVACLUSTER_[A-Z0-9_]+")
SOURCES = ("cluster/**/*.py", "playbooks/**/*.py", "boxes/*.py", "boxes/*.rb", "Vagrantfile", "compose.yml")


def test_page_lists_exactly_the_variables_with_our_prefix():
    used = set()
    for pattern in SOURCES:
        for file in ROOT.glob(pattern):
            used.update(VARIABLE.findall(file.read_text()))
    assert set(VARIABLE.findall((ROOT / "docs/reference/environment.md").read_text())) == used
