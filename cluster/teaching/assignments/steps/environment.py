"""Chooses the JDK, the libraries and the options for an assignment, and identifies them for the cache."""

from __future__ import annotations

import attrs
import msgspec
from msgspec import UNSET

from cluster.api.schemas import Runtimes
from cluster.projects.plan import plan_java
from cluster.teaching.assignments.steps import build_options, junit_options
from cluster.teaching.assignments.steps.excluded_tests import remove_annotations, select_tests
from cluster.teaching.assignments.steps.libraries import resolve_libraries
from cluster.teaching.assignments.steps.style_options import prepare_style
from cluster.teaching.scoring.model.assignment import Assignment, Environment
from cluster.teaching.scoring.model.offers import offer, offer_section
from cluster.teaching.scoring.model.settings import JavaSettings
from cluster.teaching.scoring.model.settings_errors import SettingError
from cluster.version import __version__
from cluster.wire.runtimes import feature_release


def prepare_environment(assignment: Assignment, runtimes: Runtimes) -> tuple[Assignment, Environment]:
    """Return the assignment with the jars of its dependencies, and its environment.

    Raises:
        ConfigError: a dependency that only the JVM would miss is unresolved, or `dialogs` can't apply.
    """
    if assignment.settings.dialogs == "console" and not assignment.cases:
        raise SettingError("dialogs", "it applies to input/output tests, and there are none: remove it")
    builds = build_options.read_builds(assignment)
    assignment = select_tests(remove_annotations(assignment), builds)
    build = build_options.merge_builds(assignment, builds)
    warnings = build_options.list_warnings(build)

    java = _choose_java(assignment, runtimes, warnings)
    missing_preview = ""
    if build.parameters:
        java = msgspec.structs.replace(java, parameters=True)
    if build.preview:
        java, missing_preview = _enable_preview(assignment, java, runtimes)

    libraries = resolve_libraries(assignment, runtimes)
    warnings += libraries.warnings
    unit = build_options.choose_unit_options(assignment, build, runtimes)
    warnings += (f"{cause}: set `limits` in assignment.yml" for _verdict, cause in unit.shortfalls)
    unit = junit_options.resolve_junit(assignment, libraries.junit_versions, runtimes, unit)
    assignment = attrs.evolve(assignment, jars=libraries.jars).with_warnings(*warnings, missing_preview)
    assignment = prepare_style(assignment, runtimes, java)

    jdks = _list_jdks(java, runtimes)
    return assignment, Environment(
        java=java,
        identity=_identify_cluster(jdks, runtimes),
        files_max=runtimes.request.files,
        unresolved=libraries.unresolved,
        resolution_error=libraries.resolution_error,
        unresolved_groups=tuple(libraries.unresolved_groups),
        jdks=tuple(jdks),
        unit=unit,
        missing_preview=missing_preview,
        share_jvm=runtimes.share_jvm,
        checks_loops=runtimes.check_loops,
    )


def _list_jdks(java: JavaSettings, runtimes: Runtimes) -> list[str]:
    """Return the full versions of the cluster's JDKs that may run a submission."""
    versions = sorted({runtime.version for runtime in runtimes.runtimes})
    release = java.version or runtimes.default_java
    return [version for version in versions if release is None or feature_release(version) == release]


def _identify_cluster(jdks: list[str], runtimes: Runtimes) -> object:
    """Return all on the cluster's side that can change a result. The value is only hashed."""
    libraries = sorted(
        (each.name, each.versions, each.packages, each.digests, set(jdks).issubset(each.java))
        for each in runtimes.libraries
    )
    return __version__, jdks, libraries, msgspec.to_builtins(runtimes.limits)


def _choose_java(assignment: Assignment, runtimes: Runtimes, warnings: list[str]) -> JavaSettings:
    """Return the JDK that `assignment.yml` names, or else one that fits the project's release."""
    release = assignment.java_release
    java = assignment.settings.java_settings
    if java.version:
        return java
    plan = plan_java(release, runtimes)
    if plan.is_missing:
        setting = _offer_version(java, plan.available[-1])
        warnings.append(
            f"the project needs Java {release}, and the cluster has {', '.join(map(str, plan.available))}: "
            f"install JDK {release} on the cluster, or set {setting} in assignment.yml "
            "if the submissions do not need it"
        )
    if java.release or java.preview:  # preview features exclude an older release
        plan = attrs.evolve(plan, release=None)
    return msgspec.structs.replace(java, **plan.fields)


def _enable_preview(
    assignment: Assignment, java: JavaSettings, runtimes: Runtimes
) -> tuple[JavaSettings, str]:
    """Return the settings with preview features, or why the cluster lacks them: each JDK has only its own."""
    version = assignment.settings.java_settings.version
    release = java.release or version or assignment.java_release
    if not release:
        return msgspec.structs.replace(java, preview=True), ""
    plan = plan_java(release, runtimes, preview=True)
    if plan.version == release and version in {UNSET, release}:
        return msgspec.structs.replace(java, version=release, preview=True), ""
    # Preview features exclude an older release.
    stated = msgspec.structs.replace(assignment.settings.java_settings, version=UNSET, release=UNSET)
    setting = _offer_version(stated, max(plan.available, default=release))
    return java, (
        f"the build enables the preview features of Java {release}, which only JDK {release} has: "
        f"install it on the cluster, or set {setting} in assignment.yml"
    )


def _offer_version(java: JavaSettings, version: int) -> str:
    return offer("java", version) if java == JavaSettings() else offer_section("java", java, version=version)
