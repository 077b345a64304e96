"""The names by which a teacher allows forbidden APIs."""

import pytest

from cluster.teaching.scoring.points.violations import name_api, widen


@pytest.mark.parametrize(
    ("api", "names"),
    [
        ("java.sql.PreparedStatement.execute", "java.sql javax.sql"),
        ("java.lang.Class.forName", "reflection"),
        ("javax.swing.JPanel", "javax.swing java.awt"),
        ("java.lang.System$Logger.log", "java.lang.System$Logger"),
        ("java.lang.Throwable.getStackTrace", "java.lang.Throwable"),
        ("com.google.gson.Gson", "com.google.gson"),
        ("StdIn", "StdIn"),
    ],
)
def test_an_api_is_allowed_as_a_whole(api, names):
    assert widen([api]) == names.split()


@pytest.mark.parametrize(
    ("api", "name"),
    [
        ("java.lang.Class.getDeclaredFields", "reflection"),
        ("java.awt.Color.getRed", "java.awt"),
        ("java.lang.System.setProperty", "java.lang.System.setProperty"),
        ("java.lang.ProcessBuilder.start", "java.lang.ProcessBuilder"),
        ("java.util.Locale.<init>", "java.util.Locale"),
        ("com.google.gson.Gson.toJson", "com.google.gson"),
    ],
)
def test_a_doubt_asks_about_one_api(api, name):
    assert name_api(api) == name
