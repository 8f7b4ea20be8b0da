"""A name server for the hosts of a `Namespaces` network, which can be slow or down."""

import contextlib
import socket
import struct
import subprocess
import tempfile
import threading
from pathlib import Path

from support.namespaces import Namespaces

_TYPE_A = 1
_SERVER_FAILURE, _NO_SUCH_NAME = 2, 3


class NameServer(contextlib.ExitStack):
    """Replaces /etc/resolv.conf in the test's mount namespace. Names in /etc/hosts still come first."""

    def __init__(self, network: Namespaces, sources: str = "files dns") -> None:
        super().__init__()
        self.names: dict[str, list[str]] = {}
        self.is_failing = False
        self._address = network.add_own_address(251)
        self._silent_address = network.add_own_address(252)
        self._listen(self._silent_address)
        threading.Thread(target=self._serve, args=(self._listen(self._address),), daemon=True).start()
        self._replace("/etc/nsswitch.conf").write_text(f"passwd: files\ngroup: files\nhosts: {sources}\n")
        self._resolv_conf = self._replace("/etc/resolv.conf")
        self._resolv_conf.write_text(f"nameserver {self._address}\n")

    def slow_down(self) -> None:
        """Lists a silent name server first, so that each lookup takes 5 s."""
        self._resolv_conf.write_text(f"nameserver {self._silent_address}\nnameserver {self._address}\n")

    def fall_silent(self) -> None:
        """Lets each lookup fail after a minute."""
        self._resolv_conf.write_text(f"nameserver {self._silent_address}\noptions timeout:30\n")

    def _listen(self, address: str) -> socket.socket:
        port = self.enter_context(socket.socket(type=socket.SOCK_DGRAM))
        port.bind((address, 53))
        return port

    def _replace(self, path: str) -> Path:
        file = Path(self.enter_context(tempfile.NamedTemporaryFile()).name)
        file.chmod(0o644)
        subprocess.run(["mount", "--bind", file, path], timeout=60, check=True)
        self.callback(subprocess.run, ["umount", "--lazy", path], timeout=60, check=True)
        return file

    def _serve(self, port: socket.socket) -> None:
        with contextlib.suppress(OSError):  # the test has ended
            while True:
                query, client = port.recvfrom(512)
                port.sendto(self._answer(query), client)

    def _answer(self, query: bytes) -> bytes:
        labels, at = [], 12
        while length := query[at]:
            labels.append(query[at + 1:at + 1 + length].decode())
            at += 1 + length
        addresses = self.names.get(".".join(labels))
        code = _SERVER_FAILURE if self.is_failing else _NO_SUCH_NAME if addresses is None else 0
        has_records = code == 0 and struct.unpack_from("!H", query, at + 1)[0] == _TYPE_A
        records = [struct.pack("!3HIH", 0xc00c, _TYPE_A, 1, 0, 4) + socket.inet_aton(address)
                   for address in (addresses or [] if has_records else [])]
        header = query[:2] + struct.pack("!5H", 0x8180 | code, 1, len(records), 0, 0)
        return header + query[12:at + 5] + b"".join(records)
