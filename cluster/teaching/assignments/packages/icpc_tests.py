"""Reads `data/` of an ICPC package: test cases, groups and scoring."""

from __future__ import annotations

import math
from collections.abc import Sequence
from typing import Any, Literal

import attrs

from cluster.errors import ConfigError
from cluster.io_tests.case_files import natural_key
from cluster.teaching.assignments.packages.documents import Document, Points, require_files
from cluster.teaching.assignments.packages.files import Files
from cluster.teaching.scoring.contest.scoring import full_score, members_of, pass_fail
from cluster.teaching.scoring.model.files import File
from cluster.teaching.scoring.model.problem import Group, Member, ProblemTest, Replaced

DEPTH_MAX = 20
"""Levels of folders in `data/`."""

_LEGACY_FILE = "testdata.yaml"
_MODERN_FILE = "test_group.yaml"
_LEGACY_KEYS = (
    "on_reject",
    "grading",
    "grader_flags",
    "input_validator_flags",
    "output_validator_flags",
    "accept_score",
    "reject_score",
    "range",
)
_CASE_KEYS = (
    "args",
    "output_validator_args",
    "output_validator_flags",
    "full_feedback",
    "hint",
    "description",
    "input_validator_args",
    "input_validator_flags",
    "input_visualizer_args",
    "output_visualizer_args",
)
_SCORING_KEYS = ("max_score", "score_aggregation", "require_pass")
_VERDICT_MODES = ("worst_error", "first_error", "always_accept")
_SCORE_MODES = ("sum", "avg", "min", "max")
_GRADER_FLAGS = (*_VERDICT_MODES, *_SCORE_MODES, "ignore_sample", "accept_if_any_accepted", "no_errors")
_GENERATE = "generate them with the package's tools first"
_UNBOUNDED = "problems with an unbounded score are not supported"


class _Tests:
    """Collects the test cases in the order in which they are judged."""

    def __init__(
        self, files: Files, flags: Sequence[str], features: frozenset[str], replaced: Replaced
    ) -> None:
        self.tests: list[ProblemTest] = []
        self._replaced = replaced
        self._files = files
        self._flags = tuple(flags)
        self._features = features
        self._earlier: dict[str, frozenset[int]] = {}
        """For `require_pass`: the test cases that must be accepted for each group to pass."""
        paths = [f"data/{top}/{path}" for top in ("sample", "secret") for path in files.below(f"data/{top}")]
        paths = [path for path in paths if ".files/" not in path]
        if any(path.count("/") > DEPTH_MAX for path in paths):
            raise ConfigError(f"data/: has more than {DEPTH_MAX} levels of folders")
        tops = {path.split("/")[1] for path in paths if path.endswith(".in")}
        # DOMjudge accepts a problem that has only samples. Generators hint at missing tests.
        is_complete = files.children("data") == ["sample"] and not files.below("generators")
        if "secret" not in tops and not (tops and is_complete and "scoring" not in features):
            require_files(["data/secret/*.in"], _GENERATE)
        partners = [f"{path[:-3]}.ans" for path in paths if path.endswith(".in")]
        partners += [f"{path[:-4]}.in" for path in paths if path.endswith(".ans")]
        require_files([path for path in partners if path not in files], _GENERATE)
        for path in paths:
            if not files[path].size and not path.endswith((".in", ".ans")):
                files[path].read()  # a link to a group outside the package must not drop the group

    def _list(self, folder: str) -> list[tuple[str, bool]]:
        """Return the test cases and subfolders of a folder, in order; True marks a folder."""
        paths = [f"{folder}/{name}" for name in self._files.children(folder)]
        folders = [(path, True) for path in paths if path not in self._files and not path.endswith(".files")]
        cases = [(path[:-3], False) for path in paths if path in self._files and path.endswith(".in")]
        key = (lambda each: natural_key(each[0])) if self._replaced.order else None
        return sorted([*folders, *cases], key=key)

    def _add(self, stem: str, flags: Sequence[str], **fields: Any) -> int:
        fields.setdefault("secret", stem.startswith("data/secret/"))
        given, answer = self._files[f"{stem}.in"], self._files[f"{stem}.ans"]
        name = stem.removeprefix("data/")
        self.tests.append(ProblemTest(name, given, answer, flags=(*self._flags, *flags), **fields))
        return len(self.tests) - 1


class LegacyTests(_Tests):
    """The tree of groups of the legacy format, with the default grader."""

    def read(self, points: float) -> tuple[Group, float, bool]:
        """Return the scoring, the maximum score, and whether the first rejection decides the result."""
        root = self._read_group("data", {})
        if "scoring" not in self._features:
            return attrs.evolve(root, points=points), points, _stops(root)
        if "score" not in self._features:
            return root, full_score(root), _stops(root)
        files = (self._files.get(f"{top}/{_LEGACY_FILE}") for top in ("data", "data/secret"))
        maximum = next(filter(math.isfinite, map(_read_upper_bound, map(Document.read, files))), None)
        if maximum is None:
            raise ConfigError(f"data/{_LEGACY_FILE}: {_UNBOUNDED}: state `range`")
        return root, maximum, _stops(root)

    def _read_group(self, folder: str, inherited: dict[str, Any]) -> Group:
        if f"{folder}/{_MODERN_FILE}" in self._files:
            raise ConfigError(
                f"{folder}/{_MODERN_FILE}: needs `problem_format_version: 2025-09` in problem.yaml"
            )
        own = Document.read(self._files.get(f"{folder}/{_LEGACY_FILE}")).allow(_LEGACY_KEYS)
        settings = Document(own.place or folder, inherited | own.values)
        if settings.get("grading", str, "default") != "default" and not self._replaced.scoring:
            settings.refuse("grading", "custom graders are not supported")
        flags = () if settings.values.get("grading") == "custom" else settings.words("grader_flags")
        for flag in flags:
            if flag not in _GRADER_FLAGS:
                settings.refuse("grader_flags", f"the default grader has no flag `{flag}`")
        template = Member(
            0,
            settings.get("accept_score", Points, 1.0),
            settings.get("reject_score", Points, 0.0),
            "required" if self._features >= {"score", "scoring"} else "never",
        )
        members: list[Group | Member] = []
        for path, is_folder in self._list(folder):
            if folder == "data" and path not in {"data/sample", "data/secret"}:
                continue
            if not is_folder:
                index = self._add(path, settings.words("output_validator_flags"))
                members.append(attrs.evolve(template, index=index))
            elif (group := self._read_group(path, settings.values)).members:
                members.append(group)
        if folder == "data" and "ignore_sample" in flags:
            members = members[-1:]
        return Group(
            folder.removeprefix("data").lstrip("/"),
            tuple(members),
            _last_of(flags, _SCORE_MODES),
            stop=settings.get("on_reject", Literal["break", "continue"], "break") == "break",
            verdict=_last_of(flags, _VERDICT_MODES),
            accept_if_any="accept_if_any_accepted" in flags,
        )


def _last_of(flags: Sequence[str], modes: Sequence[str]) -> Any:
    return next((flag for flag in reversed(flags) if flag in modes), modes[0])


def _read_upper_bound(settings: Document) -> float:
    try:
        _lower, upper = map(float, settings.words("range", ["-inf", "inf"]))
    except ValueError:
        settings.refuse("range", "expected two numbers")
    return upper


def _stops(root: Group) -> bool:
    """Whether no test case after a rejected one can change the result."""

    def is_strict(group: Group) -> bool:
        subgroups = (member for member in group.members if isinstance(member, Group))
        is_lenient = group.accept_if_any or group.verdict == "always_accept"
        return group.stop and not is_lenient and all(map(is_strict, subgroups))

    return is_strict(root) and next(members_of(root)).index == 0


class ModernTests(_Tests):
    """`sample`, `secret` and one level of groups, as version 2025-09 has them."""

    def read(self, points: float) -> tuple[Group, float, bool]:
        """Return the scoring, the maximum score, and whether the first rejection decides the result."""
        root = self._read_settings("data", {})
        sample = self._read_cases("data/sample", self._read_settings("data/sample", root.values))
        settings = self._read_settings("data/secret", root.values)
        if "scoring" not in self._features:
            self._read_cases("data/secret", settings)
            return pass_fail(len(self.tests), points), points, True
        self._earlier["sample"] = frozenset(sample)
        secret = self._read_group("data/secret", settings)
        samples = Group("sample", tuple(map(Member, sample)), points=0.0)
        return Group("", (samples, secret), partial=True), settings.get("max_score", Points, 100.0), False

    def _find_settings(self, folder: str) -> File | None:
        return self._files.get(f"{folder}/{_MODERN_FILE}") or self._files.get(f"{folder}/{_LEGACY_FILE}")

    def _read_settings(self, folder: str, inherited: dict[str, Any]) -> Document:
        own = Document.read(self._find_settings(folder))
        is_group = folder.startswith("data/secret") and folder.count("/") <= 2
        own.allow((*_CASE_KEYS, *(_SCORING_KEYS if is_group and "scoring" in self._features else ())))
        kept = {key: value for key, value in inherited.items() if key in _CASE_KEYS}
        return Document(own.place or f"{folder}/{_MODERN_FILE}", kept | own.values)

    def _read_cases(self, folder: str, group: Document) -> range:
        first = len(self.tests)
        for path, is_folder in self._list(folder):
            if is_folder:
                self._read_cases(path, self._read_settings(path, group.values))
                continue
            own = Document.read(self._files.get(f"{path}.yaml")).allow(_CASE_KEYS)
            case = Document(own.place or group.place, group.values | own.values)
            self._add(
                path,
                case.words("output_validator_args") or case.words("output_validator_flags"),
                args=case.words("args"),
                files=self._files.below(f"{path}.files"),
                secret=not case.get("full_feedback", bool, path.startswith("data/sample/")),
            )
        return range(first, len(self.tests))

    def _read_group(self, folder: str, settings: Document) -> Group:
        is_secret = folder == "data/secret"
        name = folder.removeprefix("data/")
        first = len(self.tests)
        default = "sum" if is_secret else "pass-fail"
        mode = settings.get("score_aggregation", Literal["pass-fail", "sum", "min"], default)
        if settings.values.get("max_score", 100 if is_secret else "unbounded") == "unbounded":
            settings.refuse("max_score", f"{_UNBOUNDED}: state a number")
        maximum = settings.get("max_score", Points, 100.0)
        required = settings.words("require_pass")
        for each in required:
            if each not in self._earlier:
                settings.refuse("require_pass", f"`{each}` is no earlier group")
        listed = self._list(folder)
        groups = [path for path, is_folder in listed if is_secret and is_folder and self._find_settings(path)]
        members: list[Group | Member]
        if groups and len(groups) < len(listed):
            raise ConfigError(f"{folder}: has both test cases and groups: move the test cases into a group")
        if groups:
            members = [self._read_group(path, self._read_settings(path, settings.values)) for path in groups]
        elif cases := self._read_cases(folder, settings):
            points = maximum / len(cases) if mode == "sum" else maximum
            scored: Any = "never" if mode == "pass-fail" else "optional"
            members = [Member(index, points, scored=scored, bounded=True) for index in cases]
        else:
            raise ConfigError(f"{folder}: this group has no test case")
        requires = frozenset(index for each in required for index in self._earlier[each])
        self._earlier[name] = requires.union(range(first, len(self.tests)))
        if mode == "pass-fail":
            return Group(name, tuple(members), points=maximum, requires=requires)
        return Group(name, tuple(members), mode, partial=True, requires=requires)
