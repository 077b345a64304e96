"""The driver of all benchmarks' and drills' load."""

import threading

import pytest

from cluster.tools.load_driver import Clients, drive


def test_a_round_has_concurrent_clients_ordered_results_and_its_own_cpu_time():
    together = threading.Barrier(3)
    readings = iter([2.0, 7.0])

    def perform(number):
        together.wait(60)
        return number % 2

    done = drive(perform, range(9), 3, cpu_s=lambda: next(readings))
    assert (done.results, done.cpu_s) == ([0, 1] * 4 + [0], 5.0)
    assert done.times.count == 9


def test_a_failed_item_is_not_retried_and_ends_the_round():
    tried = []
    with pytest.raises(ZeroDivisionError):
        drive(lambda number: tried.append(number) or 1 / number, [1, 0])
    assert tried == [1, 0]


def test_clients_number_their_turns_and_finish_those_that_have_begun():
    enough = threading.Event()

    def take_turn(_client, turn):
        if turn == 20:
            enough.set()
        return turn

    clients = Clients(3, take_turn)
    with clients.running() as done:
        assert enough.wait(60)
    assert sorted(done) == list(range(1, clients.turns + 1))


def test_the_exception_of_a_turn_is_raised_after_the_block(monkeypatch):
    failed = threading.Event()
    monkeypatch.setattr(threading, "excepthook", lambda _arguments: failed.set())
    with pytest.raises(ZeroDivisionError), Clients(1, lambda client, _turn: 1 / client).running():
        assert failed.wait(60)
