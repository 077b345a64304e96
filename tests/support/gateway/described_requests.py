"""Checks the fields of a run request with the parser, and with the OpenAPI description."""

from __future__ import annotations

import json

import jsonschema_rs

from cluster.config import GatewaySettings
from cluster.gateway.parsing.run_request import program_of, read_request
from cluster.gateway.routes.openapi import document
from cluster.limits import HIGHEST, Limits

SOURCE = {"source": "class A {}"}
DESCRIBED = jsonschema_rs.validator_for(
    {
        "$ref": "#/components/schemas/RunRequest",
        "components": json.loads(document(HIGHEST, GatewaySettings()))["components"],
    }
)


def parse(fields):
    request = read_request(json.dumps(SOURCE | fields).encode(), "application/json", None)
    return program_of(request, Limits(), HIGHEST, 1000)
