"""Callers that send the beginning of a request, and then hang."""

import contextlib
import select
import socket
import struct

from support.grid import WAIT_MAX_S


def ice_header(size: int) -> bytes:
    return b"IceP\1\0\1\0\0\0" + struct.pack("<I", size)


class HangingCallers(contextlib.ExitStack):
    def __init__(self) -> None:
        super().__init__()
        self._sockets: list[socket.socket] = []

    def add(self, port: int, count: int, content: bytes) -> None:
        for _ in range(count):
            caller = self.enter_context(socket.create_connection(("127.0.0.1", port), WAIT_MAX_S))
            self._sockets.append(caller)
            with contextlib.suppress(ConnectionError):
                caller.sendall(content)

    def send(self, content: bytes) -> None:
        for caller in self._sockets:
            with contextlib.suppress(ConnectionError):
                caller.sendall(content)

    def still_open(self) -> int:
        """How many the server has neither closed nor ended its side of."""
        poll = select.poll()
        for caller in self._sockets:
            poll.register(caller, select.POLLRDHUP)
        return len(self._sockets) - len(poll.poll(0))
