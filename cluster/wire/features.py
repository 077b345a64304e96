"""Feature negotiation between nodes of different releases, which all speak the same protocol version.

A node lists its features in HELLO, a leader its own in WELCOME. A job that uses something added after release
0.1.0 names the features that it needs. It is given only to a leader and to a worker that have them
(docs/internals/protocol.md, "Old and new nodes").
"""

from __future__ import annotations

from cluster.wire.jobs import Helper, Judging, Program
from cluster.wire.runtimes import java_need, library_need
from cluster.wire.windows import Display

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

CONTEST_JUDGING = "contest-judging"
"""Support for `Judging.ignore_case`, `Judging.standard`, `Helper.icpc` and `Helper.args`."""

THREAD_STACK = "thread-stack"
"""Support for `Program.options.thread_stack_bytes`."""

LARGE_INPUTS = "large-inputs"
"""Support for inputs that consist of several uploads, and for `Job.worker`."""

RETURNED_FILES = "returned-files"
"""Support for `Program.return_files`."""

INTERACTIVE = "interactive"
"""Support for `Job.interactive` and the frame `Feed`."""

QUERIES = "queries"
"""Support for `Program.query`."""

PROTECTED_TESTS = "protected-tests"
"""Support for `UnitTests.protected` and `UnitTests.submitted`."""

JUNIT_OPTIONS = "junit-options"
"""Support for `UnitTests.junit` and `UnitTests.limits_per_invocation`."""

USES = "uses"
"""Support for `Program.options.uses`."""

FORBIDDEN_STUBS = "forbidden-stubs"
"""Support for `UnitTests.stubs_forbidden`."""

STRICT_TESTS = "strict-tests"
"""Support for `UnitTests.strict`."""

TRACES = "traces"
"""Support for `Program.options.trace`."""

SEEDS = "seeds"
"""Support for `Program.options.seed`."""

TYPED_INPUT = "typed-input"
"""Support for `Tracing.typed_input`."""

DISPLAY = "display"
"""Support for `Program.options.display` and `live_windows`."""

LINK_CHECKS = "link-checks"
"""A leader keeps a gateway's channel when that gateway connects again without HELLO (L9)."""

VOTER_CHANGES = "voter-changes"
"""A node reloads `members`, and follows a leader that changes the voters (R1-R7)."""

CHUNKED_FRAMES = "chunked-frames"
"""A node reads large frames in chunks, with other frames between them, and the frame `RunEnded` (W19)."""

EXPRESS_SLOTS = "express-slots"
"""A leader reads the frame `RunClassified`, and a gateway the frame `Prolonged` (T1, T5)."""

YIELDS = "yields"
"""A leader reads `RunClassified.is_yielded`, and answers with the frame `Resume` (T11)."""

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
    INTERACTIVE,
    CONTEST_JUDGING,
    THREAD_STACK,
    LARGE_INPUTS,
    RETURNED_FILES,
    QUERIES,
    PROTECTED_TESTS,
    JUNIT_OPTIONS,
    FORBIDDEN_STUBS,
    USES,
    STRICT_TESTS,
    LINK_CHECKS,
    VOTER_CHANGES,
    TRACES,
    SEEDS,
    TYPED_INPUT,
    DISPLAY,
    CHUNKED_FRAMES,
    EXPRESS_SLOTS,
    YIELDS,
)
"""All features of this release."""

_JAVA_OPTIONS = ("release", "preview", "lint", "parameters", "stack_bytes")


def list_needs(program: Program, default_java: int = 0) -> tuple[str, ...]:
    """Return the features, JDKs and libraries that a node needs to run the program as its client asked.

    `expected_class` needs no feature. Every request to a drop-in API has it, and these requests must be
    served during an update, when an old node chooses the class by the rules of its release.

    Args:
        program: what to run.
        default_java: the cluster's default JDK (`java.default`). A program for this one may also go to a
            leader of release 0.1.0, which gives it to any worker, as it gives all programs.
    """
    options = program.options
    tests = program.unit_tests
    all_options = (options, *(helper.options for helper in _list_helpers(program.judging)))
    is_used = {
        ASSERTIONS: options.assertions,
        JAVA_OPTIONS: any(getattr(options, name) for name in _JAVA_OPTIONS),
        UNIT_TESTS: tests is not None,
        JUDGING: program.judging is not None,
        UPLOADS: program.uploads,
        JARS: any(upload.jar for upload in program.uploads),
        SUPPORT_FILES: program.support is not None,
        CONTEST_JUDGING: program.judging is not None and _is_contest_judging(program.judging),
        THREAD_STACK: options.thread_stack_bytes,
        LARGE_INPUTS: has_large_input(program),
        QUERIES: program.query is not None,
        RETURNED_FILES: program.return_files is not None and not program.return_files.optional,
        PROTECTED_TESTS: tests is not None and (tests.protected or tests.submitted is not None),
        JUNIT_OPTIONS: tests is not None and (tests.junit or tests.limits_per_invocation),
        USES: options.uses is not None and not options.uses.optional,
        FORBIDDEN_STUBS: tests is not None and tests.stubs_forbidden,
        STRICT_TESTS: tests is not None and tests.strict,
        TRACES: options.trace is not None,
        SEEDS: options.seed is not None,
        TYPED_INPUT: options.trace is not None and options.trace.typed_input,
        DISPLAY: options.display is not Display.NONE,
        WERROR: any(asked.werror for asked in all_options),
        PROPERTIES: any(asked.properties for asked in all_options),
        RUNTIMES: any(asked.libraries or asked.java not in {0, default_java} for asked in all_options),
    }
    needs = [feature for feature in is_used if is_used[feature]]
    needs += [java_need(asked.java) for asked in all_options if asked.java]
    needs += [library_need(name) for asked in all_options for name in asked.libraries]
    return tuple(dict.fromkeys(needs))


def has_large_input(program: Program) -> bool:
    """Return whether the input of a test consists of several uploads."""
    tests = [upload.number for upload in program.uploads if upload.place == "stdin"]
    return len(set(tests)) < len(tests)


def _is_contest_judging(judging: Judging) -> bool:
    has_contest_helper = any(helper.icpc or helper.args for helper in _list_helpers(judging))
    return judging.ignore_case or bool(judging.standard) or has_contest_helper


def _list_helpers(judging: Judging | None) -> list[Helper]:
    """Return the checker and the interactor, which run on the same worker as the program."""
    if judging is None:
        return []
    return [helper for helper in (judging.checker, judging.interactor) if helper is not None]
