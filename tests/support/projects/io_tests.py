"""Runs a project's input/output tests as `javacluster test` does, with a function in place of the cluster."""

from types import SimpleNamespace

import pytest

from cluster.api.schemas import ProgramResult, RunResult
from cluster.cli.project_tests import ModuleFiles
from cluster.cli.testing.io_files import find_pairs
from cluster.cli.testing.settings import read_project_settings
from cluster.projects.model import read_project
from cluster.wire.jobs import Verdict
from tests.support.folders import made

SOURCES = {"Kiln.java": "class Kiln { }"}
PAIR = {"1.in": "20", "1.out": "30"}
_RUNTIMES = SimpleNamespace(request=SimpleNamespace(files=100))


def respond(verdict=Verdict.OK, **fields):
    """Return a function that gives the same run to each test of a request."""
    return lambda request: ProgramResult(
        job="j", verdict=verdict, runs=(RunResult(verdict=verdict, **fields),) * len(request.tests)
    )


def run_project(folder, files, create_result, data=None, **options):
    """Return the verdicts and the requests of a project whose jobs have the results of a function."""
    project = read_project(made(folder, **SOURCES, **files))
    settings = read_project_settings(project.folder, pytest.fail, **options)
    pairs = find_pairs(project, project.modules[0], settings)
    cases = settings.read_cases(project, pairs, with_own_tests=True)
    requests = []

    def send(request, _uploads):
        requests.append(request)
        return create_result(request)

    suite = SimpleNamespace(files=ModuleFiles(SOURCES, {}, data or {}, [], {}), send=send)
    results = cases.run(suite, _RUNTIMES, cases.names)
    return [test.verdict for result in results for test in result.unit_tests], requests
