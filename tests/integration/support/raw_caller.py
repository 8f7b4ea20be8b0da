"""A caller that speaks to a replica's internal endpoints without being a node or a replica."""

from pathlib import Path
from typing import Any

import Ice
from support.grid import wait_until

_SLICE = Path(__file__).resolve().parents[3] / "slice/Muster"
Ice.loadSlice("--ice", [f"{_SLICE}/Replica.ice", f"{_SLICE}/Node.ice"])
Muster = Ice.openModule("Muster")


def counted(text: str) -> bytes:
    return bytes([len(text)]) + text.encode()


def _is_closed(connection: Ice.Connection) -> bool:
    try:
        connection.throwException()
    except Ice.LocalException:
        return True
    return False


class _Inbox(Ice.Blobject):
    """Takes what a replica sends back on the caller's connection."""

    def __init__(self) -> None:
        self.messages: list[bytes] = []

    def ice_invoke(self, content: bytes, _: Ice.Current) -> tuple[bool, bytes]:
        self.messages.append(bytes(content))
        return True, b""


class Caller:
    """`name` is that in the certificate of `client`."""

    def __init__(self, client: Ice.Communicator, replica: Any, name: str) -> None:
        self.client, self.replica, self.name = client, replica, name

    def proxy(self, kind: Any, name: str, port: int, category: str = "IceGrid") -> Any:
        """Each proxy has a connection of its own."""
        proxy = self.client.stringToProxy(f"{category}/{name}:{self.replica.endpoint(port)}")
        return kind.uncheckedCast(proxy.ice_connectionId(Ice.generateUUID()))

    def greet_as_node(self, name: str) -> bytes:
        """Sends a node's first message. Returns the answer, which is empty if the replica just closes."""
        hello = b"\0\x09\x09" + bytes(range(16)) + counted(name) + bytes(6) + b"\1\1" + bytes(3)
        link = self.proxy(Muster.NodeLinkPrx, "MusterNodeLink", self.replica.internal_port)
        return self._answer_to(link, hello, True)

    def greet_as_replica(self, name: str) -> bytes:
        """Like `greet_as_node`, with the question of a slave without data that looks for other replicas."""
        describe = b"\0\0\0\1\1\1" + counted(name) + bytes(range(16)) + b"\1\5" + bytes(16 + 5)
        return self._answer_to(self.proxy(Muster.ReplicaPrx, "MusterReplica", self.replica.internal_port), describe)

    def _answer_to(self, proxy: Any, *arguments: object) -> bytes:
        inbox = _Inbox()
        adapter = self.client.createObjectAdapter("")
        adapter.addDefaultServant(inbox, "")
        connection = proxy.ice_getConnection()
        connection.setAdapter(adapter)
        proxy.ice_oneway().deliver(*arguments)
        # A callback for the close can deadlock with Python's interpreter lock.
        wait_until(lambda: inbox.messages or _is_closed(connection), "the replica answers or closes")
        connection.close(Ice.ConnectionClose.Forcefully)
        return inbox.messages[0] if inbox.messages else b""
