"""Publishing refuses starter code that solves the task."""

import pytest

from cluster.client import Client
from cluster.errors import ConfigError
from cluster.grading.publication import prepare_version
from tests.support.grading_course import FULL, HALF, TESTS
from tests.support.grading_files import made

TASK = {"BankTest.java": TESTS.replace("Checks", "BankTest")}


def test_starter_code_that_earns_every_point_is_refused(url, tmp_path):
    made(tmp_path, **TASK, **{"Bank.java": FULL})
    with pytest.raises(ConfigError, match=r"would get a solution: unchanged starter code \(Bank.java\)"):
        prepare_version(tmp_path, Client(url).grade, protected=False)


def test_words_of_another_warning_refuse_nothing(url, tmp_path):
    def grade_with_warning(assignment, submissions):
        return Client(url).grade(assignment.with_warnings("nobody earns every point"), submissions)

    made(tmp_path, **TASK, **{"Bank.java": HALF})
    _version, warnings = prepare_version(tmp_path, grade_with_warning, protected=False)
    assert "nobody earns every point" in warnings
