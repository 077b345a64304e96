"""The setting `gateway.exercises`."""

import json
import re

import pytest

from cluster.config import GatewaySettings
from cluster.config.lti import LtiSettings
from frontend import bundle
from tests.support.gateway.fake_gateway import Gateway


@pytest.fixture(scope="module")
def disabled():
    return Gateway(GatewaySettings(exercises=False))


@pytest.mark.teaching
def test_each_path_of_disabled_exercises_returns_404_with_the_setting(disabled):
    for route in Gateway().exercises.routes():
        path = re.sub("<[a-z]+>", "1", route.path)
        response, body = disabled.fetch(route.method, path)
        assert response.code == 404, route
        assert b"`gateway.exercises`" in body, route
        assert b"`gateway.exercises`" in disabled.resource.site.refuse_body(path.encode()).body, route


def test_another_unknown_path_does_not_name_the_setting(disabled):
    assert b"gateway.exercises" not in disabled.fetch("GET", "/teachers")[1]


def test_disabled_exercises_have_no_description_and_no_service(disabled):
    document = json.loads(disabled.fetch("GET", "/openapi.json")[1])
    assert "/v1/exercises" not in document["paths"]
    assert "Exercise" not in document["components"]["schemas"]
    assert not disabled.jobs.services


def test_the_gateways_own_scripts_import_none_of_exercises(disabled):
    assert disabled.fetch("GET", "/pages/student.js")[0].code == 404
    assert disabled.fetch("GET", "/pages/exercise.js")[0].code == 404
    own = [file for file, package in bundle.list_sources().items() if package == "gateway"]
    imported = {name for file in own for name in re.findall(r'"\./([\w-]+\.js)"', file.read_text())}
    assert imported <= {file.name for file in (*own, *bundle.ENTRIES)}


def test_lti_needs_exercises():
    settings = GatewaySettings(exercises=False, lti=LtiSettings(url="https://tool.test"))
    assert any("gateway.exercises" in problem for problem in settings.problems())
