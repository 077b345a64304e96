"""Keeps moved modules and renamed names of earlier releases importable."""

from __future__ import annotations

import importlib
import sys
from collections.abc import Mapping
from functools import partial
from importlib.machinery import ModuleSpec
from types import ModuleType
from typing import Any

_AUTH = ("cluster.gateway.auth.access", "cluster.gateway.auth.tokens")
_GRADES = tuple(f"cluster.assessment.scoring.{name}" for name in ("grades", "scorer", "withholding"))
_SUBMISSIONS = ("cluster.assessment.model.submission", "cluster.grading.students.submissions")


def _map_folder(earlier: str, successor: str, modules: str) -> dict[str, tuple[str, ...]]:
    return {f"cluster.{earlier}.{name}": (f"cluster.{successor}.{name}",) for name in modules.split()}


EXERCISE_MODULES: Mapping[str, tuple[str, ...]] = {
    "cluster.gateway.exercises": (),
    "cluster.gateway.exercises.service": ("cluster.exercises.extension",),
    "cluster.gateway.lti": (),
    **_map_folder(
        "gateway.exercises",
        "exercises.routes",
        "attachment_route course_routes draft_routes gradebook_routes link_routes regrade_routes "
        "student_routes teacher_routes trials",
    ),
    **_map_folder(
        "gateway.exercises",
        "exercises.service",
        "catalog credentials documents enrolment outcome_table publication queue recorder regrading rules "
        "runner standings students sweeper teachers",
    ),
    **_map_folder(
        "gateway.lti",
        "exercises.lti",
        "canvas gradebook http_client keys launches messages pages platforms scores sender service",
    ),
    **_map_folder("gateway.routes", "exercises.routes", "exercises_openapi gradebook_openapi"),
    **_map_folder(
        "gateway.store", "exercises.store", "attempts courses drafts exercises lti regrades standings"
    ),
}
"""The modules of exercises, which were part of the gateway up to 0.5.0."""

MOVED_MODULES: Mapping[str, tuple[str, ...]] = {
    **_map_folder(
        "api", "assessment.gradebook", "change_warnings course_labels grade_tables grades student_identity"
    ),
    "cluster.assessment.formatting": ("cluster.formatting",),
    "cluster.assessment.parts.style.driver": ("cluster.api.style.driver",),
    "cluster.client.answers": ("cluster.client.encoding", "cluster.client.errors"),
    "cluster.client.blocking": ("cluster.client.cli_requests",),
    "cluster.client.grading": (
        "cluster.grading.steps.course",
        "cluster.assessment.tasks.job_queue",
        "cluster.assessment.tasks.result_cache",
        "cluster.client.retry",
    ),
    "cluster.extensions": ("cluster.node.extensions",),
    "cluster.gateway.auth.tokens_and_rate_limits": _AUTH,
    "cluster.grading.classroom.case_files": ("cluster.projects.case_files",),
    "cluster.grading.grades": _GRADES,
    "cluster.grading.model": ("cluster.assessment.model.assignment",),
    "cluster.grading.model.assignment": ("cluster.assessment.model.assignment",),
    "cluster.grading.model.submission": _SUBMISSIONS,
    "cluster.grading.platforms": _SUBMISSIONS,
    "cluster.grading.scoring": (),
    "cluster.grading.scoring.grades": _GRADES,
    "cluster.grading.steps.result_cache": ("cluster.assessment.tasks.result_cache",),
    "cluster.grading.submissions": _SUBMISSIONS,
    "cluster.java.judging.comparison": ("cluster.api.output_comparison",),
    "cluster.java.judging.wording": ("cluster.api.output_wording",),
    "cluster.node_parts": (),
    **_map_folder("node_parts", "node", "gateway_side host_pauses http_server java_side member_reload"),
    **_map_folder("node_parts", "node", "pause_review run_adapters status_line supervised_runs"),
    "cluster.node_process": ("cluster.node.process",),
    "cluster.self_checks": ("cluster.node.self_checks",),
    **EXERCISE_MODULES,
}
"""Each earlier module, with the modules that have its names now."""

RENAMED_NAMES: Mapping[str, Mapping[str, str]] = {
    "cluster.wire.dialogues": {"Action": "FeedAction"},
    "cluster.wire.features": {"needs_of": "list_needs"},
    "cluster.wire.framing": {"prefix": "encode_length_prefix"},
    "cluster.wire.jobs": {
        "DETERMINISTIC": "DETERMINISTIC_VERDICTS",
        "IGNORED_TEST": "IGNORED_TEST_CODE",
        "MOVED": "MOVED_PACKAGE_CODE",
        "OR_NAME_IT": "MAIN_CLASS_ADVICE",
        "Outcome": "JobResult",
        "Reason": "RefusalReason",
        "Retry": "JobRetry",
        "deterministic": "has_deterministic_verdict",
        "varies": "compilation_varies",
    },
    "cluster.wire.messages": {
        "AttemptKey": "DispatchKey",
        "Attempts": "DispatchCount",
        "Finding": "ObservedFault",
        "NodeFacts": "NodeMetadata",
        "Place": "WorkerBoot",
        "Slot": "NumberOfSlots",
        "Wait": "WaitSeconds",
        "kind_of": "classify_datagram",
    },
    "cluster.wire.queries": {"Candidate": "CompletionCandidate"},
    "cluster.wire.rows": {"cut": "split_rows"},
    "cluster.wire.runtimes": {
        "capabilities": "collect_capabilities",
        "in_order": "sort_versions",
        "in_words": "format_need",
        "is_of_host": "is_runtime_need",
        "numbers_of": "parse_version",
    },
}
"""Each module that calls `forward_renamed_names`, with its earlier names and their successors."""


class MovedModuleFinder:
    """Creates an earlier module, whose attributes are looked up in its successors."""

    def find_spec(self, name: str, _path: object, _target: object = None, /) -> ModuleSpec | None:
        if name not in MOVED_MODULES:
            return None
        # Deriving from `importlib.abc.Loader` would import that large module at each start of the command.
        return ModuleSpec(name, self, is_package=True)  # type: ignore[arg-type]

    def create_module(self, _spec: ModuleSpec) -> None:
        """Have Python create an empty module."""

    def exec_module(self, module: ModuleType) -> None:
        vars(module)["__getattr__"] = partial(_find_attribute, module.__name__)


def _find_attribute(module: str, name: str) -> Any:
    if not name.startswith("_") and f"{module}.{name}" not in MOVED_MODULES:
        for successor in map(importlib.import_module, MOVED_MODULES[module]):
            if hasattr(successor, name):
                return getattr(successor, name)
    raise AttributeError(f"module {module!r} has no attribute {name!r}")


def forward_renamed_names(module: str) -> None:
    """Make a module's earlier names importable at run time. The type checker still refuses them."""
    vars(sys.modules[module])["__getattr__"] = partial(_find_renamed_attribute, module)


def _find_renamed_attribute(module: str, name: str) -> Any:
    successor = RENAMED_NAMES[module].get(name)
    if successor is None:
        raise AttributeError(f"module {module!r} has no attribute {name!r}")
    return getattr(sys.modules[module], successor)
