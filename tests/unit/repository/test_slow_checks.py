"""The table in CONTRIBUTING.md decides which slow checks a change needs, so no check may drop out of it."""

import re
import subprocess

import pytest

from scripts import list_slow_checks
from scripts.list_slow_checks import Rule, matches, parse_rules, parse_scenarios, select_checks
from tests.support.repository import ROOT

RULES = parse_rules((ROOT / ".github/CONTRIBUTING.md").read_text())


def test_each_check_is_a_part_of_the_release_or_in_the_table():
    listing = subprocess.check_output([ROOT / ".ci/slow", "--list"], text=True)
    parts = re.search(r"(?m)^release_parts='(.*)'$", (ROOT / ".ci/slow").read_text())[1].split()
    in_table = [check for rule in RULES for check in rule.checks]
    assert {*parts, *in_table} == {line.split()[0] for line in listing.splitlines()}


@pytest.mark.teaching
def test_each_pattern_of_the_table_names_a_file():
    patterns = [pattern for rule in RULES for pattern in rule.patterns]
    assert [pattern for pattern in patterns if not any(ROOT.glob(pattern))] == []


@pytest.mark.parametrize(
    ("pattern", "path", "is_match"),
    [
        ("cluster/core/", "cluster/core/jobs/leader/dispatcher.py", True),
        ("cluster/core/", "cluster/core.py", False),
        ("Vagrantfile", "Vagrantfile.old", False),
        ("playbooks/recover*", "playbooks/recover_majority.yml", True),
    ],
)
def test_a_pattern_names_a_file_or_a_folder(pattern, path, is_match):
    assert matches(path, pattern) == is_match


def test_a_check_is_selected_once_with_its_first_cause():
    rules = [Rule(("a/",), ("x", "y")), Rule(("b", "c"), ("y", "z")), Rule(("d",), ("w",))]
    assert select_checks(rules, ["c", "a/1", "a/2"]) == {"x": "a/1", "y": "a/1", "z": "c"}


def test_moved_and_new_files_count_as_changes_and_those_of_other_commits_do_not(tmp_path, monkeypatch):
    script = """
        git init && git config user.name test && git config user.email test@localhost
        echo text >old && git add old && git commit -m first
        git mv old moved && git commit -m second && touch new
    """
    subprocess.run(["sh", "-ec", script], cwd=tmp_path, check=True, capture_output=True)
    monkeypatch.setattr(list_slow_checks, "ROOT", tmp_path)
    assert list_slow_checks.list_changed_paths("HEAD~..HEAD") == ["moved", "old"]
    assert list_slow_checks.list_changed_paths("HEAD..HEAD~") == []
    assert list_slow_checks.list_changed_paths("HEAD") == ["new"]
    assert list_slow_checks.main(["typo..HEAD"]) == list_slow_checks.USAGE


def test_a_changed_module_of_the_host_tests_needs_its_scenarios_except_that_of_ci():
    rules = parse_scenarios((ROOT / "tests/hosts/scenarios.txt").read_text())
    assert list(select_checks(rules, ["tests/hosts/test_machines.py"])) == ["hosts-lifecycle"]
