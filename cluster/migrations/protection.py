"""Converts the protected tests of release 0.10.0 that are not strict, in the jobs that it has stored."""

from __future__ import annotations

from msgspec.structs import replace

from cluster.source.declarations import list_classes
from cluster.wire.jobs import UnitTests

_TOLERATED = (
    *(f"java.lang.{name}" for name in ("String.intern", "System.setErr", "Thread.getStackTrace")),
    *(f"java.lang.Throwable.{name}" for name in ("getStackTrace", "printStackTrace")),
    *(f"java.util.{name}" for name in ("Locale", "concurrent.locks.LockSupport.getBlocker")),
)


def upgrade_tests(tests: UnitTests) -> UnitTests:
    """Return tests that refuse no submission which their sender would have accepted."""
    if tests.strict or not tests.protected:
        return tests
    helpers = sorted(list_classes(source.text for source in tests.sources))
    return replace(
        tests, strict=True, allowed=(*tests.allowed, *_TOLERATED), trusted=(*tests.trusted, *helpers)
    )
