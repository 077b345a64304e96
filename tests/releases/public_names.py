"""The public names and positional parameters of each release, recorded so that tests need no git history.

    python -m tests.releases.public_names VERSION...

`names/VERSION.txt` has a line `+NAME` or `-NAME` for each difference from the release before.
"""

import json
import subprocess
import sys
from pathlib import Path

from tests.releases.public_modules import PUBLIC_MODULES
from tests.support.releases import RELEASES, source_of

HERE = Path(__file__).parent
RETURNED_OBJECTS = ("cluster.client.courses",)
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
    modules = sorted({*PUBLIC_MODULES, *RETURNED_OBJECTS})
    return json.loads(_run_in_tree(tree, "signatures.py", modules))


def _list_earlier(version):
    versions = list(RELEASES)
    return versions[: versions.index(version)]


def _read_entries(*versions):
    entries = set()
    for version in versions:
        path = HERE / f"names/{version}.txt"
        assert path.exists(), f"record the release: python -m tests.releases.public_names {version}"
        for line in path.read_text("utf-8").splitlines():
            if line.startswith("+"):
                entries.add(line[1:])
            else:
                entries.remove(line[1:])
    return entries


def read_recorded_names(version):
    entries = _read_entries(*_list_earlier(version), version)
    return {entry for entry in entries if not entry.startswith(POSITIONAL)}


def read_recorded_signatures(version):
    entries = _read_entries(*_list_earlier(version), version)
    rows = (entry.split() for entry in entries if entry.startswith(POSITIONAL))
    return {name: parameters for _kind, name, *parameters in rows}


def record(version):
    tree = source_of(RELEASES[version])
    entries = list_names(tree)
    for name, parameters in list_signatures(tree)["own"].items():
        entries.add(POSITIONAL + " ".join([name, *parameters]))
    earlier = _read_entries(*_list_earlier(version))
    added = [f"+{entry}\n" for entry in sorted(entries - earlier)]
    removed = [f"-{entry}\n" for entry in sorted(earlier - entries)]
    (HERE / f"names/{version}.txt").write_text("".join(added + removed), "utf-8")


if __name__ == "__main__":
    for argument in sys.argv[1:]:
        record(argument)
