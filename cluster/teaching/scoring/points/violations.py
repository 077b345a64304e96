"""Turns the forbidden uses of a program into doubts, and into the settings that allow them."""

from __future__ import annotations

import re
from collections.abc import Iterable, Mapping, Sequence

from msgspec import UNSET

from cluster.api.protection import GROUPS, NOT_ALLOWED, is_covered
from cluster.formatting import abbreviate
from cluster.source.declarations import list_classes
from cluster.source.junit_source import declares_tests
from cluster.teaching.scoring.model.assignment import Assignment, Role
from cluster.teaching.scoring.model.doubts import Answer, Doubt
from cluster.teaching.scoring.points.java_names import get_package, strip_package
from cluster.teaching.scoring.points.responses import ProgramOutcome, Reason, summarize_reasons
from cluster.wire.jobs import UnverifiedKind

_SOCKETS = "DatagramPacket DatagramSocket InetAddress InetSocketAddress ServerSocket Socket SocketAddress"
_HARMLESS = (
    ("java.sql", "javax.sql"),
    ("java.util.zip",),
    tuple(f"java.net.{name}" for name in _SOCKETS.split()),
)
"""APIs beyond the allowlist that a task gets without a doubt. Any other may open the tests."""

WINDOWS = ("javax.swing", "java.awt")
SOUND = ("javax.sound",)

_WHOLE_APIS = (
    *_HARMLESS,
    *((group,) for group in GROUPS),
    WINDOWS,
    SOUND,
    ("javax.xml", "org.w3c.dom", "org.xml.sax"),
    ("java.util.logging",),
)


def is_harmless(api: str) -> bool:
    """Whether the teacher's use of an API is enough to allow it."""
    return any(is_covered(api, names) for names in _HARMLESS)


def widen(apis: Iterable[str]) -> list[str]:
    """Return the names that allow each API as a whole: a right program may use other parts of it."""
    return list(dict.fromkeys(name for api in apis for name in _widen(api)))


def _widen(api: str) -> Sequence[str]:
    for names in _WHOLE_APIS:
        if is_covered(api, names):
            return names
    owner = get_package(api) if strip_package(get_package(api))[:1].isupper() else api
    return [owner if is_covered(api, ("java", "javax")) else get_package(owner) or owner]


def is_guarded(reason: Reason) -> bool:
    """Whether the reason is the use of a guarded member during the tests."""
    return reason.stubbed and reason.kind == UnverifiedKind.TEST_CLASS


def list_forbidden(result: ProgramOutcome) -> list[Reason]:
    """Return the reasons that no setting allows."""
    return [reason for reason in result.unverified or () if not reason.allowed]


def list_blocking(result: ProgramOutcome, sources: Mapping[str, str]) -> list[Reason]:
    """Return the forbidden uses that have stopped the tests, or may have failed one.

    Args:
        sources: the program's sources that the tests reach. Their forbidden interfaces and annotations are
            removed, which leaves no trace in a test's message.
    """
    forbidden = list_forbidden(result)
    if stopping := [reason for reason in forbidden if reason.stops_tests]:
        return stopping
    failures = [test.message for test in result.unit_tests if test.is_failure]
    stubs = "\n".join(message for message in failures if NOT_ALLOWED in message)
    files = {reason.file for reason in forbidden if reason.api in stubs}
    for reason in forbidden if failures else ():
        name = re.escape(strip_package(reason.api.replace("$", ".")))
        if re.search(rf"(?:@|\bimplements\s[^{{;]{{0,200}}?)[\w.]*\b{name}\b", sources.get(reason.file, "")):
            files.add(reason.file)
    return [reason for reason in forbidden if reason.file in files]


def allow(reasons: Sequence[Reason]) -> Answer:
    """Return the answer that lets the tests run despite these reasons."""
    if not {reason.kind for reason in reasons} <= {UnverifiedKind.API, UnverifiedKind.TEST_CLASS}:
        return Answer("if the task asks for that class, list all that it asks for under `submitted_classes`")
    apis = widen(reason.api for reason in reasons if reason.kind == UnverifiedKind.API)
    apis += (reason.api for reason in reasons if is_guarded(reason))
    named = (each for each in reasons if each.kind != UnverifiedKind.API and not is_guarded(each))
    classes = sorted({each.api.partition("$")[0] for each in named})
    settings = {key: names for key, names in (("protected", apis), ("trusted", classes)) if names}
    return Answer("the task allows it", settings)


def doubt_forbidden(assignment: Assignment, reasons: Sequence[Reason]) -> list[Doubt]:
    """Return the doubt about a submission whose points depend on these uses, unless it is decided."""
    if not reasons or assignment.settings.on_forbidden is not UNSET:
        return []
    other = allow(reasons)
    texts = [each.text for each in assignment.sources if each.role is Role.TEST or declares_tests(each.text)]
    if tests := sorted(list_classes(texts).intersection(other.settings.get("trusted", ()))):
        other = Answer(f"students need a part of {abbreviate(tests)}: move that part out of the tests")
    answers = [Answer("the tests that it affects fail", {"on_forbidden": "stub"}), other]
    if all(reason.is_starter or is_harmless(reason.api) for reason in reasons):
        answers.reverse()
    cause = f"points may depend on a use that protected tests forbid: {summarize_reasons(reasons)}"
    return [Doubt(cause, tuple(answers))]
