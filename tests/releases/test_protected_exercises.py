"""A gateway of 0.4.0 loads today's protected exercise, unless it has a setting that 0.4.0 would misgrade."""

import subprocess
import sys

import pytest

from cluster.teaching.assignments.folder import read_assignment
from cluster.teaching.scoring.model.assignment import Environment
from cluster.teaching.scoring.model.settings import JavaSettings
from cluster.teaching.scoring.points.protection import create_policy
from cluster.teaching.scoring.points.rubric import Rubric, build_items
from cluster.teaching.scoring.published.version import create_version, decode_version, encode_version
from tests.support.grading_course import FULL, TESTS
from tests.support.grading_files import made
from tests.support.releases import RELEASES, source_of

LOAD = """
import sys
from cluster.errors import ConfigError
from cluster.gateway.exercises.catalog import load_version
try:
    print("protected" if load_version(sys.stdin.buffer.read(), 10.0).is_protected else "unprotected")
except ConfigError:  # its queue then postpones the attempts
    print("left to others")
"""


@pytest.mark.lengthy
@pytest.mark.parametrize(
    ("setting", "result"),
    [("", "protected"), ("writable_files: [data]", "left to others"), ("strict: true", "left to others")],
)
def test_a_gateway_of_0_4_0_loads_an_exercise_without_new_settings(setting, result, tmp_path):
    files = {"Checks.java": TESTS, "solution/Bank.java": FULL, "data/rates.txt": "1"}
    assignment = read_assignment(made(tmp_path, **files, **{"assignment.yml": f"protected: true\n{setting}"}))
    environment = Environment(JavaSettings(), "", 100)
    items, policy = build_items(assignment, None, is_solution=False), create_policy(assignment, [FULL])
    rubric = Rubric(assignment, items, environment=environment, policy=policy)
    content = encode_version(create_version(rubric, 2, ""))
    assert decode_version(content).rubric.policy.stubs_forbidden
    tree = source_of(RELEASES["0.4.0"])
    ran = subprocess.run(
        [sys.executable, "-c", LOAD], input=content, cwd=tree, capture_output=True, check=True
    )
    assert ran.stdout.decode().strip() == result
