"""The reader's end of the pipes to its gateway."""

from __future__ import annotations

import sys
from typing import BinaryIO

import msgspec

from cluster.child_pipes import read_frame
from cluster.teaching.api.reader_messages import Need, Outcome, Supply, Task, encode_message


class Channel:
    """Blocking exchanges. The process exits when the gateway closes its pipe."""

    def __init__(self, incoming: BinaryIO, outgoing: BinaryIO) -> None:
        self._incoming = incoming
        self._outgoing = outgoing

    def receive_task(self) -> Task:
        task: Task = msgspec.msgpack.decode(self._receive(), type=Task)
        return task

    def ask(self, need: Need) -> Supply:
        self.send(need)
        return msgspec.msgpack.decode(self._receive(), type=Supply)

    def send(self, message: Need | Outcome) -> None:
        self._outgoing.write(encode_message(message))
        self._outgoing.flush()

    def _receive(self) -> bytes:
        return read_frame(self._incoming) or sys.exit()
