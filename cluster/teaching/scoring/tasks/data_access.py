"""Decides by names alone who gets each data file. A solution's runs say more (`steps.data_needs`).

A file is left out, or is *secret* (only the unit tests open it), or is a program's. If only hidden tests need
it, it is also *hidden*. A guess costs no points: `case_runs` repeats a failed test with the file.
"""

from __future__ import annotations

import glob
from collections import Counter
from collections.abc import Collection, Iterable, Iterator, Mapping, Sequence
from posixpath import basename

import attrs
from msgspec import UNSET

from cluster.formatting import abbreviate
from cluster.projects.data_files import NamedPaths, list_tests_own, list_words
from cluster.source.java_text import find_literals
from cluster.source.tested_files import lists_folders, lists_top_folder, may_read_files, sort_test_texts
from cluster.teaching.scoring.model.assignment import Assignment, Case, DataFile, FileRole, Role
from cluster.teaching.scoring.model.doubts import Answer, Doubt, confirm
from cluster.teaching.scoring.model.file_reasons import FileReason
from cluster.teaching.scoring.points.helper_classes import (
    list_launched,
    list_unit_helpers,
    select_students_code,
)
from cluster.teaching.scoring.points.java_names import collect_types, collect_words
from cluster.teaching.scoring.points.protection import JUNIT_FILES
from cluster.teaching.scoring.points.rubric import Rubric, list_hidden_cases
from cluster.teaching.scoring.points.source_roles import find_reachable
from cluster.teaching.scoring.tasks.case_tasks import find_hidden_drivers
from cluster.teaching.scoring.tasks.chosen_paths import find_chosen_paths
from cluster.teaching.scoring.tasks.used_members import SharedSources
from cluster.teaching.scoring.tasks.visible_part import (
    find_given,
    find_visible_part,
    is_test_utility,
    read_solution,
)

EXACT = 3
"""The rank of strings that have a file's path. Its name has rank 2, and a part of its path rank 1."""


def list_case_words(cases: Iterable[Case]) -> set[str]:
    """Return the texts of some tests that may be paths: arguments, strings of calls, and inputs."""
    words: set[str] = set()
    for case in cases:
        words.update(case.args, list_words(case.stdin), find_literals(case.call.text) if case.call else ())
    return words


def rank(names: NamedPaths, file: DataFile) -> int:
    """Return how closely some strings name a file, from 0 to `EXACT`."""
    if not names.spelled.isdisjoint(file.paths):
        return EXACT
    if any(map(names.singles_out, file.paths)):
        return 2
    return int(any(names.has(path) or names.list_clues(path) for path in file.paths))


class Mentions:
    """The names in an assignment's code.

    Attributes:
        test_code: the unit tests, their helpers, and the members that they use of the other supplied classes.
        program_code: the solution and all other sources, without the members that only unit tests use.
        tests: the names in `test_code`.
        program: those in `program_code`, and in the input/output tests.
    """

    def __init__(self, assignment: Assignment) -> None:
        self._assignment = assignment
        sources = [source for source in assignment.sources if source.role not in {Role.TEST, Role.STUDENT}]
        self._tested = tested = find_reachable(sources, collect_words(assignment.tests.values()))
        not_given = set(tested).difference(find_given(assignment))
        self._helpers = {each for each in not_given if is_test_utility(each) or not assignment.cases}
        forbidden = list_unit_helpers(assignment) if assignment.tests else ()
        self._helpers.update(each for each in sources if each.name in forbidden)
        self._shared = SharedSources(each.text for each in tested if each not in self._helpers)
        tests = [*assignment.tests.values(), *sorted(each.text for each in self._helpers)]
        by_tests = self._shared.find_used(tests)
        self.test_code = [*tests, *self._shared.keep(by_tests)]

        self._students_code = select_students_code(assignment, read_solution(assignment))
        others = set(assignment.sources).difference(assignment.select(Role.TEST), tested, self._helpers)
        callers = sorted({*self._students_code, *(each.text for each in others)})
        starts = [f"{name}.main()" for name in list_launched(assignment)]
        starts += (case.call.text for case in assignment.cases if case.call)
        by_programs = self._shared.find_used([*callers, *starts])
        self.program_code = [*callers, *self._shared.remove(by_tests - by_programs)]
        self._reached = self._name([*callers, *self._shared.keep(by_programs)], assignment.cases)
        self.tests = self._name(self.test_code)
        self.program = self._name(self.program_code, assignment.cases)

    def _name(self, code: Iterable[str], cases: Iterable[Case] = ()) -> NamedPaths:
        return NamedPaths.in_code(code, self._assignment.data_paths, list_case_words(cases))

    def is_declared(self, file: DataFile) -> bool:
        """Whether a setting or the layout gives a file to programs."""
        assignment = self._assignment
        settings = assignment.settings
        patterns = (
            *(settings.files or ()),
            *settings.writable_files,
            *settings.show,
            *assignment.shown,
        )
        is_output = not set(settings.output_paths).isdisjoint(file.paths)
        return file.is_shown(patterns) or file.path.startswith(JUNIT_FILES) or is_output

    def list_given(self) -> set[DataFile]:
        """Return the files that a program may need, even if a solution does not open them."""
        texts = sort_test_texts(self.test_code, self._students_code)
        handed = NamedPaths(texts.handed - texts.read, ())
        reads_none = not self.tests_may_read

        def is_named(file: DataFile) -> bool:
            """A member that nothing uses does not give away a file of the tests."""
            names = self._reached if rank(self.tests, file) == EXACT else self.program
            return EXACT in {rank(names, file), rank(handed, file), reads_none and rank(self.tests, file)}

        return {
            file
            for file in self._assignment.data
            if not file.is_secret
            and (
                self.is_declared(file)
                or is_named(file)
                or (not file.content and rank(self.program, file))  # its absence may have the same effect
            )
        }

    @property
    def tests_may_read(self) -> bool:
        """Whether the unit tests may open a file themselves."""
        has_library = self._assignment.jars or self._assignment.settings.libraries
        return bool(self.test_code) and bool(has_library or may_read_files(self.test_code))

    def list_unclear(self) -> list[DataFile]:
        """Return the files that the unit tests may read, or may pass to the program."""
        if self._assignment.settings.files is not UNSET or not self.tests_may_read:
            return []
        given = self.list_given()
        others = (file for file in self._assignment.data if file not in given)
        least = 0 if lists_top_folder(self.test_code) else 1
        return [file for file in others if rank(self.tests, file) >= max(rank(self.program, file), least)]

    def list_vague(self) -> list[DataFile]:
        """Return the files that only their folder or their extension marks as data."""
        data = self._assignment.data
        if self._assignment.settings.files is not UNSET:
            return []
        is_listing = lists_folders([*self.test_code, *self.program_code])
        names = (self.tests, self.program)
        vague = []
        for file in data:
            is_near = not is_listing if any(rank(each, file) for each in names) else len(file.paths) > 1
            if is_near and not (self.is_declared(file) or any(each.hints_at(file.path) for each in names)):
                vague.append(file)
        listed = {basename(word) for file in set(data).difference(vague) for word in list_words(file.content)}
        return [file for file in vague if basename(file.path) not in listed]

    def split_by_visibility(self, rubric: Rubric) -> tuple[set[DataFile], set[DataFile]]:
        """Return the files that visible code names, and those to which only hidden tests have a clue."""
        assignment = self._assignment
        drivers = [
            each.text for each in assignment.sources if each.name in find_hidden_drivers(assignment).values()
        ]
        code = self.test_code
        if rubric.has_hidden_units:
            part = find_visible_part(assignment, rubric.items)
            code = [*part.tests.values()]
            code += (
                each.text
                for each in find_reachable(self._tested, collect_words(code))
                if each in self._helpers
            )
            code += self._shared.keep(self._shared.find_used(code))
        code = [*code, *(text for text in self.program_code if text not in drivers)]
        visible = self._name(code, select_cases(assignment, hidden=False))
        everything = self._name([*self.test_code, *self.program_code], assignment.cases)
        counts = Counter(basename(file.path) for file in assignment.data)
        unique_names = {name for name in map(basename, visible.spelled) if counts[name] == 1}
        public = set()
        hidden = set()
        for file in assignment.data:
            is_named = rank(visible, file) == EXACT or basename(file.path) in unique_names
            if is_named or file.is_shown(assignment.shown) or file.path.startswith(JUNIT_FILES):
                public.add(file)
            elif rank(everything, file) == EXACT or everything.list_clues(file.path) > visible.list_clues(
                file.path
            ):
                hidden.add(file)
        return public, hidden


def select_cases(assignment: Assignment, *, hidden: bool) -> tuple[Case, ...]:
    """Return the hidden or the visible input/output tests."""
    pairs = zip(assignment.cases, list_hidden_cases(assignment), strict=True)
    return tuple(case for case, is_hidden in pairs if is_hidden == hidden)


def restrict(
    assignment: Assignment,
    *,
    secret: Collection[DataFile] = (),
    hidden: Collection[DataFile] = (),
    left_out: Mapping[DataFile, FileReason] | None = None,
) -> Assignment:
    """Return the assignment with further secret and hidden files, and without others for these reasons."""
    reasons = {file.project_path: reason for file, reason in (left_out or {}).items()}
    data = (
        attrs.evolve(
            file, is_secret=file.is_secret or file in secret, is_hidden=file.is_hidden or file in hidden
        )
        for file in assignment.data
        if file.project_path not in reasons
    )
    roles = (
        FileRole(each.path, Role.IGNORED, reasons[each.path]) if each.path in reasons else each
        for each in assignment.other_files
    )
    return attrs.evolve(assignment, data=tuple(data), other_files=tuple(roles))


def settle_by_names(rubric: Rubric) -> Rubric:
    """Keep the unclear files from programs. An exercise can't wait for a submission to raise the doubt."""
    assignment = rubric.assignment
    mentions = Mentions(assignment)
    unclear = mentions.list_unclear() if rubric.policy.is_protected else []
    vague = [file for file in mentions.list_vague() if file not in unclear]
    if mentions.tests_may_read:  # so may their libraries, without a name
        unclear += (file for file in vague if rubric.policy.is_protected and not rank(mentions.program, file))
        vague = [file for file in vague if rank(mentions.program, file)]
    public, hidden = mentions.split_by_visibility(rubric)
    notices: list[Doubt] = []
    computed = [file for file in assignment.data if file not in {*public, *hidden, *unclear, *vague}]
    if len(computed) > 1 and any(item.hidden for item in rubric.items):
        names = abbreviate(list_paths(computed))
        answers = (Answer("add a solution"), confirm(f"visible {names}", "students may see these files"))
        notices.append(Doubt(f"visible tests get {names}, which only hidden tests may need", answers))
    assignment = restrict(
        assignment, secret=unclear, hidden=hidden, left_out=dict.fromkeys(vague, FileReason.UNNAMED)
    )
    if paths := list_paths(
        file for file in vague if rank(mentions.tests, file) or rank(mentions.program, file)
    ):
        cause = f"nothing names {abbreviate(paths)}, and no solution shows whether programs need it"
        leave_out = Answer("programs must not get it", {"leave_out": [*map(glob.escape, paths)]})
        notices.append(Doubt(cause, (leave_out, offer_files(assignment, paths, "programs read it"))))
    if assignment.is_exercise:
        notices += (doubt for _files, doubt in doubt_secrets(assignment))
    return attrs.evolve(rubric, assignment=assignment, warnings=(*rubric.warnings, *notices))


def doubt_secrets(assignment: Assignment) -> Iterator[tuple[Sequence[DataFile], Doubt]]:
    """Yield the files that are secret by a guess, with their doubt: first those that tests surely read."""
    secret = [file for file in assignment.data if file.is_secret and assignment.settings.files is UNSET]
    own = _select_own(assignment, secret)
    for files in filter(None, (own, [file for file in secret if file not in own])):
        paths = list_paths(files)
        keep = confirm(f"only tests read {abbreviate(paths)}", "only the tests read it")
        give = offer_files(assignment, paths, "programs read it")
        cause = f"without a solution, nothing shows whether programs may read {abbreviate(paths)}"
        yield files, Doubt(cause, (keep, give) if files is own else (give, keep))


def doubt_chosen_paths(rubric: Rubric) -> Iterator[Doubt]:
    """Yield a doubt if a submission can make the tests open a secret file in place of its own."""
    assignment = rubric.assignment
    if not (secret := list_paths(file for file in assignment.data if file.is_secret)):
        return
    own = collect_types(select_students_code(assignment, read_solution(assignment)))
    if names := abbreviate(
        find_chosen_paths(Mentions(assignment).test_code, own | rubric.policy.simple_names)
    ):
        cause = f"the tests open a path from the submission (in {names}), which could be {abbreviate(secret)}"
        keep = confirm(
            f"path in {names}", "a submission can't choose that path, or returns it as a path or string"
        )
        yield Doubt(cause, (Answer("let the test choose the path, and pass it to the submission"), keep))


def offer_files(assignment: Assignment, paths: Iterable[str], meaning: str) -> Answer:
    """Return the answer that gives programs these files too. `files` must list all that they need."""
    own = _select_own(assignment, [file for file in assignment.data if file.is_secret])
    return Answer(meaning, {"files": sorted({*list_paths(set(assignment.data) - {*own}), *paths})})


def _select_own(assignment: Assignment, files: Sequence[DataFile]) -> list[DataFile]:
    """Return the files that the tests surely read; in an exercise also the unnamed ones, such as notes."""
    if not files:
        return []
    mentions = Mentions(assignment)
    own = set(list_tests_own(mentions.test_code, (), assignment.data_paths))
    if assignment.is_exercise:
        own.update(file.path for file in files if not rank(mentions.tests, file))
    return [file for file in files if own.intersection(file.paths)]


def list_paths(files: Iterable[DataFile]) -> list[str]:
    """Return the sorted paths of some files in the assignment."""
    return sorted(file.project_path for file in files)


def list_unknown_data(assignment: Assignment) -> list[DataFile]:
    """Return the data files that are secret because a newer release has given them an unknown reason."""
    unknown = assignment.select_data(FileReason.UNKNOWN)
    return [file for file in unknown if not file.is_shown(assignment.shown)]


def restrict_stored_data(rubric: Rubric) -> Rubric:
    """Mark the hidden files of a stored version, and note those about which only a solution can decide.

    No file becomes secret or is left out, since right submissions may need it. A version that has the roles
    of its files was decided when it was published; only a file with an unknown reason becomes hidden.
    """
    assignment = rubric.assignment
    if unknown := list_unknown_data(assignment):
        return attrs.evolve(rubric, assignment=restrict(assignment, hidden=unknown))
    if assignment.other_files or not assignment.data:
        return rubric
    mentions = Mentions(assignment)
    _public, hidden = mentions.split_by_visibility(rubric)
    given = mentions.list_given()
    others = (file for file in assignment.data if file not in given)
    unclear = [file for file in others if mentions.tests_may_read or rank(mentions.tests, file) < 2]
    note = f"submissions can read {abbreviate(list_paths(unclear))}, which they may not need: publish again"
    roles = tuple(FileRole(path, Role.DATA) for path in list_paths(assignment.data))
    assignment = attrs.evolve(restrict(assignment, hidden=hidden), other_files=roles)
    return attrs.evolve(
        rubric, assignment=assignment, warnings=(*rubric.warnings, *([note] if unclear else ()))
    )


def list_withheld(assignment: Assignment) -> list[str]:
    """Return the paths of the files that some run of a program can't open."""
    return list_paths(file for file in assignment.data if file.is_secret or file.is_hidden)


def release(assignment: Assignment, paths: Collection[str]) -> Assignment:
    """Return the assignment in which programs may read these files."""
    data = (
        attrs.evolve(file, is_secret=False, is_hidden=False) if file.project_path in paths else file
        for file in assignment.data
    )
    roles = (FileRole(each.path, Role.DATA) if each.path in paths else each for each in assignment.other_files)
    return attrs.evolve(assignment, data=tuple(data), other_files=tuple(roles))


def list_read_only(assignment: Assignment, policy: Policy) -> list[str]:
    """Return the paths of the files that a program can't change during the unit tests."""
    if not (policy.is_protected and assignment.tests):
        return []
    return list_paths(file for file in assignment.data if not policy.is_writable(file, file.module_path))


def unlock(assignment: Assignment, policy: Policy, paths: Collection[str]) -> Policy:
    """Return the policy under which programs may change these files."""
    files = (file for file in assignment.data if file.project_path in paths)
    added = (glob.escape(file.module + path) for file in files for path in file.paths)
    return attrs.evolve(policy, writable=(*policy.writable, *added))
