"""A firewall that can forget its connections: it then drops their packets silently, and lets new connections pass."""

import contextlib
import socket
import threading


class ForgetfulFirewall:
    """Listens on a free port, and forwards each connection to the given port on loopback."""

    def __init__(self, port):
        self._to = port
        self._remembered = []
        self._listener = socket.create_server(("127.0.0.1", 0))
        self.port = self._listener.getsockname()[1]
        threading.Thread(target=self._accept, daemon=True).start()

    def forget(self):
        """Drops all further data of the existing connections. Both ends still see them as open."""
        for connection in self._remembered:
            connection.clear()
        self._remembered = []

    def close(self):
        self._listener.close()

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.close()

    def _accept(self):
        with contextlib.suppress(OSError):
            while True:
                near, _ = self._listener.accept()
                far = socket.create_connection(("127.0.0.1", self._to))
                passes = threading.Event()
                passes.set()
                self._remembered.append(passes)
                for ends in ((near, far), (far, near)):
                    threading.Thread(target=self._carry, args=(*ends, passes), daemon=True).start()

    @staticmethod
    def _carry(source, target, passes):
        with contextlib.suppress(OSError):
            while content := source.recv(65536):
                if passes.is_set():
                    target.sendall(content)
            if passes.is_set():
                target.shutdown(socket.SHUT_RDWR)
