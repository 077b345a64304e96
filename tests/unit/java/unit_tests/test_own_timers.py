"""The methods with a timer of their own are found in real class files."""

from __future__ import annotations

import pytest

from cluster.java.compile.classfile import parse
from cluster.java.unit_tests.own_timers import find_timed_methods, may_have_timers
from tests.support.engine.plain_javac import compile_each

TIMED = [
    "System.nanoTime();",
    "System.currentTimeMillis();",
    "java.time.Instant.now();",
    "new Date();",
    "Thread.sleep(5);",
    "new Thread().join(5);",
    "wait(5);",
    "TimeUnit.SECONDS.sleep(1);",
    "new CompletableFuture<>().get(1, TimeUnit.SECONDS);",
    "new CountDownLatch(1).await(1, TimeUnit.SECONDS);",
    "Runnable lambda = () -> System.nanoTime();",
    "new Thread() { public void run() { System.nanoTime(); } }.start();",
    "class Helper { static void measure() { System.nanoTime(); } } Helper.measure();",
]
UNTIMED = [
    "new Thread().join();",
    "new CompletableFuture<>().get();",
    "java.time.Duration.ofSeconds(1);",
    'String.join("nanoTime", "sleep");',
    "Submission.solve();",
]
SOURCE = """import java.util.*; import java.util.concurrent.*;
class T { void check() throws Exception { %s } void other() { } }
class Submission { static void solve() { System.nanoTime(); } }
"""


@pytest.mark.exhaustive
def test_only_methods_that_reach_a_timer_within_the_tests_are_timed(tmp_path):
    bodies = TIMED + UNTIMED
    compiled = compile_each(tmp_path, [("T.java", SOURCE % body) for body in bodies])
    for body, (_messages, class_files) in zip(bodies, compiled, strict=True):
        classes = {parse(data).name: data for data in class_files}
        del classes["Submission"]
        methods = find_timed_methods(classes) if may_have_timers(classes.values()) else ()
        assert ("check" in methods) is (body in TIMED), body
        assert "other" not in methods, body


def test_an_unreadable_class_has_no_timed_method():
    assert find_timed_methods({"T": b"nanoTime"}) == ()
