"""A proxy before a test's PostgreSQL server: it delays responses, counts round trips and cuts connections."""

import queue
import socket
import threading
import time
from contextlib import contextmanager, suppress

HOST = "127.0.0.1"
READ_BYTES = 1 << 16


class DatabaseProxy:
    """Relays each connection in its own threads.

    Attributes:
        round_trips: how often a client has sent after it had received.
        should_cut: is asked before each piece of data in either direction.
        before_request, before_response: are called before data is passed on, and may block.
    """

    def __init__(self, listener, target, delay_s):
        self.port = port = listener.getsockname()[1]
        self.address = f"host={HOST} port={port} dbname=postgres user=jobs sslmode=disable gssencmode=disable"
        self.round_trips = 0
        self.cuts = 0
        self.should_cut = lambda: False
        self.before_request = self.before_response = lambda: None
        self._listener = listener
        self._target = target
        self._delay_s = delay_s

    def accept(self):
        with suppress(OSError):
            while True:
                client, _address = self._listener.accept()
                start_thread(self._relay, client)

    def _relay(self, client):
        responses = queue.SimpleQueue()
        has_responded = threading.Event()

        def forward_request(data):
            if has_responded.is_set():
                has_responded.clear()
                self.round_trips += 1
            self.before_request()
            server.sendall(data)

        def delay_response(data):
            self.before_response()
            responses.put((time.monotonic() + self._delay_s, data))

        def pump(source, forward):
            with suppress(OSError):
                while data := source.recv(READ_BYTES):
                    if self.should_cut():
                        self.cuts += 1
                        break
                    forward(data)
            responses.put(None)

        family = socket.AF_UNIX if isinstance(self._target, str) else socket.AF_INET
        with client, socket.socket(family) as server, suppress(OSError):
            client.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
            server.connect(self._target)
            pumps = [start_thread(pump, client, forward_request), start_thread(pump, server, delay_response)]
            with suppress(OSError):
                for due, data in iter(responses.get, None):
                    time.sleep(max(0, due - time.monotonic()))
                    has_responded.set()
                    client.sendall(data)
            for end in (client, server):
                with suppress(OSError):
                    end.shutdown(socket.SHUT_RDWR)
            for thread in pumps:
                thread.join()


def start_thread(target, *arguments):
    thread = threading.Thread(target=target, args=arguments, daemon=True)
    thread.start()
    return thread


def proxied(server, delay_s=0.0):
    return relayed(str(server.folder / ".s.PGSQL.5432"), delay_s)


@contextmanager
def relayed(target, delay_s=0.0):
    """Yield a proxy before any server of the test: the path of its socket, or its host and port."""
    with socket.create_server((HOST, 0)) as listener:
        proxy = DatabaseProxy(listener, target, delay_s)
        thread = start_thread(proxy.accept)
        try:
            yield proxy
        finally:
            listener.shutdown(socket.SHUT_RDWR)
            thread.join()
