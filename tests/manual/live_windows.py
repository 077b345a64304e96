"""`python -m tests.manual.live_windows PORT`: first picture, click and frame rate, at a gateway of this host.

Times end when the client has the frame; they include no drawing in a browser.
"""

import os
import secrets
import shutil
import statistics
import subprocess
import sys
import tempfile
import time
from contextlib import closing
from pathlib import Path

from tests.support.windows.live_windows import BALLS, BallsClient

STARTS = 7
CLICKS = 50
ANIMATION_S = 10.0
START_PAUSE_S = 2.0
"""The cluster is idle before each start, and has started its next JVM."""
CLICK_PAUSE_S = 0.2


def print_times(name, times_s):
    print(f"{name}: median {statistics.median(times_s) * 1000:.0f} ms, maximum {max(times_s) * 1000:.0f} ms")


def measure_first_picture(port, source):
    time.sleep(START_PAUSE_S)
    began = time.perf_counter()
    with closing(BallsClient(port, 0, source=source)) as client:
        client.wait_for_clicks(0)
        return time.perf_counter() - began


def measure_clicks(port):
    with closing(BallsClient(port, 0)) as client:
        client.wait_for_clicks(0)
        bytes_before = client.received_bytes
        times_s = []
        for count in range(1, CLICKS + 1):
            time.sleep(CLICK_PAUSE_S)
            began = time.perf_counter()
            client.click()
            client.wait_for_clicks(count)
            times_s.append(time.perf_counter() - began)
        print_times(f"click ({(client.received_bytes - bytes_before) // CLICKS} bytes)", times_s)


def measure_animation(port, balls):
    with closing(BallsClient(port, balls)) as client:
        client.wait_for_clicks(0)
        bytes_before = client.received_bytes
        gaps_s = []
        while sum(gaps_s) < ANIMATION_S:
            began = time.perf_counter()
            client.wait_for("frame")
            gaps_s.append(time.perf_counter() - began)
        size = (client.received_bytes - bytes_before) // len(gaps_s)
        rate = len(gaps_s) / sum(gaps_s)
        print_times(f"balls: {balls}, {rate:.1f} frames a second of {size} bytes; between frames", gaps_s)


def measure_plain_java(folder, display):
    """Measure from the start of `java` to the first painting of the compiled program."""
    paint = "super.paintComponent(g);"
    source = BALLS.replace(paint, paint + 'g.drawString("clicks", 10, 20); System.out.println();')
    Path(folder, "Balls.java").write_text(source)
    subprocess.run(["javac", "Balls.java"], cwd=folder, check=True)
    environment = os.environ | {"DISPLAY": display}
    times_s = []
    for _ in range(STARTS):
        began = time.perf_counter()
        with subprocess.Popen(
            ["java", "Balls", "0"],
            cwd=folder,
            env=environment,
            stdin=subprocess.DEVNULL,
            stdout=subprocess.PIPE,
        ) as java:
            has_painted = java.stdout.readline()
            times_s.append(time.perf_counter() - began)
            java.kill()
        if not has_painted:
            sys.exit("plain java opened no window: put a JDK with X11 support first in PATH")
    print_times("first picture, plain java under Xvfb, compiled before", times_s)


def compare_with_xvfb():
    command = ["Xvfb", "-displayfd", "1", "-nolisten", "tcp", "-noreset"]
    with tempfile.TemporaryDirectory() as folder, subprocess.Popen(command, stdout=subprocess.PIPE) as server:
        try:
            measure_plain_java(folder, f":{int(server.stdout.readline())}")
        finally:
            server.terminate()


def main(port):
    sources = [f"{BALLS}// {secrets.token_hex(8)}" for _ in range(STARTS)]
    print_times("first picture, with compilation", [measure_first_picture(port, each) for each in sources])
    measure_clicks(port)
    for balls in (1, 50):
        measure_animation(port, balls)
    if shutil.which("Xvfb"):
        compare_with_xvfb()
    else:
        print("no comparison with plain java: Xvfb is not installed")


if __name__ == "__main__":
    main(int(sys.argv[1]))
