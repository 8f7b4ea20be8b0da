"""A firewall that can forget its connections: it then drops their packets silently, and lets new connections pass."""

import contextlib
import socket
import threading


class ForgetfulFirewall:
    """Listens on a free port, and forwards each connection to the given port on loopback."""

    def __init__(self, port):
        self._target_port = port
        self._forwarding_flags = []
        self._listener = socket.create_server(("127.0.0.1", 0))
        self.port = self._listener.getsockname()[1]
        threading.Thread(target=self._accept, daemon=True).start()

    def forget(self):
        """Drops all further data of the existing connections. Both ends still see them as open."""
        for is_forwarding in self._forwarding_flags:
            is_forwarding.clear()
        self._forwarding_flags = []

    def close(self):
        self._listener.close()

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.close()

    def _accept(self):
        with contextlib.suppress(OSError):
            while True:
                client, _ = self._listener.accept()
                server = socket.create_connection(("127.0.0.1", self._target_port))
                is_forwarding = threading.Event()
                is_forwarding.set()
                self._forwarding_flags.append(is_forwarding)
                for ends in ((client, server), (server, client)):
                    threading.Thread(target=self._forward, args=(*ends, is_forwarding), daemon=True).start()

    @staticmethod
    def _forward(source, target, is_forwarding):
        with contextlib.suppress(OSError):
            while data := source.recv(65536):
                if is_forwarding.is_set():
                    target.sendall(data)
            if is_forwarding.is_set():
                target.shutdown(socket.SHUT_RDWR)
