"""The response of `/v1/runtimes`: what programs may ask for."""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Iterable, Iterator

import msgspec

from cluster.api.schemas import REQUEST_TESTS_MAX, LibraryInfo, LimitsInfo, RequestLimits, Runtime, Runtimes
from cluster.config import GatewaySettings
from cluster.gateway.cluster_view import ClusterView
from cluster.limits import INPUT_MAX, Limits
from cluster.wire.runtimes import Library, Offer, list_missing_features, sort_versions


def runtimes_of(view: ClusterView, settings: GatewaySettings, default: Limits, maximum: Limits) -> Runtimes:
    """Return the JDKs of the live nodes, the libraries that workers have, and the limits."""
    missing = list_missing_features(view.offers)
    return Runtimes(
        runtimes=tuple(
            Runtime(
                "java",
                version,
                tuple(sorted(node.id for node in nodes)),
                sum(node.slots for node in nodes),
                tuple(each for each in missing if each.java == version),
            )
            for version, nodes in view.jdks().items()
        ),
        share_jvm=settings.share_jvm,
        display=True,
        check_loops=True,
        limits=LimitsInfo(**msgspec.structs.asdict(default)),
        request=RequestLimits(
            settings.request_bytes,
            settings.source_bytes,
            tests=REQUEST_TESTS_MAX,
            input_bytes=INPUT_MAX,
            uploads_bytes=settings.uploads_bytes // 2,
        ),
        limits_max=LimitsInfo(**msgspec.structs.asdict(maximum)),
        default_java=view.default_java or None,
        libraries=tuple(_libraries(view.offers)),
    )


def _libraries(offers: Iterable[Offer]) -> Iterator[LibraryInfo]:
    copies = defaultdict[str, list[Library]](list)
    jdks = defaultdict[str, set[str]](set)
    for offer in offers:
        for library in offer.libraries:
            copies[library.name].append(library)
            jdks[library.name].update(offer.java)
    for name, libraries in sorted(copies.items()):
        yield LibraryInfo(
            name,
            packages=tuple(sorted({package for library in libraries for package in library.packages})),
            java=tuple(sort_versions(jdks[name])),
            digests=tuple(sorted({library.digest for library in libraries if library.digest})),
            versions=tuple(sort_versions({library.version for library in libraries if library.version})),
        )
