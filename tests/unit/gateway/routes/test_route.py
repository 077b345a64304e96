"""The router, the description and the names in metrics follow from the declaration of a route."""

import json

import msgspec
import pytest

from cluster.gateway.auth.audience import PUBLIC
from cluster.gateway.extension import Extension
from cluster.gateway.problems import line_reply
from cluster.gateway.routes.openapi_parts import FLAG
from cluster.gateway.routes.route import route, routes_of
from cluster.gateway.server.connection import OTHER
from cluster.gateway.site import gateway_resource
from tests.support.gateway.fake_gateway import Gateway, client_of


class Note(msgspec.Struct):
    text: str


class Notes(Extension):
    variables = {"note": FLAG}  # noqa: RUF012 (never changed)

    def routes(self):
        return routes_of(self)

    @route("GET", "/notes/<note>", "getNote", Note, to=PUBLIC, query={"all": FLAG})
    @route("PUT", "/notes/<note>", "saveNote", Note, Note, errors=(409,))
    async def respond(self, _request, note):
        """Return a note.

        This is for the reader of the code.
        """
        return line_reply(Note(note))


@pytest.fixture(scope="module")
def gateway():
    gateway = Gateway()
    gateway.resource = gateway_resource(gateway.context, [lambda _context: Notes()])
    gateway.client = client_of(gateway.resource)
    return gateway


def test_each_route_of_a_handler_has_its_own_callers_and_unknown_parameters_are_reported(gateway):
    response, body = gateway.fetch("GET", "/notes/1?all=1&al=1")
    assert (json.loads(body), response.headers.getRawHeaders("X-Ignored")) == ({"text": "1"}, ["?al"])
    assert gateway.fetch("PUT", "/notes/1", data=b"{}")[0].code == 401


def test_description_has_the_types_the_parameters_and_the_errors_of_the_token_and_the_body(gateway):
    document = json.loads(gateway.fetch("GET", "/openapi.json")[1])
    path = document["paths"]["/notes/{note}"]
    assert path["parameters"] == [{"in": "path", "name": "note", "required": True, "schema": FLAG}]
    content = {"application/json": {"schema": {"$ref": "#/components/schemas/Note"}}}
    assert path["get"] == {
        "operationId": "getNote",
        "summary": "Return a note.",
        "parameters": [{"in": "query", "name": "all", "required": False, "schema": FLAG}],
        "responses": {"200": {"description": "Success.", "content": content}},
    }
    assert (path["put"]["requestBody"]["content"], path["put"]["security"]) == (content, [{"bearer": []}])
    assert list(path["put"]["responses"]) == ["200", "400", "401", "409", "413", "415", "422"]
    assert document["components"]["schemas"]["Note"]["required"] == ["text"]


@pytest.mark.parametrize(
    ("path", "name"),
    [
        ("/notes/secret", "/notes/<note>"),
        ("/v1/jobs/secret/events", "/v1/jobs/<job>/events"),
        ("/v1/jobs", "/v1/jobs"),
        ("/notes/secret/more", OTHER),
        ("/notes/", OTHER),
    ],
)
def test_refusal_is_counted_under_its_route_without_the_clients_text(gateway, path, name):
    assert gateway.resource.site._route_of(path) == name
