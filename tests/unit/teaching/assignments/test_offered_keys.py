"""Each key of assignment.yml that a message offers has a row in tests/support/teaching/advice.py."""

import re

from cluster.teaching.scoring.model.settings import Settings
from tests.support.repository import ROOT
from tests.support.teaching.advice import PROBLEMS

WITHOUT_ROW = {
    "solution": "messages mean the folder of this name",
    "jars": "it only explains why a file is ignored",
    "files": "the teacher must choose the files, since some have expected values",
    "student_files": "the teacher must choose the files",
    "checker": "the teacher must write a program",
    "faulty": "messages mean the folder of this name",
    "groups": "a doubt only names the key that is wrong",
    "stop": "a doubt only names the key that is wrong",
    "rules": "errors only name the key that is wrong",
    "sealed": "a message only names the key that lacks hidden tests",
    "hidden": "the teacher must choose the tests to seal",
}

_KEY = re.compile(rf"(?:`|\boffer\w*\([\"'])({'|'.join(Settings.__struct_fields__)})[:`\"']")
_DOCSTRING_OR_COMMENT = re.compile(r'""".*?"""|(?<!\S)# [^\n]*', re.DOTALL)


def find_keys(source):
    """Return the keys that a module's messages have in backticks, or that it passes to `offer`."""
    return set(_KEY.findall(_DOCSTRING_OR_COMMENT.sub("", source)))


def test_keys_are_found_in_messages_and_offers_but_not_in_comments():
    source = '''"""`title`"""\nf"set `java: {n}` or `limits`, {offer_list('show', a, b)}"  # `stop`'''
    assert find_keys(source) == {"java", "limits", "show"}


def test_each_offered_key_has_a_row_or_a_reason():
    offered = set()
    for package in (
        "teaching/assignments",
        "teaching/authoring",
        "teaching/class_grading",
        "teaching/scoring",
        "projects",
    ):
        for file in (ROOT / "cluster" / package).rglob("*.py"):
            offered |= find_keys(file.read_text(encoding="utf-8"))
    followed = {key for problem in PROBLEMS.values() for key in problem.keys.split()}
    assert offered - followed == set(WITHOUT_ROW)
