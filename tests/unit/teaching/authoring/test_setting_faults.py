"""The gateway says which value is wrong, in a sentence that fits the editor's field for that value."""

import pytest

from cluster.teaching.api.authoring import Folder, SettingsChange
from cluster.teaching.authoring.checks import open_folder
from cluster.teaching.authoring.settings_text import change_settings
from cluster.teaching.scoring.templates import read_template


@pytest.mark.parametrize(
    ("changes", "places"),
    [
        ({"limits": {"cpu_s": 120}, "out_of": 30, "manual": {"Design": 20}}, []),
        ({"limits": {"cpu_s": 1000}}, [("limits", "cpu_s")]),
        ({"limits": {"cpu_s": 0}}, [("limits", "cpu_s")]),
        ({"limits": {"cpu_s": "2 s"}, "out_of": "x"}, [("limits", "cpu_s"), ("out_of",)]),
        ({"points": {"A": 1, "A.b: c": "-1"}}, [("points", "A.b: c")]),
        ({"points": {"a" * 200: "-1"}}, [("points", "a" * 200)]),
        ({"manual": {"Design": ""}}, [("manual", "Design")]),
        ({"manual": {"Design": 2, "Style": 0}}, [("manual", "Style")]),
        ({"manual": {"Design": 20}, "out_of": 10}, [("out_of",)]),
    ],
)
def test_a_wrong_value_gets_its_place_and_a_sentence_without_keys(changes, places):
    faults = change_settings(SettingsChange("", changes), {"cpu_s": 120.0}).faults
    assert sorted(each.place for each in faults) == places
    for each in faults:
        assert not any(word in each.text for word in ("assignment.yml", "$.", "(line", *changes))


@pytest.mark.parametrize(("hidden", "places"), [("decrement*", []), ("gone", [("hidden",)])])
def test_an_opened_folder_has_its_unit_tests_and_the_hidden_name_that_fits_none(tmp_path, hidden, places):
    settings = f"hidden: ['{hidden}']\npoints: {{incrementAddsOne: 2}}"
    folder = Folder.of("task", read_template("junit") | {"assignment.yml": settings.encode()})
    opened = open_folder(folder, tmp_path)
    assert [(each.name, each.points) for each in opened.unit_tests] == [
        ("CounterTest.incrementAddsOne", 2),
        ("CounterTest.decrementSubtractsOne", 1),
        ("CounterTest.decrementAtZeroIsRefused", 1),
    ]
    assert ([each.place for each in opened.faults], opened.errors) == (places, ())
