"""The public names and positional parameters of the last release, recorded so that tests need no git history.

`python -m tests.releases.public_names` replaces the record.
"""

import json
import subprocess
import sys
from pathlib import Path

from tests.releases.public_modules import PUBLIC_MODULES
from tests.support.releases import LAST, RELEASES, source_of

HERE = Path(__file__).parent
RECORD = HERE / f"names/{LAST}.txt"
RETURNED_OBJECTS = "cluster/**/client/courses.py"
"""Classes whose objects a public method returns. Their methods are public, but their module may move."""

POSITIONAL = "positional "


def _run_in_tree(tree, script, arguments):
    done = subprocess.run(
        [sys.executable, "-P", HERE / script, *arguments],
        cwd=tree,
        env={"PYTHONPATH": str(tree)},
        capture_output=True,
        text=True,
        check=False,
    )
    assert done.returncode == 0, done.stderr
    return done.stdout


def list_names(tree, imports=()):
    return set(_run_in_tree(tree, "surface.py", imports).splitlines())


def list_signatures(tree):
    (returned,) = (file.relative_to(tree).with_suffix("") for file in tree.glob(RETURNED_OBJECTS))
    modules = sorted({*PUBLIC_MODULES, ".".join(returned.parts)})
    return json.loads(_run_in_tree(tree, "signatures.py", modules))


def read_recorded_names():
    return {line for line in RECORD.read_text("utf-8").splitlines() if not line.startswith(POSITIONAL)}


def read_recorded_signatures():
    rows = (line.split() for line in RECORD.read_text("utf-8").splitlines() if line.startswith(POSITIONAL))
    return {name: parameters for _kind, name, *parameters in rows}


def record():
    tree = source_of(RELEASES[LAST])
    entries = list_names(tree)
    for name, parameters in list_signatures(tree)["own"].items():
        entries.add(POSITIONAL + " ".join([name, *parameters]))
    for file in RECORD.parent.iterdir():
        file.unlink()
    RECORD.write_text("".join(f"{entry}\n" for entry in sorted(entries)), "utf-8")


if __name__ == "__main__":
    record()
