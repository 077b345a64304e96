"""The JDKs and libraries of the cluster's workers, as leaders report them to this gateway."""

from __future__ import annotations

from collections.abc import Collection, Iterable
from math import inf

import msgspec

from cluster.core.jobs.gateway import refusals
from cluster.core.jobs.gateway.library_detector import LibraryDetector, find_foreign, find_test_runners
from cluster.wire.jobs import Helper, Judging, Options, Program, Refusal, Source
from cluster.wire.runtimes import Offer, collect_capabilities, feature_release, java_need, library_need

OFFER_RETENTION_S = 60.0
"""Seconds that an offer counts after its last report, so that no program is refused because a worker
restarts, or because a new leader has not heard all workers yet."""

Runtime = tuple[tuple[str, ...], tuple[str, ...]]
"""Versions of JDKs, and digests of libraries."""


class Inventory:
    """The distinct offers of all workers.

    An offer is a set of JDKs and libraries. Its expiry is infinite while the present leader reports it.
    Until a leader reports any, nothing is refused, and jobs wait for a worker as they do without an offer.
    No attribute is changed in place, so a shallow copy is a snapshot.
    """

    def __init__(self, default_java: int = 0) -> None:
        """Start without offers; `default_java` is the release of the JDK for programs that ask for none."""
        self.default_java = default_java
        self._known_until = -inf
        self._expires_at: dict[Offer, float] = {}
        self._capabilities: dict[Offer, frozenset[str]] = {}
        self._detector = LibraryDetector(())

    @property
    def offers(self) -> tuple[Offer, ...]:
        """The offers that count now."""
        return tuple(self._expires_at)

    @property
    def is_known(self) -> bool:
        """Whether a leader has reported the offers, so that programs can be completed."""
        return self._known_until > -inf

    def on_offers(self, offers: Collection[Offer], now: float) -> None:
        """Record the offers that the present leader reports; those that it leaves out count for a while."""
        self.on_leader_lost(now)
        self._known_until = inf
        self._expires_at = self._expires_at | dict.fromkeys(offers, inf)
        self._rebuild_indexes()

    def on_leader_lost(self, now: float) -> None:
        """Record that nobody reports the offers any longer; they count for a while."""
        self._known_until = min(self._known_until, now + OFFER_RETENTION_S)
        self._expires_at = {
            offer: min(expiry, now + OFFER_RETENTION_S) for offer, expiry in self._expires_at.items()
        }

    def expire(self, now: float) -> None:
        """Forget what was reported too long ago."""
        if self._known_until <= now:
            self._known_until = -inf
        self._expires_at = {offer: expiry for offer, expiry in self._expires_at.items() if expiry > now}
        self._rebuild_indexes()

    def next_expiry(self) -> float | None:
        """Return when `expire` has something to do."""
        expiries = [
            expiry for expiry in (self._known_until, *self._expires_at.values()) if -inf < expiry < inf
        ]
        return min(expiries, default=None)

    def _rebuild_indexes(self) -> None:
        self._capabilities = {offer: collect_capabilities((), offer) for offer in self._expires_at}
        self._detector = LibraryDetector(library for offer in self._expires_at for library in offer.libraries)

    # --- programs ----------------------------------------------------------------------------------

    def resolve(self, program: Program) -> Program | Refusal:
        """Fill in the JDK and the libraries that a program leaves out, or refuse what no worker can run.

        The JDK is the default one, and the libraries are those whose packages the sources mention, and those
        that run its unit tests. Its checker and its interactor run on the same worker, with libraries of
        their own. Unit tests check `assert` statements by default.
        """
        asked = program.options
        java = asked.java or self.default_java
        if java and asked.release > java:
            return refusals.refuse_release_above_jdk(asked.release, java, by_default=not asked.java)
        tests = program.unit_tests
        sources = (*program.sources, *(tests.sources if tests is not None else ()))
        libraries = self._resolve_libraries(asked.libraries, sources, java, program)
        if tests is not None and self._expires_at:
            libraries = self._add_test_runners(libraries, sources)
        assertions = asked.assertions or (tests is not None and not asked.assertions_off)
        options = msgspec.structs.replace(
            asked, java=java, libraries=tuple(sorted(libraries)), assertions=assertions
        )
        judging = self._complete_judging(program.judging, java) if program.judging is not None else None
        if self._expires_at and not self._find_matching_offers(options):
            return refusals.refuse_unsupported(options, self.offers, by_default=not asked.java)
        merged = _merge_helper_libraries(options, judging)
        if self._expires_at and not self._find_matching_offers(merged):
            return refusals.refuse_unsupported(merged, self.offers, by_default=not asked.java)
        if (options, judging) == (asked, program.judging):
            return program
        return msgspec.structs.replace(program, options=options, judging=judging)

    def _resolve_libraries(
        self, asked: Iterable[str], sources: Collection[Source], java: int, program: Program | Helper
    ) -> set[str]:
        """Return the libraries that are asked for, and those of other packages that the sources mention.

        A package that may be the program's own does not make it unsupported.
        """
        mentioned = self._detector.find_mentioned(sources)
        libraries = _choose_libraries(asked, mentioned.values())
        if mentioned and not self._find_matching_offers(Options(java=java, libraries=tuple(libraries))):
            libraries = _choose_libraries(
                asked, (mentioned[package] for package in find_foreign(mentioned, program))
            )
        return libraries | self._find_providers(libraries, sources, java)

    def _find_providers(self, libraries: set[str], sources: Iterable[Source], java: int) -> set[str]:
        """Return the service providers for the sources that one worker has with the JDK and the libraries.

        Nobody asked for them, so workers that differ in them must not make a program unsupported.
        """
        providers = self._detector.find_providers(sources)
        offers = (
            self._find_matching_offers(Options(java=java, libraries=tuple(libraries))) if providers else ()
        )
        choices = (providers & {library.name for library in offer.libraries} for offer in offers)
        return max(choices, key=lambda names: (len(names), sorted(names)), default=set())

    def _complete_judging(self, judging: Judging, java: int) -> Judging:
        """Fill in the libraries of checker and interactor."""
        found = {}
        for role in ("checker", "interactor"):
            helper: Helper | None = getattr(judging, role)
            if helper is not None:
                libraries = self._resolve_libraries(helper.options.libraries, helper.sources, java, helper)
                options = msgspec.structs.replace(helper.options, libraries=tuple(sorted(libraries)))
                found[role] = msgspec.structs.replace(helper, options=options)
        return msgspec.structs.replace(judging, **found)

    def _add_test_runners(self, libraries: set[str], sources: Collection[Source]) -> set[str]:
        """Add what runs the unit tests in the sources, if none of the libraries does."""
        completed = set(libraries)
        for package, default in find_test_runners(sources).items():
            providers = {
                library.name
                for offer in self._expires_at
                for library in offer.libraries
                if any(f"{name}.".startswith(f"{package}.") for name in library.packages)
            }
            if not completed & (providers or {default}):
                completed.add(min(providers or {default}))
        return completed

    def _find_matching_offers(self, options: Options) -> list[Offer]:
        needs = {java_need(options.java)} if options.java else set()
        needs.update(map(library_need, options.libraries))
        return [offer for offer, capabilities in self._capabilities.items() if capabilities >= needs]

    def list_runtimes(self, options: Options) -> list[Runtime]:
        """Return the JDKs and libraries that may run a completed program: they decide its result (C1)."""
        found = set()
        for offer in self._find_matching_offers(options):
            own = offer.java[:1]
            asked = tuple(version for version in offer.java if feature_release(version) == options.java)
            digests = tuple(
                library.digest for library in offer.libraries if library.name in options.libraries
            )
            found.add((asked if options.java else own, digests))
        return sorted(found)


def _choose_libraries(asked: Iterable[str], packages: Iterable[frozenset[str]]) -> set[str]:
    """Return the libraries that are asked for, and one of the libraries that have each package."""
    libraries = set(asked)
    # Packages with one candidate first: that library may have the others too, as JUnit 4 has Hamcrest.
    for providers in sorted(packages, key=len):
        if not libraries & providers:
            libraries.add(min(providers))
    return libraries


def _merge_helper_libraries(options: Options, judging: Judging | None) -> Options:
    """Return a program's options with the libraries of its checker and its interactor, too."""
    helpers = (judging.checker, judging.interactor) if judging is not None else ()
    helper_libraries = {name for helper in helpers if helper is not None for name in helper.options.libraries}
    return msgspec.structs.replace(options, libraries=tuple(sorted({*options.libraries, *helper_libraries})))
