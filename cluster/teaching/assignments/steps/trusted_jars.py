"""Infers the classes of jars that a submission may use.

A library that reflects for its caller, as Gson does, lets a submission read the private fields of the tests'
objects. Only the teacher can allow such a library.
"""

from __future__ import annotations

import re
from collections.abc import Mapping
from functools import cache

import attrs

from cluster.api.jars import InvalidJar, list_jar
from cluster.api.protection import is_covered
from cluster.api.schemas import API_NAMES_MAX
from cluster.archives.member import ArchiveError
from cluster.source.declarations import is_identifier
from cluster.source.usage import find_closure, find_named_classes
from cluster.teaching.scoring.model.assignment import Assignment, Role
from cluster.teaching.scoring.points.helper_classes import select_helpers
from cluster.teaching.scoring.points.java_names import strip_nested, strip_package
from cluster.teaching.scoring.points.protection import Policy
from cluster.teaching.scoring.points.responses import ProgramOutcome
from cluster.teaching.scoring.points.trusted_classes import is_named_like_reference, may_have_answers

_NEVER_TRUSTED = (
    "java",
    "javax",
    "jdk",
    "sun",
    "com.sun",
    "junit",
    "org.junit",
    "org.opentest4j",
    "org.hamcrest",
)
"""The JDK, and the packages that belong to the tests even if their jar does not reflect."""
_CLASS = ".class"
_PREFIX_DEPTH = 3
"""Parts of a package's name that identify a library, as in `com/google/gson`."""

_REFLECTION = re.compile(
    rb"java/lang/reflect/(?:Field|Method|Constructor|AccessibleObject|Proxy)"
    rb"|java/io/Object(?:In|Out)putStream|java/beans/|javax/(?:script|xml/bind)/|sun/misc/|jdk/internal/"
    rb"|find(?:Virtual|Static|Special|Constructor|Getter|Setter|VarHandle)|privateLookupIn|defineClass"
    rb"|\((?:Ljava/lang/Module;)?Ljava/lang/String;(?:ZLjava/lang/ClassLoader;|Z)?\)Ljava/lang/Class;"
    rb"|java/util/ServiceLoader|\)Ljava/util/ResourceBundle;|FieldUpdater|javax/swing/UIDefaults"
    rb"|org/(?:assertj|hamcrest/beans|junit/platform|junit/runner|mockito|objenesis)/|net/bytebuddy/"
)
"""Names in the constant pool of a class that reflects, or that calls one of the cluster's libraries to."""


def trust_jars(policy: Policy, assignment: Assignment, reference: ProgramOutcome) -> Policy:
    """Trust each jar that the solution uses, or each jar without one, apart from the tests' own classes."""
    jars = _Jars(assignment.jars)
    used = {strip_nested(reason.api) for reason in reference.unverified or ()}
    tests = [source.text for source in (*assignment.select(Role.TEST), *select_helpers(assignment))]
    trusted = set(policy.trusted)
    for jar in assignment.jars:
        classes = jars.list_classes(jar)
        if (assignment.solution and used.isdisjoint(classes)) or jars.reflects(jar):
            continue
        tested = {name for text in tests for name in find_named_classes(text, classes)}
        secret = {name for name in tested if assignment.solution or may_have_answers(assignment, [name])}
        # A namesake of a students' class would do their work.
        secret.update(name for name in classes if strip_package(name) in policy.simple_names)
        others = {name for name in classes - secret if not is_named_like_reference(name)}
        trusted |= classes & used
        if len(trusted | others | policy.own) < API_NAMES_MAX:
            trusted |= others
    return attrs.evolve(policy, trusted=frozenset(trusted))


class _Jars:
    """The jars of an assignment. Each is unpacked only if a trusted class may call it."""

    def __init__(self, jars: Mapping[str, bytes]) -> None:
        self._jars = jars
        self._read_code = cache(self._unpack)

    def list_classes(self, jar: str) -> set[str]:
        """Return the top-level classes of a jar that may be trusted. An unreadable jar has none."""
        try:
            paths = [member.name for member in list_jar(self._jars[jar]) if member.name.endswith(_CLASS)]
        except (InvalidJar, ArchiveError):
            return set()
        parts = (path.removesuffix(_CLASS).split("/") for path in paths if "$" not in path)
        names = (".".join(each) for each in parts if all(map(is_identifier, each)))
        return {name for name in names if not is_covered(name, _NEVER_TRUSTED)}

    def reflects(self, jar: str) -> bool:
        """Whether a jar reflects, or one that it uses. An unreadable one may."""
        try:
            reachable = find_closure([jar], self._list_used)
            return any(map(self._reflects_itself, reachable))
        except (InvalidJar, ArchiveError):
            return True

    def _reflects_itself(self, jar: str) -> bool:
        return bool(_REFLECTION.search(self._read_code(jar)))

    def _list_used(self, jar: str) -> list[str]:
        if self._reflects_itself(jar):
            return []  # no further jar can change the answer
        return [other for other in self._jars if self._uses(jar, other)]

    def _uses(self, jar: str, other: str) -> bool:
        code = self._read_code(jar)
        return any(prefix in code for prefix in self._list_prefixes(other))

    def _list_prefixes(self, jar: str) -> set[bytes]:
        """Return how the names of a jar's classes begin."""
        prefixes = set()
        for member in list_jar(self._jars[jar]):
            if member.name.endswith(_CLASS) and member.name != f"module-info{_CLASS}":
                *package, simple_name = member.name.removesuffix(_CLASS).split("/")
                prefix = "/".join(package[:_PREFIX_DEPTH]) if package else simple_name
                prefixes.add(prefix.encode())
        return prefixes

    def _unpack(self, jar: str) -> bytes:
        members = list_jar(self._jars[jar])
        return b"".join(member.read(member.size) for member in members if member.name.endswith(_CLASS))
