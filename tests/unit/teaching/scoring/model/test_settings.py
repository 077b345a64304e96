"""Values, mistakes and aliases in `assignment.yml`."""

from __future__ import annotations

import hypothesis
import pytest
from hypothesis import strategies as st

from cluster.errors import ConfigError
from cluster.teaching.scoring.model.settings import (
    CompareSettings,
    InlineTest,
    JavaSettings,
    LimitSettings,
    RuleSettings,
    Settings,
    StyleSettings,
    read_settings,
)


@pytest.mark.parametrize(
    ("text", "problem"),
    [
        ("java: 21\nlimits:\n  wall: 2", r"assignment.yml: limits.wall: .* `wall_s`\? \(line 3\)"),
        ("jaava: 21", r"jaava: unknown key; did you mean `java`\? \(line 1\)"),
        ("points: {a: b}", r"points.a: `b` is not allowed: write a number from 0 .*\(line 1\)"),
        ("points:\n  a: 1\n  'b: c': x", r"points.b: c: .*\(line 3\)"),
        ("style:\n  points: 5\n  penalty: 0,5", r"style.penalty: .* write `0.5` \(line 3\)"),
        ("java:\n  verson: 21", r"java.verson: unknown key; did you mean `version`\? \(line 2\)"),
        ("java: '21'\nfiles: a", r"^assignment.yml: files: must be a list: `\[a\]` \(line 2\)$"),
        ("output_file: no", "output_file: .* put it in quotes"),
        ("groups: [{name: x, tests: T, points: 1}]", "did you mean `name` at the top level"),
        ("output_fil: null", "unknown key; did you mean `output_file`"),
        ("points: null", "points: `null` is not allowed"),
        ("protected: true\nunprotected: true", "unprotected: it contradicts `protected`"),
        ("limits:", "limits: the value is empty"),
        ("title: yes", "title: .* put it in quotes"),
        ("tests:\n- stdin: [1]", r"tests\[0\].stdin: .* in quotes \(line 2\)"),
        ("attempts: 3", r"attempts: .* pass --attempts to `javacluster publish` \(line 1\)"),
        ("due: 2027-01-15", "pass --deadline"),
        ("hidden: [a]\njava: 21\nhidden: [b]", "hidden: the key is in line 1 and, .* in line 3: merge"),
        ("protected: true\nprotected: false", "protected: the key is in line 1"),
        ("java: {version: 17}\njava: 21", "java: the key is in line 1"),
        ("rules:\n- forbid: a\n  'forbid': b", r"rules\[0\].forbid: the key is in line 2 .* line 3"),
        ("java: 21\ntitle: Lab 1: Oven", r"line 2 \(`title: Lab 1: Oven`\): .* single quotes"),
        ("style:\n\tpoints: 1", "line 2 .*: replace tabs with spaces"),
        ("java: 21\ntitle: 2001-99-99", "line 2 .*: put it in quotes"),
        ("checker: a\ninteractor: b", r"checker: an interactor judges by itself.*\(line 1\)"),
        ("compare: {mode: lines, relative: 1}", "tolerances need `mode: tokens`"),
        ("compare: token", "compare: `token` is not allowed: write `contains` or `exact` or `lines`"),
        ("rules:\n- forbid: a, b", r"rules\[0\].forbid: write a single name without spaces.*\(line 2\)"),
        ("rules:\n- forbid: a\n  allow: ''", r"rules\[0\].allow: write a single name .*\(line 3\)"),
        ("rules:\n- forbid: [a b]", r"rules\[0\].forbid.* not allowed"),
        ("rules:\n- forbid: a\n- forbid: b\n  penalty: half", r"rules\[1\].penalty: `half` is not allowed"),
        ("- a", "expected settings such as `java: 21`"),
        ("a: [", "not YAML"),
        ("title: Grüße".encode("cp1252"), "not UTF-8: line 1"),
    ],
)
def test_an_error_names_its_line(text: str | bytes, problem: str) -> None:
    with pytest.raises(ConfigError, match=problem):
        read_settings(text if isinstance(text, bytes) else text.encode())


def test_texts_need_no_quotation_marks() -> None:
    settings = read_settings(b"tests:\n- {name: 1, stdin: 3, expected: 1.10}\npoints: {1: 2}\njava: '21'")
    assert (settings.tests[0].stdin, settings.tests[0].expected) == ("3", "1.10")
    assert (settings.points, settings.java) == ({"1": 2.0}, 21)
    settings = read_settings(b"compare: {absolute: 1e-6}\nstop: yes\njava: {version: '21', preview: on}")
    assert isinstance(settings.compare, CompareSettings)
    assert (settings.compare.absolute, settings.stop) == (1e-6, True), "to YAML 1e-6 is a text"
    assert read_settings(b"") == read_settings(b"# nothing") == Settings()


@pytest.mark.parametrize("value", ["{{<<: [*a{0}, *a{0}]}}", "[*a{0}, *a{0}]"])
def test_exponential_yaml_aliases_are_refused(value):
    lines = ["a0: &a0 {k: v}", *(f"a{n + 1}: &a{n + 1} {value.format(n)}" for n in range(26))]
    with pytest.raises(ConfigError, match=r"assignment.yml: the aliases up to line \d+ expand to more than"):
        read_settings("\n".join(lines).encode())


def test_yaml_aliases_of_a_long_text_are_bounded():
    with pytest.raises(ConfigError, match="aliases"):
        read_settings(f"title: &a {'x' * 40_000}\nhidden: [{'*a, ' * 1000}]".encode())


@pytest.mark.exhaustive
def test_yaml_merge_keys_within_the_limit_are_resolved():
    text = "tests:\n- &a {stdin: 1.10, points: 2}\n" + "- {<<: *a, name: b}\n" * 1000
    last = read_settings(text.encode()).tests[-1]
    assert (last.name, last.stdin, last.points) == ("b", "1.10", 2)


def test_key_may_be_repeated_with_the_same_value_or_replace_a_merged_one():
    text = b"hidden: [a]\ntests:\n- &t {name: a, points: 1}\n- {<<: *t, name: b}\nhidden:\n- 'a'"
    settings = read_settings(text)
    assert (settings.hidden, [test.name for test in settings.tests]) == (("a",), ["a", "b"])


@pytest.mark.parametrize("style", [">", "|"])
def test_title_in_a_block_is_one_line(style):
    assert read_settings(f"title: {style}\n  Lab 3,\n  twice\n".encode()).title == "Lab 3, twice"


MEANINGS = {
    "points": {
        ".5": 0.5,
        "2.": 2.0,
        "+1": 1.0,
        "05": 5.0,
        "1e1": 10.0,
        "{1: .25, no: 2}": {"1": 0.25, "no": 2.0},
    },
    "out_of": {"010": 10.0, "08": 8.0, "1_000": 1000.0, "0x10": 16.0, "'7'": 7.0},
    "title": {
        "2027": "2027",
        "1.10": "1.10",
        "2027-01-15": "2027-01-15",
        "null": "",
        "'null'": "null",
        "": "",
    },
    "hidden": {"[1, 01, no, null]": ("1", "01", "no", "null"), "[a]": ("a",), "!!set {a}": ("a",)},
    "limits": {
        "{memory_bytes: 268_435_456}": LimitSettings(memory_bytes=268435456),
        "{wall_s: 1:30, processes: 1e2}": LimitSettings(wall_s=90, processes=100),
    },
    "compare": {
        "{relative: .001}": CompareSettings(relative=0.001),
        "{absolute: 1e-6}": CompareSettings(absolute=1e-6),
        "tokens": "tokens",
    },
    "tests": {
        "[{stdin: 5, expected: 10, points: .5}]": (InlineTest(stdin="5", expected="10", points=0.5),),
        "[{name: no, args: [010], expected: true}]": (InlineTest("no", ("010",), expected="true"),),
        "[{expected: null}, {expected: }]": (InlineTest(expected="null"), InlineTest(expected="")),
    },
    "stop": {"yes": True, "off": False, "'true'": True, "1": True},
    "java": {"21": 21, "'21'": 21, "{release: 011, preview: on}": JavaSettings(release=11, preview=True)},
    "style": {
        "no": False,
        "{version: 10.20, config: ~, tests: no}": StyleSettings(version="10.20", tests=False),
    },
    "output_file": {"null": "", "~": "", "1.10": "1.10"},
    "rules": {"[{forbid: a.b, penalty: .5}]": (RuleSettings("a.b", penalty=0.5),)},
}


@pytest.mark.exhaustive
@hypothesis.settings(max_examples=200, derandomize=True, deadline=None)
@hypothesis.given(
    st.lists(
        st.sampled_from([(key, text) for key, texts in MEANINGS.items() for text in texts]),
        unique_by=lambda line: line[0],
    )
)
def test_a_value_means_the_same_whatever_the_other_lines_have(lines):
    settings = read_settings("".join(f"{key}: {text}\n" for key, text in lines).encode())
    assert settings == Settings(**{key: MEANINGS[key][text] for key, text in lines})


@pytest.mark.parametrize("key", MEANINGS)
def test_a_wrong_value_is_the_only_one_that_is_blamed(key):
    for text in MEANINGS[key]:
        with pytest.raises(ConfigError) as caught:
            read_settings(f"{key}: {text}\nshare_jvm: perhaps".encode())
        assert [problem.split(": ")[1] for problem in caught.value.problems] == ["share_jvm"]


@pytest.mark.parametrize(
    ("text", "warning"),
    [
        (
            "tests:\n- stdin: ~",
            "tests[0].stdin: `~` is taken as a text: put it in quotes, or remove the key (line 2)",
        ),
        ("output_file: none", "must write a file called `none`"),
        ("output_file: [stdout, null]", "must write a file called `null`"),
        ("tests:\n- {stdin: '~', expected: , args: [null]}", ""),
        ("output_file: ./none", ""),
        ("output_file: null", ""),
    ],
)
def test_a_word_for_nothing_that_stays_a_text_gets_a_warning(text, warning):
    warnings = []
    read_settings(text.encode(), warnings=warnings)
    assert [warning in each for each in warnings] == ([True] if warning else [])
