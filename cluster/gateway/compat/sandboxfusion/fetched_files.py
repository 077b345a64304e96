"""Translates SandboxFusion's `fetch_files` to returned files, and back."""

from __future__ import annotations

import base64
import posixpath
from collections.abc import Iterable, Mapping

from cluster.api.returned_files import BYTES_MAX, FILES_MAX, describe_omission, is_valid_name
from cluster.gateway.parsing.data_files import PATH_MAX
from cluster.wire.jobs import JobResult, ReturnFiles

_WORKING_DIRECTORY = "/tmp/"  # noqa: S108 (inside the sandbox)


def resolve_names(names: Iterable[str]) -> dict[str, str]:
    """Return the relative path for each name that can be fetched, up to the limit on their number."""
    paths: dict[str, str] = {}
    for name in names:
        if len(paths) == FILES_MAX:
            break
        if len(name) > PATH_MAX:
            continue
        path = posixpath.normpath(posixpath.join(_WORKING_DIRECTORY, name)).removeprefix(_WORKING_DIRECTORY)
        if is_valid_name(path):
            paths[name] = path
    return paths


def request_files(paths: Mapping[str, str]) -> ReturnFiles | None:
    """Return what the worker is to collect."""
    return ReturnFiles(BYTES_MAX, FILES_MAX, tuple(sorted(set(paths.values())))) if paths else None


def encode_files(outcome: JobResult, paths: Mapping[str, str]) -> dict[str, str]:
    """Return the files in base64, by their names in the request; missing ones are left out, as there."""
    found = {file.name: file.data for run in outcome.runs for file in run.files}
    free = BYTES_MAX  # several names may stand for one file
    encoded = {}
    for name, path in paths.items():
        if path in found and len(found[path]) <= free:
            free -= len(found[path])
            encoded[name] = base64.b64encode(found[path]).decode()
    return encoded


def describe_omissions(outcome: JobResult) -> str:
    """Return the message about files that exist but are not returned; empty if there are none."""
    omitted = [describe_omission(file) for run in outcome.runs for file in run.files_omitted]
    return f"not fetched: {'; '.join(omitted)}" if omitted else ""
