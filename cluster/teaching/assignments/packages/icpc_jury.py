"""Reads the Java solutions in `submissions/` of an ICPC package, with their expected results."""

from __future__ import annotations

import re
from collections.abc import Iterator, Mapping

import attrs

from cluster.teaching.assignments.packages.documents import Document, Points
from cluster.teaching.assignments.packages.expectations import matches_glob
from cluster.teaching.assignments.packages.files import Files
from cluster.teaching.scoring.contest.programs import language_of
from cluster.teaching.scoring.model.files import File
from cluster.teaching.scoring.model.problem import AC, RTE, TLE, WA, Code, JurySolution, Requirement

_LEGACY_FOLDERS = {
    "accepted": Requirement(overall=AC),
    "partially_accepted": Requirement(overall=AC, partial=True),
    "wrong_answer": Requirement(overall=WA),
    "time_limit_exceeded": Requirement(overall=TLE),
    "run_time_error": Requirement(overall=RTE),
}
_OTHER_FOLDERS = {
    "rejected": Requirement(required=WA | TLE | RTE),
    "compiler_error": Requirement(overall=frozenset({Code.CE})),
}
_MODERN_FOLDERS = {
    **_OTHER_FOLDERS,
    "accepted": Requirement(permitted=AC),
    "wrong_answer": Requirement(permitted=AC | WA, required=WA),
    "time_limit_exceeded": Requirement(permitted=AC | TLE, required=TLE),
    "run_time_error": Requirement(permitted=AC | RTE, required=RTE),
    "brute_force": Requirement(permitted=AC | TLE | RTE, required=TLE | RTE),
}
_DOMJUDGE_TAG = re.compile(rb"@EXPECTED_RESULTS@: *([A-Za-z_, -]+)")
_DOMJUDGE_CODES = {
    **dict.fromkeys(("CORRECT", "ACCEPTED"), Code.AC),
    **dict.fromkeys(("WRONG-ANSWER", "NO-OUTPUT", "OUTPUT-LIMIT"), Code.WA),
    **dict.fromkeys(("TIMELIMIT", "TIME-LIMIT-EXCEEDED"), Code.TLE),
    **dict.fromkeys(("RUN-ERROR", "RUN-TIME-ERROR"), Code.RTE),
    "COMPILER-ERROR": Code.CE,
}
_RULE_KEYS = ("permitted", "required", "score", "message", "use_for_time_limit")
_METADATA_KEYS = ("language", "entrypoint", "authors", "model_solution")


def read_solutions(files: Files, *, is_legacy: bool, is_scoring: bool) -> tuple[JurySolution, ...]:
    rules = Document.read(files.get("submissions/submissions.yaml"))
    defaults = _OTHER_FOLDERS | _LEGACY_FOLDERS if is_legacy else _MODERN_FOLDERS
    solutions = []
    for folder, path in _list_programs(files):
        program = files.program(path)
        if not any(language_of(each) == "Java" for each in program):
            continue
        name = f"{folder}/{path.rpartition('/')[2]}"
        solution = JurySolution(name, program, sets_time_limit=folder == "accepted")
        if folder not in _LEGACY_FOLDERS and (codes := _read_domjudge_tag(program)):
            expected = " or ".join(sorted(codes))
            solution = attrs.evolve(solution, expected=expected, requirements=(Requirement(overall=codes),))
        elif default := defaults.get(folder):
            if is_scoring and is_legacy and folder == "accepted":
                default = attrs.evolve(default, permitted=AC)
            solution = attrs.evolve(solution, expected=folder, requirements=(default,))
        solutions.append(_apply_rules(solution, rules))
    return tuple(solutions)


def _list_programs(files: Files) -> Iterator[tuple[str, str]]:
    """Yield the expected result and the path of each solution. Informal packages have another folder."""
    top = next((name for name in ("submissions", "solutions") if files.children(name)), "")
    for folder in files.children(top) if top else ():
        if top == "submissions" or folder in _LEGACY_FOLDERS | _MODERN_FOLDERS:
            yield from ((folder, f"{top}/{folder}/{name}") for name in files.children(f"{top}/{folder}"))
        else:
            yield "accepted", f"{top}/{folder}"
    if not top and files.children("solution"):
        yield "accepted", "solution"


def _read_domjudge_tag(program: Mapping[str, File]) -> frozenset[Code]:
    tags = (tag for file in program.values() if file.size for tag in _DOMJUDGE_TAG.findall(file.read()))
    words = next(tags, b"").decode().upper().replace("_", "-").replace(",", " ").split()
    return frozenset(_DOMJUDGE_CODES[word] for word in words if word in _DOMJUDGE_CODES)


def _apply_rules(solution: JurySolution, rules: Document) -> JurySolution:
    """Apply submissions.yaml. The name of a folder changes its default; other patterns add requirements."""
    default = solution.requirements[0] if solution.requirements else Requirement()
    added: list[Requirement] = []
    for pattern in rules.values:
        if not matches_glob(solution.name, pattern):
            continue
        rule = rules.section(pattern)
        if pattern == solution.name.partition("/")[0]:
            default = _read_requirement(rule, default)
        else:
            added.append(_read_requirement(rule, Requirement()))
        groups = (key for key in rule.values if key not in (*_RULE_KEYS, *_METADATA_KEYS))
        added += (_read_requirement(rule.section(key).allow(_RULE_KEYS), Requirement(key)) for key in groups)
        solution = attrs.evolve(
            solution,
            main_class=rule.get("entrypoint", str, solution.main_class),
            sets_time_limit=solution.sets_time_limit and rule.values.get("use_for_time_limit") is not False,
        )
    requirements = tuple(each for each in (default, *added) if each != Requirement())
    expected = solution.expected or ("submissions.yaml" if requirements else "")
    return attrs.evolve(solution, expected=expected, requirements=requirements)


def _read_requirement(rule: Document, default: Requirement) -> Requirement:
    is_range = isinstance(rule.values.get("score"), list)  # msgspec crashes on a union of these two types
    score = rule.get("score", tuple[Points, Points] if is_range else Points, default.score)
    return attrs.evolve(
        default,
        overall=frozenset() if rule.values.keys() & {"permitted", "required"} else default.overall,
        permitted=rule.get("permitted", frozenset[Code], default.permitted),
        required=rule.get("required", frozenset[Code], default.required),
        score=(score, score) if isinstance(score, float) else score,
        message=rule.get("message", str, default.message),
    )
