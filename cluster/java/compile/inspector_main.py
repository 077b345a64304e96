"""An inspector's process: `python -m cluster.java.compile.inspector_main VERSION`; see `inspector_pool`.

Each message is a length and a pickle. Only the node and this process write pickles: class files stay bytes.
An empty response says that the process is ready, or later that the work has raised an exception.
"""

from __future__ import annotations

import importlib
import pickle
import sys
from typing import BinaryIO

from cluster.child_pipes import frame, read_frame
from cluster.java.compile.classfile import run_steps
from cluster.version import __version__

_PRELOADED = ("cluster.java.compile.entry_finder", "cluster.java.unit_tests.integrity")
"""The modules of most work, so that no job waits for their import."""


def serve(requests: BinaryIO, responses: BinaryIO) -> None:
    """Respond to each request, until the node closes the pipe or dies."""
    response = b""
    while True:
        responses.write(frame(response))
        responses.flush()
        if not (request := read_frame(requests)):
            return
        response = _perform(request)


def _perform(request: bytes) -> bytes:
    try:
        work = pickle.loads(request)  # noqa: S301  (from the node)
        return pickle.dumps(run_steps(work()))
    except Exception:  # the node repeats the work, and so gets the exception with its traceback
        return b""


if __name__ == "__main__":
    if sys.argv[1] != __version__:
        sys.exit(f"release {__version__} was installed after the node's start: restart the node")
    for module in _PRELOADED:
        importlib.import_module(module)
    serve(sys.stdin.buffer, sys.stdout.buffer)
