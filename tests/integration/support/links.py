"""TCP connections that a test can cut, without privileges."""

import contextlib
import socket
import threading


class Links:
    """Relays connections between hosts, each of which has its own loopback address.

    A cut holds the data back and leaves the connections open. The data arrives when the cut heals, as with TCP.
    """

    def __init__(self):
        self._isolated = None
        self._marker = None
        self._resets = 0
        self.has_stalled = False
        self._changed = threading.Condition()
        self._listeners = []

    def add(self, host, port):
        """Returns a port that leads to `port`, and that is cut with `host`."""
        listener = socket.create_server(("127.0.0.1", 0))
        self._listeners.append(listener)
        threading.Thread(target=self._accept, args=(listener, host, port), daemon=True).start()
        return listener.getsockname()[1]

    def cut(self, host):
        with self._changed:
            self._isolated = host
            self._changed.notify_all()

    def stall_at(self, marker):
        """Holds a connection's data back from the first read that contains these bytes, and then sets `has_stalled`."""
        self._marker = marker

    def heal(self):
        self._marker = None
        self.cut(None)

    def reset(self):
        """Heals, but the existing connections close instead of delivering any more data."""
        self._resets += 1
        self.heal()

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.heal()
        for listener in self._listeners:
            listener.shutdown(socket.SHUT_RDWR)

    def _accept(self, listener, host, port):
        with listener, contextlib.suppress(OSError):
            while True:
                client, (source, _) = listener.accept()
                threading.Thread(target=self._serve, args=(client, port, {source, host}), daemon=True).start()

    def _serve(self, client, port, hosts):
        with client, contextlib.suppress(OSError), socket.create_connection(("127.0.0.1", port)) as server:
            answers = threading.Thread(target=self._forward, args=(server, client, hosts), daemon=True)
            answers.start()
            self._forward(client, server, hosts)
            answers.join()

    def _forward(self, source, target, hosts):
        resets = self._resets
        with contextlib.suppress(OSError):
            target.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
            while data := source.recv(65536):
                self._wait_connected(hosts, data)
                if self._resets != resets:
                    break
                target.sendall(data)
        self._wait_connected(hosts)
        with contextlib.suppress(OSError):
            target.shutdown(socket.SHUT_WR)

    def _wait_connected(self, hosts, data=b""):
        with self._changed:
            while (marker := self._marker) and marker in data:
                self.has_stalled = True
                self._changed.wait()
            self._changed.wait_for(lambda: self._isolated not in hosts)
