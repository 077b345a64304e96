"""Jobs with traces, as releases since 0.6.0 store them. Each request is stored finished and pending."""

import json

from tests.integration.live import eventually
from tests.releases.stores.calls import GRADING_S, ask

_MAIN = """import java.util.*;
public class Main {
    static int calls;

    static int twice(int[] numbers) {
        calls++;
        return numbers[0] *= 2;
    }

    public static void main(String[] args) {
        Map<String, List<Integer>> results = new TreeMap<>();
        results.put("ä", List.of(twice(new int[] {21})));
        System.out.println(results);
        twice(new int[0]);
    }
}
"""
_TEST = """class MainTest {
    @org.junit.jupiter.api.Test void doubles() {
        int result = Main.twice(new int[] {2});
        org.junit.jupiter.api.Assertions.assertEquals(4, result);
    }
}
"""
REQUESTS = {
    "whole": {"source": _MAIN, "trace": True},
    "last": {"source": _MAIN, "trace": {"steps": 3, "keep": "last"}},
    "lines": {"source": _MAIN, "trace": {"lines": [{"file": "Main.java", "line": 7}]}},
    "unit": {
        "files": {"Main.java": _MAIN, "MainTest.java": _TEST},
        "unit_tests": True,
        "trace": {"test": "MainTest.doubles"},
    },
}


def submit_traces(cluster, state):
    """Submit each request with a label such as `pending whole`. The comment prevents cached results."""
    for name, request in REQUESTS.items():
        files = request.get("files", {}) | {"Unused.java": f"class Unused {{ }} // {state}"}
        ask(cluster, "POST", "/v1/jobs", body=request | {"files": files, "label": f"{state} {name}"})


def wait_for_traces(cluster):
    """Return the labelled jobs by their labels, once all have ended."""

    def list_jobs():
        return [job for job in ask(cluster, "GET", "/v1/jobs?limit=100")["jobs"] if job.get("label")]

    eventually(lambda: all(job["status"] != "pending" for job in list_jobs()), "the traces end", GRADING_S)
    return {job["label"]: ask(cluster, "GET", f"/v1/jobs/{job['job']}") for job in list_jobs()}


def read_trace(job):
    return job["result"]["trace"]


def correct_type_names(trace):
    """Return a stored trace with the source's name for `List.of`, for which 0.6.0 named an internal class."""
    text = json.dumps(trace).replace('"java.util.ImmutableCollections.List12"', '"java.util.List"')
    return json.loads(text)
