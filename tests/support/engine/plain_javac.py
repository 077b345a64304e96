"""Messages of plain `javac` about source files, each compiled by itself in one JVM."""

from __future__ import annotations

import subprocess
from collections.abc import Iterable
from pathlib import Path

_BATCH = """import java.io.*;
import java.nio.file.*;
public class Batch {
    public static void main(String[] files) throws Exception {
        var javac = javax.tools.ToolProvider.getSystemJavaCompiler();
        for (String file : files) {
            String directory = new File(file).getParent();
            var told = new ByteArrayOutputStream();
            var arguments = new java.util.ArrayList<>(Files.readAllLines(Path.of(directory, "..", "flags")));
            arguments.addAll(java.util.List.of("-proc:none", "-cp", directory, "-d", directory, file));
            javac.run(null, told, told, arguments.toArray(new String[0]));
            Files.write(Path.of(directory, "told"), told.toByteArray());
        }
    }
}
"""


def compile_each(
    base: Path, files: Iterable[tuple[str, str]], flags: Iterable[str] = ()
) -> list[tuple[str, list[bytes]]]:
    """Return what `javac FLAGS NAME` prints of each file's name and text, and the classes that come of it."""
    (base / "Batch.java").write_text(_BATCH)
    (base / "flags").write_text("\n".join(flags))
    paths = []
    for number, (name, text) in enumerate(files):
        path = base / str(number) / name
        path.parent.mkdir()
        path.write_text(text, encoding="utf-8")
        paths.append(path)
    java = ("java", "-Duser.language=en", "-Dfile.encoding=UTF-8", str(base / "Batch.java"))
    subprocess.run([*java, *map(str, paths)], check=True)
    return [
        (
            (path.parent / "told").read_text(encoding="utf-8").replace(f"{path.parent}/", ""),
            [found.read_bytes() for found in sorted(path.parent.rglob("*.class"))],
        )
        for path in paths
    ]
