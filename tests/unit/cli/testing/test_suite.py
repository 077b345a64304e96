"""The requests of `javacluster test`."""

import json

from cluster.api.schemas import ProgramResult, RunRequest
from cluster.cli.project_tests import ModuleFiles
from cluster.cli.testing.suite import Suite
from cluster.client.errors import Unfinished
from cluster.wire.jobs import Verdict
from tests.support.clients.unit_test_results import make_result


def test_classes_after_a_deadline_get_another_job_until_one_has_had_its_own(monkeypatch):
    verdicts = {"A": ["passed"], "B": ["passed", "not_run"], "C": ["not_run"]}
    asked = []

    def follow(_gateway, call):
        asked.append(classes := json.loads(call.body)["unit_tests"]["classes"])
        if classes != ["C"]:
            tests = tuple(make_result(name, verdict=each) for name in classes for each in verdicts[name])
            raise Unfinished("late", ProgramResult(job="j", verdict=Verdict.EXPIRED, unit_tests=tests))
        yield ProgramResult(job="j", verdict=Verdict.OK, unit_tests=(make_result("C"),))

    monkeypatch.setattr("cluster.cli.testing.suite.follow_events", follow)
    suite = Suite("unused", ModuleFiles({}, {}, {}, [], {}), RunRequest(), ())
    results = [
        (test.test_class, test.verdict) for each in suite.run_classes([*"ABC"]) for test in each.unit_tests
    ]
    assert asked == [["A", "B", "C"], ["B", "C"], ["C"]]
    assert results == [("A", "passed"), ("B", "passed"), ("B", "not_run"), ("C", "passed")]


def test_a_projects_own_tests_are_not_protected(monkeypatch):
    asked = []

    def follow(_gateway, call):
        asked.append(json.loads(call.body)["unit_tests"]["protected"])
        yield ProgramResult(job="j", verdict=Verdict.OK, unit_tests=(make_result("A"),))

    monkeypatch.setattr("cluster.cli.testing.suite.follow_events", follow)
    files = ModuleFiles({"Bank.java": ""}, {"A.java": ""}, {}, [], {})
    list(Suite("unused", files, RunRequest(), ()).run_classes(["A"]))
    assert asked == [False]
