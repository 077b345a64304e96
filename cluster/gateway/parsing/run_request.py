"""Read a JSON request: turn bytes into a `Program` within its limits, or an error that names the field."""

from __future__ import annotations

from http import HTTPStatus
from typing import TypeVar

import msgspec
from msgspec import UNSET

from cluster.api.schema_errors import (
    classify_validation_error,
    explain_syntax_error,
    explain_validation_error,
)
from cluster.api.schemas import Asked, LimitsAsked, RunRequest, UsesAsked
from cluster.core.jobs.gateway.library_detector import detect_unit_tests
from cluster.core.shared.sizes import program_bytes
from cluster.gateway.parsing.data_files import total_disk_usage
from cluster.gateway.parsing.default_limits import default_wall_s
from cluster.gateway.parsing.display_request import add_display
from cluster.gateway.parsing.headers import media_type
from cluster.gateway.parsing.jars_request import parse_jars
from cluster.gateway.parsing.java_request import options_of
from cluster.gateway.parsing.json_body import MEMBERS_MAX, parse_json
from cluster.gateway.parsing.program_files import program_files, resolve_copies
from cluster.gateway.parsing.return_files_request import parse_return_files
from cluster.gateway.parsing.source_request import CONTENT_TYPE, FORMS, decode_text
from cluster.gateway.parsing.tests_request import UploadTarget, source_bytes, tests_of
from cluster.gateway.parsing.trace_request import add_tracing
from cluster.gateway.problems import JSON, HttpProblem, invalid
from cluster.limits import FRAME_MAX, MIB, Limits, written
from cluster.wire.jobs import Program, Sharing, Upload
from cluster.wire.uses import UseSearch

RequestT = TypeVar("RequestT", bound=Asked)

_WITH_COPIES_MAX = FRAME_MAX - 6 * MIB
"""Bytes of a program whose copies make it larger than its request. It must still fit a frame."""


def read_request(body: bytes, content_type: str | None, content_encoding: str | None) -> RunRequest:
    """Decode a body against the schema.

    Raises:
        HttpProblem: 415 for another type; 400 if the body is not JSON; 422 if it breaks the schema.
    """
    return decode_json(json_of(body, content_type, content_encoding), RunRequest)


def json_of(body: bytes, content_type: str | None, content_encoding: str | None) -> bytes:
    """Return the JSON of a body, in UTF-8.

    Raises:
        HttpProblem: 415, it is of another type.
    """
    kind, _charset = media_type(content_type)
    if kind.lower() != JSON:
        raise HttpProblem(HTTPStatus.UNSUPPORTED_MEDIA_TYPE, _unsupported_type(kind))
    if content_encoding not in {None, "", "identity"}:
        raise HttpProblem(
            HTTPStatus.UNSUPPORTED_MEDIA_TYPE, f"Content-Encoding {content_encoding[:80]} is not supported"
        )
    if not body[:1].isascii():  # a byte-order mark, which the decoder rejects
        body = decode_text(body).encode()
    return body


def decode_json(body: bytes, schema: type[RequestT]) -> RequestT:
    """Decode JSON against the schema.

    Raises:
        HttpProblem: 400 if it is not JSON; 422 if it breaks the schema or the limits of `json_body`.
    """
    try:
        return parse_json(body, schema, members_max=MEMBERS_MAX)
    except msgspec.ValidationError as error:
        raise invalid(
            *explain_validation_error(error, body, schema), classify_validation_error(error)
        ) from error
    except (msgspec.DecodeError, UnicodeDecodeError) as error:
        decode_text(body)  # raises a more specific error if it is not UTF-8
        raise HttpProblem(HTTPStatus.BAD_REQUEST, explain_syntax_error(body, error)) from error


def _unsupported_type(kind: str) -> str:
    """Return the message for an unsupported content type."""
    text = f"send Content-Type: {JSON}; got {kind[:80] or 'none'}"
    if kind.lower() in FORMS:
        return f"{text}: with curl add -H 'Content-Type: {JSON}'"
    if kind.lower() == CONTENT_TYPE:
        return f"{text}: bare source is taken at /compileandrun"
    return text


def program_of(request: RunRequest, default: Limits, maximum: Limits, source_bytes_max: int) -> Program:
    """Build the program of a request; `routes.files` adds the uploaded files later.

    Limits that the request leaves out come from `default`; none may exceed `maximum`.

    Raises:
        HttpProblem: 422 for a contradiction, a file's name, an option, or a limit that is too high; 413 for
            too much source.
    """
    files = request.files or {}
    copies = resolve_copies(files)
    found = program_files(request.source, {**files, **copies}, maximum.tmp_bytes)
    limits = _limits(request.limits, default, maximum)
    tests = tests_of(request, limits.output_bytes, maximum)
    size = sum(len(source.text.encode()) for source in found.sources) + source_bytes(tests)
    if size > source_bytes_max:
        raise HttpProblem(
            HTTPStatus.REQUEST_ENTITY_TOO_LARGE,
            f"{size} bytes of source: at most {source_bytes_max} are allowed",
        )
    options = options_of(request.java, request.libraries, request.limits, maximum)
    if request.seed is not UNSET:
        options = msgspec.structs.replace(options, seed=int(request.seed))
    if request.uses is not UNSET:
        options = msgspec.structs.replace(options, uses=_parse_uses(request.uses))
    limits = msgspec.structs.replace(limits, tmp_bytes=max(limits.tmp_bytes, total_disk_usage(found.files)))
    uploads = (
        *tests.uploads,
        *(Upload(UploadTarget.FILES, sha256, name=name) for name, sha256 in found.uploaded),
    )
    jars, inline_jars = parse_jars(request.jars)
    program = Program(
        sources=found.sources,
        main_class=request.main_class,
        inputs=tests.inputs,
        limits=limits,
        files=found.files,
        options=options,
        unit_tests=tests.unit_tests,
        judging=tests.judging,
        uploads=(*uploads, *jars),
        contents=inline_jars,
        return_files=parse_return_files(request, len(tests.inputs)),
        sharing=Sharing.AUTO if request.share_jvm else Sharing.OFF,
    )
    if copies and (total := program_bytes(program)) > _WITH_COPIES_MAX:
        raise HttpProblem(
            HTTPStatus.REQUEST_ENTITY_TOO_LARGE,
            f"{total} bytes with the copies of files: at most {_WITH_COPIES_MAX} are allowed",
        )
    program = add_tracing(detect_unit_tests(program), request)
    program = add_display(program, request)
    if request.java.assertions is False:
        options = msgspec.structs.replace(program.options, assertions_off=True)
        return msgspec.structs.replace(program, options=options)
    return program


def _parse_uses(requested: UsesAsked) -> UseSearch:
    """Return the names sorted, so that their order does not make a retry another request."""
    apis = tuple(sorted(set(requested.apis)))
    provided = tuple(sorted(set(requested.provided)))
    return UseSearch(apis, provided, requested.check_names, requested.optional)


def _limits(requested: LimitsAsked, default: Limits, maximum: Limits) -> Limits:
    chosen = {}
    for name in Limits.__struct_fields__:
        value = getattr(requested, name)
        cap = getattr(maximum, name)
        if value is not UNSET and value > cap:
            text = f"{written(value)} is more than this gateway allows ({written(cap)})"
            raise invalid(f"$.limits.{name}", f"{text}: its setting is `limits_max.{name}`")
        chosen[name] = getattr(default, name) if value is UNSET else type(cap)(value)
    if requested.wall_s is UNSET:
        chosen["wall_s"] = default_wall_s(chosen["cpu_s"], default, maximum)
    return Limits(**chosen)
