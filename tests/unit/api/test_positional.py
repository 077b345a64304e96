"""Positional arguments in the orders of earlier releases."""

import msgspec
import pytest

from cluster.api.gradebook import CourseRulesAsked
from cluster.api.schemas import JobAsked, LimitsAsked, RunRequest

pytestmark = pytest.mark.filterwarnings("error")


def list_defaults(struct, before):
    return msgspec.structs.astuple(struct())[: struct.__struct_fields__.index(before)]


@pytest.mark.parametrize(
    ("struct", "before", "arguments"),
    [
        (RunRequest, "share_jvm", {"unit_tests": True, "limits": LimitsAsked()}),
        (RunRequest, "share_jvm", {"share_jvm": False, "unit_tests": True}),
        (RunRequest, "uses", {"progress": True}),
        (RunRequest, "trace", {"progress": True, "tenant": "a"}),
        (RunRequest, "trace", {"trace": True, "progress": False, "tenant": "a"}),
        (JobAsked, "trace", {"progress": True, "tenant": "a", "label": "b", "callback": "c"}),
        (JobAsked, "label", {"label": "b", "callback": "c", "callback_method": "POST"}),
        (CourseRulesAsked, "dry_run", {"inherit": ("deadline",)}),
        (CourseRulesAsked, "dry_run", {"dry_run": True}),
    ],
)
def test_a_struct_recognizes_the_order_of_each_release(struct, before, arguments):
    assert struct(*list_defaults(struct, before), *arguments.values()) == struct(**arguments)


def test_keywords_may_follow_the_arguments_of_an_earlier_release():
    job = JobAsked(*list_defaults(JobAsked, "trace"), True, "a", label="b")
    assert job == JobAsked(progress=True, tenant="a", label="b")


@pytest.mark.parametrize(("field", "earlier"), [("share_jvm", "unit_tests"), ("trace", "progress")])
def test_an_ambiguous_boolean_has_the_newer_meaning_and_a_warning(field, earlier):
    with pytest.warns(UserWarning, match=f"is `{field}`, but was `{earlier}`") as caught:
        request = RunRequest(*list_defaults(RunRequest, field), True)
    assert request == RunRequest(**{field: True})
    assert caught[0].filename == __file__
