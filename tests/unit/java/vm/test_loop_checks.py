"""The worker's part in the proofs of endless loops, and the requests that get checks."""

import pytest

from cluster.gateway.jobs.stored_job import digest_of
from cluster.gateway.parsing.run_request import program_of, read_request
from cluster.java.compile.cache import key_of
from cluster.java.compile.references import LOOP_WATCH
from cluster.java.vm.loop_checks import has_loop_checks, judge_proof
from cluster.java.vm.thread_dump import STACK_MAX
from cluster.limits import Limits
from cluster.wire.features import list_needs
from cluster.wire.jobs import Verdict


def parse(fields=""):
    request = read_request(b'{"source": "class A { }"%b}' % fields.encode(), "application/json", None)
    return program_of(request, Limits(), Limits(), 1000)


@pytest.mark.parametrize(
    ("fields", "has_checks"),
    [
        ("", True),
        (', "check_loops": false', False),
        (', "tests": [{}], "interactor": {"source": "class B { }"}', False),
    ],
)
def test_a_request_has_checks_by_default(fields, has_checks):
    assert parse(fields).options.checks_loops == has_checks


def test_checks_have_their_own_classes_but_need_no_new_worker_or_idempotency_key():
    checked = parse()
    unchecked = parse(', "check_loops": false')
    assert key_of(checked.sources, checked.options) != key_of(unchecked.sources, unchecked.options)
    assert list_needs(checked) == list_needs(unchecked)
    assert digest_of(checked) == digest_of(unchecked)


def test_a_program_that_declares_the_watch_gets_no_access_to_the_real_one():
    assert has_loop_checks({"A": LOOP_WATCH})
    assert not has_loop_checks({"A": LOOP_WATCH, LOOP_WATCH.decode(): b""})
    assert not has_loop_checks({"A": b"other"})


def test_a_forged_proof_is_a_bounded_time_limit():
    run = judge_proof(b"\xff" * 5000 + b"\n" + "é".encode() * 5000)
    assert run.verdict is Verdict.TIME_LIMIT
    assert len(run.message) <= 1000
    assert len(run.stack.encode()) <= STACK_MAX
