"""Finds the methods of the tests that keep time themselves, so that a busy host can fail them.

Only the tests' classes count: a submission must not earn a second try by reading a clock.
"""

from __future__ import annotations

import re
from collections import defaultdict
from collections.abc import Iterable, Mapping

from cluster.java.compile.bytecode import Member
from cluster.java.compile.calls import read_calls
from cluster.java.compile.classfile import MalformedClass
from cluster.source.usage import find_closure

_TIMER = re.compile(
    rb"""
      java/lang/System\.(?:nanoTime|currentTimeMillis):
    | java/time/(?:Instant|\w*Time)\.now:
    | java/time/Clock\.(?:millis|instant):
    | java/util/Date\.<init>:\(\)
    | java/util/Timer\.schedule
    | [^.]*\.(?:sleep|join|wait|awaitNanos|parkNanos):\((?:J|Ljava/time/Duration;)  # waits with a limit
    | (?!org/junit/)[^:]*:\([^)]*JLjava/util/concurrent/TimeUnit;  # `Future.get`, `await`, `poll` and others
    | [^.]*Stop[wW]atch\.
    | org/awaitility/
    | org/mockito/\w*Mockito\.(?:timeout|after):
    """,
    re.VERBOSE,
)
"""Matches the start of `owner.name:descriptor` of a clock, or of a wait that a clock ends."""

_MARKS = (
    b"nanoTime",
    b"currentTimeMillis",
    b"java/time/",
    b"java/util/Date",
    b"java/util/Timer",
    b"sleep",
    b"join",
    b"wait",
    b"parkNanos",
    b"TimeUnit",
    b"Stopwatch",
    b"StopWatch",
    b"org/mockito/verification/",
)
"""A class file that uses a timer has one of these texts."""

_CONSTRUCTOR = b"<init>"


def may_have_timers(class_files: Iterable[bytes]) -> bool:
    """Return whether `find_timed_methods` may find any. This check is much faster."""
    return any(mark in data for data in class_files for mark in _MARKS)


def find_timed_methods(classes: Mapping[str, bytes]) -> tuple[str, ...]:
    """Return the names of the methods that reach a timer within these classes; blocks.

    Methods of the same name count as one, which covers inherited and overridden ones.

    Args:
        classes: the tests' class files by internal name.
    """
    owners = {name.encode(errors="replace"): data for name, data in classes.items()}
    timed = []
    callers: dict[bytes, set[bytes]] = defaultdict(set)
    for owner, data in owners.items():
        try:
            methods = read_calls(data)
        except MalformedClass:
            continue  # it is too large to read; JUnit's own timers are still reviewed
        for signature, code in methods.items():
            method = _identify(Member(owner, signature))
            # A constructor counts as a caller, because the JDK may call the methods, as with a `Runnable`.
            callers[method].add(owner + _CONSTRUCTOR)
            for call in code.calls:
                if _is_timer(call.member):
                    timed.append(method)
                elif call.member.owner in owners:
                    callers[_identify(call.member)].add(method)
    reached = find_closure(timed, callers.__getitem__)
    return tuple(sorted(name.decode(errors="replace") for name in reached if _CONSTRUCTOR not in name))


def _identify(member: Member) -> bytes:
    name, _colon, _descriptor = member.signature.partition(b":")
    return member.owner + name if name == _CONSTRUCTOR else name


def _is_timer(member: Member) -> bool:
    return _TIMER.match(member.owner + b"." + member.signature) is not None
