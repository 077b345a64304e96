"""The settings of a build that affect its tests, independent of the build file's format.

Each element of a build file is applied, known to be harmless, or listed in `not_applied`.
"""

from __future__ import annotations

import re
from collections.abc import Collection, Iterable, Mapping, Sequence

import attrs

from cluster.api.schemas import PROPERTIES_MAX
from cluster.api.system_properties import already_holds, property_error
from cluster.projects.files import read_entries
from cluster.projects.selection import NameFilter, match_tags

_NAMED_MAX = 30
_NAME_MAX = 80
_SIZE = re.compile(r"-(Xmx|Xss)(\d{1,12})([kKmMgG]?)")
_UNITS = {"": 1, "k": 2**10, "m": 2**20, "g": 2**30}
_WITH_VALUE = re.compile(
    r"--?(?:add-(?:opens|exports|modules|reads)|module-path|encoding|source|target|release|Xmax\w+)"
)
_HARMLESS_FOR_JVM = re.compile(
    r"-Xm[sn]\w+|-Xshare:\w+|-server|-noverify|-Xverify:\w+|-XX:(?:Max)?(?:Perm|Metaspace)Size=\w+"
    r"|-XX:[+-](?:Use\w+GC|EnableDynamicAgentLoading|ShowCodeDetailsInExceptionMessages|TieredCompilation"
    r"|OmitStackTraceInFastThrow|HeapDumpOnOutOfMemoryError)|-XX:TieredStopAtLevel=\d"
)
_HARMLESS_FOR_COMPILER = re.compile(
    r"-Xlint(?::.*)?|-g(?::.*)?|-J.*|-deprecation|-nowarn|-verbose|-proc:none|-Xdiags:\w+|-Xdoclint:none"
    r"|-Xpkginfo:\w+|--?(?:encoding|source|target|release|Xmaxerrs|Xmaxwarns)[ =].*"
)
_JUNIT_PARAMETER = re.compile(
    r"junit\.jupiter\.(?:conditions\.deactivate|displayname\.generator\.default|params\.displayname\.default"
    r"|extensions\.autodetection\.enabled|test(?:instance\.lifecycle|method\.order|class\.order)\.default"
    r"|execution\.(?:order\.random\.seed|(?:timeout|parallel)\..*)|tempdir\.(?:scope|cleanup\.mode\.default))"
    r"|junit\.platform\.(?:output\.capture|reporting|stacktrace)\..*"
)
"""Parameters that the cluster's JUnit reads itself, or that only change reports and parallelism."""
_DEFAULT_TIMEOUT = re.compile(r"junit\.jupiter\.execution\.timeout\.(?:\w+\.method\.)?default")
_DURATION = re.compile(r"(\d{1,12}) ?(ns|μs|ms|s|m|h|d)?", re.IGNORECASE)
_SECONDS = {"ns": 1e-9, "μs": 1e-6, "ms": 1e-3, "s": 1, "m": 60, "h": 3600, "d": 86400}


@attrs.frozen
class BuildSettings:
    """The options with which a module's build compiles and runs its tests.

    Attributes:
        properties: system properties, all of which a gateway accepts.
        parameters, preview: `-parameters` and `--enable-preview`.
        assertions: False if the build disables `assert`.
        memory_bytes, stack_bytes: `-Xmx` and `-Xss`; 0 if absent. They may exceed a cluster's maximum.
        timeout_s: the longest of JUnit's default timeouts; 0 if there is none.
        tags: tag expressions, all of which a test must satisfy.
        filters: a test must pass all of them.
        default_filter: the names that the build tool expects of test classes, unless a command names others.
        skips_nested: the build tool does not look for tests in static nested classes, unless a command names
            them.
        implicit_properties: system properties that the build tool sets by itself. Only tests that name them
            get them, so that other requests need no support for properties.
        not_applied: pairs of a file and one of its elements.
    """

    properties: Mapping[str, str] = attrs.field(factory=dict, hash=False)
    parameters: bool = False
    preview: bool = False
    assertions: bool = True
    memory_bytes: int = 0
    stack_bytes: int = 0
    timeout_s: float = 0.0
    tags: tuple[str, ...] = ()
    filters: tuple[NameFilter, ...] = ()
    default_filter: NameFilter | None = None
    not_applied: tuple[tuple[str, str], ...] = ()
    skips_nested: bool = False
    implicit_properties: Mapping[str, str] = attrs.field(factory=dict, hash=False)

    def selects(self, test_class: str, method: str, tags: Collection[str]) -> bool:
        """Whether the build runs a test. Its tags include its JUnit 4 categories and its `ENGINE_TAG`."""
        return all(each.admits(test_class, method) for each in self.filters) and all(
            match_tags(each, tags) for each in self.tags
        )

    def without_names(self) -> BuildSettings:
        """Return the settings for a command that names tests, as `mvn test -Dtest` does."""
        return attrs.evolve(self, filters=(), default_filter=None, skips_nested=False)

    @property
    def warnings(self) -> tuple[str, ...]:
        """One line for each file that has elements which are not applied."""
        by_file: dict[str, list[str]] = {}
        for file, element in dict.fromkeys(self.not_applied):
            by_file.setdefault(file, []).append(element)
        return tuple(
            f"{file}: not applied, so results may differ from the build's: {', '.join(names[:_NAMED_MAX])}"
            + (f" and {len(names) - _NAMED_MAX} more" if len(names) > _NAMED_MAX else "")
            for file, names in by_file.items()
        )


@attrs.define
class SettingsBuilder:
    """Collects the settings of a module.

    Attributes:
        file: the file that is being read.
    """

    file: str
    settings: BuildSettings = attrs.Factory(BuildSettings)
    _not_applied: list[tuple[str, str]] = attrs.Factory(list)
    _tags: dict[tuple[str, bool], list[str]] = attrs.Factory(dict)

    def update(self, **fields: object) -> None:
        self.settings = attrs.evolve(self.settings, **fields)  # type: ignore[arg-type]

    def skip(self, element: str) -> None:
        """Record an element that is not applied."""
        self._not_applied.append((self.file, " ".join(element[:_NAME_MAX].split())))

    def set_property(self, name: str, value: str) -> None:
        """Add a system property. A warning omits its value, which may be a secret."""
        properties = self.settings.properties
        if property_error(name, value) or (name not in properties and len(properties) == PROPERTIES_MAX):
            self.skip(f"system property {name}")
        elif not already_holds(name, value):
            self.update(properties={**properties, name: value})
            self._read_timeout(name, value)

    def read_junit_parameter(self, name: str, value: str) -> None:
        """Account for an entry of `junit-platform.properties`, which JUnit reads on the cluster."""
        if not _JUNIT_PARAMETER.fullmatch(name):
            self.skip(name)
        self._read_timeout(name, value)

    def _read_timeout(self, name: str, value: str) -> None:
        if _DEFAULT_TIMEOUT.fullmatch(name) and (found := _DURATION.fullmatch(value.strip())):
            seconds = int(found[1]) * _SECONDS.get((found[2] or "s").lower(), 1)
            self.update(timeout_s=max(self.settings.timeout_s, seconds))

    def add_jvm_options(self, words: Iterable[str]) -> None:
        """Apply options of `java`."""
        for option in _join_values(words):
            if option.startswith("-D"):
                name, _equals, value = option[2:].partition("=")
                self.set_property(name, value)
            elif option == "--enable-preview":
                self.update(preview=True)
            elif option in {"-ea", "-enableassertions", "-da", "-disableassertions"}:
                self.update(assertions=option.startswith("-e"))
            elif size := _SIZE.fullmatch(option):
                field = "memory_bytes" if size[1] == "Xmx" else "stack_bytes"
                self.update(**{field: int(size[2]) * _UNITS[size[3].lower()]})
            elif not _HARMLESS_FOR_JVM.fullmatch(option):
                self.skip(re.split("[ =:]", option)[0] if option.startswith(("--", "-java")) else option)

    def add_compiler_options(self, words: Iterable[str]) -> None:
        """Apply options of `javac`."""
        for option in _join_values(words):
            if option == "-parameters":
                self.update(parameters=True)
            elif option == "--enable-preview":
                self.update(preview=True)
            elif not _HARMLESS_FOR_COMPILER.fullmatch(option):
                self.skip(option)

    def add_tags(self, element: str, expressions: Sequence[str], *, exclude: bool) -> None:
        """Include or exclude the tests that match any of the expressions which this element has in total."""
        self._tags.setdefault((element, exclude), []).extend(expressions)

    def finish(self) -> BuildSettings:
        tags = []
        for (element, exclude), expressions in self._tags.items():
            expression = f"{'!' if exclude else ''}({' | '.join(f'({each})' for each in expressions)})"
            try:
                match_tags(expression, ())
            except ValueError:
                self.skip(element)
            else:
                tags.append(expression)
        return attrs.evolve(self.settings, tags=tuple(tags), not_applied=tuple(self._not_applied))


def add_junit_parameters(settings: BuildSettings, file: str, text: str) -> BuildSettings:
    """Return the settings with those of a `junit-platform.properties`."""
    builder = SettingsBuilder(file, settings)
    for name, value in read_entries(text):
        builder.read_junit_parameter(name, value)
    added = builder.finish()
    return attrs.evolve(
        settings, timeout_s=added.timeout_s, not_applied=settings.not_applied + added.not_applied
    )


def _join_values(words: Iterable[str]) -> list[str]:
    """Join each option with its value, if that is the next word."""
    remaining = filter(None, words)
    return [f"{word} {next(remaining, '')}" if _WITH_VALUE.fullmatch(word) else word for word in remaining]
