"""Judge0's `post_execution_filesystem`: the files that a run has written, as a ZIP archive. Pure."""

from __future__ import annotations

import base64
import io
import zipfile

import msgspec

from cluster.api.returned_files import BYTES_MAX, FILES_MAX, REQUEST_FILES_MAX, describe_omission
from cluster.limits import MIB
from cluster.wire.jobs import OmissionReason, OmittedFile, Program, ReturnFiles, Run

FIELD = "post_execution_filesystem"
OMITTED = ".omitted-files.txt"
"""Lists the files that the archive lacks. No returned file has this name: hidden files are not selected."""
UNASKED_BYTES = MIB
"""Size of the files that are kept in case a later request wants them; those of a batch fit one response."""


def with_returned_files(program: Program, *, is_asked: bool) -> Program:
    """Return the program with the order to return its files; `is_asked`: its request names the attribute.

    Judge0's own client names attributes only when it fetches a result, so every submission keeps its files.
    """
    runs = len(program.inputs)
    size = BYTES_MAX if is_asked else UNASKED_BYTES
    wanted = ReturnFiles(size // runs, min(FILES_MAX, REQUEST_FILES_MAX // runs), optional=not is_asked)
    return msgspec.structs.replace(program, return_files=wanted)


def encode_archive(run: Run) -> str | None:
    """Return the archive in base64, without line ends as in Judge0; None if the run has written nothing."""
    files = {file.name: file.data for file in run.files}
    if run.files_omitted:
        files[OMITTED] = "".join(f"{_describe(file)}\n" for file in run.files_omitted).encode()
    if not files:
        return None
    buffer = io.BytesIO()
    with zipfile.ZipFile(buffer, "w") as archive:  # not compressed, which saves the gateway CPU time
        for name, data in files.items():
            entry = zipfile.ZipInfo(name)
            entry.external_attr = 0o644 << 16
            archive.writestr(entry, data)
    return base64.b64encode(buffer.getvalue()).decode()


def _describe(file: OmittedFile) -> str:
    if file.reason is not OmissionReason.TOO_LARGE:
        return describe_omission(file)
    return (
        f"{file.name!r} is too large: the files of all runs together may have {UNASKED_BYTES // MIB} MiB, "
        f"or {BYTES_MAX // MIB} MiB if `fields` of POST /submissions names {FIELD}"
    )
