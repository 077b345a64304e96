"""TCP servers on loopback that misbehave as a test tells them to."""

import contextlib
import socketserver
import threading


@contextlib.contextmanager
def listening(handle=lambda connection: None):
    """Yield the URL of a server that passes each socket to `handle` and closes it; by default at once."""
    with socketserver.ThreadingTCPServer(
        ("127.0.0.1", 0), lambda connection, *_: handle(connection)
    ) as server:
        thread = threading.Thread(target=server.serve_forever, kwargs={"poll_interval": 0.01})
        thread.start()
        try:
            yield f"http://127.0.0.1:{server.server_address[1]}"
        finally:
            server.shutdown()
            thread.join()
