"""Refusals by the gateway itself when the cluster gives no result, and when to try again (W10, W11)."""

from __future__ import annotations

from collections.abc import Collection, Sequence

from cluster.wire.jobs import Options, Refusal, RefusalReason
from cluster.wire.runtimes import Offer, feature_release

RETRY_LEADER_S = 1.0
"""`Retry-After` without a leader: an election takes less."""

RETRY_UNAVAILABLE_S = 5.0
RETRY_OVERLOADED_S = 2.0

RETRY_UNSUPPORTED_S = 60.0
"""`Retry-After` where another worker, or other options, must come first."""


_VERSION_OPTION = "java.version"
_LIBRARIES_OPTION = "libraries"
"""Options of a request that no worker may meet."""
_ADD_LIBRARY_ADVICE = (
    "To add one, name its jars in java.libraries; `javacluster doctor` shows how to install JUnit"
)


def refuse_stopping() -> Refusal:
    """Refuse because this gateway is draining."""
    return Refusal(RefusalReason.STOPPING, "this gateway is stopping: use another one", RETRY_UNAVAILABLE_S)


def refuse_queue_full(requests: int) -> Refusal:
    """Refuse because there is no capacity for another request, or for another one of this tenant."""
    text = (
        f"the gateway's queue is full ({requests} requests), or this tenant's part of it: try again later "
        "(gateway.pending_max, gateway.pending_bytes)"
    )
    return Refusal(RefusalReason.OVERLOADED, text, RETRY_OVERLOADED_S)


def refuse_no_leader(cause: tuple[RefusalReason, str], waited_s: float) -> Refusal:
    """Refuse because there was no leader to take the job; `cause` says what is missing."""
    reason, text = cause
    return Refusal(reason, f"waited {waited_s:g} s for a leader: {text}", RETRY_LEADER_S)


def refuse_leader_release() -> Refusal:
    """Refuse because the job needs a higher level than the leader's, and no other leader came (V3)."""
    text = "the leader's release does not support this request: finish the update of the cluster"
    return Refusal(RefusalReason.NO_WORKER, text, RETRY_UNAVAILABLE_S)


def refuse_no_worker() -> Refusal:
    """Refuse because no worker of the cluster has been ready while the job waited."""
    text = "no worker can run programs now: `javacluster status` or /cluster-info shows why"
    return Refusal(RefusalReason.NO_WORKER, text, RETRY_UNAVAILABLE_S)


def refuse_slow_leader() -> Refusal:
    """Refuse because the leader, while the job waited, had not read the jobs sent before it (W14)."""
    text = "the leader accepts jobs from this gateway too slowly: try again later"
    return Refusal(RefusalReason.OVERLOADED, text, RETRY_OVERLOADED_S)


def refuse_slow_uploads() -> Refusal:
    """Refuse because the job's time has passed while other jobs carried its uploads to the workers (W20)."""
    text = "the network carries this job's uploads to the workers too slowly: try again later"
    return Refusal(RefusalReason.OVERLOADED, text, RETRY_OVERLOADED_S)


def refuse_release_above_jdk(release: int, java: int, *, by_default: bool) -> Refusal:
    """Refuse because a JDK can't compile for a release after its own."""
    default_note = ", the cluster's default" if by_default else ""
    text = f"release {release} is above Java {java}{default_note}: ask for Java {release} or a lower release"
    return Refusal(RefusalReason.UNSUPPORTED, text, RETRY_UNSUPPORTED_S, "java.release")


def refuse_unsupported(options: Options, offers: Sequence[Offer], *, by_default: bool) -> Refusal:
    """Refuse because no worker has the JDK and the libraries that a program asks for; list what there is.

    Where the default JDK is missing, the program asks for nothing unusual, and the client may try again.
    """
    option, missing = _describe_missing(options, offers, by_default)
    text = f"no worker has {missing}"
    if by_default and not any(_has_jdk(offer, options.java) for offer in offers):
        return Refusal(RefusalReason.NO_WORKER, text, RETRY_UNAVAILABLE_S)
    return Refusal(RefusalReason.UNSUPPORTED, text, RETRY_UNSUPPORTED_S, option)


def _has_jdk(offer: Offer, release: int) -> bool:
    return not release or release in map(feature_release, offer.java)


def _describe_missing(options: Options, offers: Sequence[Offer], by_default: bool) -> tuple[str, str]:
    """Return the option that can't be met, and what is missing."""
    java = f"Java {options.java}"
    wanted = set(options.libraries)
    releases = {offer: {feature_release(version) for version in offer.java} for offer in offers}
    libraries = {offer: {library.name for library in offer.libraries} for offer in offers}
    all_releases = set().union(*releases.values())
    all_libraries = set().union(*libraries.values())
    if options.java and options.java not in all_releases:
        default_note = ", the cluster's default" if by_default else ""
        return _VERSION_OPTION, f"{java}{default_note}; {_describe_available(sorted(all_releases))}"
    if unknown := sorted(wanted - all_libraries):
        word = "library" if len(unknown) == 1 else "libraries"
        available = _describe_available(sorted(all_libraries))
        return _LIBRARIES_OPTION, f"the {word} {', '.join(unknown)}; {available}. {_ADD_LIBRARY_ADVICE}"
    names = [*([java] if options.java else []), *sorted(wanted)]
    both = "both " if len(names) == 2 else ""
    text = f"{both}{', '.join(names[:-1])} and {names[-1]}"
    if not options.java:
        return _LIBRARIES_OPTION, f"{text}: they are on different workers"
    option = _LIBRARIES_OPTION if by_default else _VERSION_OPTION
    releases_with_libraries = set().union(
        *(releases[offer] for offer in offers if libraries[offer] >= wanted)
    )
    if releases_with_libraries:
        verb = "is" if len(wanted) == 1 else "are"
        versions = _join(sorted(releases_with_libraries))
        return option, f"{text}: {_join(sorted(wanted))} {verb} available with Java {versions}"
    libraries_with_jdk = set().union(
        *(libraries[offer] for offer in offers if options.java in releases[offer])
    )
    return option, f"{text}: with {java}, {_describe_available(sorted(libraries_with_jdk))}"


def _describe_available(names: Collection[object]) -> str:
    return f"available: {_join(names) if names else 'none'}"


def _join(names: Collection[object]) -> str:
    return ", ".join(map(str, names))
