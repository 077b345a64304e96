"""Writes JUnit XML for `test` and `grade`, by the schema of Maven Surefire's reports."""

from __future__ import annotations

import re
from collections.abc import Sequence
from typing import Literal
from xml.etree import ElementTree
from xml.etree.ElementTree import Element

import attrs

_NOT_XML = re.compile("[^\t\n\r -\ud7ff\ue000-\ufffd\U00010000-\U0010ffff]")
_COUNTERS = {"failures": "failure", "errors": "error", "skipped": "skipped"}


@attrs.frozen
class Outcome:
    """Why a test did not pass. A `failure` is a failed assertion, and an `error` anything else."""

    tag: Literal["failure", "error", "skipped"]
    message: str
    type: str = ""
    trace: str = ""


@attrs.frozen
class ReportCase:
    """A `testcase`. It has passed if it has no outcome."""

    test_class: str
    name: str
    outcome: Outcome | None = None
    wall_s: float = 0.0
    stdout: str = ""


@attrs.frozen
class ReportSuite:
    """A `testsuite`."""

    name: str
    cases: Sequence[ReportCase]


def encode_suite(suite: ReportSuite) -> bytes:
    return _encode(_create_suite(suite))


def encode_suites(name: str, suites: Sequence[ReportSuite]) -> bytes:
    """Return a document with any number of suites."""
    root = _create("testsuites", name=name)
    root.extend(map(_create_suite, suites))
    return _encode(root)


def _create_suite(suite: ReportSuite) -> Element:
    tags = [case.outcome.tag for case in suite.cases if case.outcome]
    element = _create(
        "testsuite",
        name=suite.name,
        tests=str(len(suite.cases)),
        **{counter: str(sum(each == tag for each in tags)) for counter, tag in _COUNTERS.items()},
        time=f"{sum(case.wall_s for case in suite.cases):.3f}",
    )
    element.extend(map(_create_case, suite.cases))
    return element


def _create_case(case: ReportCase) -> Element:
    element = _create("testcase", classname=case.test_class, name=case.name, time=f"{case.wall_s:.3f}")
    if outcome := case.outcome:
        kind = {"type": outcome.type} if outcome.type else {}
        element.append(_create(outcome.tag, outcome.trace, message=outcome.message, **kind))
    if case.stdout:
        element.append(_create("system-out", case.stdout))
    return element


def _create(tag: str, text: str = "", /, **attributes: str) -> Element:
    element = Element(tag, {name: _escape(each) for name, each in attributes.items()})
    element.text = _escape(text) or None
    return element


def _escape(text: str) -> str:
    """Write the characters that XML can't hold, such as those of a terminal's colours, as Java escapes."""
    return _NOT_XML.sub(lambda found: f"\\u{ord(found[0]):04x}", text)


def _encode(root: Element) -> bytes:
    ElementTree.indent(root)
    document: bytes = ElementTree.tostring(root, "utf-8", xml_declaration=True)
    return document + b"\n"
