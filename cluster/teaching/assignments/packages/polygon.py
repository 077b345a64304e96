"""Reads a package of Codeforces' Polygon, which `problem.xml` describes."""

from __future__ import annotations

import posixpath
import re
from collections.abc import Iterator, Sequence
from typing import Literal
from xml.etree import ElementTree
from xml.etree.ElementTree import Element

from cluster.api.comparisons import STANDARDS
from cluster.errors import ConfigError
from cluster.source.usage import find_closure
from cluster.teaching.assignments.packages.documents import Count, Document, Points, Positive, require_files
from cluster.teaching.assignments.packages.files import Files
from cluster.teaching.scoring.contest.programs import language_of, read_validator
from cluster.teaching.scoring.contest.scoring import full_score, pass_fail
from cluster.teaching.scoring.model.files import File
from cluster.teaching.scoring.model.problem import (
    AC,
    RTE,
    TLE,
    WA,
    ContestProblem,
    Group,
    JurySolution,
    Limits,
    Member,
    ProblemTest,
    Replaced,
    Requirement,
    Validator,
)

SETTINGS = "problem.xml"

_PATTERN = re.compile(r"[^%]*%(0\d)?d[^%]*")
_TAGS = {
    **dict.fromkeys(("main", "accepted"), Requirement(permitted=AC)),
    **dict.fromkeys(("wrong-answer", "presentation-error"), Requirement(required=WA)),
    "rejected": Requirement(required=WA | TLE | RTE),
    "time-limit-exceeded": Requirement(required=TLE),
    "memory-limit-exceeded": Requirement(required=RTE),
    "time-limit-exceeded-or-accepted": Requirement(permitted=AC | TLE),
    "time-limit-exceeded-or-memory-limit-exceeded": Requirement(required=TLE | RTE),
}


def read_polygon(files: Files, replaced: Replaced) -> ContestProblem:
    root = _parse(files[SETTINGS])
    judging = root.find("judging")
    testset = root.find("judging/testset[@name='tests']")
    if judging is None or testset is None:
        raise ConfigError(f"{SETTINGS}: there is no testset `tests`")
    if root.find("assets/interactor") is not None and not replaced.interaction:
        raise ConfigError(f"{SETTINGS}: testlib interactors are not supported")
    if judging.get("run-count", "1") != "1":
        raise ConfigError(f"{SETTINGS}: run-count: multi-pass problems are not supported")
    settings = Document(SETTINGS, {child.tag: (child.text or "").strip() or None for child in testset})
    elements = testset.findall("tests/test")
    tests = _read_tests(files, settings, elements)
    is_scored = any(_read_points(each) for each in (*elements, *testset.iterfind("groups/group")))
    scoring = _read_scoring(testset, elements) if is_scored else pass_fail(len(tests))
    standard, validators = ("", ()) if replaced.validation else _read_checker(files, root)
    names = {name.get("language"): name.get("value", "") for name in root.iterfind("names/name")}
    return ContestProblem(
        "Polygon",
        names.get("english") or next(iter(names.values()), ""),
        tests,
        scoring,
        full_score(scoring),
        Limits(
            cpu_s=settings.get("time-limit", Positive, 0) / 1000 or None,
            memory_bytes=int(settings.get("memory-limit", Positive, 0)) or None,
        ),
        pass_fail=not is_scored,
        stop=not is_scored,
        standard=standard,
        validators=validators,
        included=dict(_read_graders(files, root)),
        input_file=judging.get("input-file", "").replace("stdin", ""),
        output_file=judging.get("output-file", "").replace("stdout", ""),
        solutions=tuple(_read_solutions(files, root)),
    )


def _parse(file: File) -> Element:
    text = file.text()
    if "<!ENTITY" in text:
        raise ConfigError(f"{SETTINGS}: XML entities are not supported")
    try:
        return ElementTree.fromstring(text.lstrip())  # noqa: S314 - it has no entities
    except (ElementTree.ParseError, ValueError) as error:
        raise ConfigError(f"{SETTINGS}: not well-formed XML: {error}") from error


def _read_tests(files: Files, settings: Document, elements: Sequence[Element]) -> tuple[ProblemTest, ...]:
    count = settings.get("test-count", Count, len(elements))
    if not count or (elements and count != len(elements)):
        settings.refuse("test-count", f"it is {count}, and {len(elements)} tests are listed")
    paths = []
    for key in ("input-path-pattern", "answer-path-pattern"):
        if not _PATTERN.fullmatch(pattern := settings.get(key, str, "")):
            settings.refuse(key, "expected a pattern such as tests/%02d")
        paths.append([pattern % number for number in range(1, count + 1)])
    pairs = list(zip(*paths, strict=True))
    missing = [path for pair in pairs for path in pair if path not in files]
    require_files(missing, "download the full package from Polygon, or run doall.sh")
    names = [posixpath.basename(given) for given, _answer in pairs]
    if len(set(names)) < count:
        names = [given for given, _answer in pairs]
    samples = {index for index, each in enumerate(elements) if each.get("sample") == "true"}
    return tuple(
        ProblemTest(names[index], files[given], files[answer], secret=index not in samples)
        for index, (given, answer) in enumerate(pairs)
    )


def _read_points(element: Element) -> float:
    return float(Document(f"{SETTINGS}: {element.tag}", element.attrib).get("points", Points, 0.0))


def _read_scoring(testset: Element, elements: Sequence[Element]) -> Group:
    members: dict[str, list[Member]] = {}
    for index, element in enumerate(elements):
        members.setdefault(element.get("group", ""), []).append(Member(index, _read_points(element)))
    declared = {group.get("name", ""): group for group in testset.iterfind("groups/group")}

    def list_dependencies(name: str) -> list[str]:
        found = declared.get(name, Element("group")).iterfind("dependencies/dependency")
        return [each.get("group", "") for each in found]

    groups = []
    for name, own in members.items():
        element = declared.get(name, Element("group"))
        policy = Document(f"{SETTINGS}: group", element.attrib).get(
            "points-policy", Literal["each-test", "complete-group"], "each-test"
        )
        required = find_closure(list_dependencies(name), list_dependencies)
        groups.append(
            Group(
                name and f"group {name}",
                tuple(own),
                points=(_read_points(element) or None) if policy == "complete-group" else None,
                partial=policy == "each-test",
                requires=frozenset(member.index for each in required for member in members.get(each, ())),
            )
        )
    return Group("", tuple(groups), partial=True)


def _find_file(files: Files, element: Element | None) -> File:
    path = "" if element is None else element.get("path", "")
    if path not in files:
        raise ConfigError(f"{SETTINGS}: the package lacks the file {path!r}")
    return files[path]


def _read_checker(files: Files, root: Element) -> tuple[str, tuple[Validator, ...]]:
    checker = root.find("assets/checker")
    if checker is None:
        raise ConfigError(f"{SETTINGS}: there is no checker")
    name = checker.get("name", "")
    standard = f"testlib/{name.removeprefix('std::').removesuffix('.cpp')}"
    if name.startswith("std::") and standard in STANDARDS:
        return standard, ()
    source = _find_file(files, checker.find("source"))
    if language_of(source.path) == "Java" and b"ru.ifmo.testlib" in source.read():
        raise ConfigError(f"{source.path}: checkers for testlib4j are not supported")
    headers = {name: file for name, file in files.below("files").items() if name.endswith((".h", ".hpp"))}
    program = files.program(source.path) | (headers if language_of(source.path) in {"C", "C++"} else {})
    return "", (read_validator(source.path, program, "testlib"),)


def _read_graders(files: Files, root: Element) -> Iterator[tuple[str, File]]:
    """Yield the resources that Polygon adds to Java solutions."""
    for resource in root.iterfind("files/resources/file"):
        is_for_solutions = resource.find("assets/asset[@name='solution']") is not None
        if is_for_solutions and "java" in resource.get("for-types", ""):
            file = _find_file(files, resource)
            yield posixpath.basename(file.path), file


def _read_solutions(files: Files, root: Element) -> Iterator[JurySolution]:
    for solution in root.iterfind("assets/solutions/solution"):
        source = solution.find("source")
        tag = solution.get("tag", "")
        if source is not None and language_of(source.get("path", "")) == "Java" and tag != "do-not-run":
            path = _find_file(files, source).path
            requirements = (_TAGS[tag],) if tag in _TAGS else ()
            expected = tag if requirements else ""
            yield JurySolution(path, files.program(path), expected, requirements, tag in {"main", "accepted"})
