"""Features: what a node can do that one of an earlier release can't, though both speak the same protocol.

A node lists its features in HELLO, a leader its own in WELCOME. A job that uses something added after release
0.1.0 names the features that it needs. It is given only to a leader and to a worker that have them
(docs/protocol.md, "Old and new nodes").
"""

from __future__ import annotations

from cluster.wire.jobs import Options, Program
from cluster.wire.runtimes import java_need, library_need

ASSERTIONS = "assertions"
"""Support for `Program.options.assertions`."""

JAVA_OPTIONS = "java-options"
"""Support for the options of compiler and JVM: release, preview, lint, parameters, stack_bytes."""

RUNTIMES = "runtimes"
"""Support for JDKs and libraries by request: a leader gives such a job to a worker that has them."""

UNIT_TESTS = "unit-tests"
"""Support for `Program.unit_tests`."""

JUDGING = "judging"
"""Support for `Program.judging`."""

UPLOADS = "uploads"
"""Support for `Program.uploads`."""

SUPPORT_FILES = "support-files"
"""Support for `Program.support`."""

WERROR = "werror"
"""Support for `Program.options.werror`."""

PROPERTIES = "properties"
"""Support for `Program.options.properties`."""

JARS = "jars"
"""Support for `Upload.jar`, and for the larger frames that carry jars."""

FEATURES = (
    ASSERTIONS,
    JAVA_OPTIONS,
    RUNTIMES,
    UNIT_TESTS,
    JUDGING,
    UPLOADS,
    SUPPORT_FILES,
    WERROR,
    PROPERTIES,
    JARS,
)
"""All features of this release."""

_JAVA_OPTIONS = ("release", "preview", "lint", "parameters", "stack_bytes")


def needs_of(program: Program, default_java: int = 0) -> tuple[str, ...]:
    """Name what a node needs to run the program as its client asked.

    `expected_class` needs no feature. Every request to a drop-in API has it, and these requests must be
    served during an update, when an old node chooses the class by the rules of its release.

    Args:
        program: what to run.
        default_java: the cluster's default JDK (`java.default`). A program for this one may also go to a
            leader of release 0.1.0, which gives it to any worker, as it gives all programs.
    """
    options = program.options
    needs = [ASSERTIONS] if options.assertions else []
    if any(getattr(options, name) for name in _JAVA_OPTIONS):
        needs.append(JAVA_OPTIONS)
    if program.unit_tests is not None:
        needs.append(UNIT_TESTS)
    if program.judging is not None:
        needs.append(JUDGING)
    if program.uploads:
        needs.append(UPLOADS)
    if any(upload.jar for upload in program.uploads):
        needs.append(JARS)
    if program.support is not None:
        needs.append(SUPPORT_FILES)
    asked = (options, *_options_of_helpers(program))
    if any(each.werror for each in asked):
        needs.append(WERROR)
    if any(each.properties for each in asked):
        needs.append(PROPERTIES)
    if any(each.libraries or each.java not in {0, default_java} for each in asked):
        needs.append(RUNTIMES)
    needs += [java_need(each.java) for each in asked if each.java]
    needs += [library_need(name) for each in asked for name in each.libraries]
    return tuple(dict.fromkeys(needs))


def _options_of_helpers(program: Program) -> tuple[Options, ...]:
    """Return the options of checker and interactor, which run on the same worker as the program."""
    judging = program.judging
    helpers = (judging.checker, judging.interactor) if judging is not None else ()
    return tuple(helper.options for helper in helpers if helper is not None)
