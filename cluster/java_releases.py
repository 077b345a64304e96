"""Recognizes compile errors that mean "this needs a newer Java", and names the feature and its release.

It reads javac's text, so it also works for cached results and for those of older workers.
"""

from __future__ import annotations

import re
from collections.abc import Iterable, Iterator

import attrs

LTS_RELEASES = (21, 25)
TESTED_RELEASES = (17, 25, 26, 27)
"""Continuous integration tests the first two, and the slow check `named-jdk` the others."""

_ERRORS_MAX = 100
_LINE_MAX = 500


@attrs.frozen
class Feature:
    """A language feature or API, and the first release that has it without `--enable-preview`."""

    name: str
    release: int


@attrs.frozen
class _Error:
    """One error in javac's text: its message with the detail lines, and its source line."""

    file: str
    message: str
    code: str


_TOP_LEVEL_MEMBER = Feature("A method or field outside a class", 25)
_COMPACT_MAIN = Feature("A `main` method without a class", 25)
_RECORD_PATTERN = Feature("A record pattern", 21)
_UNNAMED = Feature("The unnamed variable `_`", 22)

_OUTSIDE_CLASS = "class, interface, enum, or record expected"
_SYNTAX = tuple(
    (feature, re.compile(message), re.compile(code))
    for feature, message, code in (
        # An indented `static void main` is more often the result of a misplaced brace.
        (_COMPACT_MAIN, _OUTSIDE_CLASS, r"^(?:\s*+|(?:public |static )+)void main ?\("),
        (_TOP_LEVEL_MEMBER, _OUTSIDE_CLASS, r"^(?!import |package )\w[\w<>\[\],. ]* \w++(?:\(| ?=)"),
        (_TOP_LEVEL_MEMBER, r"^(?:unnamed|implicitly declared) classes are a preview", ""),
        (Feature("`import module`", 25), r"expected|^module imports are a preview", r"^\s*import module \w"),
        (
            Feature("A statement before `super(...)` or `this(...)`", 25),
            r"^call to (?:super|this) must be first statement in constructor"
            r"|^(?:statements before super\(\)|flexible constructors) \w+ a preview",
            "",
        ),
        (Feature("Pattern matching in `switch`", 21), r"^patterns in switch statements are a preview", ""),
        (Feature("`case null`", 21), r"^null in switch cases is a preview", ""),
        (_RECORD_PATTERN, r"^(?:record|deconstruction) patterns are a preview", ""),
        (
            _RECORD_PATTERN,
            "expected",
            r"\b(?:case|instanceof) [A-Z][\w.]*+(?:<[^()]*>)? ?\([\w.<>\[\]]++[ (]",
        ),
        (_UNNAMED, r"'_' (?:is a keyword|used as an identifier)|^unnamed variables are a preview", ""),
        (_UNNAMED, r"^as of release 21, the underscore keyword", ""),
        (Feature("`ExecutorService` in try-with-resources", 19), r"ExecutorService cannot be .* AutoCl", ""),
        (Feature("`Process` in try-with-resources", 26), r"\bProcess cannot be .* AutoCl", ""),
        (
            Feature("`Duration.MIN` or `MAX`", 26),
            r"symbol: +variable M(?:IN|AX)\b",
            r"\bDuration\.M(?:IN|AX)\b",
        ),
        (Feature("`Thread.sleep(Duration)`", 19), r"Duration cannot be converted to long", r"\bsleep\("),
        (Feature("The package `java.lang.foreign`", 22), r"^package java\.lang\.foreign does not exist", ""),
        (Feature("The package `java.lang.classfile`", 24), r"^package java\.lang\.classfile\b", ""),
        (
            Feature("`java.lang.IO`", 25),
            r"symbol: +variable IO\b",
            r"\bIO(?:\.|::)(?:print|println|readln)\b",
        ),
    )
)

_CLASSES = {
    **dict.fromkeys(("SequencedCollection", "SequencedSet", "SequencedMap", "MatchException"), 21),
    **dict.fromkeys(("Arena", "MemorySegment", "MemoryLayout", "ValueLayout"), 22),
    "ListFormat": 22,
    **dict.fromkeys(("Gatherer", "Gatherers"), 24),
    "ScopedValue": 25,
}

_ENDS = "getFirst getLast addFirst addLast removeFirst removeLast reversed"
_MAP_ENDS = "firstEntry lastEntry pollFirstEntry pollLastEntry putFirst putLast reversed"
_VIEWS = "sequencedKeySet sequencedValues sequencedEntrySet"
_METHODS = {
    (owner.rpartition(".")[2], method): Feature(f"`{owner}.{method}()`", release)
    for release, package, owners, methods in (
        (18, "java.lang", "Math StrictMath", "ceilDiv ceilMod divideExact"),
        (19, "java.lang", "Thread", "threadId"),
        (19, "java.math", "BigInteger", "parallelMultiply"),
        (19, "java.util", "HashMap", "newHashMap"),
        (19, "java.util", "HashSet", "newHashSet"),
        (19, "java.util", "LinkedHashMap", "newLinkedHashMap"),
        (19, "java.util", "Locale", "of"),
        (19, "java.util.concurrent", "Future CompletableFuture", "resultNow exceptionNow state"),
        (19, "java.util.concurrent", "ExecutorService", "close"),
        (20, "java.util.regex", "Matcher Pattern", "namedGroups"),
        (21, "java.lang", "Character", "isEmoji"),
        (21, "java.lang", "Math StrictMath", "clamp"),
        (21, "java.lang", "String", "splitWithDelimiters"),
        (21, "java.lang", "StringBuilder StringBuffer", "repeat"),
        (21, "java.lang", "Thread", "ofVirtual ofPlatform startVirtualThread isVirtual"),
        (21, "java.util", "List ArrayList Vector Stack LinkedHashSet SortedSet NavigableSet TreeSet", _ENDS),
        (21, "java.util", "Deque ArrayDeque LinkedList", "reversed"),
        (21, "java.util", "LinkedHashMap", f"{_MAP_ENDS} {_VIEWS}"),
        (21, "java.util", "SortedMap NavigableMap TreeMap", f"reversed {_VIEWS}"),
        (21, "java.util.concurrent", "Executors", "newVirtualThreadPerTaskExecutor newThreadPerTaskExecutor"),
        (24, "java.util.stream", "Stream", "gather"),
        (25, "java.io", "Reader BufferedReader", "readAllLines readAllAsString"),
        (25, "java.lang", "Math StrictMath", "powExact"),
        (26, "java.lang", "Process", "close"),
        (26, "java.lang", "String", "equalsFoldCase compareToFoldCase"),
        (26, "java.math", "BigInteger", "rootn rootnAndRemainder"),
        (26, "java.time", "Instant", "plusSaturating"),
        (26, "java.util", "Comparator", "max min"),
        (26, "java.util", "UUID", "ofEpochMillis"),
        (27, "java.lang", "Math StrictMath", "asinh acosh atanh"),
        (27, "java.lang", "String", "encodedLength"),
        (27, "java.math", "BigDecimal", "rootn"),
    )
    for owner in (f"{package}.{name}" for name in owners.split())
    for method in methods.split()
}
"""Common methods that are newer than Java 17, by the simple name of their class and their own."""

_ERROR_START = re.compile(r"^(?:(.{1,500}?):\d+: )?(error|warning): ", re.MULTILINE)
_MISSING_METHOD = re.compile(
    r"symbol: +method (?:<[^\n]*?>)?(\w+)\(.*\n"
    r" *location: (?:class|interface|.* of type) (?:java[a-z.]*\.)?(\w+)"
)
_MISSING_CLASS = re.compile(r"symbol: +(?:class|variable) (\w+)|^(\w+) is a preview API")
_SOURCE_LEVEL = re.compile(r"^(.{1,80}?) (?:is|are) not supported in -source \d+\s+\(use -source (\d{1,3}) ")
_CLASS_VERSION = re.compile(r"class file has wrong version (\d{2,3})\.0")
_CLASS_VERSION_OFFSET = 44


def find_newer_feature(text: str, jdk: int) -> Feature | None:
    """Return the newest feature that javac's errors show to be missing, if any; `jdk` has compiled."""
    found: list[Feature] = []
    files: set[str] = set()
    for error in _read_errors(text):
        if level := _SOURCE_LEVEL.search(error.message):
            found.append(Feature(f"This syntax ({level[1]})", int(level[2])))
        # After a syntax error, javac also takes members of a class for top-level ones.
        elif error.file not in files or _OUTSIDE_CLASS not in error.message:
            found += [feature for feature in _match(error) if feature.release > jdk]
        files.add(error.file)
    return max(found, key=lambda feature: feature.release, default=None)


def _read_errors(text: str) -> Iterator[_Error]:
    parts = _ERROR_START.split(text, _ERRORS_MAX)
    for file, severity, body in zip(parts[1::3], parts[2::3], parts[3::3], strict=True):
        if severity == "error":
            lines = [line[:_LINE_MAX] for line in body.split("\n", 8)[:8]]
            has_code = len(lines) > 2 and lines[2].strip() == "^"
            message = "\n".join([lines[0], *lines[3:]] if has_code else lines)
            yield _Error(file or "", message, lines[1] if has_code else "")


def _match(error: _Error) -> Iterator[Feature]:
    for feature, message, code in _SYNTAX:
        if message.search(error.message) and code.search(error.code):
            yield feature
    if method := _MISSING_METHOD.search(error.message):
        name, owner = method.groups()
        is_own = error.file.rpartition("/")[2] == f"{owner}.java"  # javac prints simple names
        if not is_own and (owner, name) in _METHODS:
            yield _METHODS[owner, name]
    elif (missing := _MISSING_CLASS.search(error.message)) and (name := missing[1] or missing[2]) in _CLASSES:
        yield Feature(f"The JDK's class `{name}`", _CLASSES[name])
    if version := _CLASS_VERSION.search(error.message):
        yield Feature("A library", int(version[1]) - _CLASS_VERSION_OFFSET)


def describe_need(feature: Feature, jdk: int) -> str:
    """Return the message of the hint for a feature that the compilation on this JDK lacked."""
    needs = f"{feature.name} needs Java {feature.release} or newer"
    if feature.release <= jdk:
        return f"{needs}, but the program was compiled for an older release."
    fact = f"{needs}, but the program was compiled with Java {jdk}."
    if feature is _TOP_LEVEL_MEMBER:  # a misplaced brace is more likely than a compact source file
        return f"Move this code into a class, or check the braces before it. {fact}"
    return fact


def describe_untested(releases: Iterable[int]) -> str:
    """Return a warning if some of these releases are newer than all tested ones; else nothing."""
    newest = max(TESTED_RELEASES)
    newer = ", ".join(str(release) for release in sorted(set(releases)) if release > newest)
    if not newer:
        return ""
    return (
        f"Java {newer} is untested: this version of javacluster is tested up to Java {newest}. "
        "`javacluster runtimes` shows the features that fail their self-test"
    )
