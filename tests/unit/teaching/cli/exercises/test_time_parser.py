"""Times of exercises on the command line."""

import re
from zoneinfo import available_timezones

import pytest

from cluster.teaching.cli.exercises.time_parser import parse_time

needs_est = pytest.mark.skipif(
    "EST" not in available_timezones(), reason="Debian 13 has the zone EST only in tzdata-legacy"
)


@pytest.mark.parametrize(
    ("text", "expected"),
    [
        ("2027-01-15T11:00Z", "2027-01-15T11:00:00+00:00"),
        ("2027-01-15t11:00 utc", "2027-01-15T11:00:00+00:00"),
        ("20270115T12+01:00", "2027-01-15T12:00:00+01:00"),
        ("2027-01-15 12:00 +0100", "2027-01-15T12:00:00+01:00"),
        ("2027-1-5  9:00 europe/BERLIN", "2027-01-05T09:00:00+01:00"),
        ("2027-07-15 23:59:59 America/New York", "2027-07-15T23:59:59-04:00"),
        ("2027-01-15 11:59 PM America/Chicago", "2027-01-15T23:59:00-06:00"),
        ("2027-01-15 12am Australia/Perth", "2027-01-15T00:00:00+08:00"),
        ("2027-01-15 12:30 p.m. UTC+5:30", "2027-01-15T12:30:00+05:30"),
        ("2027-01-15 12:00 Etc/GMT+2", "2027-01-15T12:00:00-02:00"),
        ("2027-12-31 24:00 Europe/Zurich", "2028-01-01T00:00:00+01:00"),
        ("2027-10-31 02:30+01:00 Europe/Berlin", "2027-10-31T02:30:00+01:00"),
        pytest.param("2027-01-15 12:00 EST", "2027-01-15T12:00:00-05:00", marks=needs_est),
    ],
)
def test_time_with_an_offset_or_a_zone_is_accepted(text, expected):
    assert parse_time(text, pytest.fail).isoformat() == expected


@pytest.mark.parametrize(
    ("text", "reason"),
    [
        ("2027-01-15 12:00", "the time has no zone"),
        ("2027-01-15 UTC", "the date needs a time of day"),
        ("15.01.2027 12:00 UTC", "`15.01.2027` is not a date"),
        ("2027-02-30T12:00Z", "`2027-02-30` is not a date"),
        ("tomorrow", "`tomorrow` is not a date"),
        ("2027-01-15 24:01 UTC", "`24:01` is not a time of day"),
        ("2027-01-15 23.59+01:00", "`23.59` is not a time of day"),
        ("2027-01-15 13:00 PM UTC", "`13:00 pm` is not a time of day"),
        ("2027-01-15 12:00 Berlin", "`Berlin` is not the name of a zone: did you mean Europe/Berlin?"),
        ("2027-01-15 12:00 Europe/Munich", "`Europe/Munich` is not the name of a zone"),
        ("2027-07-15 12:00 CEST", "`CEST` is not the name of a zone"),
        ("2027-01-15 12:00-14:00 Europe/Berlin", "`-14:00` is not the offset of a zone"),
        ("2027-01-15 10:00-12:00 Europe/Berlin", "-1200 contradicts Europe/Berlin, which has +0100"),
        ("2027-07-01T23:59Z America/Chicago", "+0000 contradicts America/Chicago"),
        ("2027-10-31 02:30 Europe/Berlin", "the clocks change"),
        ("2027-03-28 02:30 Europe/Berlin", "the clocks change"),
    ],
)
def test_refusal_names_the_wrong_part(text, reason):
    with pytest.raises(ValueError, match=re.escape(reason)):
        parse_time(text, pytest.fail)


@pytest.mark.parametrize(
    ("text", "offset", "words"),
    [
        pytest.param("2027-07-15 12:00 est", "-0500", "write America/New_York", marks=needs_est),
        ("2027-07-15 12:00+02:00 CEST", "+0200", "only the offset +0200 applies"),
    ],
)
def test_zone_that_may_not_apply_as_meant_gets_a_warning(text, offset, words):
    warnings = []
    assert f"{parse_time(text, warnings.append):%z}" == offset
    assert words in warnings[0]
