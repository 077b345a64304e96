"""Gives a fake gateway its exercises, and lets the test answer their calls to learning platforms."""

from functools import partial

from cluster.teaching.exercise_server.extension import Exercises
from cluster.teaching.exercise_server.lti.http_client import FetchResponse


def select_exercises(gateway):
    def fetch(*request):
        return gateway.call_platform(*request).addCallback(lambda fields: FetchResponse(*fields))

    return [partial(Exercises, fetch=fetch)]
