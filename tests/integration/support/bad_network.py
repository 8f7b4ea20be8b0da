"""A simulated network that delays and loses messages, and can be partitioned. It needs no privileges.

Each cluster node publishes the address of a TCP proxy, through which the other nodes connect. The proxy splits the
byte stream into Ice messages, so it can drop whole messages, as a datagram network would. The nodes send the frames of
the cluster's protocol inside Ice requests. The header of a frame tells the proxy which node sent it.
"""

import asyncio
import contextlib
import random
import struct
import threading

from support.grid import WAIT_MAX_S
from support.ports import free_port

HEADER_BYTES = 14
REQUEST = 0  # a message type, in byte 8 of Ice's header


def _read_size(data, offset):
    """Reads a size in Ice's encoding. Returns it and the position after it."""
    if data[offset] < 255:
        return data[offset], offset + 1
    return struct.unpack_from("<i", data, offset + 1)[0], offset + 5


def _skip_string(data, offset):
    size, offset = _read_size(data, offset)
    return offset + size


def sender_name(message):
    """The name of the node that sent this Ice request, or None if the request carries no frame."""
    with contextlib.suppress(IndexError, struct.error, UnicodeDecodeError):
        offset = HEADER_BYTES + 4  # skips the request id
        offset = _skip_string(message, _skip_string(message, offset))  # skips the identity
        facet_count, offset = _read_size(message, offset)
        for _ in range(facet_count):
            offset = _skip_string(message, offset)
        offset = _skip_string(message, offset) + 1  # skips the operation and the mode
        context_count, offset = _read_size(message, offset)
        for _ in range(2 * context_count):
            offset = _skip_string(message, offset)
        _, offset = _read_size(message, offset + 6)  # skips the encapsulation's header and the frame's size
        frame = message[offset:]
        if frame[0] != 1:  # the frame version
            return None
        size = frame[10]  # The name's size follows 10 bytes of header. In LEB128, a size below 128 takes one byte.
        return frame[11:11 + size].decode()
    return None


class BadNetwork:
    """Runs the proxies of all nodes in one thread. `loss` is the probability that a proxy drops a request."""

    def __init__(self, loss=0.0, delay_s=0.0, seed=1):
        self.loss = loss
        self.delay_s = delay_s
        self.lost_count = 0
        self.relayed_count = 0
        self._random = random.Random(seed)
        self._isolated = frozenset()
        self._servers = []
        self._loop = asyncio.new_event_loop()
        self._thread = threading.Thread(target=self._loop.run_forever, daemon=True)
        self._thread.start()

    def add(self, node):
        """Makes a proxy for a node that has not started yet. The other nodes will connect through the proxy."""
        port = free_port()
        self._servers.append(asyncio.run_coroutine_threadsafe(
            asyncio.start_server(lambda reader, writer: self._serve(node, reader, writer), "127.0.0.1", port),
            self._loop).result(WAIT_MAX_S))
        node.properties["cluster.published"] = f"tcp -h 127.0.0.1 -p {port}"
        return node.properties["cluster.published"]

    def cut(self, *names: str) -> None:
        """Silently drops all messages between these nodes and the others from now on."""
        self._isolated = frozenset(names)

    def heal(self):
        self._isolated = frozenset()

    def close(self):
        async def shut_down():
            for server in self._servers:
                server.close()
            tasks = [task for task in asyncio.all_tasks() if task is not asyncio.current_task()]
            for task in tasks:
                task.cancel()
            await asyncio.gather(*tasks, return_exceptions=True)
        asyncio.run_coroutine_threadsafe(shut_down(), self._loop).result(WAIT_MAX_S)
        self._loop.call_soon_threadsafe(self._loop.stop)
        self._thread.join(WAIT_MAX_S)
        self._loop.close()

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.close()

    async def _serve(self, node, reader, writer):
        try:
            node_reader, node_writer = await asyncio.open_connection("127.0.0.1", node.port)
        except OSError:
            writer.close()
            return
        connection = {"from": None, "to": node.name}
        directions = [asyncio.ensure_future(self._relay(connection, reader, node_writer, is_towards_node=True)),
                      asyncio.ensure_future(self._relay(connection, node_reader, writer, is_towards_node=False))]
        try:
            await asyncio.wait(directions, return_when=asyncio.FIRST_COMPLETED)
        finally:
            for direction in directions:
                direction.cancel()
            node_writer.close()
            writer.close()

    async def _relay(self, connection, reader, writer, is_towards_node):
        with contextlib.suppress(OSError, asyncio.IncompleteReadError):
            while True:
                header = await reader.readexactly(HEADER_BYTES)
                message = header + await reader.readexactly(struct.unpack_from("<i", header, 10)[0] - HEADER_BYTES)
                is_request = is_towards_node and header[8] == REQUEST
                if is_request:
                    connection["from"] = sender_name(message) or connection["from"]
                is_cut = connection["from"] is not None and (
                    (connection["from"] in self._isolated) != (connection["to"] in self._isolated))
                if is_cut or (is_request and self._random.random() < self.loss):
                    self.lost_count += 1
                    continue
                self.relayed_count += 1
                # All messages have the same delay, so they keep their order.
                self._loop.call_later(self.delay_s, self._write, writer, message)

    @staticmethod
    def _write(writer, message):
        if not writer.is_closing():
            writer.write(message)
