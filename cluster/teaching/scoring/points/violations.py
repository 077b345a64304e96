"""Groups the APIs beyond the allowlist under the names by which a teacher allows them."""

from __future__ import annotations

from collections.abc import Iterable, Sequence

from cluster.api.protection import GROUPS, is_covered
from cluster.teaching.scoring.points.java_names import get_package, strip_package
from cluster.teaching.scoring.points.responses import Reason
from cluster.wire.jobs import UnverifiedKind

_SOCKETS = "DatagramPacket DatagramSocket InetAddress InetSocketAddress ServerSocket Socket SocketAddress"
_HARMLESS = (
    ("java.sql", "javax.sql"),
    ("java.util.zip",),
    tuple(f"java.net.{name}" for name in _SOCKETS.split()),
)
"""APIs beyond the allowlist that a task gets without a doubt. Any other may open the tests."""

_WHOLE_APIS = (
    *_HARMLESS,
    *((group,) for group in GROUPS),
    ("javax.swing", "java.awt"),
    ("javax.sound",),
    ("javax.xml", "org.w3c.dom", "org.xml.sax"),
    ("java.util.logging",),
)

_MIXED_CLASSES = frozenset(
    {
        *(f"java.lang.{name}" for name in ("Runtime", "String", "System", "Thread", "Throwable")),
        "java.nio.file.Files",
        "java.util.Locale",
    }
)
"""Everyday classes whose forbidden members have little in common, so that each is allowed separately."""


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


def name_api(api: str) -> str:
    """Return the name under which a doubt asks about a use, such as `reflection` for `Class.getFields`."""
    if whole := next((name for names in _WHOLE_APIS for name in names if is_covered(api, [name])), None):
        return whole
    (owner,) = _widen(api)
    return api if owner in _MIXED_CLASSES and "<" not in api else owner


def is_guarded(reason: Reason) -> bool:
    """Whether the reason is the use of a guarded member during the tests."""
    return reason.stubbed and reason.kind == UnverifiedKind.TEST_CLASS and not reason.is_mention
