"""Lists the reasons why a submission could influence its unit tests other than by its results.

Results are return values, exceptions and output. A submission has no reason if all that its class files refer
to is its own, provided by the tests, or on the allowlist (`safe_api`). Whether it reaches a reference is not
known before it runs. The compiler adds what class files do not show (`harness/compiler/Entanglements.java`).
"""

from __future__ import annotations

import re
from collections import defaultdict
from collections.abc import Collection, Generator, Iterable, Iterator, Mapping, Sequence
from contextlib import suppress
from itertools import chain, count, groupby

import attrs
import msgspec

from cluster.api.protection import is_covered
from cluster.java.compile.allowlist import ALL, Rule, is_open
from cluster.java.compile.bytecode import Member
from cluster.java.compile.classfile import MalformedClass
from cluster.java.compile.line_numbers import Lines, Place, read_lines
from cluster.java.compile.references import JDK_PACKAGES, TEXT_MAX, References, read_references
from cluster.java.compile.tests_finder import TestClasses
from cluster.java.unit_tests.headless_dialogs import guard_dialogs
from cluster.java.unit_tests.jar_classes import JarClass
from cluster.java.unit_tests.own_members import OwnMembers
from cluster.java.unit_tests.safe_api import (
    OF_OBJECT,
    find_rule,
    find_scanner_stopper,
    find_trace_reader,
    is_assertion,
    is_harmless_call,
)
from cluster.java.vm.protocol import CompilerResponse, Tie
from cluster.java.windows.screen_api import is_dialog
from cluster.source.usage import find_closure
from cluster.wire.jobs import OTHER_PLACES_MAX, SourceLine, Unverified, UnverifiedKind

REASONS_MAX = 50
"""Reasons that a result lists; those that fail protected tests come first."""
_NAME_MAX = 300
_NO_MEMBER: Rule = re.compile(b"(?!)")
_STEP = 1024
"""Checks between two yields, about a millisecond."""
_DELEGATING_TYPE = re.compile(
    rb"org/assertj/core/api/Assert(?:Provider|DelegateTarget)"
    rb"|org/mockito/internal/creation/bytebuddy/MockMethodInterceptor"
)
"""With these types, `assertThat` returns an object of the program, or a mocked class gets its interceptor."""
_GUARD = "javacluster/stubs/Guard"
_JDBC_LOGS = frozenset({"setLogStream", "setLogWriter"})
"""Each `SQLException` prints its stack trace to this log, so only their exact names allow these."""
_TIES = {
    "hides": UnverifiedKind.HIDES,
    "displaced": UnverifiedKind.DISPLACED,
    "uses": UnverifiedKind.TEST_CLASS,
    "test_class": UnverifiedKind.TEST_CLASS,
    "isolated": UnverifiedKind.TEST_CLASS,
    "reaches": UnverifiedKind.API,
}


@attrs.frozen
class Finding:
    """The uses of one API in one class of the submission.

    Attributes:
        user: the internal name of that class.
        owner, member: the API; without a member, it is the whole class or its use as a supertype.
        reason: with the line of the first use.
        places: the uses in code.
    """

    user: str
    owner: str
    member: str
    reason: Unverified
    places: tuple[Place, ...]

    @property
    def is_of_jdk(self) -> bool:
        """Whether the API is the JDK's, whose classes a submission may always mention."""
        return _is_of_jdk(self.owner)

    def locate(self, line: int) -> Unverified:
        """Return the reason with another line."""
        return msgspec.structs.replace(self.reason, line=line)


@attrs.frozen
class Analysis:
    """The result for one submission.

    Attributes:
        reasons: the first use of each API.
        unused: internal names of the submission's own test classes, which nothing refers to. Their code is
            not analyzed, so protected tests must run without them.
        findings: all uses of APIs that are not allowed.
        foreign: internal names of the classes of jars whose inherited members the submission may reach.
    """

    reasons: tuple[Unverified, ...]
    unused: frozenset[str] = frozenset()
    findings: tuple[Finding, ...] = ()
    foreign: frozenset[str] = frozenset()

    @property
    def needs_only_stubs(self) -> bool:
        """Whether there are reasons that stop protected tests, and stubs could remove all of them."""
        return self.stopping_kinds == {UnverifiedKind.API}

    @property
    def stopping_kinds(self) -> set[UnverifiedKind]:
        """The kinds of the reasons that stop protected tests."""
        return {reason.kind for reason in self.reasons if not (reason.allowed or reason.stubbed)}


@attrs.frozen
class _Use:
    """A reference that is a reason, in the class with the internal name `user`.

    `reference` is the class and `name:descriptor` of a member as the class file has them.
    """

    user: str
    owner: str
    member: str
    kind: UnverifiedKind = UnverifiedKind.API
    reference: tuple[str, str] | None = None

    @property
    def api(self) -> str:
        return f"{self.owner}.{self.member}" if self.member not in {"", "<init>"} else self.owner

    @property
    def is_dialog(self) -> bool:
        owner, member = self.reference or ("", "")
        return is_dialog(Member(owner.replace(".", "/").encode(), member.encode()))


def analyze(
    answer: CompilerResponse,
    found: TestClasses,
    files: Sequence[str],
    own: int,
    *,
    trusted: Collection[str] = (),
    allowed: Collection[str] = (),
    jar_classes: Mapping[str, JarClass] | None = None,
    protected: bool = False,
    accepts_stubs: bool = False,
    requested: Collection[str] = (),
) -> Generator[None, None, Analysis]:
    """Analyze a compiled submission in steps of about a millisecond.

    Args:
        found: the classes with tests.
        files: names of all sources, in the compiler's order.
        own: how many of them are the tests'. With none, the classes with tests count as the tests'.
        trusted: classes outside the JDK that the submission may use.
        allowed: APIs that are listed, but do not fail protected tests.
        jar_classes: the `foreign` classes of an earlier analysis with their superclasses, by internal name.
        protected: reading a stack trace is a reason too, and each class of the tests' sources counts as a
            test class, unless it is trusted.
        accepts_stubs: a use of a test class stops no test if the compiler has replaced it by a stub.
        requested: the test classes that the request names. If one is the submission's, none is unused.
    """
    if protected:
        found = yield from _add_helpers(answer, found, own, trusted)
    jar_classes = jar_classes or {}
    submitted, unused = yield from _find_submitted(answer, found, own, requested)
    scan = _Scan(answer, found, submitted, trusted, jar_classes)
    uses: list[_Use] = []
    if submitted and not found.supertypes:  # a class could not be read, so the test classes are not known
        uses.append(_Use(submitted[0], "a class", "", UnverifiedKind.UNREADABLE))
    for name in submitted:
        try:
            scan.add(name, (yield from read_references(answer.classes[name])))
        except MalformedClass:
            uses.append(_Use(name, _dotted(name), "", UnverifiedKind.UNREADABLE))
    # A type selects the tests' overloads at compile time, so a class counts even if it never runs.
    for name in (*submitted, *sorted(unused)):
        if name.startswith(_GUARD):
            uses.append(_Use(name, _dotted(name), "", UnverifiedKind.HIDES))
        mentioned = map(_dotted, sorted(set(_DELEGATING_TYPE.findall(answer.classes[name]))))
        uses += [_Use(name, each, "") for each in mentioned if not is_covered(each, trusted)]
        yield
    classes = {name: each.data for name, each in jar_classes.items()} | {**answer.beside, **answer.classes}
    checks = count(1)
    members = OwnMembers(classes, scan.list_subtypes)
    of_tests = [data for name, data in answer.classes.items() if 0 <= answer.origins.get(name, -1) < own]
    for use in chain(scan.check(), scan.check_protected(of_tests) if protected else ()):
        if use is not None and not (use.reference and (yield from members.has(*use.reference))):
            uses.append(use)
        if next(checks) % _STEP == 0:
            yield
    guarded = yield from guard_dialogs(answer.classes)
    uses = [use for use in uses if not (use.user in guarded and use.is_dialog)]
    sets_out = any(b"setOut" in answer.classes[name] for name in submitted)
    findings = yield from _locate(answer, files, dict.fromkeys(uses), allowed, sets_out=sets_out)
    ties = [tie for tie in answer.ties if _is_reason(tie, found, trusted)]
    removed = [tie for tie in ties if accepts_stubs and tie.kind == "isolated"]
    reasons = _merge([_describe_tie(tie, allowed) for tie in ties if tie not in removed], findings)
    if removed:
        original = Analysis(_merge([_describe_tie(tie, allowed) for tie in removed], ()))
        reasons = add_stubbed(Analysis(reasons), original).reasons
    forbidden = tuple(each for each in findings if not each.reason.allowed)
    return Analysis(reasons, unused, forbidden, frozenset(scan.foreign))


def add_clashes(
    analysis: Analysis,
    answer: CompilerResponse,
    files: Sequence[str],
    hiding: Iterable[str],
    missing: Iterable[str],
) -> Analysis:
    """Add the reasons that submitted classes replace those of a jar, and that a jar supplies missing ones."""
    reasons = [
        Unverified(
            UnverifiedKind.HIDES, _name_file(files, answer.origins[name], name), 1, _dotted(name)[:_NAME_MAX]
        )
        for name in hiding
    ]
    reasons += [
        Unverified(UnverifiedKind.DISPLACED, _name_file(files, -1, name), 1, _dotted(name)[:_NAME_MAX])
        for name in missing
    ]
    return attrs.evolve(analysis, reasons=(*reasons, *analysis.reasons)[:REASONS_MAX])


def add_stubbed(running: Analysis, original: Analysis) -> Analysis:
    """Add the reasons that stubs have removed to those of the code that runs, which are never cut off.

    Stubs can also reveal a use, as javac omits a branch whose condition is a constant of a dropped supertype.
    """
    apis = {reason.api for reason in running.reasons}
    removed = [
        msgspec.structs.replace(reason, stubbed=not reason.allowed)
        for reason in original.reasons
        if reason.api not in apis
    ]
    return Analysis(tuple(sorted((*running.reasons, *removed)[:REASONS_MAX], key=_order)), running.unused)


def _order(reason: Unverified) -> tuple[bool, str, int]:
    return reason.allowed, reason.file, reason.line


def _locate(
    answer: CompilerResponse,
    files: Sequence[str],
    uses: Iterable[_Use],
    allowed: Collection[str],
    *,
    sets_out: bool,
) -> Generator[None, None, list[Finding]]:
    findings: list[Finding] = []
    # The uses come from sets, and a stub's message names the first of its statement.
    for user, own in groupby(sorted(uses, key=lambda use: (use.user, use.api)), lambda use: use.user):
        lines = yield from _read_lines(answer.classes[user])
        places: dict[tuple[str, str], list[Place]] = defaultdict(list)
        for owner, of_owner in lines.uses.items():
            for place in of_owner:
                places[owner, f"{place.member}:{place.descriptor}"[:TEXT_MAX]].append(place)
            yield
        file = _name_file(files, answer.origins.get(user, -1), user)
        for use in own:
            if use.reference:
                calls = places[use.reference[0], use.reference[1][:TEXT_MAX]]
                found = [
                    place for place in calls if not is_harmless_call(use.owner, place, sets_out=sets_out)
                ]
                if calls and not found:
                    continue
            else:
                found = lines.uses.get(use.owner, [])
            line = found[0].line if found else lines.first
            reason = Unverified(use.kind, file, line, use.api[:_NAME_MAX], _is_allowed(use, allowed))
            findings.append(Finding(user, use.owner, use.member, reason, tuple(found)))
            if len(findings) % _STEP == 0:
                yield
    return findings


def _merge(ties: Sequence[Unverified], findings: Iterable[Finding]) -> tuple[Unverified, ...]:
    """Return one reason for each API.

    The last to be cut off are those that no stub removes, and then the jars' classes, which graders trust if
    the solution uses them.
    """
    reasons: dict[str, Unverified] = {}
    places: dict[str, set[SourceLine]] = defaultdict(set)
    for reason in ties:
        reasons.setdefault(reason.api, reason)
    for finding in sorted(findings, key=lambda each: (each.reason.file, each.reason.line)):
        reason = finding.reason
        reasons.setdefault(reason.api, reason)
        places[reason.api] |= {SourceLine(reason.file, each.line) for each in finding.places or (reason,)}
    chosen = sorted(
        reasons.values(),
        key=lambda each: (each.allowed, each.kind is UnverifiedKind.API, _is_of_jdk(each.api), each.api),
    )
    listed = []
    for reason in sorted(chosen[:REASONS_MAX], key=_order):
        others = sorted(places[reason.api] - {SourceLine(reason.file, reason.line)})
        listed.append(msgspec.structs.replace(reason, others=tuple(others[:OTHER_PLACES_MAX])))
    return tuple(listed)


def _add_helpers(
    answer: CompilerResponse, found: TestClasses, own: int, trusted: Collection[str]
) -> Generator[None, None, TestClasses]:
    secret = set(found.secret)
    for name, source in answer.origins.items():
        if 0 <= source < own and not is_covered(_dotted(name), trusted):
            secret.add(_dotted(name))
        yield
    return attrs.evolve(found, secret=frozenset(secret))


def _find_submitted(
    answer: CompilerResponse, found: TestClasses, own: int, requested: Collection[str]
) -> Generator[None, None, tuple[list[str], frozenset[str]]]:
    """Return the classes to analyze, and the submission's own test classes that the tests do not mention."""
    if not own:
        return [name for name in answer.classes if _dotted(name) not in found.secret], frozenset()
    submitted = [name for name in answer.classes if not 0 <= answer.origins.get(name, -1) < own]
    candidates = [name for name in submitted if _dotted(name) in found.secret]
    if any(_dotted(name) in requested for name in candidates):
        return submitted, frozenset()
    of_tests = [answer.classes[name] for name in answer.classes.keys() - submitted] if candidates else []
    # A submission sees which of its classes were kept, so the literals of the tests must not count.
    tests = b"\n".join((yield from _list_types(of_tests)))
    outermost = {_outermost(name).rpartition("/")[2] for name in candidates}
    mentioned = {name for name in outermost if not name.isascii() or name.encode() in tests}
    unused = frozenset(name for name in candidates if _outermost(name).rpartition("/")[2] not in mentioned)
    return [name for name in submitted if name not in unused], unused


def _list_types(classes: Iterable[bytes]) -> Generator[None, None, set[bytes]]:
    """Return the class constants and the types in the descriptors of these class files."""
    types: set[bytes] = set()
    for data in classes:
        with suppress(MalformedClass):
            references = yield from read_references(data)
            members = chain(references.declared, (member for _owner, member in references.members))
            types.update(
                references.classes, references.visible, (each.partition(b":")[2] for each in members)
            )
    return types


def _outermost(name: str) -> str:
    return name.partition("$")[0]


def _dotted(name: str | bytes) -> str:
    return (name if isinstance(name, str) else name.decode("utf-8", "replace")).replace("/", ".")


def _is_of_jdk(name: str) -> bool:
    return name.replace(".", "/").encode("utf-8", "replace").startswith(JDK_PACKAGES)


def _is_allowed(use: _Use, allowed: Collection[str]) -> bool:
    if use.member in _JDBC_LOGS:
        return use.api in allowed
    return use.kind is UnverifiedKind.API and is_covered(use.api, allowed)


def _is_reason(tie: Tie, found: TestClasses, trusted: Collection[str]) -> bool:
    if tie.kind == "reaches":
        return not _is_safe_method(tie.name, trusted)
    return tie.kind != "uses" or tie.name in found.secret


def _describe_tie(tie: Tie, allowed: Collection[str]) -> Unverified:
    kind = _TIES[tie.kind]
    may_run = kind is UnverifiedKind.API and is_covered(tie.name, allowed)
    return Unverified(kind, tie.file[:_NAME_MAX], tie.line, tie.name[:_NAME_MAX], may_run)


def _is_safe_method(api: str, trusted: Collection[str]) -> bool:
    """Return whether a submission may call all overloads of a method such as `java.lang.Thread.sleep`."""
    owner, _dot, name = api.encode("utf-8", "replace").replace(b".", b"/").rpartition(b"/")
    if not owner.startswith(JDK_PACKAGES):
        return is_covered(api, trusted)
    rule = find_rule(owner)
    return rule is not None and rule.match(name + b":") is not None


def _read_lines(data: bytes) -> Generator[None, None, Lines]:
    try:
        return (yield from read_lines(data))
    except MalformedClass:
        return Lines(0, {}, {})


def _name_file(files: Sequence[str], number: int, class_name: str) -> str:
    name = files[number] if 0 <= number < len(files) else ""
    return (name or f"{_outermost(class_name).rpartition('/')[2]}.java")[:_NAME_MAX]


class _Scan:
    """Checks the references of a submission's classes. Each check yields a reason, or None."""

    def __init__(
        self,
        answer: CompilerResponse,
        found: TestClasses,
        submitted: Iterable[str],
        trusted: Collection[str],
        jar_classes: Mapping[str, JarClass],
    ) -> None:
        self._trusted = trusted
        self._own = set(map(_dotted, submitted))
        self._secret = found.secret - self._own
        self._known = set(map(_dotted, (*answer.classes, *answer.beside)))
        self._supertypes: dict[str, tuple[str, ...]] = {
            _dotted(name): (_dotted(each.superclass),) for name, each in jar_classes.items()
        }
        self._supertypes |= found.supertypes
        self._subtypes: dict[str, list[str]] = defaultdict(list)
        self.foreign: set[str] = set()
        self._references: dict[str, References] = {}

    def add(self, name: str, references: References) -> None:
        """Take a class of the submission.

        Raises:
            MalformedClass: its class file has another name, so references to it would escape the checks.
        """
        if _dotted(references.name) != _dotted(name):
            raise MalformedClass("another name")
        self._references[name] = references
        self._supertypes[_dotted(name)] = tuple(map(_dotted, references.supertypes))

    def check(self) -> Iterator[_Use | None]:
        """Check all classes."""
        inherited: dict[str, list[tuple[str, Rule]]] = defaultdict(list)
        yield from self._spread_rules(inherited)
        for heir, supertypes in self._supertypes.items():
            if heir not in self._own and heir not in self._secret:
                self.foreign.update(
                    name.replace(".", "/") for name in supertypes[:1] if self._is_foreign(name)
                )
            yield None
        for user, references in self._references.items():
            owners = references.supertypes.union(owner for owner, _member in references.members)
            for name in references.supertypes:
                rule = find_rule(name) if name.startswith(JDK_PACKAGES) else ALL
                yield None if rule is not None and is_open(rule) else _Use(user, _dotted(name), "")
            for name in references.classes:
                # A nested annotation is also among the class constants, as an inner class.
                is_annotation = b"L%b;" % name in references.invisible and name not in owners
                use = None if is_annotation else self._check_class(user, name)
                yield None if use and _only_asserts(use, name, references) else use
            for annotation in references.visible:
                yield self._check_class(user, annotation[1:-1])
            for owner, member in references.members:
                yield _check_member(user, owner, member, inherited)

    def list_subtypes(self, name: str) -> set[str]:
        """Return a type and all its subtypes, once `check` has begun to yield reasons."""
        return _reach({name}, self._subtypes)

    def check_protected(self, of_tests: Collection[bytes]) -> Iterator[_Use | None]:
        """Check for the calls that yield a stack trace, or stop a scanner of the tests' class files."""
        for user, references in self._references.items():
            for owner, member in references.members:
                api_owner = find_trace_reader(owner, member) or find_scanner_stopper(member, of_tests)
                yield _create_use(user, owner, member, api_owner) if api_owner else None

    def _check_class(self, user: str, internal_name: bytes) -> _Use | None:
        if internal_name.startswith(b"["):  # its class yields that of its elements
            internal_name = internal_name.lstrip(b"[")[1:-1]
        if not internal_name or internal_name.startswith(JDK_PACKAGES):
            return None
        name = _dotted(internal_name)
        if name in self._secret:
            return _Use(user, name, "", UnverifiedKind.TEST_CLASS)
        if name in self._known:
            return None
        if is_covered(name, self._trusted):
            self.foreign.add(name.replace(".", "/"))
            return None
        return _Use(user, name, "")

    def _is_foreign(self, name: str) -> bool:
        return name not in self._known and not _is_of_jdk(name)

    def _spread_rules(self, inherited: dict[str, list[tuple[str, Rule]]]) -> Iterator[None]:
        """Find the restricted JDK classes whose members a call on each of the program's types may reach.

        Those are the subtypes of such a class, and their supertypes: an interface may declare a method that
        an implementing class inherits from the JDK. If a class of the tests or of a jar extends one that the
        submission may not, none of its inherited members is allowed.
        """
        subtypes = self._subtypes
        for name, supertypes in self._supertypes.items():
            for supertype in supertypes:
                subtypes[supertype].append(name)
            yield None
        for root in subtypes:
            internal_name = root.replace(".", "/").encode("utf-8", "replace")
            rule = find_rule(internal_name)
            if rule is not None and rule is not ALL and is_open(rule):
                for name in _reach(_reach({root}, subtypes), self._supertypes):
                    inherited[name].append((root, rule))
            elif rule is not ALL and internal_name.startswith(JDK_PACKAGES):
                heirs = set(subtypes[root]) - self._own
                is_class = any(self._supertypes[name][0] == root for name in heirs)
                heirs = _reach(heirs, subtypes)
                for name in _reach(heirs, self._supertypes) if is_class else heirs:
                    inherited[name].append((root, _NO_MEMBER))
            yield None


def _only_asserts(use: _Use, name: bytes, references: References) -> bool:
    """Return whether a class's use of another one, which is not trusted, is limited to JUnit's assertions."""
    members = (member for owner, member in references.members if owner == name and member not in OF_OBJECT)
    is_plain = use.kind is UnverifiedKind.API and name not in references.supertypes
    return is_plain and is_assertion(name, members)


def _reach(start: set[str], edges: Mapping[str, Sequence[str]]) -> set[str]:
    return set(find_closure(start, lambda name: edges.get(name, ())))


def _create_use(user: str, owner: bytes, member: bytes, api_owner: str) -> _Use:
    reference = (_dotted(owner), member.decode("utf-8", "replace"))
    return _Use(user, api_owner, _dotted(member.partition(b":")[0]), reference=reference)


def _check_member(
    user: str, owner: bytes, member: bytes, inherited: Mapping[str, list[tuple[str, Rule]]]
) -> _Use | None:
    if member in OF_OBJECT:
        return None
    if owner.startswith(JDK_PACKAGES):
        rule = find_rule(owner)
        return (
            None
            if rule is not None and rule.match(member)
            else _create_use(user, owner, member, _dotted(owner))
        )
    for root, rule in inherited.get(_dotted(owner), ()) if inherited else ():
        if not rule.match(member):
            return _create_use(user, owner, member, root)
    return None
