"""Lints new Java and shell files with `javac -Xlint:all`, Checkstyle and ShellCheck.

    python -m scripts.lint

The files in `lint-exempt.txt` are exempt. So is Java in `tests/`, which stands for users' programs.
"""

from __future__ import annotations

import os
import re
import subprocess
import sys
import tempfile
from collections.abc import Iterator, Sequence
from pathlib import Path

from cluster.errors import EnvironmentFault
from cluster.java.host.libraries import distribution_jars
from cluster.java.jdk.compilation import QUICK, compile_parts
from cluster.java.jdk.find import Jdk, find
from cluster.java.windows.toolkit import EXPORTS

_EXEMPT = Path("scripts/lint-exempt.txt")
_CHECKSTYLE_JAR = "/usr/share/java/checkstyle.jar"
_HARNESS = Path("cluster/java/harness")
_TOOLKIT = _HARNESS / "windows"
_TOOLKIT_EXPORTS = ("-XDignore.symbol.file", *(f"--add-exports={name}=ALL-UNNAMED" for name in EXPORTS))
_FOLDERS = (
    _HARNESS / "guard",
    _HARNESS / "unit_tests",
    _HARNESS / "trace",
    _HARNESS / "dialogs",
    _HARNESS / "sound",
    _TOOLKIT,
)
_XLINT = ("-Xlint:all", "-Xmaxwarns", "100000")
_COMPILE_S = 600
_SHEBANG = re.compile(rb"#!\s*\S*/(env\s+)?(ba|da|k)?sh\b")
_DIAGNOSTIC = re.compile(r"^(?P<path>\S+\.java):\d+: (?P<kind>warning|error): .*(\n[ \t].*)*", re.MULTILINE)


def _list_files() -> set[Path]:
    output = subprocess.run(["scripts/list-files"], stdout=subprocess.PIPE, check=True).stdout
    paths = map(Path, os.fsdecode(output).split("\0"))
    return {path for path in paths if path.is_file()}


def _read_exempt_files() -> set[Path]:
    lines = _EXEMPT.read_text(encoding="utf-8").splitlines()
    return {Path(line) for line in lines if line and not line.startswith("#")}


def _is_shell(path: Path) -> bool:
    if path.suffix == ".j2":
        return False
    with path.open("rb") as file:
        return path.suffix in {".sh", ".bash"} or bool(_SHEBANG.match(file.read(100)))


def _run_linter(command: Sequence[str], files: Sequence[Path]) -> Iterator[str]:
    done = subprocess.run([*command, *files], capture_output=True, text=True, check=False)
    if done.returncode:
        yield f"{done.stdout}{done.stderr}{command[0]} failed"


def _compile(files: Sequence[Path]) -> Iterator[str]:
    """Yield javac's warnings about these files, and all its errors."""
    jdk = find("")
    with tempfile.TemporaryDirectory() as directory:
        work = Path(directory)
        rest = set(files)
        if any(path.is_relative_to(_HARNESS) for path in files):
            compiled = compile_parts(jdk, work, _COMPILE_S, _XLINT)
            yield from _select(compiled.said, _HARNESS, files)
            if not compiled.complete:
                yield f"{compiled.said}\njavac failed"
            rest -= {_HARNESS / line for part in work.glob("*.txt") for line in part.read_text().splitlines()}
        # Some parts of the harness are compiled as folders; any other file is a program of its own.
        groups = {
            tuple(sorted(path.parent.glob("*.java"))) if path.parent in _FOLDERS else (path,) for path in rest
        }
        for group in sorted(groups):
            yield from _compile_with_libraries(jdk, group, work, files)


def _compile_with_libraries(
    jdk: Jdk, group: Sequence[Path], work: Path, files: Sequence[Path]
) -> Iterator[str]:
    javac = (str(jdk.javac), *(f"-J{flag}" for flag in QUICK), *_XLINT, "-proc:none", "-encoding", "UTF-8")
    class_path = os.pathsep.join(map(str, (*distribution_jars(), _CHECKSTYLE_JAR)))
    sources = os.pathsep.join(map(str, _find_source_roots(group[0].parent)))
    paths = ("-cp", class_path, "-sourcepath", sources, "-d", str(work / "other"))
    exports = _TOOLKIT_EXPORTS if group[0].parent == _TOOLKIT else ()
    done = subprocess.run(
        [*javac, *exports, *paths, *group],
        capture_output=True,
        text=True,
        check=False,
        env={"LC_ALL": "C.UTF-8"},
    )
    yield from [f"{done.stderr}javac failed"] if done.returncode else _select(done.stderr, Path(), files)


def _find_source_roots(folder: Path) -> Iterator[Path]:
    """Yield the folders with the classes that a source in this folder may use."""
    yield folder
    if folder.name == "solution":  # it uses the provided classes of its assignment
        yield folder.parent
    yield from (project / "src/main/java" for project in folder.parents if (project / "pom.xml").is_file())


def _select(messages: str, directory: Path, files: Sequence[Path]) -> Iterator[str]:
    for found in _DIAGNOSTIC.finditer(messages):
        path = directory / found["path"]
        if found["kind"] == "error" or path in files:
            yield f"{path}{found[0].removeprefix(found['path'])}"


def main() -> int:
    """Print the findings, and return the exit status."""
    files = _list_files()
    exempt = _read_exempt_files()
    new = sorted(files - exempt)
    shell = [path for path in new if _is_shell(path)]
    java = [path for path in new if path.suffix == ".java" and not path.is_relative_to("tests")]
    findings = [f"{_EXEMPT}: {path} is missing: update its line" for path in sorted(exempt - files)]
    if shell:
        findings += _run_linter(("shellcheck", "--format=gcc"), shell)
    if java:
        findings += _run_linter(("checkstyle", "-c", str(Path(__file__).with_name("checkstyle.xml"))), java)
        findings += _compile(java)
    print(*findings, f"linted {len(java)} Java and {len(shell)} shell files", sep="\n")
    return 1 if findings else 0


if __name__ == "__main__":
    try:
        sys.exit(main())
    except (EnvironmentFault, FileNotFoundError) as error:
        sys.exit(f"{error}; `make lint` installs the tools")
