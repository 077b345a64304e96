"""Each text field of a result is cut, counted and reported. Reflection finds the fields, also new ones."""

import msgspec
import pytest
from msgspec import inspect

from cluster.core.shared.sizes import live_results_bytes, result_bytes
from cluster.gateway.api_results import unit_test_result
from cluster.gateway.core_bridge import JobResponse
from cluster.gateway.routes.responses import result_of
from cluster.java.unit_tests.events import TEXT_MAX, Ended, Found
from cluster.java.unit_tests.results import TOLD_MAX, Results
from cluster.wire.jobs import JobResult, LiveResults, Run, UnitTest

RECIPE = 'See "Add a result field" in docs/internals/architecture.md.'
TEXT = "x" * TEXT_MAX

UNCOUNTED = {
    # Words of the worker or of javac, which no program chooses.
    *("compilation.entry", "compilation.java", "host_fault", "retries.cause", "missing"),
    *("compilation.diagnostics.severity", "compilation.diagnostics.code", "query.diagnostics.code"),
    *("compilation.hints.code", "compilation.hints.remedy", "query.hints.code", "query.hints.remedy"),
    # Names from the request or its libraries, so the limits of requests bound them.
    *("compilation.main_class", "compilation.hints.file", "compilation.hints.parameters"),
    *("runs.name", "left_out", "query.prefix", "query.diagnostics.file", "query.diagnostics.imports"),
    *("query.hints.file", "query.hints.parameters", "query.hints.message"),
    # `NAMES_MAX` bounds these together.
    *("unit_tests.test_class", "unit_tests.name", "unit_tests.display_name", "unit_tests.tags"),
}
"""The texts that `sizes.py` leaves out. Add none whose length a running program chooses."""

LIMITED_ELSEWHERE = {"stdout": "output_bytes", "stderr": "EVIDENCE_MAX", "stack": "EVIDENCE_MAX"}
"""The texts of a `UnitTest` that come from no event, with their limits in `Results`."""


def list_texts(kind, path=()):
    """Yield the path to each field that holds strings or bytes, at any depth."""
    match kind:
        case inspect.StructType():
            for field in kind.fields:
                yield from list_texts(field.type, (*path, field.name))
        case inspect.UnionType():
            yield from dict.fromkeys(found for each in kind.types for found in list_texts(each, path))
        case inspect.CollectionType():
            yield from list_texts(kind.item_type, path)
        case inspect.DictType():
            yield from list_texts(kind.key_type, path)
        case inspect.StrType() | inspect.BytesType():
            yield path
        case inspect.IntType() | inspect.FloatType() | inspect.BoolType() | inspect.NoneType():
            pass
        case inspect.EnumType() | inspect.LiteralType():
            pass
        case _:
            raise TypeError(f"{'.'.join(path)}: teach `list_texts` and `build` the type {kind}")


def build(kind, path=None):
    """Return a small value. With a path, the field at its end has `TEXT`."""
    match kind:
        case inspect.StructType():
            chosen = path[0] if path else None
            fields = {each.name: build(each.type) for each in kind.fields if each.required}
            fields |= {each.name: build(each.type, path[1:]) for each in kind.fields if each.name == chosen}
            return kind.cls(**fields)
        case inspect.UnionType():
            return build(next((each for each in kind.types if path in list_texts(each)), kind.types[0]), path)
        case inspect.CollectionType():
            return () if path is None else (build(kind.item_type, path),)
        case inspect.DictType():
            return {} if path is None else {build(kind.key_type, path): build(kind.value_type)}
        case inspect.StrType():
            return "" if path is None else TEXT
        case inspect.BytesType():
            return b"" if path is None else TEXT.encode()
        case inspect.EnumType():
            return next(iter(kind.cls))
        case inspect.LiteralType():
            return kind.values[0]
    return 0


def name_texts(cls):
    return [".".join(path) for path in list_texts(inspect.type_info(cls))]


def fill(cls, name):
    value = build(inspect.type_info(cls), tuple(name.split(".")))
    assert len(msgspec.msgpack.encode(value)) > len(TEXT), "`build` did not fill the field"
    return value


def has_text(value):
    return msgspec.msgpack.encode(value).count(b"x") >= len(TEXT)


@pytest.mark.parametrize("name", name_texts(JobResult))
def test_each_text_of_a_result_is_counted(name):
    is_counted = result_bytes(fill(JobResult, name)) > len(TEXT)
    assert is_counted or name in UNCOUNTED, f"Count `{name}` in cluster/core/shared/sizes.py. {RECIPE}"
    assert not (is_counted and name in UNCOUNTED), f"`{name}` is counted: remove it from `UNCOUNTED`"


def test_each_uncounted_text_exists():
    assert set(name_texts(JobResult)) >= UNCOUNTED


@pytest.mark.parametrize("name", [name for name in name_texts(LiveResults) if name != "tests.tags"])
def test_each_text_of_live_results_is_counted(name):
    size = live_results_bytes(fill(LiveResults, name))
    assert size > len(TEXT), f"Count `{name}` of `LiveResults` in cluster/core/shared/sizes.py. {RECIPE}"


EVENT_TEXTS = [name for name in name_texts(Ended) if name != "test_class"]


def report_failures(name, count, *, of_classes=False):
    """Return the results of so many failures, each with `TEXT` in a field of its event."""
    results = Results(["T"], cpu_s=1, jvm_cpu_s=10, output_bytes=0)
    results.arguments()
    found = [] if of_classes else [Found("T", f"t{number}()", "t") for number in range(count)]
    results.on_event(msgspec.json.encode({"event": "listed", "tests": found}), b"", 0.0)
    failure = msgspec.structs.replace(fill(Ended, name), verdict="error")
    for number in range(count):
        ended = msgspec.structs.replace(failure, number=number, test_class=f"T{number}")
        results.on_event(msgspec.json.encode(ended), b"", 0.0)
    return results.unit_tests()


@pytest.mark.parametrize("name", EVENT_TEXTS)
def test_each_text_of_an_event_is_bounded(name):
    event = msgspec.json.encode(fill(Ended, name)).replace(TEXT.encode(), TEXT.encode() + b"x")
    try:
        msgspec.json.decode(event, type=Ended)
    except msgspec.ValidationError:
        return
    pytest.fail(f"Give `Ended.{name}` the type `Text` in cluster/java/unit_tests/events.py. {RECIPE}")


@pytest.mark.parametrize("name", EVENT_TEXTS)
def test_each_text_of_an_event_reaches_the_result(name):
    is_copied = has_text(report_failures(name, 1))
    assert is_copied, f"Copy `Ended.{name}` in `_result` of cluster/java/unit_tests/results.py. {RECIPE}"


@pytest.mark.parametrize("name", [name for name in EVENT_TEXTS if name not in {"expected", "actual"}])
def test_each_text_of_an_event_but_compared_values_reaches_the_result_of_a_failed_class(name):
    is_copied = has_text(report_failures(name, 1, of_classes=True))
    assert is_copied, f"Pass `Ended.{name}` to `_add_beside` in cluster/java/unit_tests/results.py. {RECIPE}"


@pytest.mark.parametrize("of_classes", [False, True], ids=["tests", "classes"])
@pytest.mark.parametrize("name", EVENT_TEXTS)
def test_each_text_of_an_event_is_cut_once_failures_have_used_up_their_capacity(name, of_classes):
    whole = sum(map(has_text, report_failures(name, TOLD_MAX // TEXT_MAX + 10, of_classes=of_classes)))
    is_cut = whole * TEXT_MAX <= TOLD_MAX
    assert is_cut, f"Cut `Ended.{name}` in `Results._cut` of cluster/java/unit_tests/results.py. {RECIPE}"


@pytest.mark.parametrize("name", name_texts(UnitTest))
def test_each_text_of_a_unit_test_has_a_limit(name):
    has_limit = name in {*name_texts(Found), *EVENT_TEXTS, *LIMITED_ELSEWHERE}
    assert has_limit, f"Limit `UnitTest.{name}` in `Results`, and add it to `LIMITED_ELSEWHERE`. {RECIPE}"


@pytest.mark.parametrize("name", name_texts(UnitTest))
def test_each_text_of_a_unit_test_reaches_the_api(name):
    is_copied = has_text(unit_test_result(fill(UnitTest, name)))
    assert is_copied, f"Copy `UnitTest.{name}` in cluster/gateway/api_results.py. {RECIPE}"


@pytest.mark.parametrize("name", [name for name in name_texts(Run) if name != "files.data"])
def test_each_text_of_a_run_reaches_the_api(name):
    is_copied = has_text(result_of(JobResponse("j", fill(JobResult, f"runs.{name}"))))
    assert is_copied, f"Copy `Run.{name}` in cluster/gateway/api_results.py. {RECIPE}"
