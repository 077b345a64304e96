"""Reads the ICPC/Kattis problem package format, legacy and 2025-09, with DOMjudge's additions."""

from __future__ import annotations

import re
from collections.abc import Mapping

from cluster.errors import ConfigError
from cluster.limits import MIB
from cluster.teaching.assignments.packages.documents import Document, Points, Positive
from cluster.teaching.assignments.packages.files import TIME_LIMIT_FILE, Files
from cluster.teaching.assignments.packages.icpc_jury import read_solutions
from cluster.teaching.assignments.packages.icpc_tests import LegacyTests, ModernTests
from cluster.teaching.scoring.contest.programs import read_validator
from cluster.teaching.scoring.model.files import File
from cluster.teaching.scoring.model.problem import ContestProblem, Limits, Replaced, Validator

SETTINGS = "problem.yaml"
DOMJUDGE_SETTINGS = "domjudge-problem.ini"

_LEGACY = ("legacy", "legacy-icpc")
_MODERN = ("2025-09", "2025-09-draft", "2023-07", "2023-07-draft")
"""2023-07 was renamed to 2025-09."""

_COMMON_KEYS = (
    "problem_format_version",
    "type",
    "name",
    "uuid",
    "version",
    "author",
    "credits",
    "source",
    "source_url",
    "license",
    "rights_owner",
    "embargo_until",
    "keywords",
    "limits",
    "languages",
)
_LEGACY_KEYS = (*_COMMON_KEYS, "validation", "validator_flags", "grading", "scoring")
_MODERN_KEYS = (*_COMMON_KEYS, "allow_file_writing", "constants")
_LIMIT_KEYS = (
    "time_limit",
    "time_multiplier",
    "time_safety_margin",
    "time_multipliers",
    "time_resolution",
    "memory",
    "output",
    "code",
    "compilation_time",
    "compilation_memory",
    "validation_time",
    "validation_memory",
    "validation_output",
    "validation_passes",
)
_DOMJUDGE_KEYS = (
    "name",
    "allow_submit",
    "allow_judge",
    "timelimit",
    "points",
    "color",
    "externalid",
    "short-name",
    "probid",
    "special_compare_args",
)
_INI_LINE = re.compile(r"""\s*(?:[;#].*|([\w-]+)[ \t]*=[ \t]*(?:"([^"]*)"|'([^']*)'|([^;\n]*)).*)""")
_CONSTANT = re.compile(rb"\{\{(\w+(?:\.\w+)?)\}\}")
_WITH_CONSTANTS = re.compile(r"(output_validators?|include|submissions/[^/]+)/.*|data/.*test_group\.yaml")
_UNSUPPORTED = {"multi-pass": "multi-pass problems", "submit-answer": "submit-answer problems"}


def read_icpc(files: Files, replaced: Replaced) -> ContestProblem:
    settings = Document.read(files.get(SETTINGS))
    version = str(settings.values.get("problem_format_version", "legacy"))
    if version not in (*_LEGACY, *_MODERN):
        settings.refuse("problem_format_version", "only legacy and 2025-09 are supported")
    is_legacy = version in _LEGACY
    features = _read_features(settings)
    settings.allow(_LEGACY_KEYS if is_legacy else _MODERN_KEYS)
    _check_support(settings, files)
    files = _replace_constants(files, settings.section("constants"))
    domjudge = _read_ini(files.get(DOMJUDGE_SETTINGS), replaced)
    if replaced.validation:
        features -= {"custom", "score"}
    if replaced.answers:
        answers = (f"{path[:-3]}.ans" for path in files if path.startswith("data/") and path.endswith(".in"))
        files = Files({**{path: File.of(path, b"") for path in answers}, **files})
    is_required = not replaced.validation and not features.isdisjoint({"custom", "interactive"})
    is_custom = is_required or not (is_legacy or replaced.validation)
    validators = _read_validators(files, is_legacy=is_legacy) if is_custom else ()
    if is_required and not validators:
        folder = "output_validators" if is_legacy else "output_validator"
        raise ConfigError(f"{SETTINGS}: the problem needs an output validator, and {folder}/ has none")
    flags = settings.words("validator_flags") or domjudge.words("special_compare_args")
    tests = (LegacyTests if is_legacy else ModernTests)(files, flags, features, replaced)
    scoring, points_max, stop = tests.read(domjudge.get("points", Points, 1.0))
    names = settings.get("name", str | int | float | dict[str, str], "")
    title = names.get("en", next(iter(names.values()), "")) if isinstance(names, dict) else str(names)
    return ContestProblem(
        f"ICPC {version}",
        domjudge.get("name", str, title),
        tuple(tests.tests),
        scoring,
        points_max,
        _read_limits(settings.section("limits"), domjudge, files.get(TIME_LIMIT_FILE), is_legacy=is_legacy),
        pass_fail="scoring" not in features,
        stop=stop,
        standard="icpc",
        validators=validators,
        interactive="interactive" in features,
        included=files.below("include/java") or files.below("include/default"),
        solutions=read_solutions(files, is_legacy=is_legacy, is_scoring="scoring" in features),
    )


def _read_features(settings: Document) -> frozenset[str]:
    """Return the words of `type` and `validation`."""
    known = {
        "type": ("pass-fail", "scoring", "interactive"),
        "validation": ("default", "custom", "score", "interactive"),
    }
    for key, words in known.items():
        for word in settings.words(key):
            if word in _UNSUPPORTED:
                settings.refuse(key, f"{_UNSUPPORTED[word]} are not supported")
            if word not in words:
                settings.refuse(key, f"`{word}` is unknown: expected {', '.join(words)}")
    return frozenset(word for key in known for word in settings.words(key))


def _check_support(settings: Document, files: Files) -> None:
    if {"all", "java"}.isdisjoint(settings.words("languages", ["all"])):
        settings.refuse("languages", "the problem does not allow Java")
    if files.below("static_validator"):
        raise ConfigError("static_validator/: static validators are not supported")
    for section in map(settings.section, ("grading", "scoring")):
        section.allow(("objective", "show_test_data_groups"))
        if section.get("objective", str, "max") != "max":
            section.refuse("objective", "problems whose score is minimised are not supported")


def _read_ini(file: File | None, replaced: Replaced) -> Document:
    text = file.text().rstrip() if file else ""
    position = 0
    values = {}
    while position < len(text):
        if not (line := _INI_LINE.match(text, position)):
            raise ConfigError(f"{DOMJUDGE_SETTINGS}: expected lines such as `timelimit = 2`")
        if line[1] and (value := (line[2] or line[3] or line[4] or "").strip()):
            values[line[1]] = value
        position = line.end()
    document = Document(DOMJUDGE_SETTINGS, values)
    programs = {"special_run": replaced.interaction, "special_compare": replaced.validation}
    for key, is_replaced in programs.items():
        if key in values and not is_replaced:
            document.refuse(key, "programs of a DOMjudge server are not supported: add an output validator")
    return document.allow((*_DOMJUDGE_KEYS, *programs))


def _read_limits(limits: Document, domjudge: Document, file: File | None, *, is_legacy: bool) -> Limits:
    limits.allow(_LIMIT_KEYS)
    # DOMjudge ignores what follows the number, and real packages have stray quotes there.
    separate = Document(TIME_LIMIT_FILE, {"seconds": file.text().strip(" \t\r\n'\"")} if file else None)
    multipliers = limits.section("time_multipliers").allow(("ac_to_time_limit", "time_limit_to_tle"))
    multiplier = limits.get("time_multiplier", Positive, 5.0 if is_legacy else 2.0)
    defaults = Limits()

    def size(key: str, unit: int = MIB) -> int | None:
        return int(limits.get(key, Positive, 0) * unit) or None

    return Limits(
        cpu_s=limits.get("time_limit", Positive)
        or domjudge.get("timelimit", Positive)
        or separate.get("seconds", Positive),
        memory_bytes=size("memory"),
        output_bytes=size("output"),
        code_bytes=size("code", 1024),
        compile_s=limits.get("compilation_time", Positive),
        time_multiplier=multipliers.get("ac_to_time_limit", Positive, multiplier),
        time_resolution_s=limits.get("time_resolution", Positive, 1.0),
        validation_s=limits.get("validation_time", Positive, defaults.validation_s),
        validation_memory_bytes=size("validation_memory") or defaults.validation_memory_bytes,
        validation_output_bytes=size("validation_output") or defaults.validation_output_bytes,
    )


def _read_validators(files: Files, *, is_legacy: bool) -> tuple[Validator, ...]:
    """Read the validators. Tools and drafts of both versions use both names of the folder."""
    several = [f"output_validators/{name}" for name in files.children("output_validators")]
    single = ["output_validator"] if files.below("output_validator") else []
    if single and len(inner := files.children(single[0])) == 1:
        single = [f"output_validator/{inner[0]}"]
    paths = (several or single) if is_legacy else (single or several)
    return tuple(read_validator(path, files.program(path), "icpc") for path in paths)


def _replace_constants(files: Files, constants: Document) -> Files:
    values: dict[bytes, bytes] = {}
    for name, constant in constants.values.items():
        variants = constant if isinstance(constant, Mapping) else {"value": constant}
        if "value" not in variants or not all(isinstance(v, str | int | float) for v in variants.values()):
            constants.refuse(name, "expected a number, a text, or variants with the key `value`")
        values |= {f"{name}.{variant}".encode(): str(value).encode() for variant, value in variants.items()}
        values[name.encode()] = str(variants["value"]).encode()
    if not values:
        return files
    replaced = {
        path: File.of(path, _CONSTANT.sub(lambda found: values.get(found[1], found[0]), file.read()))
        for path, file in files.items()
        if _WITH_CONSTANTS.fullmatch(path) and file.size
    }
    return Files({**files, **replaced})
