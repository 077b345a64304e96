"""Slow links, slow disks and forgetful firewalls for nodes in network namespaces."""

import contextlib
import shutil
import subprocess
import tempfile
from pathlib import Path

from cluster.local.namespaces import run_tool
from tests.support.waiting import eventually

CAN_DELAY = all(map(shutil.which, ("vde_switch", "wirefilter")))
"""VDE delays packets also on kernels without netem."""

_SLOW_FSYNC = """
import os
import time


def fsync(descriptor, real_fsync=os.fsync):
    with open({path!r}) as file:
        time.sleep(float(file.read() or 0))
    real_fsync(descriptor)


os.fsync = fsync
"""


class SlowDisk:
    """Delays each `fsync` of the processes that have `directory` in their `PYTHONPATH`."""

    def __init__(self, directory):
        self.directory = directory
        self._delay_file = directory / "fsync_s"
        self._delay_file.touch()
        (directory / "sitecustomize.py").write_text(_SLOW_FSYNC.format(path=str(self._delay_file)))

    @contextlib.contextmanager
    def delay(self, seconds):
        self._delay_file.write_text(str(seconds))
        try:
            yield
        finally:
            self._delay_file.write_text("")


@contextlib.contextmanager
def delay_link(network, node, round_trip_ms):
    """Lead a node's link through two tap devices with a delay between them, during the block."""
    link = network.outer(node)
    side_bridge = f"{link}b"
    near_tap = f"{link}n"
    far_tap = f"{link}f"
    with contextlib.ExitStack() as stack:
        hub = Path(stack.enter_context(tempfile.TemporaryDirectory()), "hub")
        run_tool("ip", "link", "add", "name", side_bridge, "up", "type", "bridge")
        stack.callback(run_tool, "ip", "link", "delete", side_bridge)
        _pin_address(network.bridge)
        for tap, bridge in ((near_tap, side_bridge), (far_tap, network.bridge)):
            run_tool("ip", "tuntap", "add", tap, "mode", "tap")
            stack.callback(run_tool, "ip", "link", "delete", tap)
            run_tool("ip", "link", "set", tap, "master", bridge, "up")
        _start(stack, "vde_switch", "--hub", "--tap", near_tap, "--sock", hub)
        eventually((hub / "ctl").exists, "the hub listens")
        _start(stack, "wirefilter", "-v", f"{hub}:tap://{far_tap}", "-d", str(round_trip_ms // 2))
        eventually(lambda: _is_forwarding(near_tap) and _is_forwarding(far_tap), "the bridges use the taps")
        run_tool("ip", "link", "set", link, "master", side_bridge)
        stack.callback(run_tool, "ip", "link", "set", link, "master", network.bridge)
        yield


def _pin_address(bridge):
    """Keep the bridge's MAC address, which would otherwise follow its ports and outdate the ARP caches."""
    address = Path("/sys/class/net", bridge, "address").read_text().strip()
    run_tool("ip", "link", "set", bridge, "address", address)


def _start(stack, *command):
    """Start a tool of VDE, which also ends when its standard input closes."""
    process = subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.DEVNULL)
    stack.enter_context(process)
    stack.callback(process.kill)


def _is_forwarding(port):
    forwarding = "3"
    return Path("/sys/class/net", port, "brport/state").read_text().strip() == forwarding


@contextlib.contextmanager
def forget_connections(network, node, port):
    """Drop the packets of the open connections to a node's port during the block. New connections pass."""
    inside = network.inside(node)
    listing = subprocess.check_output([*inside, "ss", "-Htn", "state", "established", f"sport = :{port}"])
    ports = ", ".join(line.rpartition(":")[2] for line in listing.decode().splitlines())
    table = f"""table ip forgotten {{
        chain input {{ type filter hook input priority 0; tcp sport {{ {ports} }} drop; }}
        chain output {{ type filter hook output priority 0; tcp dport {{ {ports} }} drop; }}
    }}
    """
    run_tool(*inside, "nft", "--file", "-", standard_input=table)
    try:
        yield
    finally:
        run_tool(*inside, "nft", "delete", "table", "ip", "forgotten")
