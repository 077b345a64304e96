"""Builds the requests with which students try their code: only files that they may see are added."""

from __future__ import annotations

from typing import Any

from msgspec.structs import replace

from cluster.api.requests import Content, Uploads, encode_data, encode_fields, list_given
from cluster.api.schemas import RunRequest
from cluster.teaching.api.exercises import StudentProgram, StudentSources
from cluster.teaching.scoring.model.assignment import Role
from cluster.teaching.scoring.published.version import Version
from cluster.teaching.scoring.tasks.options import build_options, choose_display


class Trial:
    """The part of a version that students' own runs have. Even tests that they see are left out.

    Attributes:
        uploads: the jars and large data files, by the hashes with which requests name them.
        grades_tests: the students' own tests earn points. No run has the versions that decide these.
        size: about the bytes that are added to each request.
    """

    def __init__(self, version: Version) -> None:
        assignment = version.rubric.assignment
        self.uploads: Uploads = {}
        self.grades_tests = bool(assignment.faulty)
        self._options = build_options(assignment, version.environment, self.uploads)
        if assignment.problem:
            self._options = replace(self._options, check_loops=False)
        self.has_jars = bool(self._options.jars)
        self._display = choose_display(assignment.settings)
        tests = assignment.tests
        locked = assignment.locked
        replaceable = (each for each in assignment.select(Role.FALLBACK) if each not in locked)
        self._replaceable = {each.name for each in replaceable}
        self._sources: dict[str, str] = {}
        self._locked_data: dict[str, Content] = {}
        self._starter_data: dict[str, Content] = {}
        for file in version.files:
            if not file.name.endswith(".java"):
                data = self._locked_data if file.locked else self._starter_data
                data[file.name] = encode_data(file.content, self.uploads)
            elif file.locked and file.name not in tests:
                self._sources[file.name] = file.content.decode(errors="replace")
        added = (self._sources, self._locked_data, self._starter_data)
        self.size = sum(len(each) for files in added for each in files.values() if isinstance(each, str))

    def build_run(self, own: StudentProgram) -> RunRequest:
        """Return a request for `/v1/run`. If the tests answer dialogs, the run has the tests' display."""
        files = {**self._starter_data, **own.files, **self._locked_data, **self._select_sources(own)}
        request = replace(self._options, **{**list_given(own), "files": files})
        return replace(request, display=self._display) if self._display and not own.unit_tests else request

    def build_query(self, own: StudentSources) -> dict[str, Any]:
        """Return the JSON of a request for diagnostics or completions."""
        options = RunRequest(java=self._options.java, libraries=self._options.libraries)
        return {
            **encode_fields(own),
            **encode_fields(options),
            "files": {**own.files, **self._select_sources(own)},
        }

    def _select_sources(self, own: StudentSources) -> dict[str, str]:
        """Return the exercise's sources, except where grading takes the student's version."""
        replaced = self._replaceable.intersection(own.files)
        return {name: text for name, text in self._sources.items() if name not in replaced}
