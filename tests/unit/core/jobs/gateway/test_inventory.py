"""A gateway's knowledge of the workers' JDKs and libraries, and how it completes programs (W15, C1)."""

from __future__ import annotations

import pytest
from msgspec.structs import replace

from cluster.core.jobs.gateway.inventory import OFFER_RETENTION_S, Inventory
from cluster.core.jobs.gateway.library_detector import detect_unit_tests, may_need_libraries
from cluster.limits import MIB
from cluster.wire.jobs import (
    Helper,
    Input,
    Judging,
    Options,
    Program,
    Refusal,
    RefusalReason,
    Source,
    Support,
    UnitTests,
    Upload,
)
from cluster.wire.runtimes import Library, Offer

JUNIT4 = Library("junit4", ("org.junit", "junit"), "4")
JUNIT5 = Library("junit5", ("org.junit.jupiter", "org.opentest4j"), "5")
ASSERTJ = Library("assertj", ("org.assertj",), "a")
ALL = (ASSERTJ, JUNIT4, JUNIT5)


def program(text: str = "class A {}", **options: object) -> Program:
    return Program((Source("A.java", text),), options=Options(**options))


def inventory(*offers: Offer, default: int = 0) -> Inventory:
    known = Inventory(default)
    known.on_offers(offers, 0.0)
    return known


@pytest.mark.parametrize(
    ("text", "libraries"),
    [
        ("import org.junit.jupiter.api.Test;", ("junit5",)),
        ("import static org.assertj.core.api.Assertions.*;", ("assertj",)),
        ("import org.junit.Test;", ("junit4",)),
        ("class A { junit.framework.TestCase t; }", ("junit4",)),
        ("import org.junit.Test; import org.junit.jupiter.api.Test;", ("junit4", "junit5")),
        ("class A { Object o = org.junit.jupiter.api.Assertions.class; }", ("junit5",)),
        ("import my.org.junit.Test;", ()),
        ("import xorg.junit.Test; import $org.junit.Test;", ()),
        ("import org.junitx.Test;", ()),
        ("import java.util.*;", ()),
    ],
)
def test_libraries_are_added_for_mentioned_packages(text: str, libraries: tuple[str, ...]) -> None:
    completed = inventory(Offer(("17.0.1",), ALL)).resolve(program(text))
    assert isinstance(completed, Program)
    assert completed.options.libraries == libraries


def test_named_library_that_has_the_package_is_enough() -> None:
    other = Library("junit6", ("org.junit.jupiter",), "6")
    known = inventory(Offer(("17",), (*ALL, other)))
    text = "import org.junit.jupiter.api.Test;"
    assert known.resolve(program(text, libraries=("junit6",))).options.libraries == ("junit6",)
    assert known.resolve(program(text)).options.libraries == ("junit5",)


@pytest.mark.timeout(20)
def test_search_of_a_long_source_is_fast() -> None:
    """A search that is not linear would reach the timeout."""
    known = inventory(Offer(("17",), ALL))
    for text in ("x = y + 1; " * (MIB // 11), "xorg.junit." * (MIB // 11), "org.juni" * (MIB // 8)):
        assert known.resolve(program(text)).options.libraries == ()


LIBRARIES_AND_REMEDY = (
    "available: assertj, junit4, junit5. "
    "To add one, name its jars in java.libraries; `javacluster doctor` shows how to install JUnit"
)


@pytest.mark.parametrize(
    ("options", "words"),
    [
        ({"java": 99}, "no worker has Java 99; available: 17, 21"),
        ({"libraries": ("junit6",)}, f"no worker has the library junit6; {LIBRARIES_AND_REMEDY}"),
        ({"libraries": ("a", "b")}, f"no worker has the libraries a, b; {LIBRARIES_AND_REMEDY}"),
        (
            {"java": 21, "libraries": ("junit5",)},
            "no worker has both Java 21 and junit5: junit5 is available with Java 17",
        ),
        (
            {"java": 21, "libraries": ("assertj", "junit5")},
            "no worker has Java 21, assertj and junit5: with Java 21, available: assertj, junit4",
        ),
        ({"libraries": ("assertj", "junit4")}, None),
        (
            {"libraries": ("assertj", "junit5")},
            "no worker has both assertj and junit5: they are on different workers",
        ),
        ({"java": 17, "release": 21}, "release 21 is above Java 17: ask for Java 21 or a lower release"),
        ({"java": 21, "release": 17}, None),
    ],
)
def test_refusal_lists_the_available_jdks_and_libraries(
    options: dict[str, object], words: str | None
) -> None:
    known = inventory(Offer(("17.0.1",), (JUNIT5,)), Offer(("21.0.1",), (ASSERTJ, JUNIT4)))
    found = known.resolve(program(**options))
    if words is None:
        assert isinstance(found, Program)
    else:
        assert isinstance(found, Refusal)
        assert found.reason == RefusalReason.UNSUPPORTED
        assert found.message == words


def test_default_jdk_is_filled_in_and_named_where_it_is_missing() -> None:
    known = inventory(Offer(("21.0.1", "17.0.1")), default=17)
    assert known.resolve(program()).options.java == 17
    assert known.resolve(program(java=21)).options.java == 21
    above = known.resolve(program(release=21))
    assert above.message == (
        "release 21 is above Java 17, the cluster's default: ask for Java 21 or a lower release"
    )
    missing = inventory(Offer(("21.0.1",)), default=17).resolve(program())
    assert missing.message == "no worker has Java 17, the cluster's default; available: 21"
    assert missing.reason is RefusalReason.NO_WORKER, "the client has asked for nothing unusual"


def test_nothing_is_refused_until_an_offer_is_known() -> None:
    asked = program("import org.junit.Test;", java=99, libraries=("x",))
    assert Inventory().resolve(asked) == asked
    assert inventory().resolve(asked) == asked


def test_offer_is_retained_after_its_last_report() -> None:
    """A worker restarts, then the leader is lost, and its successor has not heard of that worker yet."""
    old = Offer(("17",))
    new = Offer(("21",))
    known = inventory(old, new)
    assert known.next_expiry() is None
    known.on_offers((new,), 100.0)
    known.on_leader_lost(110.0)
    assert known.next_expiry() == 100.0 + OFFER_RETENTION_S
    known.expire(100.0 + OFFER_RETENTION_S)
    assert known.offers == (new,)
    assert known.is_known
    known.on_offers((new,), 165.0)
    assert known.next_expiry() is None
    known.on_leader_lost(200.0)
    known.expire(200.0 + OFFER_RETENTION_S)
    assert known.offers == ()
    assert known.is_known is False
    assert known.next_expiry() is None


def test_c1_runtimes_of_a_program_are_those_that_may_run_it() -> None:
    other = replace(JUNIT5, digest="other")
    known = inventory(
        Offer(("17.0.1", "21.0.1"), (JUNIT5,)), Offer(("21.0.2",), (JUNIT5,)), Offer(("17.0.1",), (other,))
    )
    assert known.list_runtimes(Options()) == [(("17.0.1",), ()), (("21.0.2",), ())]
    assert known.list_runtimes(Options(java=21)) == [(("21.0.1",), ()), (("21.0.2",), ())]
    assert known.list_runtimes(Options(java=17, libraries=("junit5",))) == [
        (("17.0.1",), ("5",)),
        (("17.0.1",), ("other",)),
    ]


@pytest.mark.parametrize(
    ("text", "may"),
    [
        (
            "import java.util.*; import static javax.swing.X.y; import jdk.Z; class A { int important; }",
            False,
        ),
        ("import org.junit.Test;", True),
        ("import static junit.framework.Assert.*;", True),
        ("class A { Object o = org.junit.Assert.class; }", True),
        ("class A { int x = my.org.y; }", False),
    ],
)
def test_only_sources_that_name_others_classes_may_need_libraries(text: str, may: bool) -> None:
    assert may_need_libraries(program(text)) == may
    assert may_need_libraries(replace(program(text), unit_tests=UnitTests()))


VINTAGE = Library("junit-vintage", ("org.junit.vintage",), "v")
RUNS = Library("junit5", ("org.junit.jupiter", "org.junit.platform", "org.opentest4j"), "5")


@pytest.mark.parametrize(
    ("text", "libraries"),
    [
        ("import org.junit.jupiter.api.Test;", ("junit5",)),
        ("import org.junit.Test;", ("junit-vintage", "junit4", "junit5")),
        ("class A extends junit.framework.TestCase {}", ("junit-vintage", "junit4", "junit5")),
        ("import org.assertj.core.api.Assertions;", ("assertj", "junit5")),
        ("class A {}", ("junit5",)),
    ],
)
def test_unit_tests_get_their_imported_libraries_and_a_runner(text: str, libraries: tuple[str, ...]) -> None:
    known = inventory(Offer(("17",), (*ALL[:2], VINTAGE, RUNS)))
    tests = UnitTests((Source("ATest.java", text),))
    assert known.resolve(replace(program(), unit_tests=tests)).options.libraries == libraries
    assert known.resolve(replace(program(text), unit_tests=UnitTests())).options.libraries == libraries


def test_another_library_may_run_unit_tests() -> None:
    alone = Library("console", ("org.junit.jupiter", "org.junit.platform", "org.junit.vintage"), "c")
    known = inventory(Offer(("17",), (JUNIT4, alone)))
    tests = UnitTests((Source("ATest.java", "import org.junit.Test;"),))
    completed = known.resolve(replace(program(), unit_tests=tests))
    assert completed.options.libraries == ("console", "junit4")


def test_standalone_jar_of_junit_runs_tests_of_junit_4():
    packages = (
        "junit.framework",
        "org.junit",
        "org.junit.jupiter",
        "org.junit.platform",
        "org.junit.vintage",
    )
    standalone = replace(ASSERTJ, name="junit5", packages=packages)
    tests = UnitTests((Source("ATest.java", "import org.junit.Test;"),))
    completed = inventory(Offer(("17",), (standalone,))).resolve(replace(program(), unit_tests=tests))
    assert completed.options.libraries == ("junit5",)


def test_unit_tests_without_a_worker_that_can_run_them_are_refused() -> None:
    tests = UnitTests((Source("ATest.java", "import org.junit.Test;"),))
    refused = inventory(Offer(("17",), (ASSERTJ,))).resolve(replace(program(), unit_tests=tests))
    assert isinstance(refused, Refusal)
    assert refused.message.startswith(
        "no worker has the libraries junit-vintage, junit4, junit5; available: assertj. "
    )


@pytest.mark.parametrize(
    ("text", "has_tests"),
    [
        ("import org.junit.jupiter.api.*; class A { @Test void t() {} }", True),
        ("import org.junit.jupiter.params.*; class A { @ParameterizedTest void t(int a) {} }", True),
        ("class A extends junit.framework.TestCase { public void testIt() {} }", True),
        ("import org.junit.*; class A { @Test void t() {} static void main () {} }", False),
        ("import org.junit.*; class A { @Test void t() {} public String run() { return null; } }", False),
        ("import org.junit.*; class A { }", False),
        ("class A { @Test void t() {} }", False),
    ],
)
def test_program_of_unit_tests_alone_is_detected(text: str, has_tests: bool) -> None:
    found = program(text)
    assert detect_unit_tests(found) == (replace(found, unit_tests=UnitTests()) if has_tests else found)
    for asked in ({"main_class": "A"}, {"inputs": (Input(("x",)),)}, {"judging": Judging(())}):
        assert detect_unit_tests(replace(found, **asked)).unit_tests is None


def test_checker_has_the_libraries_that_it_imports_on_the_programs_worker() -> None:
    checker = Helper((Source("", "import org.assertj.core.api.*; class Check {}"),))
    judged = replace(program("import org.junit.Test;"), judging=Judging((), checker=checker))
    completed = inventory(Offer(("17",), ALL)).resolve(judged)
    assert completed.options.libraries == ("junit4",)
    assert completed.judging.checker.options.libraries == ("assertj",)
    refused = inventory(Offer(("17",), (JUNIT4,)), Offer(("17",), (ASSERTJ,))).resolve(judged)
    assert refused.message == "no worker has both assertj and junit4: they are on different workers"
    assert may_need_libraries(replace(program(), judging=judged.judging))


def test_libraries_that_run_tests_are_chosen_once_an_offer_is_known() -> None:
    asked = replace(program(), unit_tests=UnitTests())
    assert Inventory().resolve(asked).options.libraries == ()


OWN_ASSERTJ = (
    Source("A.java", "import org.assertj.core.Own; class A { java.sql.Driver driver; }"),
    Source("org/assertj/core/Own.java", "package org.assertj.core; public class Own {}"),
)


def test_package_that_the_program_has_does_not_make_it_unsupported() -> None:
    driver = Library("h2", ("org.h2",), services=("java.sql.Driver",))
    known = inventory(Offer(("17.0.1",), (ASSERTJ, driver)), Offer(("21.0.1",)))

    def complete(java, sources=OWN_ASSERTJ, **fields):
        return known.resolve(Program(sources, options=Options(java=java), **fields))

    assert complete(17).options.libraries == ("assertj", "h2")
    assert complete(21).options.libraries == ()
    assert complete(21, OWN_ASSERTJ[:1], support=Support(OWN_ASSERTJ[1:])).options.libraries == ()
    assert complete(21, OWN_ASSERTJ[:1], uploads=(Upload("files", "0", jar=True),)).options.libraries == ()
    assert isinstance(complete(21, OWN_ASSERTJ[:1]), Refusal)


def test_submission_cannot_stand_in_for_a_library_of_the_tests() -> None:
    known = inventory(Offer(("17.0.1",), ALL), Offer(("21.0.1",), (JUNIT5,)))
    asked = Program(OWN_ASSERTJ[1:], options=Options(java=21), unit_tests=UnitTests(OWN_ASSERTJ[:1]))
    assert "assertj" in known.resolve(asked).message


@pytest.mark.parametrize(
    ("unit_tests", "is_off", "is_on"),
    [(UnitTests(), False, True), (UnitTests(), True, False), (None, False, False)],
)
def test_unit_tests_check_assertions_unless_the_request_turns_them_off(unit_tests, is_off, is_on):
    asked = replace(program(assertions_off=is_off), unit_tests=unit_tests)
    assert inventory(Offer(("17",), ALL)).resolve(asked).options.assertions is is_on
