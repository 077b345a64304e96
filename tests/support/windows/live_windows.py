"""A blocking client of live windows, and a Swing program for it."""

from __future__ import annotations

import json
import socket
import time
from collections import deque
from collections.abc import Callable
from typing import Any

from wsproto import ConnectionType, WSConnection, events
from wsproto.connection import ConnectionState

from cluster.api.interactive import CONNECT

TIMEOUT_S = 90.0
BALLS = """import java.awt.*;
import java.awt.event.*;
import java.util.Scanner;
import javax.swing.*;

public class Balls extends JPanel {
    static int balls, clicks, ticks;

    @Override protected void paintComponent(Graphics g) {
        super.paintComponent(g);
        g.drawString("clicks " + clicks, 10, 20);
        for (int i = 0; i < balls; i++) {
            g.setColor(Color.getHSBColor(i / 50f, 1, 1));
            g.fillOval((i * 97 + ticks * (1 + i % 3)) % 380, (i * 53 + ticks * (1 + i % 5)) % 380, 20, 20);
        }
    }

    public static void main(String[] args) {
        balls = Integer.parseInt(args[0]);
        SwingUtilities.invokeLater(() -> {
            JFrame frame = new JFrame("clicks 0");
            Balls panel = new Balls();
            panel.setPreferredSize(new Dimension(400, 400));
            panel.addMouseListener(new MouseAdapter() {
                @Override public void mouseReleased(MouseEvent e) {
                    clicks++;
                    panel.paintImmediately(0, 0, 400, 400);
                    frame.setTitle("clicks " + clicks);
                }
            });
            frame.setDefaultCloseOperation(JFrame.EXIT_ON_CLOSE);
            frame.add(panel);
            frame.pack();
            frame.setVisible(true);
            if (balls > 0) new Timer(16, e -> { ticks++; panel.repaint(); }).start();
        });
        for (Scanner in = new Scanner(System.in); in.hasNextLine();) {
            String line = in.nextLine();
            System.out.print("read " + line);
            while (line.equals("spin")) { }
        }
    }
}
"""
"""Moves `args[0]` balls, counts clicks in its title, echoes lines, and computes for ever after `spin`."""

Message = dict[str, Any]


class BallsClient:
    """Runs `BALLS` on a gateway of this host, and acknowledges each frame that it reads.

    Attributes:
        received: all messages so far.
        received_bytes: their size on the connection.
    """

    def __init__(self, port: int, balls: int, **fields: object) -> None:
        self.received: list[Message] = []
        self.received_bytes = 0
        self._window = 0
        self._events: deque[events.Event] = deque()
        self._connection = WSConnection(ConnectionType.CLIENT)
        self._socket = socket.create_connection(("127.0.0.1", port), TIMEOUT_S)
        self._socket.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        self._socket.sendall(self._connection.send(events.Request(f"127.0.0.1:{port}", CONNECT)))
        assert isinstance(self._read_event(), events.AcceptConnection)
        request = {"source": BALLS, "args": [str(balls)], "display": "windows", **fields}
        self.send(type="start", request=request, live_windows=True)

    def close(self) -> None:
        """Disconnect, which cancels the program."""
        self._socket.close()

    def send(self, **message: object) -> None:
        """Send one message."""
        self._socket.sendall(self._connection.send(events.TextMessage(json.dumps(message))))

    def act(self, *kinds: str) -> None:
        """Send events for the middle of the window."""
        place = {"window": self._window, "x": 200, "y": 200, "button": 1}
        self.send(type="window_events", events=[{"kind": kind, **place} for kind in kinds])

    def click(self) -> None:
        """Click into the window."""
        self.act("mouse_down", "mouse_up")

    def stop(self) -> Message:
        """Stop the program, and return the last message."""
        self.send(type="stop")
        while (message := self._read_message())["type"] not in {"result", "error"}:
            pass
        return message

    def wait_for(self, kind: str, matches: Callable[[Message], object] = bool) -> Message:
        """Read up to the next matching message of this type."""
        deadline = time.monotonic() + TIMEOUT_S
        while (message := self._read_message())["type"] != kind or not matches(message):
            assert message["type"] not in {"result", "error"}, message
            assert time.monotonic() < deadline, f"no matching {kind} arrived"
        return message

    def wait_for_clicks(self, count: int) -> None:
        """Read up to the frame that shows this number of clicks."""
        title = f"clicks {count}"
        frame = self.wait_for("frame", lambda frame: any(each["title"] == title for each in frame["windows"]))
        self._window = frame["windows"][0]["id"]

    def _read_message(self) -> Message:
        text = ""
        deadline = time.monotonic() + TIMEOUT_S
        while True:
            assert time.monotonic() < deadline, "only pings arrive"
            if isinstance(event := self._read_event(), events.TextMessage):
                text += event.data
                if event.message_finished:
                    break
        message: Message = json.loads(text)
        self.received.append(message)
        if message["type"] == "frame" and self._connection.state is ConnectionState.OPEN:
            self.send(type="frame_ack", number=message["number"])
        return message

    def _read_event(self) -> events.Event:
        while not self._events:
            data = self._socket.recv(65536)
            assert data, "the gateway closed the connection"
            self.received_bytes += len(data)
            self._connection.receive_data(data)
            self._events += self._connection.events()
        return self._events.popleft()
