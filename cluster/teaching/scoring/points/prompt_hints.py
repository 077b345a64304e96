"""Recognises what looks like a prompt, in order to suggest the setting `prompts`. No grade depends on it."""

from __future__ import annotations

import json
import re
from collections.abc import Iterable

from cluster.teaching.scoring.model.assignment import Assignment, Case
from cluster.teaching.scoring.model.settings import FILE
from cluster.teaching.scoring.model.verdict import Verdict
from cluster.teaching.scoring.points.case_review import decode_output
from cluster.teaching.scoring.points.grades import Grade
from cluster.teaching.scoring.points.responses import OUTPUT_MAX

_PROMPTS = re.compile(r"(?:[^\n:?>]{1,80}[:?>](?:\s+|\Z))+")
_PROMPT = re.compile(r"[^:?>]+[:?>]")


def describe_setting(prompts: Iterable[str]) -> str:
    """Return the setting, ready to paste."""
    return f"write `prompts: {json.dumps([*dict.fromkeys(prompts)], ensure_ascii=False)}` in {FILE}"


def split_prompts(assignment: Assignment, case: Case) -> tuple[list[str], str]:
    """Return the prompts at the start of an expected output that must match, and the text after them.

    The last such text may as well label the result, so it counts only if it is the only one.
    """
    settings = assignment.settings
    is_judged = settings.checker or settings.interactor or settings.comparison.mode in {"exact", "contains"}
    reads_console = case.stdin and not (case.launch or case.call or case.input_path)
    if settings.prompts or is_judged or not reads_console:
        return [], ""
    text = decode_output((case.expected or b"")[:OUTPUT_MAX])
    found = _PROMPTS.match(text)
    if found is None:
        return [], ""
    prompts = [prompt.strip() for prompt in _PROMPT.findall(found[0])]
    if len(prompts) > 1:
        prompts.pop()
    return prompts, text[found.end() :].strip()


def find_reworded_prompts(grade: Grade) -> list[str]:
    """Return the prompts that a submission words differently in a failed test whose result is right."""
    if grade.rubric is None:
        return []
    assignment = grade.rubric.assignment
    outputs = {test.key: test.stdout for test in grade.tests if test.verdict == Verdict.WRONG_ANSWER}
    for case in assignment.cases:
        if output := outputs.get(case.name):
            prompts, result = split_prompts(assignment, case)
            if _ends_with_words(output, result) and not all(prompt in output for prompt in prompts):
                return prompts
    return []


def _ends_with_words(text: str, ending: str) -> bool:
    words = ending.split()
    return bool(words) and text.split()[-len(words) :] == words
