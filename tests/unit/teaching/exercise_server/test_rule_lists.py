"""`Rules` declares an exercise's rules. Requests derive from it, and each interface must cover them."""

import re
from datetime import datetime
from pathlib import Path
from typing import get_type_hints

import click
import msgspec
import pytest

from cluster.teaching import exercise_server
from cluster.teaching.api.exercises import RULE_NAMES, Rules, RulesAsked, RulesChange
from cluster.teaching.api.gradebook import COURSE_RULE_NAMES, CourseRulesAsked
from cluster.teaching.cli.exercises.rule_options import rule_options
from cluster.teaching.scoring.gradebook import change_warnings
from tests.support.store.postgres_store import gateway_fixture, server_fixture  # noqa: F401 (fixtures)
from tests.support.teaching.gradebook_world import world_fixture  # noqa: F401 (a fixture)
from tests.support.teaching.two_courses import ClassList

PAGES = Path(exercise_server.__file__).parent / "pages"
TIMES = {name for name, hint in get_type_hints(Rules).items() if hint == datetime | None}


def test_requests_keep_their_positional_fields():
    released = "practice closed opens deadline attempts counts reveal late_until late_penalty"
    assert " ".join(RulesAsked.__match_args__) == released
    assert " ".join(RulesChange.__match_args__) == f"{released} dry_run"
    assert " ".join(CourseRulesAsked.__match_args__) == f"{released} dry_run inherit"
    assert RulesAsked.__struct_fields__ == RULE_NAMES


@pytest.mark.parametrize(
    "body",
    [
        *({name: "2030-01-01T00:00:00"} for name in sorted(TIMES)),
        {"attempts": 0},
        {"late_penalty": 101},
        {"late_penalty": None},
        {"closes": "2030-01-01T00:00:00Z"},
        {"inherit": ["practice"]},
    ],
)
def test_requests_check_their_values(body):
    with pytest.raises(msgspec.ValidationError):
        msgspec.convert(body, CourseRulesAsked)


def test_each_rule_that_is_a_number_has_a_range():
    fields = msgspec.json.schema(RulesAsked)["$defs"]["RulesAsked"]["properties"].values()
    kinds = [kind for field in fields for kind in field.get("anyOf", [field])]
    numbers = [kind for kind in kinds if kind.get("type") in {"integer", "number"}]
    assert numbers
    assert all({"minimum", "maximum"} <= kind.keys() for kind in numbers)


def test_archiving_freezes_every_rule(world):
    ClassList(world, "winter").archive()
    (course,) = world.ask("GET")["courses"]
    assert set(course["own_rules"]) == set(course["rules"]) - {"practice", "closes"}


def test_the_commands_have_an_option_for_each_rule():
    command = click.command("change")(rule_options(lambda **_options: None))
    assert {option.name for option in command.params} == {*RULE_NAMES} - {"closed"}  # `close` sets that


def test_the_teachers_page_has_a_field_for_each_rule_of_a_course():
    form = re.search(
        r"const listRuleFields = .*?^\];", (PAGES / "corrections.js").read_text(), re.DOTALL | re.MULTILINE
    )[0]
    assert set(re.findall(r'Field\("(\w+)"', form)) == set(COURSE_RULE_NAMES)


def test_warnings_and_the_students_page_know_each_time():
    times = re.search(r"function findNextChange\(\{ (.*?) \}", (PAGES / "grade-notes.js").read_text())[1]
    assert set(times.split(", ")) == set(change_warnings._TIME_RULES) == TIMES
