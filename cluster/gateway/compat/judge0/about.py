"""Judge0's endpoints that describe the service itself."""

from __future__ import annotations

import platform
from http import HTTPStatus

from twisted.web.server import Request

from cluster.core.health.model import LIVE
from cluster.gateway.auth.audience import PUBLIC
from cluster.gateway.compat.context import CompatContext
from cluster.gateway.compat.judge0 import attributes as judge0
from cluster.gateway.compat.judge0 import scripts
from cluster.gateway.compat.judge0.attributes import KB
from cluster.gateway.compat.judge0.results import STATUSES
from cluster.gateway.compat.judge0.statistics import Statistics
from cluster.gateway.problems import TEXT, Reply, encode_reply
from cluster.gateway.routes.route import route
from cluster.ids import Role
from cluster.version import __version__

VERSION = "1.14.0"
"""Version by which clients look up language numbers: that of the public service, which has both 62 and 91."""


QUEUE_MAX = 100
"""Reported queue size, which is Judge0's own default; the real limit is the cluster's `work.queue_max`."""

UNKNOWN = {"status": 404, "error": "Not Found"}


class Judge0About:
    """The endpoints that describe the service; they need no token."""

    def __init__(self, context: CompatContext, statistics: Statistics) -> None:
        self._context = context
        self._statistics = statistics

    @route("GET", "/languages", to=PUBLIC)
    async def languages(self, _request: Request) -> Reply:
        """List the languages: Java, under two numbers and one for each further JDK."""
        return self._languages(archived=False)

    @route("GET", "/languages/all", to=PUBLIC)
    async def all_languages(self, _request: Request) -> Reply:
        """List the languages, archived ones included; none is."""
        return self._languages(archived=True)

    @route("GET", "/languages/<language>", to=PUBLIC)
    async def language(self, _request: Request, language: str) -> Reply:
        """Describe one language. Its commands only say what is done, and are never run."""
        number = int(language) if language.isascii() and language.isdigit() and len(language) < 10 else 0
        releases = self._context.releases()
        if judge0.release_of(number, releases) is None:
            return encode_reply(UNKNOWN, HTTPStatus.NOT_FOUND)
        version = judge0.version_of(number, self._context.default_version, releases)
        own = number != scripts.LANGUAGE
        document = {
            "id": number,
            "name": judge0.language_name(number, version),
            "is_archived": False,
            "source_file": "Main.java" if own else None,
            "compile_cmd": "/usr/bin/javac %s Main.java" if own else None,
            "run_cmd": "/usr/bin/java Main" if own else None,
        }
        return encode_reply(document)

    @route("GET", "/statuses", to=PUBLIC)
    async def statuses(self, _request: Request) -> Reply:
        """List the fourteen statuses."""
        return encode_reply([{"id": number, "description": text} for number, text in STATUSES.items()])

    @route("GET", "/config_info", to=PUBLIC)
    async def config_info(self, _request: Request) -> Reply:
        """Report the gateway's limits, in the terms and units of Judge0's configuration."""
        default, maximum = self._context.limits, self._context.limits_max
        compat = self._context.settings.compat
        document = {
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
        return encode_reply(document)

    @route("GET", "/about", to=PUBLIC)
    async def about(self, _request: Request) -> Reply:
        """Describe the service, with the version of Judge0 whose interface this is."""
        maintainer = f"javacluster {__version__}"
        return encode_reply({"version": VERSION, "homepage": "", "source_code": "", "maintainer": maintainer})

    @route("GET", "/version", to=PUBLIC)
    async def version(self, _request: Request) -> Reply:
        """Return the version of Judge0 whose interface this is, as text."""
        return Reply(HTTPStatus.OK, VERSION.encode(), TEXT)

    @route("GET", "/isolate", to=PUBLIC)
    async def isolate(self, _request: Request) -> Reply:
        """Name the sandbox that programs run in."""
        levels = sorted({node.sandbox for node in self._context.node.view().nodes if node.sandbox})
        return Reply(HTTPStatus.OK, f"javacluster {__version__}: {', '.join(levels)}\n".encode(), TEXT)

    @route("GET", "/license", to=PUBLIC)
    async def license(self, _request: Request) -> Reply:
        """Name the license of this software."""
        return Reply(HTTPStatus.OK, b"javacluster is licensed under the Apache License 2.0\n", TEXT)

    @route("GET", "/workers", to=PUBLIC)
    async def workers(self, _request: Request) -> Reply:
        """Report how many slots the live nodes have, and how many are in use."""
        view = self._context.node.view()
        nodes = [node for node in view.nodes if node.role is not Role.GATEWAY and node.status in LIVE]
        slots = sum(node.slots for node in nodes)
        running = sum(node.running for node in nodes)
        document = [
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
        return encode_reply(document)

    @route("GET", "/system_info", to=PUBLIC)
    async def system_info(self, _request: Request) -> Reply:
        """Report how much the cluster can run at once, as if it were one machine."""
        slots = self._context.node.view().slots  # in the words of `lscpu`, each counts as a processor
        return encode_reply({"Architecture": platform.machine(), "CPU(s)": str(slots)})

    @route("GET", "/statistics", to=PUBLIC)
    async def statistics(self, _request: Request) -> Reply:
        """Count this gateway's submissions."""
        known = self._context
        size = known.jobs.store.totals().size
        return encode_reply(self._statistics.document(known.utc(), known.default_version, size))

    def _languages(self, *, archived: bool) -> Reply:
        """The default JDK is there under Judge0's two numbers; of several JDKs, each has one of its own."""
        default, releases = self._context.default_version, self._context.releases()
        own = [judge0.RELEASE_ID + release for release in releases] if len(releases) > 1 else []
        document = [
            {"id": number, "name": judge0.language_name(number, judge0.version_of(number, default, releases))}
            | ({"is_archived": False} if archived else {})
            for number in (*judge0.JAVA_IDS, scripts.LANGUAGE, *own)
        ]
        return encode_reply(document)
