"""Operates the tests' own window programs in a plain JVM, as worker and browser would together."""

import os
import select
import struct
import subprocess
import time
from pathlib import Path

from cluster.java.jdk.compilation import QUICK
from cluster.java.windows import messages
from cluster.java.windows.toolkit import EXPORTS
from cluster.wire.windows import EventKind, WindowEvent
from tests.support.windows.bitmaps import decode_png

ROOT = Path(__file__).parents[3]
TOOLKIT = ROOT / "cluster/java/harness/windows"
PATIENCE_S = 60
_PROGRAMS = ROOT / "tests/engine/window_programs"
_HEAD = struct.Struct(">cI")
_ACCESS = "--add-exports=java.base/jdk.internal.access=ALL-UNNAMED"


def compile_programs(home, classes):
    """Compile the toolkit and the programs, and return the command that starts their host."""
    exports = [f"--add-exports={package}=ALL-UNNAMED" for package in EXPORTS]
    javac = [home / "bin/javac", *(f"-J{flag}" for flag in QUICK), *exports]
    subprocess.run([*javac, "-d", classes, *TOOLKIT.glob("*.java"), *_PROGRAMS.glob("*.java")], check=True)
    return [home / "bin/java", *QUICK, _ACCESS, f"-Duser.home={classes}", "-cp", classes, "Host"]


class ToolkitClient:
    """Reads the program's messages and output only while it waits for a condition."""

    def __init__(self, command, folder, main, argument="", *, live):
        their_commands, self._commands = os.pipe()
        self._messages, their_messages = os.pipe()
        self._errors = folder / "stderr"
        with self._errors.open("wb") as errors:
            self.process = subprocess.Popen(
                [
                    *command,
                    f"/dev/fd/{their_commands}",
                    f"/dev/fd/{their_messages}",
                    str(live),
                    main,
                    argument,
                ],
                stdin=subprocess.PIPE,
                stdout=subprocess.PIPE,
                stderr=errors,
                pass_fds=(their_commands, their_messages),
                cwd=folder,
                env={"LC_ALL": "C.UTF-8"},
                bufsize=0,
            )
        os.close(their_commands)
        os.close(their_messages)
        self._readers = {self._messages: self._add_messages, self.process.stdout.fileno(): self._add_output}
        self._unparsed = b""
        self._output = b""
        self.grants_frames = live
        self.lines = []
        self.frames = []
        self.notices = []
        self.windows = ()
        self.bitmaps = {}
        if live:
            self.write(messages.GRANT_FRAME)

    def __enter__(self):
        return self

    def __exit__(self, *_exception):
        with self.process:
            self.process.kill()
        os.close(self._commands)
        os.close(self._messages)

    def read_errors(self):
        return self._errors.read_text()

    def get_color(self, x, y):
        """Return a pixel of the back window."""
        return self.bitmaps[self.windows[0].id].get_color(x, y)

    def write(self, command):
        os.write(self._commands, command)

    def call(self, method):
        self.process.stdin.write(f"{method}\n".encode())
        self.expect(f"done {method}")
        self.lines.remove(f"done {method}")

    def open(self, scene):
        self.call(scene)
        self.wait(lambda: self.windows and self.windows[-1].focused)

    def send(self, kind, window=None, **fields):
        """Send an event, by default to the front window."""
        self.write(messages.encode_event(WindowEvent(kind, (window or self.windows[-1]).id, **fields)))

    def click(self, x, y, window=None, count=1):
        for kind in (EventKind.MOUSE_DOWN, EventKind.MOUSE_UP):
            self.send(kind, window, x=x, y=y, button=1, count=count)

    def drag(self, x, heights):
        self.send(EventKind.MOUSE_DOWN, x=x, y=heights[0], button=1)
        for y in heights[1:]:
            self.send(EventKind.MOUSE_MOVE, x=x, y=y)
        self.send(EventKind.MOUSE_UP, x=x, y=heights[-1], button=1)

    def press(self, key, **fields):
        for kind in (EventKind.KEY_DOWN, EventKind.KEY_UP):
            self.send(kind, key=key, **fields)

    def type(self, text, modifiers=0):
        for character in text:
            self.press(ord(character.upper()), text=character, modifiers=modifiers)

    def expect(self, line):
        self.wait(lambda: line in self.lines)

    def expect_windows(self, count):
        self.wait(lambda: len(self.windows) == count)

    def wait_for_exit(self):
        self.grants_frames = False
        self.wait(lambda: not self._readers)
        return self.process.wait(PATIENCE_S)

    def wait(self, condition):
        deadline = time.monotonic() + PATIENCE_S
        while not condition():
            remaining_s = deadline - time.monotonic()
            if remaining_s <= 0 or not self._readers:
                raise AssertionError(f"{self.lines}\n{self.windows}\n{self.read_errors()}")
            for pipe in select.select(list(self._readers), [], [], remaining_s)[0]:
                if data := os.read(pipe, 65536):
                    self._readers[pipe](data)
                else:
                    del self._readers[pipe]

    def _add_output(self, data):
        *lines, self._output = (self._output + data).split(b"\n")
        self.lines += [line.decode() for line in lines]

    def _add_messages(self, data):
        self._unparsed += data
        while len(self._unparsed) >= _HEAD.size:
            kind, length = _HEAD.unpack_from(self._unparsed)
            payload = self._unparsed[_HEAD.size : _HEAD.size + length]
            if len(payload) < length:
                return
            self._unparsed = self._unparsed[_HEAD.size + length :]
            if kind == messages.MessageKind.FRAME:
                self._draw(messages.decode_frame(payload, len(self.frames) + 1, self.windows))
            else:
                self.notices.append(messages.Message(messages.MessageKind(kind), payload))

    def _draw(self, frame):
        self.frames.append(frame)
        self.windows = frame.windows
        sizes = {window.id: (window.width, window.height) for window in frame.windows}
        for patch in frame.patches:
            bitmap = decode_png(patch.png)
            if bitmap.size == sizes[patch.window]:
                self.bitmaps[patch.window] = bitmap
            else:
                self.bitmaps[patch.window].paste(bitmap, patch.x, patch.y)
        if self.grants_frames:
            self.write(messages.GRANT_FRAME)
