"""The local locator with silent or dead replicas, during a reload, at a taken port, and with unusual requests."""

import contextlib
import socket
import struct
import unittest

import Ice
import test_local_locator
from support.descriptors import GATE, group, member, server
from support.grid import WAIT_MAX_S, wait_until
from support.ice_client import IceGrid, locator_of
from test_local_locator import ask, kill_with_servers, printed_locator, repeating, with_object

MIB = 1 << 20
REQUEST, BATCH, REPLY, VALIDATION = range(4)
HEADER_BYTES = 14


def frame(kind, body=b"", size=None, compression=0):
    """A message of Ice's protocol. `size` replaces the true size in the header."""
    return b"IceP\1\0\1\0" + struct.pack("<BBi", kind, compression, size or HEADER_BYTES + len(body)) + body


def string_parameter(text):
    """An encapsulation in encoding 1.1 with one short string."""
    return struct.pack("<iBBB", 7 + len(text), 1, 1, len(text)) + text.encode()


def port_of(agent, count=1):
    return int(printed_locator(agent, count).split()[-1])


class SilentReplicaTest(test_local_locator.LocatorTest):
    def test_new_clients_and_starting_servers_do_not_wait_for_a_paused_replica(self):
        line = printed_locator(self.agent)
        slave = self.add_agent("b", "--server", self.master).start()
        self.deploy(server("running"), server("without-a"), server("without-b"))
        self.assertEqual(ask(self.client_of(slave), "any@running.Hello"), "running")
        self.session.close()
        # The agent prefers one of the replicas, so each has its turn.
        for replica in (self.master, slave):
            replica.suspend()
            for name in (f"without-{replica.name}", *["running"] * 5):
                self.assertEqual(ask(self.client_of(self.agent), f"any@{name}.Hello"), name)
            # Only a replica says this.
            self.assertRaises(Ice.AdapterNotFoundException, self.locator.findAdapterById, "missing")
            replica.resume()
            wait_until(lambda: ask(self.client_of(replica), "any@running.Hello"), f"{replica.name} answers again")
        self.assertEqual(printed_locator(self.agent.reload(), count=2), line)

    def test_an_agent_starts_its_own_server_while_the_only_replica_is_paused(self):
        self.deploy(server("s"))
        self.session.close()
        self.master.suspend()
        self.assertEqual(ask(self.client, "any@s.Hello"), "s")


class NoReplicaTest(test_local_locator.LocatorTest):
    def setUp(self):
        super().setUp()
        self.deploy(server("plain"), with_object("owner", "hello"), member("near"), server("disabled"),
                    a=[with_object("far", "distant"), member("unasked")], groups=[group()])
        self.admin.enableServer("disabled", False)
        self.session.close()
        # Ice would repeat each lookup that fails.
        self.locator = locator_of(self.client_of(self.agent, Ice__RetryIntervals=-1))

    def crash(self):
        self.master.kill()
        kill_with_servers(self.agent)
        self.agent.start(wait=False).wait_listening()

    def test_an_agent_starts_its_own_servers_on_demand_except_a_disabled_one(self):
        self.master.kill()
        disabled = self.locator.findAdapterByIdAsync("disabled.Hello")
        for proxy, name in (("any@plain.Hello", "plain"), ("hello", "owner"), ("any@group", "near")):
            self.assertEqual(ask(self.client, proxy), name)
        with contextlib.suppress(Ice.UnknownException):
            self.assertIsNone(disabled.result())
        self.assertFalse((self.folder / "scratch/disabled.journal").exists())

    def test_its_own_well_known_object_is_found_with_any_context_and_encoding(self):
        self.master.kill()
        locators = {"context": self.locator.ice_context({"user": "x"}),
                    "encoding 1.0": self.locator.ice_encodingVersion(Ice.Encoding_1_0)}
        calls = {name: locator.findObjectByIdAsync(Ice.Identity("hello")) for name, locator in locators.items()}
        for name, call in calls.items():
            with self.subTest(name):
                self.assertEqual(call.result().ice_getAdapterId(), "owner.Hello")

    def test_an_agent_starts_its_own_servers_after_a_crash(self):
        self.crash()
        self.assertEqual(ask(self.client, "any@plain.Hello"), "plain")
        self.assertEqual(ask(self.client, "any@group"), "near")

    def test_its_own_well_known_object_is_found_after_a_crash_right_after_the_deployment(self):
        self.crash()
        self.assertEqual(ask(self.client, "hello"), "owner")

    def test_the_last_answers_about_other_machines_outlast_a_restart(self):
        query = IceGrid.QueryPrx.uncheckedCast(self.client.stringToProxy("IceGrid/Query"))

        def answers():
            return ask(self.client, "distant"), sorted(map(str, query.findAllObjectsByType("::Test::Hello")))

        expected = answers()
        self.assertEqual((expected[0], len(expected[1])), ("far", 2))
        self.master.kill()  # its servers go on
        self.assertEqual(answers(), expected)
        self.agent.stop()
        self.agent.start(wait=False).wait_listening()
        self.assertEqual(answers(), expected)

    def test_what_the_agent_does_not_know_fails_and_is_never_called_missing(self):
        self.assertRaises(Ice.AdapterNotFoundException, self.locator.findAdapterById, "missing")
        self.assertIsNotNone(self.locator.findAdapterById("far.Hello"))
        self.master.kill()
        for call in (self.locator.findAdapterByIdAsync("missing"), self.locator.findAdapterByIdAsync("unasked.Hello"),
                     self.locator.findAdapterByIdAsync("far.Hello", {"other": "context"}),
                     self.locator.findObjectByIdAsync(Ice.Identity("distant")),
                     self.locator.getLocalQuery().findObjectByTypeAsync("::Test::Other")):
            self.assertIs(type(call.exception()), Ice.UnknownException)
        self.master.start()
        wait_until(lambda: ask(self.client, "any@unasked.Hello") == "unasked", "the replica answers again")


class PortTest(test_local_locator.LocatorTest):
    def test_no_lookup_fails_while_an_agent_or_its_only_server_reloads(self):
        self.deploy(server("s"))
        self.session.close()
        clients = [self.client_of(agent) for agent in (self.agent, self.master)]
        lookups = [lambda client=client: self.assertEqual(ask(client, "any@s.Hello"), "s") for client in clients]
        with repeating(*lookups, lambda: socket.create_connection(("127.0.0.1", port_of(self.agent))).close()):
            for agent in (self.agent, self.master, self.agent):
                agent.reload()

    def test_a_lookup_that_waits_for_an_activation_outlasts_a_reload(self):
        self.deploy(server("slow", {"Test.StartGate": GATE}))
        lookup = self.locator.findAdapterByIdAsync("slow.Hello")
        self.wait_started("slow")
        self.agent.reload()
        self.open_gate("slow")
        self.assertEqual(ask(self.client, str(lookup.result())), "slow")

    def test_a_taken_port_leads_to_another_that_is_kept(self):
        self.deploy(server("s"))
        wanted = port_of(self.agent)
        self.agent.stop()
        with socket.create_server(("127.0.0.1", wanted)):
            chosen = port_of(self.agent.start(), count=2)
        self.assertNotEqual(chosen, wanted)
        self.agent.stop()
        self.assertEqual(port_of(self.agent.start(), count=3), chosen)
        self.assertEqual(self.agent.log().count("locator_port_changed"), 1)
        wait_until(lambda: self.admin.pingNode("n"), "the master reaches n")
        self.assertEqual(ask(self.client_of(self.agent), "any@s.Hello", "Ice.Default.Locator"),
                         printed_locator(self.agent))


class ProtocolTest(test_local_locator.LocatorTest):
    def test_compressed_and_large_requests_and_encoding_1_0_are_answered(self):
        self.deploy(with_object("s", "hello"))
        old = self.locator.ice_encodingVersion(Ice.Encoding_1_0)
        # Ice compresses only requests of 100 bytes or more.
        for locator in (self.locator.ice_compress(True).ice_context({"padding": "x" * 1000}),
                        self.locator.ice_context({"padding": "x" * (MIB - 1000)}), old):
            self.assertEqual(ask(self.client, str(locator.findAdapterById("s.Hello"))), "s")
            self.assertEqual(locator.findObjectById(Ice.Identity("hello")).ice_getAdapterId(), "s.Hello")
            self.assertRaises(Ice.AdapterNotFoundException, locator.findAdapterById, "missing")
            locator.getRegistry().ice_ping()

    def test_a_server_and_a_client_with_encoding_1_0_find_each_other(self):
        self.deploy(server("s", {"Ice.Default.EncodingVersion": "1.0"}))
        self.assertEqual(ask(self.client_of(self.agent, Ice__Default__EncodingVersion="1.0"), "any@s.Hello"), "s")

    def test_oneway_and_batched_lookups_start_servers(self):
        self.deploy(server("oneway"), server("first"), server("second"))
        connection, batch = self.locator.ice_getConnection(), self.locator.ice_batchOneway()
        for name, proxy in (("oneway", self.locator.ice_oneway()), ("first", batch), ("second", batch)):
            proxy.ice_invoke("findAdapterById", Ice.OperationMode.Nonmutating, string_parameter(f"{name}.Hello"))
        batch.ice_flushBatchRequests()
        for name in ("oneway", "first", "second"):
            self.wait_active(name)
        connection.throwException()

    def test_a_bad_frame_closes_only_its_own_connection(self):
        locator = locator_of(self.client_of(self.agent, Ice__RetryIntervals=-1))
        bystander = locator.ice_getConnection()
        for name, data in {"HTTP": b"GET / HTTP/1.1\r\nHost: localhost\r\n\r\n",
                           "too large": frame(REQUEST, size=MIB + 1),
                           "negative size": frame(REQUEST, size=-1),
                           "smaller than its header": frame(REQUEST, size=3),
                           "unknown type": frame(9),
                           "a reply": frame(REPLY, bytes(11)),
                           "garbage in a request": frame(REQUEST, b"\xff" * 64),
                           "empty batch with a huge count": frame(BATCH, struct.pack("<i", 2**31 - 1)),
                           "not bzip2": frame(REQUEST, struct.pack("<i", 100) + bytes(50), compression=2),
                           "too large when expanded": frame(REQUEST, struct.pack("<i", 2**31 - 1), compression=2),
                           }.items():
            with self.subTest(name), socket.create_connection(("127.0.0.1", port_of(self.agent)), WAIT_MAX_S) as raw:
                self.assertEqual(raw.recv(HEADER_BYTES), frame(VALIDATION))
                raw.sendall(data)
                with contextlib.suppress(ConnectionResetError):
                    self.assertEqual(raw.recv(1), b"")
                self.assertRaises(Ice.AdapterNotFoundException, locator.findAdapterById, "missing")
                bystander.throwException()

    def test_a_request_with_bad_parameters_fails_and_its_connection_stays_usable(self):
        connection = self.locator.ice_getConnection()
        truncated = struct.pack("<iBBB", 7, 1, 1, 200)
        for proxy, operation in ((self.locator, "findAdapterById"), (self.locator, "findObjectById"),
                                 (self.locator.getRegistry(), "setAdapterDirectProxy")):
            with self.subTest(operation), self.assertRaises(Ice.UnknownLocalException):
                proxy.ice_invoke(operation, Ice.OperationMode.Idempotent, truncated)
        with self.assertRaises(Ice.OperationNotExistException):
            self.locator.ice_invoke("missing", Ice.OperationMode.Normal, b"")
        self.assertRaises(Ice.AdapterNotFoundException, self.locator.findAdapterById, "missing")
        connection.throwException()


if __name__ == "__main__":
    unittest.main()
