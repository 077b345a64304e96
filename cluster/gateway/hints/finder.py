"""Collects the hints of an outcome, and adds the remedies for HTTP clients.

Remedies are never stored with a result, because they change with the cluster's JDKs.
"""

from __future__ import annotations

from collections.abc import Callable, Collection, Iterable

import msgspec

from cluster.gateway.cluster_view import ClusterView
from cluster.gateway.hints.display import find_display_hints
from cluster.gateway.hints.javac_errors import explain_first_error
from cluster.java_releases import LTS_RELEASES, describe_need, find_newer_feature
from cluster.wire import hints
from cluster.wire.hints import Hint
from cluster.wire.jobs import Compilation, JobResult
from cluster.wire.runtimes import feature_release
from cluster.wire.windows import Display

View = Callable[[], ClusterView] | None
"""Returns the cluster's state, for the remedy in a hint; None for responses without compiler output."""

IN_HINT = frozenset({hints.NEWER_JAVA, hints.RELEASE_TOO_LOW, hints.NULL_CONSOLE})
"""Codes for the field `hint`. Clients rely on this documented list: new codes go only into `hints`."""
IN_LIBRARY_HINT = frozenset({hints.LIBRARY_LACKS, hints.JUNIT_LACKS})

_PREVIEW_ERRORS = frozenset(
    f"compiler.err.{key}"
    for key in ("is.preview", "preview.feature.disabled", "preview.feature.disabled.plural")
)

_NULL_CONSOLE = 'java.lang.NullPointerException: Cannot invoke "java.io.Console.'
_CONSOLE_HINT = Hint(
    hints.NULL_CONSOLE,
    "`System.console()` is null here, as in most IDEs: read with `new Scanner(System.in)`.",
)


def find_hints(outcome: JobResult, view: View) -> tuple[Hint, ...]:
    """Return the hints of an outcome, the most likely cause first."""
    compilation = outcome.compilation or Compilation()
    # javac takes bare statements for members of a compact source file, but no JDK would compile them.
    has_statements = any(hint.code == hints.BARE_STATEMENTS for hint in compilation.hints)
    newer_java = [] if has_statements else _find_newer_java(compilation) or _find_preview(compilation)
    found = [*newer_java, *find_display_hints(outcome), *compilation.hints]
    if outcome.message.startswith(_NULL_CONSOLE):
        found.insert(0, _CONSOLE_HINT)
    # In code for another version of Java or a library, an unknown name is not a misspelling.
    if not found and (explanation := explain_first_error(compilation)):
        found.append(explanation)
    return add_remedies(found, view)


def add_remedies(found: Iterable[Hint], view: View) -> tuple[Hint, ...]:
    """Return the hints with `remedy`, and with the parameter `java` if the cluster has a suitable JDK."""
    offered = (_offer_jdk(hint, view) for hint in found)
    return tuple(msgspec.structs.replace(hint, remedy=_format_remedy(hint)) for hint in offered)


def format_first(found: Iterable[Hint], codes: Collection[str]) -> str:
    """Return message and remedy of the first hint with one of these codes, or an empty string."""
    return next((f"{hint.message} {hint.remedy}".rstrip() for hint in found if hint.code in codes), "")


def _find_newer_java(compilation: Compilation) -> list[Hint]:
    jdk = feature_release(compilation.java)
    feature = find_newer_feature(compilation.text, jdk) if jdk and compilation.text else None
    if feature is None:
        return []
    code = hints.NEWER_JAVA if feature.release > jdk else hints.RELEASE_TOO_LOW
    return [Hint(code, describe_need(feature, jdk), {"needed": feature.release, "used": jdk})]


def _find_preview(compilation: Compilation) -> list[Hint]:
    errors = (each for each in compilation.diagnostics if each.severity == "error")
    error = next((each for each in errors if each.code in _PREVIEW_ERRORS), None)
    if error is None:
        return []
    message = f"This is only a preview in Java {feature_release(compilation.java)}, and previews are off."
    return [Hint(hints.PREVIEW_FEATURE, message, file=error.file, line=error.line)]


def _offer_jdk(hint: Hint, view: View) -> Hint:
    needed = hint.parameters.get("needed")
    if hint.code not in {hints.NEWER_JAVA, hints.SHORT_MAIN} or not isinstance(needed, int) or view is None:
        return hint
    suitable = [release for release in map(feature_release, view().jdks()) if release >= needed]
    if not suitable:
        return hint
    return msgspec.structs.replace(hint, parameters={**hint.parameters, "java": min(suitable)})


def _format_display_remedy(hint: Hint) -> str:
    match hint.parameters:
        case {"display": Display.WINDOWS}:
            return "Set `display` to `windows`. With `tests`, only `console` is possible, for `JOptionPane`."
        case {"display": Display.CONSOLE}:
            return "For `JOptionPane`, set `display` to `console`. `tests` and `trace` allow no windows."
        case {"cause": "fonts"}:
            return "Ask the cluster's operator to install fonts: `javacluster doctor` names the packages."
        case {"cause": _}:
            return "Select another JDK with the option `java`, or ask the cluster's operator for one."
    return ""


def _format_remedy(hint: Hint) -> str:
    match hint.code, hint.parameters:
        case hints.NEEDS_DISPLAY | hints.DISPLAY_UNAVAILABLE, _:
            return _format_display_remedy(hint)
        case _, {"java": java}:
            return f"This cluster has Java {java}: select it (`--java {java}`, or the option `java`)."
        case hints.NEWER_JAVA, {"needed": int(needed), "used": used}:
            lts = next((release for release in LTS_RELEASES if release >= needed), needed)
            return (
                f"This cluster has no such JDK: use Java {used} features only, or ask its operator to add "
                f"one (`javacluster install-jdk {lts}`)."
            )
        case hints.RELEASE_TOO_LOW, _:
            return "Raise or remove the option `release`."
        case hints.PREVIEW_FEATURE, _:
            return "Set `java.preview` to `true`."
        case hints.BARE_STATEMENTS, _:
            return "Or, without unit tests, set `java.statements` to `true`."
        case hints.SEVERAL_MAINS, _:
            return "Or name one in `main_class`."
        case hints.OTHER_MAIN, _:
            return "Name the class to start in `main_class`."
        case hints.UNCHECKED_ASSERT, _:
            return "Set `java.assertions` to `true`."
        case hints.LIBRARY_LACKS, {"library": library}:
            return (
                "If the code is right for another version, send that version in `jars` (`--jar`), or ask the "
                f"cluster's operator for it (`java.libraries.{library}`)."
            )
        case hints.JUNIT_LACKS, {"library": library}:
            return (
                "If the code is right for another version, ask the cluster's operator for that version "
                f"(`java.libraries.{library}`)."
            )
    return ""
