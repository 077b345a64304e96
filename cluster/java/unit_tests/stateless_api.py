"""Decides from class files whether unit tests may run several times in one JVM.

A new class loader resets the static state of the tests and the program, but not that of the JDK and the test
libraries. A member of the JDK must be both deterministic and shareable, so there are no clocks, random
numbers, threads or files. Of the libraries, only assertions and the annotations that describe tests are
listed: no timeouts, temporary folders, extensions or settings.
"""

from __future__ import annotations

import re
from collections.abc import Generator, Iterable
from functools import lru_cache

from cluster.java.compile import allowlist
from cluster.java.compile.allowlist import ALL, Rule, all_but, only
from cluster.java.compile.nondeterminism import find_unlisted
from cluster.java.compile.references import CLASS_DESCRIPTOR, JDK_PACKAGES, References
from cluster.java.compile.shareable import find_shared_rule

_LIBRARY_PACKAGES = (b"junit/", b"org/junit/", b"org/opentest4j/", b"org/hamcrest/", b"org/assertj/")

_ASSERTED_TYPES = """Array BigDecimal BigInteger Boolean BooleanArray Byte ByteArray CharArray CharSequence
    Character Collection Comparable Double DoubleArray Enumerable Float FloatArray IntArray Integer Iterable
    List Long LongArray Map Object ObjectArray Optional OptionalDouble OptionalInt OptionalLong Short
    ShortArray String Throwable"""

_LIBRARIES: allowlist.Table = (
    ("org/junit/jupiter/api", "Assertions", all_but(r"assertTimeout\w*")),
    (
        "org/junit/jupiter/api",
        """AfterAll AfterEach Assumptions BeforeAll BeforeEach Disabled DisplayName DisplayNameGeneration
        DisplayNameGenerator DisplayNameGenerator$ReplaceUnderscores DynamicContainer DynamicNode DynamicTest
        MethodOrderer MethodOrderer$DisplayName MethodOrderer$MethodName MethodOrderer$OrderAnnotation Named
        Nested Order RepeatedTest RepetitionInfo Tag Tags Test TestFactory TestInfo TestInstance
        TestInstance$Lifecycle TestMethodOrder function/Executable function/ThrowingConsumer
        function/ThrowingSupplier""",
        ALL,
    ),
    (
        "org/junit/jupiter/params",
        """ParameterizedTest provider/Arguments provider/CsvSource provider/EmptySource provider/EnumSource
        provider/EnumSource$Mode provider/MethodSource provider/NullAndEmptySource provider/NullSource
        provider/ValueSource""",
        ALL,
    ),
    (
        "org/junit",
        """After AfterClass Assert Assume Before BeforeClass ComparisonFailure FixMethodOrder Ignore Rule Test
        function/ThrowingRunnable rules/ExpectedException rules/TestName runner/RunWith runners/JUnit4
        runners/MethodSorters runners/Parameterized runners/Parameterized$Parameter
        runners/Parameterized$Parameters""",
        ALL,
    ),
    ("junit/framework", "Assert AssertionFailedError TestCase", ALL),
    ("org/opentest4j", "AssertionFailedError", ALL),
    (
        "org/hamcrest",
        "CoreMatchers Matcher MatcherAssert Matchers core/Is core/IsEqual core/IsNot core/IsNull",
        all_but("hasXPath"),
    ),
    (
        "org/assertj/core/api",
        "Assertions AssertionsForClassTypes",
        only(r"assertThat\w* atIndex catchThrowable\w* entry fail offset tuple within withPrecision"),
    ),
    # The members that are left out change AssertJ's global settings.
    (
        "org/assertj/core/api",
        "AbstractAssert ThrowableAssert$ThrowingCallable ThrowableAssertAlternative ThrowableTypeAssert "
        + " ".join(f"{name}Assert Abstract{name}Assert" for name in _ASSERTED_TYPES.split()),
        all_but(r"(set|register)\w+"),
    ),
    ("org/assertj/core", "data/Index data/MapEntry data/Offset groups/Tuple", ALL),
)
_LIBRARY_RULES = allowlist.index(_LIBRARIES)

_REDIRECTED = re.compile(rb"java/io/File(Descriptor|InputStream|OutputStream|Reader|Writer)")
"""These classes and `Locale.setDefault` are shareable only with `Redirects.java`, which unit tests lack."""
_KEEPS_LOCALE = all_but("setDefault")

_RESOURCE_ERRORS = re.compile(rb"L?java/lang/(StackOverflow|OutOfMemory|VirtualMachine)Error;?")
"""A test that expects one of these would pass at another point than in a new JVM."""

_PARAMETER_TYPE = re.compile(rb"L(javax?/[^;]*);")
_VALUE_TYPE = re.compile(rb"java/(?!util/Formatter)(lang|math|time|util(/function|/stream)?)/[\w$]+")
"""JDK classes that a parameterized test may take. JUnit calls constructors such as `PrintStream(String)`."""


def find_obstacle(classes: Iterable[bytes]) -> Generator[None, None, bytes | None]:
    """Return a reason why each run of these tests needs a JVM of its own, or None; yields between steps."""
    packages = (*JDK_PACKAGES, *_LIBRARY_PACKAGES)
    return (yield from find_unlisted(classes, _find_rule, _ClassCheck(), packages))


@lru_cache(maxsize=1024)
def _find_rule(class_name: bytes) -> Rule | None:
    if class_name.startswith(_LIBRARY_PACKAGES):
        return _LIBRARY_RULES.get(class_name)
    deterministic = allowlist.find_rule(class_name)
    shareable = find_shared_rule(class_name)
    if deterministic is None or shareable is None or _REDIRECTED.fullmatch(class_name):
        return None
    rules = [deterministic, shareable]
    if class_name == b"java/util/Locale":
        rules.append(_KEEPS_LOCALE)
    return re.compile(b"".join(b"(?=%b)" % rule.pattern for rule in rules if rule != ALL))


class _ClassCheck:
    """Checks the annotations, and the code that JUnit calls because of them."""

    def __init__(self) -> None:
        self._is_parameterized = False
        self._parameter: bytes | None = None

    def __call__(self, references: References) -> bytes | None:
        texts = references.texts
        if references.name.startswith((*JDK_PACKAGES, *_LIBRARY_PACKAGES)):
            return references.name
        for text in texts:
            name = found[1] if (found := CLASS_DESCRIPTOR.fullmatch(text)) else b""
            if name.startswith(_LIBRARY_PACKAGES) and name not in _LIBRARY_RULES:
                return name
            if _RESOURCE_ERRORS.fullmatch(text):
                return text
        if b"Lorg/junit/Test;" in texts and b"timeout" in texts:
            return b"org/junit/Test.timeout"
        if b"Lorg/junit/jupiter/params/provider/MethodSource;" in texts and any(b"#" in t for t in texts):
            return b"a method source in another class"
        self._is_parameterized |= b"Lorg/junit/jupiter/params/ParameterizedTest;" in texts
        for member in references.declared:
            for name in _PARAMETER_TYPE.findall(member.partition(b"(")[2].partition(b")")[0]):
                if not (_VALUE_TYPE.fullmatch(name) and _find_rule(name)):
                    self._parameter = name
        return self._parameter if self._is_parameterized else None
