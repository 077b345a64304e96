"""Reviews the classes of jars that protected tests trust only because the solution uses them.

A library that reflects for its caller, as Gson does, lets a submission read the private fields of the tests'
objects. Refusing it would fail every honest submission, so its uses are allowed and stay `unverified`.
"""

from __future__ import annotations

import re
from collections.abc import Collection, Iterable, Iterator, Mapping
from functools import cache

import attrs

from cluster.api.jars import InvalidJar, list_jar
from cluster.archives.member import ArchiveError
from cluster.formatting import abbreviate
from cluster.source.usage import find_closure
from cluster.teaching.scoring.model.offers import offer_list
from cluster.teaching.scoring.points.protection import Policy
from cluster.teaching.scoring.points.rubric import Rubric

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


def review_trusted_jars(rubric: Rubric) -> Rubric:
    """Withdraw the trust in jars that reflect, and name each jar in a warning unless `trusted` covers it."""
    policy = rubric.policy
    jars = _Jars(rubric.assignment.jars)
    derived = policy.trusted.difference(rubric.assignment.settings.trusted)
    if not policy.is_protected or not derived:
        return rubric
    warnings = []
    unverified = []
    for jar in rubric.assignment.jars:
        classes = jars.select_classes(jar, derived)
        if not classes:
            continue
        names = abbreviate(classes)
        setting = f"{offer_list('trusted', rubric.assignment.settings.trusted, classes)} in assignment.yml"
        if jars.reflects(jar):
            unverified += classes
            warnings.append(
                f"{jar} uses reflection, with which a submission could read the tests' objects. Submissions "
                f"may use {names}, as the solution does, but are then unverified. To accept that risk "
                f"without a remark, write {setting}"
            )
        else:
            warnings.append(
                f"protected tests trust {names} of {jar}, because the solution does: to confirm that no "
                f"submission can reach the tests through them, write {setting}"
            )
    if unverified:
        policy = _allow_without_trust(policy, unverified)
    return attrs.evolve(rubric, policy=policy, warnings=(*rubric.warnings, *warnings))


def _allow_without_trust(policy: Policy, classes: Collection[str]) -> Policy:
    """Return a policy under which uses of these classes run, but make a submission unverified."""
    allowed_before = () if isinstance(policy.protected, bool) else policy.protected
    allowed = dict.fromkeys([*allowed_before, *classes])
    return attrs.evolve(policy, protected=tuple(allowed), trusted=policy.trusted.difference(classes))


def describe_used_jars(contents: Mapping[str, bytes], used: Collection[str]) -> Iterator[str]:
    """Yield a line for each jar of which the solution uses some of these classes."""
    jars = _Jars(contents)
    for jar in contents:
        if classes := jars.select_classes(jar, used):
            line = f"the solution uses {abbreviate(classes)} of {jar}"
            if jars.reflects(jar):
                line += ", with whose reflection a submission could read the tests' objects"
            yield line


class _Jars:
    """The jars of an assignment. Each is unpacked only if a trusted class may call it."""

    def __init__(self, jars: Mapping[str, bytes]) -> None:
        self._jars = jars
        self._read_code = cache(self._unpack)

    def select_classes(self, jar: str, names: Iterable[str]) -> list[str]:
        """Return those of the classes that a jar has."""
        return sorted(name for name in names if self._has_class(jar, name))

    def reflects(self, jar: str) -> bool:
        """Whether a jar reflects, or one that it uses. An unreadable one may."""
        try:
            reachable = find_closure([jar], self._list_used)
            return any(map(self._reflects_itself, reachable))
        except (InvalidJar, ArchiveError):
            return True

    def _has_class(self, jar: str, name: str) -> bool:
        path = name.replace(".", "/") + _CLASS
        return path.encode() in self._jars[jar]  # an archive does not compress the names of its files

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
