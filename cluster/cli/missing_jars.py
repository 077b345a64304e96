"""Says how to add a jar that is beside a source, if it has a class that the compiler misses."""

from __future__ import annotations

import os
from collections.abc import Iterator, Sequence
from pathlib import Path

from cluster.api.jars import JAR_ENDING, JARS_MAX
from cluster.api.schemas import ProgramResult
from cluster.cli.class_path import list_jar_classes
from cluster.cli.missing_data import format_command
from cluster.cli.program_forms import Form
from cluster.formatting import abbreviate, shown
from cluster.projects.layout import TEST_FRAMEWORK_JAR
from cluster.source.declarations import list_classes, read_declarations
from cluster.source.references import list_referenced_classes

_UNRESOLVED = ("compiler.err.cant.resolve", "compiler.err.doesnt.exist")


def explain_missing_jars(
    result: ProgramResult, form: Form, sources: Sequence[Path], arguments: Sequence[str]
) -> list[str]:
    """Return a hint with the command, if there is such a jar. `arguments` follow `javacluster run`."""
    diagnostics = result.compilation.diagnostics if result.compilation else ()
    if not any(diagnostic.code.startswith(_UNRESOLVED) for diagnostic in diagnostics):
        return []
    texts = form.texts.values()
    missing = {name for text in texts for name in list_referenced_classes(text, read_declarations(text))}
    missing -= list_classes(texts)
    for jar in form.origins.jars:
        missing -= list_jar_classes(jar)
    findings = []
    options = []
    for jar in list(_list_jars(sources))[:JARS_MAX]:
        if classes := missing & list_jar_classes(jar):
            missing -= classes
            findings.append(f"{jar} has {abbreviate(sorted(classes))}")
            options += ["--jar", str(jar)]
    if not options:
        return []
    return [shown(f"hint: {'; '.join(findings)}. Use:\n  {format_command(arguments, options)}")]


def _list_jars(sources: Sequence[Path]) -> Iterator[Path]:
    for folder in dict.fromkeys([*(source.parent for source in sources), Path()]):
        for jar in (*sorted(folder.glob(f"*{JAR_ENDING}")), *sorted(folder.glob(f"lib/*{JAR_ENDING}"))):
            if os.path.isfile(jar) and not TEST_FRAMEWORK_JAR.fullmatch(jar.name):
                yield jar
