"""Dialogues on a real cluster whose leader, workers and JVMs are killed (D2-D11)."""

from __future__ import annotations

import contextlib
import os
import secrets
import signal

import psutil
import pytest

from cluster.api.interactive import Output, Restarted, Waiting
from cluster.client import Client
from tests.integration.live import HELLO, eventually, live_cluster
from tests.support.windows.live_windows import BallsClient

PEERS = (1, 2, 3)
SUM = """import java.util.Scanner;
public class Sum {
    public static void main(String[] args) {
        System.out.println(BANNER); // TAG
        int sum = 0;
        while (true) {
            System.out.print("? ");
            Scanner in = new Scanner(System.in);
            if (!in.hasNextInt()) break;
            sum += in.nextInt();
            System.err.print("sum ");
            System.out.println(sum);
            AFTER
        }
        System.out.println("total " + sum);
    }
}
"""
"""A new `Scanner` for each line, as beginners write it: a replay must not deliver two lines at once."""


@pytest.fixture(scope="module")
def live(tmp_path_factory):
    with live_cluster(tmp_path_factory.mktemp("dialogues") / "c", work__slots=1, profile="lan") as cluster:
        yield cluster


@pytest.fixture
def client(live):
    for node, row in live.status().items():
        if "DOWN" in row["state"]:
            assert live.command("start", str(node)).code == 0
    eventually(lambda: live.alive() == set(PEERS), "all peers are alive")
    eventually(lambda: all(live.rows()[node]["slots"] for node in PEERS), "all peers are warm")
    eventually(lambda: not any(live.metric(node, "dialogues_parked") for node in PEERS), "nothing waits")
    return Client(f"http://127.0.0.1:{live.http_port}")


def source(banner='"sums"', after=""):
    return SUM.replace("BANNER", banner).replace("AFTER", after).replace("TAG", secrets.token_hex(8))


def say(dialogue, line):
    dialogue.send(f"{line}\n")
    return dialogue.read()


def finish(dialogue):
    dialogue.end_input()
    output = dialogue.read()
    assert dialogue.result.verdict == "ok"
    return output


def find_worker(live):
    return eventually(lambda: [n for n in live.alive() if live.metric(n, "dialogues_parked")], "it waits")[0]


def kill(live, node):
    assert live.command("kill", str(node)).code == 0


def kill_parked_jvm(live, node):
    """Kill the JVM that has the program's class."""
    for process in psutil.Process(live.status()[node]["pid"]).children(recursive=True):
        if process.name() == "java" and os.path.exists(f"/proc/{process.pid}/root/app/Sum.class"):
            process.send_signal(signal.SIGKILL)
            return
    pytest.fail("no JVM has the program")


def test_d2_a_dialogue_continues_in_its_jvm_when_the_leader_is_killed(live, client):
    """The program varies, so any new run would be announced."""
    with client.connect(source("Math.random()")) as dialogue:
        dialogue.read()
        assert say(dialogue, 1) == "sum 1\n? "
        leader = live.status()[live.led()[0]]["pid"]
        os.kill(leader, signal.SIGSTOP)
        dialogue.send("2\n")  # lost with the leader
        os.kill(leader, signal.SIGKILL)
        assert dialogue.read() == "sum 3\n? "
        assert say(dialogue, 4) == "sum 7\n? "
        assert finish(dialogue) == "total 7\n"


def test_d4_a_deterministic_program_is_replayed_after_its_jvm_and_its_worker_are_killed(live, client):
    with client.connect(source()) as dialogue:
        assert dialogue.read() == "sums\n? "
        assert [say(dialogue, n) for n in (1, 2)] == ["sum 1\n? ", "sum 3\n? "]
        worker = find_worker(live)
        kill_parked_jvm(live, worker)
        assert say(dialogue, 4) == "sum 7\n? "
        kill(live, worker)
        assert say(dialogue, 8) == "sum 15\n? "
        assert finish(dialogue) == "total 15\n"
        assert dialogue.result.worker != worker
        assert dialogue.result.runs[0].stdout == "sums\n? 1\n? 3\n? 7\n? 15\n? total 15\n"


@pytest.mark.lengthy
def test_d4_a_random_program_restarts_with_a_notice_when_its_worker_is_killed(live, client):
    with client.connect(source("Math.random()")) as dialogue:
        first = dialogue.read()
        assert say(dialogue, 5) == "sum 5\n? "
        kill(live, find_worker(live))
        events = []
        for event in dialogue:
            events.append(event)
            if isinstance(event, Waiting):
                break
        assert isinstance(events[0], Restarted)
        assert "chance or time" in events[0].reason
        second = b"".join(event.data for event in events if isinstance(event, Output)).decode()
        assert second != first
        assert second.endswith("\n? ")
        assert say(dialogue, 1) == "sum 1\n? "
        assert finish(dialogue) == "total 1\n"


@pytest.mark.lengthy
def test_d6_more_programs_wait_than_there_are_slots_and_each_computes_in_its_turn(live, client):
    busy = "for (long end = System.nanoTime() + 400_000_000; System.nanoTime() < end;) { }"
    with contextlib.ExitStack() as stack:
        dialogues = [stack.enter_context(client.connect(source(after=busy))) for _ in range(5)]
        assert {dialogue.read() for dialogue in dialogues} == {"sums\n? "}
        hello = 'public class H { public static void main(String[] a) { System.out.print("hello"); } }'
        with client.connect(hello) as first:
            assert finish(first) == "hello"
        with client.connect(hello) as again:
            assert (again.read(), again.result.cached) == ("hello", True)
        for number, dialogue in enumerate(dialogues):
            dialogue.send(f"{number}\n")
        assert [dialogue.read() for dialogue in dialogues] == [f"sum {n}\n? " for n in range(5)]


@pytest.mark.lengthy
@pytest.mark.usefixtures("client")
def test_d10_busy_animations_on_all_workers_leave_the_slots_to_other_jobs(live):
    followers = set(PEERS) - {live.led()[0]}
    with contextlib.ExitStack() as stack:
        games = []
        for _ in PEERS:  # one for each slot of the cluster
            games.append(stack.enter_context(contextlib.closing(BallsClient(live.http_port, 1))))
            games[-1].wait_for_clicks(0)
        for game in games:
            game.send(type="input", text="spin\n")
            game.wait_for("output", lambda output: output["text"] == "read spin")
        assert all(live.metric(node, "dialogues_parked") for node in followers)
        assert live.run(HELLO.format("beside games")).text == "Hello world! beside games"
        for game in games:
            game.click()
            game.wait_for_clicks(1)


@pytest.mark.lengthy
@pytest.mark.usefixtures("client")
def test_d11_windows_continue_after_a_lost_leader_and_restart_after_a_lost_worker(live):
    with contextlib.closing(BallsClient(live.http_port, 1)) as game:
        game.wait_for_clicks(0)
        game.click()
        game.wait_for_clicks(1)
        worker = find_worker(live)
        leader = live.led()[0]
        pid = live.status()[leader]["pid"]
        os.kill(pid, signal.SIGSTOP)
        game.click()  # lost with the leader
        os.kill(pid, signal.SIGKILL)
        game.wait_for_clicks(2)
        assert "restarted" not in {message["type"] for message in game.received}

        assert live.command("start", str(leader)).code == 0
        kill(live, worker)
        assert "windows" in game.wait_for("restarted")["reason"]
        game.wait_for_clicks(0)
        game.act("close")
        assert game.wait_for("result")["result"]["verdict"] == "ok"
