"""Finds the data files that an assignment's code names in its strings.

Names stand in for a run of the solution where there is none. A wrong guess costs no points, because the plain
run shows it.
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Collection, Iterable
from functools import cached_property
from posixpath import basename

from cluster.projects.data_files import NamedPaths, list_words
from cluster.source.java_text import find_literals
from cluster.source.tested_files import may_read_files, sort_test_texts
from cluster.teaching.scoring.model.assignment import Assignment, Case, DataFile, Role
from cluster.teaching.scoring.points.helper_classes import list_launched, select_students_code
from cluster.teaching.scoring.points.java_names import collect_words
from cluster.teaching.scoring.points.protection import JUNIT_FILES
from cluster.teaching.scoring.points.rubric import Rubric
from cluster.teaching.scoring.points.source_roles import find_reachable
from cluster.teaching.scoring.tasks.case_tasks import find_hidden_drivers
from cluster.teaching.scoring.tasks.data_access import select_cases
from cluster.teaching.scoring.tasks.used_members import SharedSources
from cluster.teaching.scoring.tasks.visible_part import find_visible_part, is_test_utility, read_solution


def list_case_words(cases: Iterable[Case]) -> set[str]:
    """Return the texts of some tests that may be paths: arguments, strings of calls, and inputs."""
    words: set[str] = set()
    for case in cases:
        words.update(case.args, list_words(case.stdin), find_literals(case.call.text) if case.call else ())
    return words


def spells(names: NamedPaths, file: DataFile) -> bool:
    """Whether a string is the whole path of a file."""
    return not names.spelled.isdisjoint(file.paths)


def reaches(names: NamedPaths, file: DataFile) -> bool:
    """Whether the strings have a file's path, or a part from which the path may be computed."""
    return spells(names, file) or any(names.has(path) or names.list_clues(path) for path in file.paths)


def is_declared(assignment: Assignment, file: DataFile) -> bool:
    """Whether a setting or the layout gives a file to programs."""
    settings = assignment.settings
    patterns = (*(settings.files or ()), *settings.writable_files, *settings.show, *assignment.shown)
    is_output = not set(settings.output_paths).isdisjoint(file.paths)
    return file.is_shown(patterns) or file.path.startswith(JUNIT_FILES) or is_output


class DataNames:
    """The names of files in the code of the unit tests, and in the code of programs.

    A supplied class may serve both, so each of its members counts for the side that uses it.

    Attributes:
        test_code: the unit tests, and the members of supplied classes that they use.
        program_code: the solution, the starter code, and the supplied classes and members that they may use.
        tests: the names in `test_code`.
        programs: the names in `program_code` and in the input/output tests.
    """

    def __init__(self, assignment: Assignment) -> None:
        self._assignment = assignment
        supplied = [source for source in assignment.sources if source.role not in {Role.TEST, Role.STUDENT}]
        tested = find_reachable(supplied, collect_words(assignment.tests.values()))
        self._shared = SharedSources(source.text for source in tested)
        self.test_code = self._add_used(assignment.tests.values())
        self._students_code = select_students_code(assignment, read_solution(assignment))
        untested = (each.text for each in supplied if each not in tested and not is_test_utility(each))
        starts = [f"{name}.main()" for name in list_launched(assignment)]
        starts += (case.call.text for case in assignment.cases if case.call)
        callers = [*self._students_code, *untested]
        self.program_code = [*callers, *self._shared.keep(self._shared.find_used([*callers, *starts]))]
        self.tests = self._find_names(self.test_code)
        self.programs = self._find_names(self.program_code, assignment.cases)

    def _add_used(self, code: Collection[str]) -> list[str]:
        return [*code, *self._shared.keep(self._shared.find_used(code))]

    def _find_names(self, code: Iterable[str], cases: Iterable[Case] = ()) -> NamedPaths:
        return NamedPaths.in_code(code, self._assignment.data_paths, list_case_words(cases))

    @cached_property
    def tests_may_read(self) -> bool:
        """Whether the unit tests or their libraries may open a file themselves."""
        assignment = self._assignment
        has_library = assignment.jars or assignment.settings.libraries
        return bool(assignment.tests) and bool(has_library or may_read_files(self.test_code))

    @cached_property
    def _inputs(self) -> NamedPaths:
        """The names that the unit tests pass to the students' code, and do not read themselves."""
        if not self.tests_may_read:
            return self.tests
        texts = sort_test_texts(self.test_code, self._students_code)
        return NamedPaths(texts.handed - texts.read, ())

    def is_for_programs(self, file: DataFile) -> bool:
        """Whether a file is plainly meant for programs, whether or not the solution opens it."""
        is_spelled = spells(self.programs, file) or (reaches(self.tests, file) and spells(self._inputs, file))
        return not file.is_secret and (is_spelled or is_declared(self._assignment, file))

    def split_by_visibility(self, rubric: Rubric) -> tuple[set[DataFile], set[DataFile]]:
        """Return the files that visible code names, and those to which only hidden tests have a clue."""
        assignment = self._assignment
        hidden_drivers = find_hidden_drivers(assignment).values()
        drivers = [source.text for source in assignment.sources if source.name in hidden_drivers]
        code = self.test_code
        if rubric.has_hidden_units:
            code = self._add_used(find_visible_part(assignment, rubric.items).tests.values())
        code = [*code, *(text for text in self.program_code if text not in drivers)]
        visible = self._find_names(code, select_cases(assignment, hidden=False))
        everything = self._find_names([*self.test_code, *self.program_code], assignment.cases)
        counts = Counter(basename(file.path) for file in assignment.data)
        unique_names = {name for name in map(basename, visible.spelled) if counts[name] == 1}
        public = set()
        hidden = set()
        for file in assignment.data:
            path = file.path
            is_named = spells(visible, file) or basename(path) in unique_names
            if is_named or file.is_shown(assignment.shown) or path.startswith(JUNIT_FILES):
                public.add(file)
            elif spells(everything, file) or everything.list_clues(path) > visible.list_clues(path):
                hidden.add(file)
        return public, hidden
