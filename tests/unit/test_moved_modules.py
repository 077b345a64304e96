"""Moved modules and renamed names of earlier releases."""

import importlib

import pytest

from cluster.moved_modules import EXERCISE_MODULES, MOVED_MODULES, RENAMED_NAMES

NAMES = {
    "cluster.api.change_warnings": "ExerciseChange check_deadline list_change_warnings",
    "cluster.api.course_labels": "SHORT_ID label_courses",
    "cluster.api.grade_tables": "tabulate_gradebook tabulate_students",
    "cluster.api.grades": "compute_grade is_late",
    "cluster.api.student_identity": "Entry fold_id reconcile",
    "cluster.assessment.formatting": "abbreviate pluralize",
    "cluster.assessment.parts.style.driver": "ARCHIVE DRIVER SERVER read_source",
    "cluster.grading.classroom.case_files": "Pair pairs_of",
    "cluster.client.answers": "ClusterView NodeView Refused Rejected",
    "cluster.client.blocking": "GLANCE_S Reply follow_program log_lines look run run_program",
    "cluster.client.grading": "LONG_RETRY InMemory Kept Pause Work grading_steps",
    "cluster.gateway.auth.tokens_and_rate_limits": "ADDRESSES_MAX Access Caller access_of bearer",
    "cluster.grading.grades": "Grade Test INCONCLUSIVE PASSED SKIPPED",
    "cluster.grading.model": "Assignment Role",
    "cluster.grading.model.assignment": "Assignment Role",
    "cluster.grading.model.submission": "Student Submission",
    "cluster.grading.platforms": "Student Submission",
    "cluster.grading.scoring": "grades",
    "cluster.grading.scoring.grades": "Grade Test",
    "cluster.grading.steps.result_cache": "InMemory Kept Store",
    "cluster.grading.submissions": "Student Submission submissions_in",
    "cluster.java.judging.comparison": "difference find_tokens strip_bom",
    "cluster.java.judging.wording": "alike apart shown",
    "cluster.extensions": "DisabledExercises select_extensions",
    "cluster.node_parts": "run_adapters",
    "cluster.node_parts.gateway_side": "GatewaySide",
    "cluster.node_parts.host_pauses": "HostPauses",
    "cluster.node_parts.http_server": "HttpServer",
    "cluster.node_parts.java_side": "JavaSide",
    "cluster.node_parts.member_reload": "merge_members",
    "cluster.node_parts.pause_review": "review_pauses",
    "cluster.node_parts.run_adapters": "JavaRunAdapter",
    "cluster.node_parts.status_line": "describe_node",
    "cluster.node_parts.supervised_runs": "SupervisedRuns",
    "cluster.node_process": "Node start",
    "cluster.self_checks": "JdkChanged SelfChecks",
}


@pytest.mark.parametrize("module", [name for name in MOVED_MODULES if name not in EXERCISE_MODULES])
def test_an_earlier_module_has_its_names(module):
    names = NAMES[module].split()
    imported = __import__(module, fromlist=names)
    assert [name for name in names if not hasattr(imported, name)] == []


def test_an_earlier_module_has_the_same_classes_and_no_unknown_names():
    earlier = importlib.import_module("cluster.grading.grades")
    assert earlier.Grade is importlib.import_module("cluster.assessment.scoring.grades").Grade
    assert not hasattr(earlier, "Unknown")


def test_the_gateways_earlier_modules_of_exercises_have_their_successors_names():
    for earlier, successors in EXERCISE_MODULES.items():
        module = importlib.import_module(earlier)
        for successor in map(importlib.import_module, successors):
            name = next(name for name in reversed(vars(successor)) if not name.startswith("_"))
            assert getattr(module, name) is getattr(successor, name)
    assert importlib.import_module("cluster.gateway.exercises.rules").NO_ATTEMPTS


@pytest.mark.parametrize("name", RENAMED_NAMES)
def test_a_module_forwards_its_earlier_names_and_no_unknown_ones(name):
    module = importlib.import_module(name)
    for earlier, successor in RENAMED_NAMES[name].items():
        assert earlier not in vars(module)
        assert getattr(module, earlier) is getattr(module, successor)
    assert not hasattr(module, "Unknown")
