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

    def heal(self):
        self.cut(None)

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
        with contextlib.suppress(OSError):
            target.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
            while data := source.recv(65536):
                self._wait_connected(hosts)
                target.sendall(data)
        self._wait_connected(hosts)
        with contextlib.suppress(OSError):
            target.shutdown(socket.SHUT_WR)

    def _wait_connected(self, hosts):
        with self._changed:
            self._changed.wait_for(lambda: self._isolated not in hosts)
