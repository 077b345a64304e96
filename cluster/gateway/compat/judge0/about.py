"""Judge0's information about itself: statuses, languages, configuration, workers. Pure."""

from __future__ import annotations

import platform
from collections.abc import Mapping
from typing import Any

from cluster.config import CompatSettings
from cluster.gateway.cluster_view import ClusterView
from cluster.gateway.compat.judge0 import attributes as judge0
from cluster.gateway.compat.judge0 import scripts
from cluster.gateway.compat.judge0.attributes import KB
from cluster.ids import Role, Status
from cluster.limits import Limits

VERSION = "1.14.0"
"""Version by which clients look up language numbers: that of the public service, which has both 62 and 91."""

QUEUE_MAX = 100
"""Reported queue size, which is Judge0's own default; the real limit is the cluster's `work.queue_max`."""

IN_QUEUE, PROCESSING, ACCEPTED, WRONG_ANSWER, TIME_LIMIT, COMPILATION_ERROR = range(1, 7)
SIGSEGV, SIGXFSZ, SIGFPE, SIGABRT, NZEC, OTHER, INTERNAL_ERROR, EXEC_FORMAT_ERROR = range(7, 15)

STATUSES: Mapping[int, str] = {
    IN_QUEUE: "In Queue",
    PROCESSING: "Processing",
    ACCEPTED: "Accepted",
    WRONG_ANSWER: "Wrong Answer",
    TIME_LIMIT: "Time Limit Exceeded",
    COMPILATION_ERROR: "Compilation Error",
    SIGSEGV: "Runtime Error (SIGSEGV)",
    SIGXFSZ: "Runtime Error (SIGXFSZ)",
    SIGFPE: "Runtime Error (SIGFPE)",
    SIGABRT: "Runtime Error (SIGABRT)",
    NZEC: "Runtime Error (NZEC)",
    OTHER: "Runtime Error (Other)",
    INTERNAL_ERROR: "Internal Error",
    EXEC_FORMAT_ERROR: "Exec Format Error",
}


_JDK = "JDK"


def language_name(number: int, version: str) -> str:
    """Return a language's name, such as `Java (OpenJDK 17.0.15)`."""
    if number == scripts.LANGUAGE:
        return scripts.NAME
    return f"Java ({f'{judge0.JAVA_IDS.get(number, _JDK)} {version}'.strip()})"


def version_of(number: int, default_version: str, releases: Mapping[int, str]) -> str:
    """Return the version of the JDK that a language's number stands for; empty if there is none now."""
    return releases.get(number - judge0.RELEASE_ID, "" if number > judge0.RELEASE_ID else default_version)


def languages(default_version: str, releases: Mapping[int, str], archived: bool) -> list[dict[str, Any]]:
    """Return the list of `/languages`, or with `archived` that of `/languages/all`.

    The default JDK is there under Judge0's two numbers; if there are several JDKs, each has one of its own.
    """
    own = [judge0.RELEASE_ID + release for release in releases] if len(releases) > 1 else []
    return [
        {"id": number, "name": language_name(number, version_of(number, default_version, releases))}
        | ({"is_archived": False} if archived else {})
        for number in (*judge0.JAVA_IDS, scripts.LANGUAGE, *own)
    ]


def language(number: int, version: str) -> dict[str, Any]:
    """Return the response of `/languages/ID`; its commands only describe what is done, and are never run."""
    own = number != scripts.LANGUAGE
    return {
        "id": number,
        "name": language_name(number, version),
        "is_archived": False,
        "source_file": "Main.java" if own else None,
        "compile_cmd": "/usr/bin/javac %s Main.java" if own else None,
        "run_cmd": "/usr/bin/java Main" if own else None,
    }


def statuses() -> list[dict[str, Any]]:
    return [{"id": number, "description": text} for number, text in STATUSES.items()]


def config_info(default: Limits, maximum: Limits, compat: CompatSettings) -> dict[str, Any]:
    """Return the response of `/config_info`: this gateway's limits in Judge0's terms and units."""
    return {
        "maintenance_mode": False,
        "enable_wait_result": True,
        "enable_compiler_options": True,
        "allowed_languages_for_compile_options": [],
        "enable_command_line_arguments": True,
        "enable_submission_delete": True,
        "enable_callbacks": bool(compat.callback_allow),
        "callbacks_max_tries": compat.callback_tries,
        "callbacks_timeout": compat.callback_timeout_s,
        "enable_additional_files": True,
        "max_queue_size": QUEUE_MAX,
        "cpu_time_limit": default.cpu_s,
        "max_cpu_time_limit": maximum.cpu_s,
        "cpu_extra_time": 0.0,
        "max_cpu_extra_time": judge0.CPU_EXTRA_MAX,
        "wall_time_limit": default.wall_s,
        "max_wall_time_limit": maximum.wall_s,
        "memory_limit": default.memory_bytes // KB,
        "max_memory_limit": maximum.memory_bytes // KB,
        "stack_limit": judge0.STACK_DEFAULT // KB,
        "max_stack_limit": judge0.STACK_MAX,
        "max_processes_and_or_threads": default.processes,
        "max_max_processes_and_or_threads": maximum.processes,
        "enable_per_process_and_thread_time_limit": False,
        "allow_enable_per_process_and_thread_time_limit": True,
        "enable_per_process_and_thread_memory_limit": False,
        "allow_enable_per_process_and_thread_memory_limit": True,
        "max_file_size": default.output_bytes // KB,
        "max_max_file_size": judge0.FILE_MAX,
        "number_of_runs": 1,
        "max_number_of_runs": judge0.RUNS_MAX,
        "redirect_stderr_to_stdout": False,
        "max_extract_size": judge0.EXTRACT_BYTES // KB,
        "enable_batched_submissions": True,
        "max_submission_batch_size": judge0.BATCH_MAX,
        "submission_cache_duration": 0.0,
        "use_docs_as_homepage": False,
        "allow_enable_network": False,
        "enable_network": False,
        "disable_implicit_base64_encoding": True,
    }


def system_info(view: ClusterView) -> dict[str, str]:
    """Return the response of `/system_info`, in the words of `lscpu`; a slot counts as a processor."""
    return {"Architecture": platform.machine(), "CPU(s)": str(view.slots)}


def workers(view: ClusterView) -> list[dict[str, Any]]:
    """Return the response of `/workers`: one queue, and the slots of the live nodes."""
    nodes = [
        node
        for node in view.nodes
        if node.role is not Role.GATEWAY and node.status in {Status.ALIVE, Status.SUSPECT}
    ]
    slots = sum(node.slots for node in nodes)
    running = sum(node.running for node in nodes)
    return [
        {
            "queue": "default",
            "size": sum(node.queued for node in nodes),
            "available": slots,
            "idle": max(0, slots - running),
            "working": running,
            "paused": 0,
            "failed": 0,
        }
    ]


def about(version: str) -> dict[str, str]:
    """Return the response of `/about`; the version is the interface's, the rest describes this cluster."""
    return {
        "version": VERSION,
        "homepage": "",
        "source_code": "",
        "maintainer": f"javacluster {version}",
    }
