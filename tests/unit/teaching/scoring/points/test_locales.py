"""The setting `locale`, and differences that are easy to miss."""

import pytest

from cluster.api.output_wording import describe_unseen_difference
from cluster.api.requests import encode_fields
from cluster.api.schemas import RunRequest
from cluster.errors import ConfigError
from cluster.teaching.scoring.model.assignment import Environment, UnitOptions
from cluster.teaching.scoring.model.settings import read_settings
from cluster.teaching.scoring.points.locales import differ_in_separators, offer_locale
from cluster.teaching.scoring.tasks.options import add_unit_options, choose_java


@pytest.mark.parametrize(
    ("expected", "found", "differ"),
    [
        ("2,50 EUR\r\n", "2.50 EUR\n", True),
        ("1.234,5", "1,234.5", True),
        ("1\u202f234,5", "1,234.5", True),
        ("2,50", "2.51", False),
        ("2,50", "2,50 ", False),
        ("a,b", "a.b", False),
    ],
)
def test_only_separators_between_digits_count(expected, found, differ):
    assert differ_in_separators(expected, found) == differ


@pytest.mark.parametrize(
    ("text", "language", "country"), [("de_DE", "de", "DE"), ("pt-br", "pt", "BR"), ("fr", "fr", "")]
)
def test_the_locale_replaces_only_that_of_the_build(text, language, country):
    warnings = []
    java = read_settings(f"java: {{locale: {text}}}".encode(), warnings=warnings).java
    unit = UnitOptions(java={"properties": {"level": "1", "user.country": "FR"}})
    environment = Environment(java, "", 1, unit=unit)
    options = add_unit_options(RunRequest(java=choose_java(environment)), environment)
    assert options.java.properties == {"level": "1", "user.language": language, "user.country": country}
    assert not warnings


def test_a_request_without_a_locale_has_no_properties():
    environment = Environment(read_settings(b"java: 21").java_settings, "", 1)
    assert encode_fields(RunRequest(java=choose_java(environment))) == {"java": {"version": 21}}


def test_a_malformed_locale_is_refused_and_an_unknown_one_gets_a_warning():
    with pytest.raises(ConfigError, match=r"java\.locale.*such as `de_DE`"):
        read_settings(b"java: {locale: German}")
    warnings = []
    read_settings(b"java: {locale: dk_DK}", warnings=warnings)
    assert "`dk` is no known language" in warnings[0]


@pytest.mark.parametrize(("present", "offered"), [("en_US", "de_DE"), ("EN-gb", "de_DE"), ("fr", "en_US")])
def test_the_offered_locale_has_the_other_decimal_separator(present, offered):
    settings = read_settings(f"java: {{locale: {present}}}".encode())
    assert offer_locale(settings).settings == {"java": {"locale": offered}}


@pytest.mark.parametrize(
    ("expected", "found", "named"),
    [
        ("Hi\r\n", "Hi\n", "<carriage return>"),
        ("a\u00a0b", "a b", "<no-break space>"),
        ("ab", "a\u200bb", "<zero width space>"),
        ("a\tb", "a b", "<tab>"),
        ("a\ud800", "a", "ud800"),
    ],
)
def test_an_invisible_difference_is_named(expected, found, named):
    assert named in describe_unseen_difference(expected, found)


@pytest.mark.parametrize(("expected", "found"), [("a", "b"), ("a", "a"), ("a b", "ab")])
def test_a_visible_difference_needs_no_remark(expected, found):
    assert not describe_unseen_difference(expected, found)
