"""A client's WebSocket to a gateway on fakes, without a network."""

import json

from wsproto import ConnectionType, WSConnection, events

from twisted.internet.address import IPv4Address

from cluster.gateway.server.site import BoundedSite
from tests.support.gateway.http_connection import Connection


def site_of(gateway):
    resource = gateway.resource
    checks = (resource.site.check_early, resource.site.refuse_body, resource.site.origins)
    return BoundedSite(resource, gateway.settings, gateway.clock, gateway.observer.responded, *checks)


class WebSocketClient:
    """`status` is that of the handshake; `code` is the close code, once there is one."""

    def __init__(self, gateway, site, path="/v1/connect", **headers):
        self.clock = gateway.clock
        self.connection = Connection(site, address=IPv4Address("TCP", "127.0.0.1", 1))
        self.transport = self.connection.transport
        self.frames = WSConnection(ConnectionType.CLIENT)
        self.status = self.code = None
        self.pings = 0
        self._messages, self._partial = [], ""
        extra = [(name.encode(), value.encode()) for name, value in headers.items()]
        self.send_event(events.Request("localhost", path, extra_headers=extra))

    def send(self, **message):
        self.send_event(events.TextMessage(json.dumps(message)))

    def send_event(self, event):
        self.send_bytes(self.frames.send(event))

    def send_bytes(self, data):
        self.connection.send(data)
        self._read()

    def take(self):
        """Return the messages since the last call."""
        self._read()
        messages, self._messages = self._messages, []
        return messages

    def _read(self):
        self.clock.advance(0)
        if data := self.transport.value():
            self.transport.clear()
            self.frames.receive_data(data)
        for event in self.frames.events():
            if isinstance(event, events.AcceptConnection | events.RejectConnection):
                self.status = getattr(event, "status_code", 101)
            elif isinstance(event, events.CloseConnection):
                self.code = event.code
            elif isinstance(event, events.Ping):
                self.pings += 1
            elif isinstance(event, events.TextMessage):
                self._partial += event.data
                if event.message_finished:
                    self._messages.append(json.loads(self._partial))
                    self._partial = ""
