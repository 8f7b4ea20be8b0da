"""The protocol between replicas, tested with hand-made messages. Some claim other versions, and some are malformed.

docs/internals/protocols/replication.md describes the messages. The handshake is the same in all versions of the
protocol, except that later versions may append fields.
"""

import contextlib
import os
import queue
import socket
import struct
import unittest
import uuid

import Ice
from support.certificates import Authority
from support.grid import INSTANCE, WAIT_MAX_S, Grid
from support.objects import add, duration_s, object_names, wait_active_slaves

SLICE = os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "..", "slice")
Ice.loadSlice("--all", [f"-I{SLICE}", f"-I{Ice.getSliceDir()}", f"{SLICE}/Muster/Replica.ice"])
import Muster  # noqa: E402  pylint: disable=wrong-import-position

HANDSHAKE_VERSION = 0
OPEN, REFUSED, OPENED = 2, 3, 4  # kinds of message
FOLLOW = 0  # the `purpose` field of an `open` message: the sender wants to be the receiver's slave
NO_COMMON_VERSION = 2  # the `reason` field of a `refused` message
UNFRAGMENTED = b"\x00"  # the first byte of a frame that holds a whole message
ATTEMPT = 4711  # an arbitrary number for the `open` message; the answer repeats it


def encode_string(content):
    encoded = content.encode()
    assert len(encoded) < 128, "its size would take more than one byte"
    return bytes([len(encoded)]) + encoded


MASTER, SLAVE = 0, 1


def encode_description(name, version_range, role=SLAVE):
    """Encodes the part of a handshake message that describes its sender: here, a replica without a database."""
    phase_searching = 5
    # An empty `replication::history`: a zero database id, an empty list of terms, and three serial numbers that are 0.
    no_history = bytes(16) + bytes(1) + bytes(3)
    return (bytes(version_range) + encode_string(name) + uuid.uuid4().bytes + bytes([role, phase_searching]) +
            no_history + encode_string(""))  # "": no endpoints


def encode_open(name, version_range, role=SLAVE):
    """Encodes `open`, a slave's request for a session. The 0 after FOLLOW is the field `wants_snapshot`."""
    return (bytes([HANDSHAKE_VERSION, OPEN]) + struct.pack("<Q", ATTEMPT) + bytes([FOLLOW, 0]) +
            encode_description(name, version_range, role))


class Reader:
    def __init__(self, content):
        self.rest = content

    def take(self, count):
        chunk, self.rest = self.rest[:count], self.rest[count:]
        assert len(chunk) == count, "the message is too short"
        return chunk

    def u8(self):
        return self.take(1)[0]

    def u64(self):
        return struct.unpack("<Q", self.take(8))[0]

    def string(self):
        size, shift = 0, 0
        while True:
            byte = self.u8()
            size |= (byte & 127) << shift
            shift += 7
            if byte < 128:
                return self.take(size).decode()


class Peer(Muster.Replica):
    """A simulated replica. It puts the answers that it gets on its connection into a queue."""

    def __init__(self, replica, name, **properties):
        self.name = name
        self.answers = queue.Queue()
        data = Ice.InitializationData()
        data.properties = Ice.createProperties()
        for key, value in {"Ice.Warn.Connections": "0", **properties}.items():
            data.properties.setProperty(key, value)
        self.communicator = Ice.initialize(data)
        identity = Ice.Identity(name="MusterReplica", category=INSTANCE)
        adapter = self.communicator.createObjectAdapter("")
        adapter.add(self, identity)
        adapter.activate()
        self.remote = Muster.ReplicaPrx.uncheckedCast(
            self.communicator.stringToProxy(f"x:{replica.endpoint(replica.internal_port)}").ice_identity(identity))
        self.remote.ice_getConnection().setAdapter(adapter)

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.communicator.destroy()

    def deliver(self, content, current=None):
        self.answers.put(bytes(content))

    def send(self, content):
        self.remote.deliver(UNFRAGMENTED + content)

    def open(self, version_range, extra_fields=b""):
        """Asks the replica for a session. Returns the answer's version, its kind, and a Reader for its other fields."""
        self.send(encode_open(self.name, version_range) + extra_fields)
        answer = Reader(self.answers.get(timeout=WAIT_MAX_S))
        assert answer.take(1) == UNFRAGMENTED
        version, kind = answer.u8(), answer.u8()
        assert answer.u64() == ATTEMPT
        return version, kind, answer


class VersionTest(unittest.TestCase):
    def setUp(self):
        self.grid = self.enterContext(Grid())
        self.master = self.grid.add("Master").start()

    def peer(self, name):
        return self.enterContext(Peer(self.master, name))

    def test_a_newer_peer_gets_a_session_in_the_protocol_version_that_both_speak(self):
        _, kind, answer = self.peer("newer").open(version_range=(1, 9))
        self.assertEqual(kind, OPENED)
        answer.u64()  # skips the session id
        self.assertEqual(answer.u8(), 2)  # the protocol version that the master has chosen

    def test_fields_that_a_newer_handshake_appends_are_ignored(self):
        _, kind, _ = self.peer("newer").open(version_range=(1, 9),
                                             extra_fields=b"something that we do not know yet")
        self.assertEqual(kind, OPENED)

    def refusal_message(self, name, version_range):
        version, kind, answer = self.peer(name).open(version_range)
        self.assertEqual((version, kind, answer.u8()), (HANDSHAKE_VERSION, REFUSED, NO_COMMON_VERSION))
        message = answer.string()
        self.master.wait_log(message[:40])
        return message

    def test_a_peer_that_is_too_new_is_told_that_the_master_needs_an_upgrade(self):
        self.assertIn("Upgrade 'Master'", self.refusal_message("too-new", (3, 9)))

    def test_a_peer_that_is_too_old_is_told_to_upgrade_itself(self):
        self.assertIn("Upgrade 'too-old'", self.refusal_message("too-old", (0, 0)))


class StrangerTest(unittest.TestCase):
    def setUp(self):
        self.grid = self.enterContext(Grid())
        self.master = self.grid.add("Master").start()
        self.slave = self.grid.add("slave1").start()
        wait_active_slaves(self.master, 1)

    def test_malformed_messages_are_logged_and_have_no_other_effect(self):
        malformed = [b"", b"\x00", b"\x01", b"\xff" * 100, bytes(range(256)), UNFRAGMENTED + bytes([0, OPEN]),
                     UNFRAGMENTED + bytes([0, 200]), UNFRAGMENTED + bytes([1, 5]) + b"\xff" * 40,
                     b"\x01" + b"\xff" * 30]
        for replica in (self.master, self.slave):
            for content in malformed:
                with Peer(replica, "stranger") as peer:
                    try:
                        peer.remote.deliver(content)
                    except Ice.LocalException:
                        pass  # The replica closes the connection after such a message.
            replica.wait_log("replica_message_unreadable")
        add(self.master, "undisturbed")
        self.assertEqual(object_names(self.slave), {"undisturbed"})
        self.assertEqual(self.master.metrics()["muster_active_slaves"], 1)

    def test_a_wrong_sequence_size_crashes_no_replica(self):
        def with_size(content):
            return bytes([len(content)]) + content

        # These parameters announce a sequence of 2^31 - 1 bytes, but contain only 50.
        parameters = b"\xff\xff\xff\xff\x7f" + b"x" * 50
        for operation, prefix in ((b"deliver", b""), (b"setAdapter", with_size(b"id") + with_size(b"")),
                                  (b"setServerProcess", with_size(b"id"))):
            for encoding in (b"\x01\x00", b"\x01\x01"):
                body = (struct.pack("<i", 0) + with_size(b"MusterReplica") + with_size(INSTANCE.encode()) + b"\x00" +
                        with_size(operation) + b"\x00\x00" + struct.pack("<i", 6 + len(prefix + parameters)) +
                        encoding + prefix + parameters)
                request = b"IceP\x01\x00\x01\x00\x00\x00" + struct.pack("<i", 14 + len(body)) + body
                for replica in (self.master, self.slave):
                    with socket.create_connection(("127.0.0.1", replica.internal_port), WAIT_MAX_S) as connection:
                        connection.sendall(request)
                        # The replica handles this ping after the malformed request.
                        with Peer(replica, "next") as peer:
                            peer.remote.ice_ping()
        add(self.master, "alive")
        self.assertEqual(object_names(self.slave), {"alive"})

    def test_a_slave_that_opens_a_session_and_falls_silent_delays_no_change(self):
        with Peer(self.master, "silent") as peer:
            _, kind, _ = peer.open(version_range=(1, 1))
            self.assertEqual(kind, OPENED)
            for number in range(3):
                self.assertLess(duration_s(lambda index=number: add(self.master, f"object{index}")), 1)
            self.assertEqual(self.master.metrics()["muster_active_slaves"], 1)

    def test_only_an_active_slave_may_forward_a_registration(self):
        with Peer(self.master, "stranger") as peer:
            with self.assertRaises(Muster.RegistrationRefused) as raised:
                peer.remote.setAdapter("smuggled", "", b"\x00\x00")
            self.assertIn("active slave", raised.exception.reason)

    def test_an_unknown_peer_cannot_shut_down_a_replica(self):
        for replica in (self.master, self.slave):
            with Peer(replica, "stranger") as peer:
                peer.remote.shutdown()
                peer.remote.ice_ping()
            self.assertTrue(replica.is_running())
        add(self.master, "alive")
        self.assertEqual(object_names(self.slave), {"alive"})


class CertificateTest(unittest.TestCase):
    def test_a_peer_with_a_slaves_certificate_cannot_be_the_master(self):
        grid = self.enterContext(Grid(protocol="ssl", properties={"IceGrid.Registry.RequireReplicaCertCN": "1"}))
        authority = Authority(grid.directory, "ours")
        master = grid.add("Master").start(**authority.issue("Master"))
        with Peer(master, "slave1", **authority.issue("slave1")) as slave:
            self.assertEqual(slave.open(version_range=(1, 1))[1], OPENED)
        with Peer(master, "slave1", **authority.issue("slave1")) as false_master:
            with contextlib.suppress(Ice.ConnectionLostException, Ice.CloseConnectionException):
                false_master.send(encode_open("slave1", (1, 1), role=MASTER))
            master.wait_log("says that it is the master")


if __name__ == "__main__":
    unittest.main()
