"""Recognises what looks like a prompt, in order to offer the setting `prompts`. No points depend on it."""

from __future__ import annotations

import re
from collections.abc import Iterable

from cluster.io_tests.outputs import decode_output
from cluster.teaching.scoring.model.assignment import Assignment, Case
from cluster.teaching.scoring.model.doubts import Answer
from cluster.teaching.scoring.points.java_names import collect_literals
from cluster.teaching.scoring.points.outputs import PromptComparison, find_prompts
from cluster.teaching.scoring.points.responses import OUTPUT_MAX

_PROMPTS = re.compile(r"(?:[^\n:?>]{1,80}[:?>](?:\s+|\Z))+")
_PROMPT = re.compile(r"[^:?>]+[:?>]")


def guess_prompts(assignment: Assignment, case: Case) -> list[str]:
    """Return the prompts at the start of an expected output that must match.

    The last such text may as well label the result, so it counts only if it is the only one.
    """
    settings = assignment.settings
    is_judged = settings.checker or settings.interactor or settings.comparison.mode in {"exact", "contains"}
    reads_console = case.stdin and not (case.launch or case.call or case.input_path)
    text = decode_output((case.expected or b"")[:OUTPUT_MAX])
    found = _PROMPTS.match(text)
    if settings.prompts or is_judged or not reads_console or found is None or found.end() == len(text):
        return []
    prompts = [prompt.strip() for prompt in _PROMPT.findall(found[0])]
    return list(dict.fromkeys(prompts[:-1] or prompts))


def find_reworded_prompts(
    assignment: Assignment, case: Case, output: str, sources: Iterable[str]
) -> list[str]:
    """Return the value of `prompts` with which a wrong output would pass; empty if none is found."""
    prompts = guess_prompts(assignment, case)
    if all(prompt in output for prompt in prompts):
        return []
    expected = decode_output(case.expected or b"")
    comparison = PromptComparison(assignment.settings.comparison, collect_literals(sources))
    return [] if comparison.compare(expected, find_prompts(expected, prompts), output) else prompts


def offer_prompts(prompts: list[str]) -> Answer:
    """Return the answer with which these prompts need not match."""
    return Answer("Students may word prompts differently", {"prompts": prompts})
