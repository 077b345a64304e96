"""`/openapi.json`: paths written by hand, schemas made from the very types that decode the requests."""

from __future__ import annotations

from collections.abc import Callable, Iterable, Mapping, Sequence
from functools import cache
from http import HTTPStatus
from itertools import combinations
from typing import Any

import msgspec

from twisted.web.server import Request

from cluster.api import assist, job_log
from cluster.api.capacity import STACKS
from cluster.api.comparisons import ICPC, SWITCHES, TOLERANCES
from cluster.api.operators import DrainState
from cluster.api.schemas import (
    KEY_CHARACTERS_MAX,
    LABEL,
    LABEL_CHARACTERS_MAX,
    SOURCE_ENDING,
    AssignedEvent,
    BatchAnswer,
    BatchedJob,
    CompiledEvent,
    DeletedFiles,
    DeletedJobs,
    FileInfo,
    JobAsked,
    JobDocument,
    JobList,
    OutputEvent,
    Problem,
    ProgramResult,
    QueuedEvent,
    RestartedEvent,
    RunRequest,
    Runtimes,
    Stats,
    TestsEvent,
    UploadUsage,
)
from cluster.api.voters import VOTERS, VoterProgress
from cluster.config import GatewaySettings
from cluster.gateway.auth.audience import public
from cluster.gateway.logs import LINES_MAX
from cluster.gateway.parsing.compare_request import NOT_WITH_STANDARD
from cluster.gateway.parsing.tests_request import JUDGING_FIELDS, NOT_FOR_UNIT_TESTS
from cluster.gateway.problems import JSON, PROBLEM, Reply, encode_line
from cluster.gateway.routes.callback_key import CALLBACK_KEY, CallbackKey
from cluster.gateway.routes.cluster_info import ClusterInfo
from cluster.gateway.routes.endpoint import Endpoint
from cluster.gateway.routes.job_batches import CURSOR, PAGE_MAX
from cluster.gateway.routes.openapi_parts import (
    ASSIST_HEADERS,
    STATUS_TEXTS,
    TEMPLATE,
    ApiPart,
    describe_body,
    describe_operation,
    describe_parameter,
    describe_raw,
    describe_response,
    list_of,
    reference,
)
from cluster.gateway.routes.query_parameters import NODE_MAX
from cluster.gateway.server.offloader import Offloader
from cluster.limits import Limits
from cluster.version import __version__
from cluster.wire.jobs import Comparison, Verdict

_EVENTS = "text/event-stream"
_SOURCE = rf"\{SOURCE_ENDING}$"
"""Pattern that the names of sources match."""
_TEXT = "text/plain"
_BYTES = "application/octet-stream"
_EVENT_TYPES = {
    "queued": QueuedEvent,
    "assigned": AssignedEvent,
    "restarted": RestartedEvent,
    "compiled": CompiledEvent,
    "output": OutputEvent,
    "tests": TestsEvent,
    "verdict": JobDocument,
}
"""The type that the `data:` of each event holds."""

TYPES = (
    assist.DiagnosticsRequest,
    assist.DiagnosticsResponse,
    assist.CompletionsRequest,
    assist.CompletionsResponse,
    RunRequest,
    JobAsked,
    BatchedJob,
    BatchAnswer,
    JobList,
    DeletedJobs,
    UploadUsage,
    DeletedFiles,
    DrainState,
    VoterProgress,
    ProgramResult,
    Problem,
    FileInfo,
    Runtimes,
    Stats,
    CallbackKey,
    ClusterInfo,
    *_EVENT_TYPES.values(),
)

_JOB_HEADERS = {
    "X-Job-Id": "Id of the job.",
    "X-Job-Verdict": "Verdict of the job, or `pending`.",
    "X-Entry-Point": "The method that started, such as `Main.main`, percent-encoded.",
    "X-Exited-Early": "`true` if a run exited with status 0 before that method returned.",
    "Cached-Response": "`true` if the answer comes from the cache.",
    "Server-Timing": "Milliseconds in the queue, compiling and running.",
}


def paths_of(settings: GatewaySettings, parts: Sequence[ApiPart] = ()) -> dict[str, Any]:
    """Every path that a gateway serves itself, without the drop-in interfaces."""
    job = [describe_parameter("path", "job", {"type": "string", "pattern": "^[0-9a-f]{32}$"}, required=True)]
    wait = describe_parameter("query", "wait", {"type": "integer", "minimum": 0, "maximum": 60})
    problems = (400, 401, 409, 413, 415, 422, 429, 500, 502, 503, 504)
    return {
        "/v1/run": {
            "post": describe_operation(
                "run",
                "Run a program and wait for its result, or receive its events (`Accept: text/event-stream`).",
                {"200": _result_or_events()},
                problems,
                describe_body(RunRequest),
                _request_headers(),
                guarded=True,
            )
        },
        "/v1/jobs": {
            "post": describe_operation(
                "sendJob",
                "Send a program, or a list of programs, and fetch the results later.",
                {"202": _one_or_many()},
                (400, 401, 409, 413, 415, 422, 429, 500, 503),
                describe_body(JobAsked, BatchedJob),
                _request_headers(),
                guarded=True,
            ),
            "get": describe_operation(
                "listJobs",
                "List your jobs, newest first; without tokens, all jobs.",
                {"200": describe_response("A page of jobs.", JobList)},
                (400, 401, 429, 503),
                parameters=[
                    *_choice(),
                    describe_parameter(
                        "query", "limit", {"type": "integer", "minimum": 0, "maximum": PAGE_MAX}
                    ),
                    describe_parameter("query", "after", {"type": "string", "pattern": CURSOR}),
                ],
                guarded=True,
            ),
            "delete": describe_operation(
                "deleteJobs",
                "Delete all your jobs with a label, and cancel pending ones.",
                {"200": describe_response("The number of deleted jobs.", DeletedJobs)},
                (400, 401, 429, 503),
                parameters=_choice(label_needed=True),
                guarded=True,
            ),
        },
        "/v1/jobs/{job}": {
            "parameters": job,
            "get": describe_operation(
                "getJob",
                "Show a job, with `wait` when it has ended or so many seconds have passed.",
                {"200": describe_response("The job.", JobDocument, _JOB_HEADERS)},
                (400, 401, 404),
                parameters=[wait],
                guarded=True,
            ),
            "delete": describe_operation(
                "cancelJob",
                "Delete a job, and cancel it if it is pending.",
                {"200": describe_response("The last state of the job.", JobDocument, _JOB_HEADERS)},
                (400, 401, 404),
                guarded=True,
            ),
        },
        "/v1/jobs/{job}/events": {
            "parameters": job,
            "get": describe_operation(
                "getJobEvents",
                "Receive a job's events, from the first or after `Last-Event-ID`, until its verdict.",
                {
                    "200": {
                        "description": _events_text(),
                        "content": {_EVENTS: {"schema": _events_schema()}},
                    },
                    "204": {"description": "No event follows after `Last-Event-ID`."},
                },
                (400, 401, 404, 503),
                parameters=[
                    describe_parameter(
                        "header", "Last-Event-ID", {"type": "integer", "minimum": 0, "maximum": 999_999_999}
                    )
                ],
                guarded=True,
            ),
        },
        "/v1/files": {
            "get": describe_operation(
                "getUploadUsage",
                "Show how much of your quota for uploads is used.",
                {"200": describe_response("Your uploads.", UploadUsage)},
                (401, 429, 503),
                guarded=True,
            ),
            "delete": describe_operation(
                "deleteFiles",
                "Delete all your uploads that no unfinished job needs.",
                {"200": describe_response("The files are deleted.", DeletedFiles)},
                (401, 429, 503),
                guarded=True,
            ),
        },
        "/v1/files/{sha256}": {
            "parameters": [
                describe_parameter(
                    "path", "sha256", {"type": "string", "pattern": "^[0-9a-fA-F]{64}$"}, required=True
                )
            ],
            "put": describe_operation(
                "putFile",
                "Upload a file, which programs can then name by its SHA-256.",
                {
                    "200": describe_response("The file is there already.", FileInfo),
                    "201": describe_response("The file is stored.", FileInfo),
                },
                (400, 401, 409, 413, 415, 429, 503),
                {"required": True, "content": {_BYTES: {"schema": {"type": "string", "format": "binary"}}}},
                guarded=True,
            ),
            "get": describe_operation(
                "getFile",
                "Return an uploaded file; with `HEAD`, only whether it exists.",
                {"200": describe_raw("The file.", _BYTES)},
                (401, 404, 429, 503),
                guarded=True,
            ),
            "delete": describe_operation(
                "deleteFile",
                "Delete an uploaded file, unless an unfinished job needs it.",
                {"200": describe_response("The file is deleted.", FileInfo)},
                (401, 404, 409, 429, 503),
                guarded=True,
            ),
        },
        CALLBACK_KEY: {
            "get": describe_operation(
                "getCallbackKey",
                "Return the key that verifies the Standard Webhooks signatures of the tenant's callbacks.",
                {"200": describe_response("The key of the request's token.", CallbackKey)},
                (401, 404, 429),
                guarded=True,
            )
        },
        **(_assist_paths() if settings.assist_rate else {}),
        **{path: item for part in parts for path, item in part.paths.items()},
        "/v1/runtimes": _read("getRuntimes", "List JDKs, libraries and limits.", Runtimes),
        "/v1/connect": {
            "get": describe_operation(
                "connect",
                "Open a WebSocket to a program that gets its input while it runs.",
                {"101": {"description": "The WebSocket is open: see docs/reference/http/interactive.md."}},
                (400, 401, 426, 429),
                guarded=True,
            )
        },
        "/v1/stats": _read("getStats", "Show throughput and latency of the last minutes.", Stats),
        **{
            path: {"get": _cluster(name)}
            for path, name in (("/v1/cluster", "getCluster"), ("/cluster-info", "clusterInfo"))
        },
        "/openapi.json": {
            "get": describe_operation(
                "openapi",
                "Return this description.",
                {"200": {"description": "OpenAPI 3.1.", "content": {JSON: {"schema": {"type": "object"}}}}},
            )
        },
        "/": {
            "get": describe_operation(
                "front",
                "Show the web page (`Accept: text/html`), or a line of text.",
                {"200": describe_raw("The form depends on `Accept`.", _TEXT, "text/html")},
            )
        },
        "/dashboard": {
            "get": describe_operation(
                "dashboard",
                "Show the cluster's dashboard.",
                {"200": describe_raw("A web page.", "text/html")},
            )
        },
        "/pages/{name}": {
            "parameters": [describe_parameter("path", "name", {"type": "string"}, required=True)],
            "get": describe_operation(
                "pagePart",
                "Return a file of the web page.",
                {
                    "200": describe_raw(
                        "A style sheet, a script or licences.", "text/css", "text/javascript", _TEXT
                    ),
                    "304": {"description": "The file has the tag in `If-None-Match`."},
                },
                (404,),
            ),
        },
        "/compileandrun": {
            "post": describe_operation(
                "compileAndRun",
                "Run a program that is sent as bare source, and return its output as text.",
                {
                    "200": describe_raw("What `run()` returned or `main` printed.", _TEXT),
                    **{
                        str(status): describe_raw(text, _TEXT)
                        for status, text in (
                            STATUS_TEXTS | {400: "The program failed, or the request contains no source."}
                        ).items()
                        if status not in {403, 404, 409, 411, 415, 422, 426}
                    },
                },
                (),
                {
                    "required": True,
                    "content": {
                        "text/x-java-source": {
                            "schema": {
                                "type": "string",
                                "minLength": 1,
                                "maxLength": settings.source_bytes,
                            }
                        }
                    },
                },
                guarded=True,
            )
        },
        **{
            path: {"get": describe_operation(name, text, {"200": describe_raw(text, _TEXT)})}
            for path, name, text in (
                ("/livez", "livez", "Show whether the process answers."),
                ("/metrics", "metrics", "Return metrics for Prometheus. Only a token shows tenants."),
            )
        },
        "/readyz": {
            "get": describe_operation(
                "readyz",
                "Show whether the node is ready for work. With `vote=1`, a peer must also be able to vote. "
                "With `store=1`, a gateway's job store must also work.",
                {"200": describe_raw("The node is ready.", _TEXT)},
                (400, 503),
                parameters=[
                    describe_parameter("query", name, {"type": "integer", "minimum": 0, "maximum": 1})
                    for name in ("vote", "store")
                ],
            )
        },
        **{f"/logs/{kind}": {"get": _log(kind)} for kind in ("summary", "verbose")},
        job_log.PATH: {"get": _job_log()},
        "/v1/nodes/{node}/drain": _drain(),
        VOTERS: {"put": _voters()},
    }


def _assist_paths() -> dict[str, Any]:
    problems = (400, 401, 413, 415, 422, 429, 503)
    return {
        assist.DIAGNOSTICS: {
            "post": describe_operation(
                "getDiagnostics",
                "Return the compiler's errors and warnings for a project, without running it.",
                {"200": describe_response("The diagnostics.", assist.DiagnosticsResponse, ASSIST_HEADERS)},
                problems,
                describe_body(assist.DiagnosticsRequest),
                guarded=True,
            )
        },
        assist.COMPLETIONS: {
            "post": describe_operation(
                "getCompletions",
                "Return the names that may stand at a cursor in a project.",
                {"200": describe_response("The completions.", assist.CompletionsResponse, ASSIST_HEADERS)},
                problems,
                describe_body(assist.CompletionsRequest),
                guarded=True,
            )
        },
    }


def _choice(*, label_needed: bool = False) -> list[dict[str, Any]]:
    """Return the parameters that say which jobs are meant."""
    label = {"type": "string", "minLength": 1, "maxLength": LABEL_CHARACTERS_MAX, "pattern": LABEL}
    moment = {"type": "string", "format": "date-time"}
    return [
        describe_parameter("query", "label", label, required=label_needed),
        describe_parameter("query", "status", {"type": "string", "enum": ["pending", "finished", "failed"]}),
        describe_parameter("query", "verdict", {"type": "string", "enum": sorted(Verdict)}),
        describe_parameter("query", "created_after", moment),
        describe_parameter("query", "created_before", moment),
    ]


def _one_or_many() -> dict[str, Any]:
    headers = {"Location": "URL of the job.", **_JOB_HEADERS}
    answer = describe_response(
        "The job is accepted. For a list, each program has its own answer.", JobDocument, headers
    )
    answer["content"][JSON]["schema"] = {"anyOf": [reference(JobDocument), list_of(BatchAnswer)]}
    return answer


def _log(kind: str) -> dict[str, Any]:
    node = {"type": "integer", "minimum": 0, "maximum": NODE_MAX}
    lines = {"type": "integer", "minimum": 0, "maximum": LINES_MAX}
    follow = {"type": "integer", "minimum": 0, "maximum": 1}
    return describe_operation(
        f"{kind}Log",
        f"Return the end of a node's {kind} log. `follow=1` also streams new lines of the answering node.",
        {"200": describe_raw("Lines, oldest first.", _TEXT)},
        (400, 401, 404, 502, 503),
        parameters=[
            describe_parameter("query", "lines", lines),
            describe_parameter("query", "node", node),
            describe_parameter("query", "follow", follow),
        ],
        guarded=True,
    )


def _job_log() -> dict[str, Any]:
    node = {"type": "integer", "minimum": 0, "maximum": NODE_MAX}
    wanted = describe_parameter("query", "id", {"type": "string", "minLength": 1}, required=True)
    return describe_operation(
        "jobLog",
        "Find the caller's lines in a gateway's job log by a job's id, a request id or a trace id.",
        {"200": describe_raw(f"The newest {job_log.MATCHES_MAX} lines, oldest first.", _TEXT)},
        (400, 401, 404, 429, 502, 503),
        parameters=[wanted, describe_parameter("query", "node", node)],
        guarded=True,
    )


def _drain() -> dict[str, Any]:
    node = {"type": "integer", "minimum": 0, "maximum": NODE_MAX}
    force = describe_parameter("query", "force", {"type": "integer", "minimum": 0, "maximum": 1})
    responses = {
        "200": describe_response("The node's state.", DrainState),
        "401": describe_response("Sign the challenge in `WWW-Authenticate`.", Problem, kind=PROBLEM),
        "403": describe_response("The request is not an operator's.", Problem, kind=PROBLEM),
        "409": describe_response(
            "The node is a gateway, too old, or the last with slots.", Problem, kind=PROBLEM
        ),
    }

    def describe(name: str, summary: str, *parameters: dict[str, Any]) -> dict[str, Any]:
        text = f"{summary} Only for operators."
        return describe_operation(name, text, responses, (400, 404, 502, 503), parameters=list(parameters))

    return {
        "parameters": [describe_parameter("path", "node", node, required=True)],
        "put": describe("drainNode", "Let a node finish its jobs, and take no more.", force),
        "get": describe("getDrain", "Show whether a node is drained, and what it still does."),
        "delete": describe("undoDrain", "Let a node take jobs again."),
    }


def _voters() -> dict[str, Any]:
    ids = describe_parameter("query", "ids", {"type": "string", "pattern": "^[0-9]+(,[0-9]+)*$"})
    prepare = describe_parameter("query", "prepare", {"type": "integer", "minimum": 0, "maximum": 1})
    responses = {
        "200": describe_response("The step that the leader has taken.", VoterProgress),
        "401": describe_response("Sign the challenge in `WWW-Authenticate`.", Problem, kind=PROBLEM),
        "403": describe_response("The request is not an operator's.", Problem, kind=PROBLEM),
        "409": describe_response("The leader refuses the change.", Problem, kind=PROBLEM),
    }
    summary = "Take one step towards the voters `ids`, or store the present ones. Only for operators."
    return describe_operation("setVoters", summary, responses, (400, 502, 503), parameters=[ids, prepare])


def _cluster(name: str) -> dict[str, Any]:
    answer = describe_response("JSON, or a line for each node.", ClusterInfo)
    answer["content"] |= describe_raw("", _TEXT)["content"]
    return describe_operation(
        name,
        "List all nodes, as the answering node sees them.",
        {"200": answer},
        (400,),
        parameters=[describe_parameter("query", "format", {"type": "string", "enum": ["json", "text"]})],
    )


def _read(name: str, text: str, kind: type) -> dict[str, Any]:
    return {"get": describe_operation(name, text, {"200": describe_response(text, kind)})}


def _result_or_events() -> dict[str, Any]:
    answer = describe_response(
        "The result, whatever the program's verdict; or its events.", ProgramResult, _JOB_HEADERS
    )
    answer["content"][_EVENTS] = {"schema": _events_schema()}
    return answer


def _events_text() -> str:
    types = ", ".join(f"`{name}`: {kind.__name__}" for name, kind in _EVENT_TYPES.items())
    return f"Server-sent events. Their data has these types: {types}."


def _events_schema() -> dict[str, Any]:
    """Describe one event, as the stream is a sequence of these; its name gives the type of its JSON data."""
    return {
        "type": "object",
        "required": ["event", "data"],
        "properties": {
            "id": {"type": "string"},
            "event": {"type": "string", "enum": list(_EVENT_TYPES)},
            "data": {"type": "string", "contentMediaType": JSON},
        },
        "x-events": {name: reference(kind) for name, kind in _EVENT_TYPES.items()},
    }


KEY_PATTERN = "^[!-~]([ -~]*[!-~])?$"
"""Printable ASCII; spaces around the value of a header are no part of it."""


def _request_headers() -> list[dict[str, Any]]:
    key = {"type": "string", "pattern": KEY_PATTERN, "minLength": 1, "maxLength": KEY_CHARACTERS_MAX}
    cache = {"type": "string", "examples": ["no-cache", "no-store"]}
    return [
        describe_parameter("header", "Idempotency-Key", key),
        describe_parameter("header", "Cache-Control", cache),
    ]


SCHEMES = {
    "bearer": {
        "type": "http",
        "scheme": "bearer",
        "description": "A token of `javacluster keys token`, or the owner's token.",
    },
}


class Description:
    """The endpoint `/openapi.json`."""

    def __init__(self, describe: Callable[[], bytes], offloader: Offloader) -> None:
        """Have `describe` make the document in the offloader's thread, when a client first asks for it."""
        self._describe = cache(describe)  # several requests may wait for the thread
        self._offloader = offloader
        self._document = b""

    def endpoints(self) -> Iterable[tuple[str, str, Endpoint]]:
        return (("/openapi.json", "GET", public(self.openapi)),)

    async def openapi(self, _request: Request) -> Reply:
        """Return the description of this gateway's interface, with the schemas that decode its requests."""
        self._document = self._document or await self._offloader.run_large("", self._describe)
        return Reply(HTTPStatus.OK, self._document, JSON)


def document(
    limits: Limits,
    settings: GatewaySettings,
    parts: Sequence[ApiPart] = (),
    *,
    anonymous: Iterable[tuple[str, str]] = (),
    more: Mapping[str, Any] | None = None,
    more_schemes: Mapping[str, Any] | None = None,
) -> bytes:
    """Build the whole description, with this gateway's own limits.

    `anonymous` has the paths and methods at which the token is optional. `more` has the paths of the drop-in
    interfaces, `more_schemes` the ways their clients send tokens.
    """
    types = [*TYPES, *(kind for part in parts for kind in part.types)]
    own_schemes = {name: scheme for part in parts for name, scheme in part.schemes.items()}
    paths = {**paths_of(settings, parts), **(more or {})}
    _schemas, components = msgspec.json.schema_components(types, ref_template=TEMPLATE)
    _complete(components, limits, settings)
    return encode_line(
        {
            "openapi": "3.1.0",
            "info": {
                "title": "javacluster",
                "version": __version__,
                "summary": "Compiles and runs Java on a cluster that survives the loss of hosts.",
                "license": {"name": "Apache-2.0", "identifier": "Apache-2.0"},
            },
            "paths": _make_tokens_optional(paths, anonymous),
            "components": {
                "schemas": components,
                "securitySchemes": {**SCHEMES, **own_schemes, **(more_schemes or {})},
            },
        }
    )


def _complete(components: dict[str, Any], limits: Limits, settings: GatewaySettings) -> None:
    """Add to the schemas what types can't express: the caps, and which fields may be combined."""
    for name, schema in components["LimitsAsked"]["properties"].items():
        schema["maximum"] = limits.memory_bytes if name in STACKS else getattr(limits, name)
    for kind in (RunRequest, JobAsked, BatchedJob):
        _complete_request(components[kind.__name__], settings)
    components["TestInput"]["allOf"] = [
        _not_together("stdin", "stdin_base64"),
        _not_together("expected", "expected_base64"),
        {"properties": {"expected": {"properties": {"sha256": {"type": "string"}}}}},
    ]
    components["DataAsked"]["oneOf"] = [{"required": [name]} for name in ("base64", "sha256", "copy_of")]
    _complete_program(components["HelperAsked"], settings)
    for name in ("UnitTestsAsked", "DiagnosticsRequest", "CompletionsRequest"):
        files = components[name]["properties"]["files"]
        files |= {"not": _ONLY_DATA, "patternProperties": {_SOURCE: {"type": "string"}}}
    variant = components["VariantsAsked"]["properties"]["files"]["items"]
    variant["propertyNames"]["pattern"] = _SOURCE
    needs_files = {"anyOf": [{"required": [name]} for name in ("submitted_classes", "variants")]}
    unprotected = {"properties": _UNPROTECTED, "not": needs_files}
    components["UnitTestsAsked"]["anyOf"] = [{"required": ["files"]}, unprotected]
    is_off = {"required": ["protected"], "properties": {"protected": {"const": False}}}
    components["UnitTestsAsked"]["allOf"] = [
        {"anyOf": [is_off, {"not": {"required": ["files"]}}, _CLUSTER_JUNIT]},
        {"anyOf": [{"not": is_off}, {"properties": _UNPROTECTED}]},
    ]
    without = [{"not": {"required": [name]}} for name in ("relative", "absolute")]
    tokens = {"properties": {"mode": {"const": Comparison.TOKENS}}}
    compare = components["CompareAsked"]
    compare["anyOf"] = [{"allOf": without}, tokens]
    icpc = {"required": ["standard"], "properties": {"standard": {"const": ICPC}}}
    compare["allOf"] = [
        *(_not_together("standard", name) for name in NOT_WITH_STANDARD),
        {"anyOf": [icpc, {"properties": {"flags": {"maxItems": 0}}}]},
    ]
    flags = {"enum": [*SWITCHES, *TOLERANCES]}
    compare["properties"]["flags"]["items"]["anyOf"] = [flags, {"pattern": "^[+.0-9]"}]


def _not_together(*names: str) -> dict[str, Any]:
    return {"not": {"required": list(names)}}


_CLUSTER_JUNIT = {"properties": {"junit": {"maxItems": 0}}}
_UNPROTECTED = {
    "protected": {"const": False},
    "on_forbidden": {"const": "refuse"},
    "strict": {"const": False},
}
_ONLY_DATA = {"propertyNames": {"not": {"pattern": _SOURCE}}}


def _complete_program(program: dict[str, Any], settings: GatewaySettings) -> None:
    """Say that a program is either `source` or the sources among `files`."""
    program["oneOf"] = [
        {"required": ["source"], "properties": {"files": _ONLY_DATA}},
        {
            "required": ["files"],
            "properties": {"files": {"not": _ONLY_DATA}},
            "not": {"required": ["source"]},
        },
    ]
    program["properties"]["files"]["patternProperties"] = {_SOURCE: {"type": "string"}}
    program["properties"]["source"] |= {"maxLength": settings.source_bytes}


def _complete_request(request: dict[str, Any], settings: GatewaySettings) -> None:
    _complete_program(request, settings)
    expected = {"contains": {"anyOf": [{"required": [name]} for name in ("expected", "expected_base64")]}}
    unit_tests = {"required": ["unit_tests"], "properties": {"unit_tests": {"not": {"const": False}}}}
    request["allOf"] = [
        _not_together("stdin", "stdin_base64"),
        *(_not_together("tests", name) for name in ("args", "stdin", "stdin_base64")),
        *(_not_together(*pair) for pair in combinations(("compare", "checker", "interactor"), 2)),
        {"anyOf": [{"required": ["jars"]}, {"properties": {"unit_tests": _CLUSTER_JUNIT}}]},
        {"anyOf": [{"not": {"required": ["compare"]}}, {"properties": {"tests": expected}}]},
        {
            "anyOf": [
                {"not": unit_tests},
                {
                    "allOf": [{"not": {"required": [name]}} for name in NOT_FOR_UNIT_TESTS],
                    "properties": {"main_class": {"const": ""}, "return_files": {"const": False}},
                },
            ]
        },
        {"anyOf": [{"properties": {"trace": {"const": False}}}, _describe_traced(unit_tests)]},
        _describe_display(unit_tests),
    ]
    request["dependentRequired"] = {"stop": ["tests"], "compare": ["tests"]}


def _describe_traced(unit_tests: dict[str, Any]) -> dict[str, Any]:
    """Return the conditions of a request with `trace`: nothing is graded, and unit tests name one test."""
    named = {"type": "object", "required": ["test"], "properties": {"test": {"minLength": 1}}}
    unprotected = {"properties": {**_UNPROTECTED, "variants": False}}
    return {
        "allOf": [{"not": {"required": [name]}} for name in JUDGING_FIELDS],
        "anyOf": [
            {"not": unit_tests, "properties": {"trace": {"properties": {"test": {"const": ""}}}}},
            {"allOf": [unit_tests], "properties": {"trace": named, "unit_tests": unprotected}},
        ],
    }


def _describe_display(unit_tests: dict[str, Any]) -> dict[str, Any]:
    """Return the conditions of `display`: unit tests have none, and judged or traced runs no windows."""
    plain_run = dict.fromkeys(JUDGING_FIELDS, False) | {"trace": {"const": False}}
    return {
        "anyOf": [
            {"properties": {"display": {"const": "none"}}},
            {"not": unit_tests, "properties": {"display": {"const": "console"}}},
            {"not": unit_tests, "properties": plain_run},
        ]
    }


def _make_tokens_optional(paths: dict[str, Any], routes: Iterable[tuple[str, str]]) -> dict[str, Any]:
    """Mark the token as optional at these paths and methods: a client may still send one."""
    for path, method in routes:
        if described := paths.get(path.replace("<", "{").replace(">", "}")):
            described[method.lower()]["security"].append({})
    return paths
