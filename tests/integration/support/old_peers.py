"""Plays a slave, a node or a master of release 0.1.0, with the messages that its program has sent.

Only the numbers that tie an answer to its question are filled in. docs/internals/protocols describes the messages.
"""

import contextlib
import queue
from pathlib import Path

import Ice
from support.grid import INSTANCE, WAIT_MAX_S
from support.ice_client import IceGrid, communicator
from support.ports import free_port
from support.stored import RELEASES, read_messages

_SLICE = Path(__file__).resolve().parents[3] / "slice"
Ice.loadSlice("--all",
              [f"-I{_SLICE}", f"-I{Ice.getSliceDir()}", f"{_SLICE}/Muster/Replica.ice", f"{_SLICE}/Muster/Node.ice"])
import Muster  # noqa: E402  pylint: disable=wrong-import-position

BY_SLAVE, BY_NODE, BY_MASTER = (read_messages(RELEASES / f"0.1.0/sent-by-{sender}.hex")
                                for sender in ("slave", "node", "master"))
REPLICA, NODE_LINK, REGISTRY = (Ice.Identity(name, INSTANCE)
                                for name in ("MusterReplica", "MusterNodeLink", "Registry"))

# The kinds of message that 0.1.0 knows: between replicas, to a node, and from a node.
DESCRIBE, DESCRIPTION, OPEN, REFUSED, OPENED, APPEND, APPENDED, SNAPSHOT_CHUNK, SNAPSHOT_RECEIVED, CLOSED = range(10)
REFUSAL, WELCOME, REPLICA_STATUS, PING, ASSIGNMENT, REQUEST, REMOVAL_NOTICE = range(7)
HELLO, REPORT, PONG, SUBSCRIPTION, APPLIED, REPLY = range(6)
COMMANDS = ("activate_adapter", "start_server", "stop_server", "signal_server", "enable_server", "register_adapter",
            "register_process", "ping_node", "shut_down_node", "inspect")
NODE_VERSION = 2


def varint(number):
    return bytes([number]) if number < 128 else bytes([number & 127 | 128]) + varint(number >> 7)


class Reader:
    def __init__(self, content):
        self.rest = bytes(content)

    def take(self, count):
        chunk, self.rest = self.rest[:count], self.rest[count:]
        assert len(chunk) == count, "the message is too short"
        return chunk

    def number(self):
        [byte] = self.take(1)
        return byte if byte < 128 else byte & 127 | self.number() << 7

    def numbers(self, count):
        return [self.number() for _ in range(count)]

    def blob(self):
        return self.take(self.number())


class _Receiver(Muster.Replica):
    def __init__(self, peer):
        self._peer = peer

    def deliver(self, content, current):
        with self._peer.recording_failures():
            message = Reader(content)
            assert message.take(1) == b"\0" and message.number() <= 1, "a whole message in version 1 at most"
            self._peer.replica = Muster.ReplicaPrx.uncheckedCast(current.con.createProxy(REPLICA)).ice_oneway()
            self._peer.handle_replication(message.number(), message)

    def inspect(self, request, current):
        return self._peer.inspect(bytes(request))

    def callRoute(self, *_):
        raise Ice.OperationNotExistException()


class _LinkEnd(Muster.NodeLink):
    def __init__(self, peer):
        self._peer = peer

    def deliver(self, content, is_last, current):
        with self._peer.recording_failures():
            assert is_last, "a whole message"
            self._peer.link = Muster.NodeLinkPrx.uncheckedCast(current.con.createProxy(NODE_LINK)).ice_oneway()
            message = Reader(content)
            self._peer.handle_link(message.number(), message)


class _Peer(contextlib.ExitStack):
    """One thread handles all messages in order. The end of the `with` block fails if 0.1.0 would have refused one."""

    def __init__(self, endpoint=None):
        super().__init__()
        self._failures = []
        self.callback(self._check_failures)
        self._client = self.enter_context(communicator())
        self._adapter = (self._client.createObjectAdapterWithEndpoints("Old", endpoint) if endpoint
                         else self._client.createObjectAdapter(""))
        self._adapter.add(_Receiver(self), REPLICA)
        self._adapter.add(_LinkEnd(self), NODE_LINK)
        self._adapter.activate()

    def _check_failures(self):
        assert not self._failures, self._failures

    @contextlib.contextmanager
    def recording_failures(self):
        try:
            yield
        except Ice.LocalException:
            pass  # The other side has closed the connection.
        except Exception as failure:  # pylint: disable=broad-except
            self._failures.append(failure)

    def _connect(self, replica, identity):
        proxy = self._client.stringToProxy(f"x:{replica.endpoint(replica.internal_port)}").ice_identity(identity)
        connection = proxy.ice_getConnection()
        connection.setAdapter(self._adapter)
        return connection.createProxy(identity).ice_oneway()


class OldSlave(_Peer):
    """The empty slave "old". It confirms all that the master sends, and stores nothing."""

    def __init__(self, master):
        super().__init__()
        self.inspections = []
        recorded = Reader(BY_SLAVE["appended-with-endpoints"][11:])
        recorded.numbers(2)  # the last serial and the version of the replica set
        self._endpoints = recorded.rest
        self.replica = Muster.ReplicaPrx.uncheckedCast(self._connect(master, REPLICA))
        self.replica.deliver(BY_SLAVE["open"])

    def _answer(self, kind, session, fields):
        self.replica.deliver(bytes([0, 1, kind]) + session + fields)

    def handle_replication(self, kind, message):
        assert kind <= CLOSED, kind
        if kind == OPENED:
            message.take(8)  # the attempt
            self._answer(SNAPSHOT_RECEIVED, message.take(8), varint(0))
        elif kind == SNAPSHOT_CHUNK:
            self._answer(SNAPSHOT_RECEIVED, message.take(8), varint(message.number() + 1))
        elif kind == APPEND:
            session, _, _ = message.take(8), message.number(), message.take(16)  # the term's number and id
            previous, _, _, set_version, has_replicas = message.numbers(5)
            if has_replicas:
                for _ in range(2 * message.numbers(3)[-1]):
                    message.blob()  # a replica's name or endpoints
            changes = [message.blob() for _ in range(message.number())]
            assert not message.rest, "an append has further fields"
            self._answer(APPENDED, session, varint(previous + len(changes)) + varint(set_version) + self._endpoints)
            self._endpoints = b"\0"

    def inspect(self, request):
        self.inspections.append(request)
        return BY_SLAVE[f"inspected-{len(self.inspections)}"]


class OldNode(_Peer):
    """The node "node1". It confirms each assignment and request, and puts the requests into `commands`."""

    def __init__(self, master):
        super().__init__()
        self.commands = []
        self._has_reported = False
        self.link = Muster.NodeLinkPrx.uncheckedCast(self._connect(master, NODE_LINK))
        self.send("hello")

    def send(self, name):
        self.link.deliver(BY_NODE[name], True)

    def handle_link(self, kind, message):
        assert kind <= REMOVAL_NOTICE, kind
        if kind == WELCOME:
            assert message.number() == NODE_VERSION
            self.send("subscription")
        elif kind == PING:
            self.send("pong")
        elif kind == ASSIGNMENT:
            if not self._has_reported:
                self.send("report-of-no-servers")
                self._has_reported = True
            self.link.deliver(bytes([APPLIED]) + varint(message.number()) + b"\0", True)
        elif kind == REQUEST:
            request, command = message.number(), COMMANDS[message.number()]
            if command != "ping_node":
                self.commands.append((command, message.blob().decode()))
            self.link.deliver(bytes([REPLY]) + varint(request) + b"\0\0", True)


class _Admin(IceGrid.Admin):
    """Has no applications, and lacks the facet `Muster.Api`, which 0.2.0 has added."""

    def __init__(self):
        self.added = []

    def getAllApplicationNames(self, current):
        return []

    def getAllNodeNames(self, current):
        return []

    def getApplicationInfo(self, name, current):
        raise IceGrid.ApplicationNotExistException(name)

    def addApplication(self, descriptor, current):
        self.added.append(descriptor.name)


class _AdminSession(IceGrid.AdminSession):
    def __init__(self, admin):
        self._admin = admin

    def getAdmin(self, current):
        return IceGrid.AdminPrx.uncheckedCast(current.adapter.addWithUUID(self._admin))

    def destroy(self, current):
        pass


class _Registry(IceGrid.Registry):
    def __init__(self, admin):
        self._admin = admin

    def createAdminSession(self, user, password, current):
        return IceGrid.AdminSessionPrx.uncheckedCast(current.adapter.addWithUUID(_AdminSession(self._admin)))

    def getSessionTimeout(self, current):
        return 0


class _Locator(Ice.Locator):
    def findObjectById(self, identity, current):
        if identity not in (REPLICA, REGISTRY):
            raise Ice.ObjectNotFoundException()
        return current.adapter.createProxy(identity)

    def getRegistry(self, current):
        return None


class OldMaster(_Peer):
    """Sends a slave its snapshot and changes. A node gets the assignments that the test chooses. Commands log in."""

    def __init__(self):
        endpoint = f"tcp -h 127.0.0.1 -p {free_port()}"
        super().__init__(endpoint)
        self.locator = f"{INSTANCE}/Locator:{endpoint}"
        self.pids = {}  # of the node's servers, as it has reported them
        self._applied = queue.Queue()
        self._unsent = []
        self.admin = _Admin()
        self._adapter.add(_Registry(self.admin), REGISTRY)
        self._adapter.add(_Locator(), Ice.Identity("Locator", INSTANCE))

    def handle_replication(self, kind, message):
        if kind == DESCRIBE:
            recorded = Reader(BY_MASTER["description"])
            header, _ = recorded.take(3), recorded.number()  # the round, which the answer must repeat
            self.replica.deliver(header + varint(message.number()) + recorded.rest)
        elif kind == OPEN:
            self._unsent = [content for name, content in BY_MASTER.items() if name.startswith(("snapshot", "append"))]
            self.replica.deliver(BY_MASTER["opened"][:3] + message.take(8) + BY_MASTER["opened"][11:])
        elif kind in (SNAPSHOT_RECEIVED, APPENDED) and self._unsent:
            self.replica.deliver(self._unsent.pop(0))

    def handle_link(self, kind, message):
        assert kind <= REPLY, kind
        if kind == HELLO:
            assert message.number() <= NODE_VERSION <= message.number()
            self.link.deliver(BY_MASTER["welcome"], True)
        elif kind == SUBSCRIPTION:
            self.link.deliver(BY_MASTER["assign-nothing"], True)
        elif kind == REPORT:
            for _ in range(message.number()):
                server = message.blob().decode()
                _, pid, *_, adapter_count = message.numbers(7)
                assert adapter_count == 0
                self.pids[server] = pid
            assert not message.rest, "a report has further fields"
        elif kind == APPLIED:
            self._applied.put((message.number(), message.rest))

    def wait_applied(self, name):
        """Waits until the node has carried out this assignment, without a failure."""
        assert self._applied.get(timeout=WAIT_MAX_S) == (Reader(BY_MASTER[name][1:]).number(), b"\0")

    def assign(self, name):
        self.link.deliver(BY_MASTER[name], True)
        self.wait_applied(name)
