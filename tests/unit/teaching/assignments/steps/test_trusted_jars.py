"""The classes of jars that protected tests trust because the solution uses them."""

import io
import zipfile

import pytest

from cluster.teaching.assignments.steps.trusted_jars import review_trusted_jars
from cluster.teaching.scoring.model.assignment import Assignment
from cluster.teaching.scoring.model.settings import Settings
from cluster.teaching.scoring.points.protection import Policy
from cluster.teaching.scoring.points.rubric import Rubric


def pack(path, constants):
    with zipfile.ZipFile(data := io.BytesIO(), "w", zipfile.ZIP_DEFLATED) as jar:
        jar.writestr(f"{path}.class", f"{path} {constants}")
    return data.getvalue()


JARS = {
    "plain.jar": pack("course/Queue", "java/lang/invoke/MethodHandles$Lookup java/lang/reflect/Array"),
    "json.jar": pack("com/json/Writer", "java/lang/reflect/Field"),
    "loader.jar": pack("lib/Plugins", "forName (Ljava/lang/String;)Ljava/lang/Class;"),
    "module.jar": pack("lib/Modules", "forName (Ljava/lang/Module;Ljava/lang/String;)Ljava/lang/Class;"),
    "bundle.jar": pack("lib/Texts", "getBundle (Ljava/lang/String;)Ljava/util/ResourceBundle;"),
    "wrapper.jar": pack("Saver", "com/json/Writer"),
}


def review(used, protected=True, trusted=()):
    assignment = Assignment("", Settings(protected=protected, trusted=trusted), "", jars=JARS)
    return review_trusted_jars(Rubric(assignment, (), policy=Policy(protected, frozenset([used]))))


def test_a_jar_without_reflection_is_trusted_and_named():
    rubric = review("course.Queue")
    assert rubric.policy == Policy(True, frozenset(["course.Queue"]))
    assert "trust course.Queue of plain.jar" in rubric.warnings[0]


@pytest.mark.parametrize(
    ("used", "jar"),
    [
        ("com.json.Writer", "json.jar"),
        ("Saver", "wrapper.jar"),
        ("lib.Plugins", "loader.jar"),
        ("lib.Modules", "module.jar"),
        ("lib.Texts", "bundle.jar"),
    ],
)
def test_a_jar_that_reaches_reflection_is_allowed_but_not_trusted(used, jar):
    rubric = review(used, ("serialization",))
    assert rubric.policy == Policy(("serialization", used))
    assert rubric.warnings[0].startswith(f"{jar} uses reflection")
    assert f"`trusted: [{used}]`" in rubric.warnings[0]


@pytest.mark.parametrize("options", [{"trusted": ("com.json.Writer",)}, {"protected": False}])
def test_the_setting_trusted_and_unprotected_tests_need_no_review(options):
    rubric = review("com.json.Writer", **options)
    assert (rubric.policy.trusted, rubric.warnings) == ({"com.json.Writer"}, ())
