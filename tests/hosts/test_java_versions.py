"""Hosts with different releases of Debian in one cluster: each program runs on the JDK that it asks for."""

from __future__ import annotations

import itertools
from concurrent.futures import ThreadPoolExecutor
from typing import Any

import pytest

from tests.hosts.fleet import Fleet, eventually
from tests.hosts.operations import javas
from tests.support.programs import default_libraries

PROGRAMS = 12
"""How many programs of each kind are sent."""
CLIENTS = 9
PAUSE_MS = 400
"""How long each program sleeps, so that some run on every worker when one is killed."""

PROGRAM_17 = """
public class Shapes {
  sealed interface Shape permits Circle, Box {}
  record Circle(int radius) implements Shape {}
  record Box(int width, int height) implements Shape {}
  static int area(Shape shape) {
    return shape instanceof Box box ? box.width() * box.height() : 0;
  }
  public String run() throws Exception {
    Thread.sleep(%d);
    return \"""
        %s: %%d on %%d\""".formatted(area(new Box(6, 7)), Runtime.version().feature());
  }
}
"""
PROGRAM_21 = """
import java.util.concurrent.Executors;
public class Shapes {
  record Circle(int radius) {}
  record Box(int width, int height) {}
  static int area(Object shape) {
    return switch (shape) {
      case Box(int width, int height) when width > 0 -> width * height;
      case Circle circle -> 0;
      default -> throw new IllegalArgumentException();
    };
  }
  public String run() throws Exception {
    try (var threads = Executors.newVirtualThreadPerTaskExecutor()) {
      var area = threads.submit(() -> { Thread.sleep(%d); return area(new Box(6, 7)); });
      return "%s: " + area.get() + " on " + Runtime.version().feature();
    }
  }
}
"""


def test_the_default_libraries_work_on_each_debian_release(fleet):
    """Each release has its own JDK, and its own version of Mockito."""
    fleet.healthy()
    for version in set(javas(fleet).values()):
        result = fleet.run_program({"source": default_libraries.SOURCE, "java": {"version": version}})
        assert [run["value"] for run in result["runs"]] == [default_libraries.VALUE], result


def test_each_program_runs_on_the_java_that_it_asks_for_while_a_worker_dies(fleet: Fleet) -> None:
    """Programs for 17 and a newer JDK, and some that leave it to `java.default`, come mixed."""
    there = javas(fleet)
    newer = max(map(there.get, fleet.group("workers")), default=0)
    if newer < 21 or 17 not in map(there.get, fleet.peers):
        pytest.skip(f"needs peers with JDK 17 and a worker with JDK 21 or newer; these have {there}")
    fleet.healthy()
    kinds: list[tuple[int, str, dict[str, Any]]] = [
        (17, PROGRAM_17, {"java": {"version": 17}}),
        (newer, PROGRAM_21, {"java": {"version": newer}}),
        (17, PROGRAM_17, {}),
    ]

    def answer(number: int, kind: tuple[int, str, dict[str, Any]]) -> tuple[str, str]:
        release, source, asked = kind
        tag = f"{number} for {release} by {'name' if asked else 'default'}"
        answer = fleet.run_program({"source": source % (PAUSE_MS, tag), **asked})
        assert answer["verdict"] == "ok", answer
        assert answer["java"].split(".")[0] == str(release), answer
        return answer["runs"][0]["value"], f"{tag}: 42 on {release}"

    leader = fleet.leader()  # it runs no programs
    left = [java for host, java in there.items() if host != leader]
    victim = next(host for host, java in there.items() if host != leader and left.count(java) > 1)
    with ThreadPoolExecutor(CLIENTS) as pool:
        sent = [pool.submit(answer, *each) for each in itertools.product(range(PROGRAMS), kinds)]
        eventually(lambda: sum(done.done() for done in sent) > len(kinds), "the first answers")
        fleet.run(victim, "systemctl kill --kill-whom=main -s KILL javacluster")
        answers = [each.result() for each in sent]
    assert [got for got, _ in answers] == [wanted for _, wanted in answers]
    fleet.healthy()
