"""Replicas and nodes are killed, restarted or suspended while clients need their servers."""

import threading
import unittest
from concurrent.futures import ThreadPoolExecutor

import Ice
from support.descriptors import GATE, adapter, group, member, script, server
from support.grid import wait_until
from support.ice_client import IceGrid
from support.node_test import IMMEDIATE_S, NodeTest, State

# A replica waits this long for a node that has stopped answering.
SILENCE_TIMEOUT_S = 5


class ReplicaFailureTest(NodeTest):
    def setUp(self) -> None:
        super().setUp()
        self.start_grid(has_slave=True)
        self.deploy(server("demand"), member("always", activation="always"), groups=[group()])
        self.always_server_pid = self.wait_new_process("always")
        self.wait_registered("always")

    def test_a_slave_activates_and_administers_servers_without_the_master(self) -> None:
        self.master.kill()
        with self.assert_duration():  # by default, the block must take less than IMMEDIATE_S
            self.assertEqual(self.ask("demand.Hello"), "demand")
        self.admin.sendSignal("demand", "SIGHUP")
        self.wait_event("demand", "signal 1")
        self.admin.stopServer("demand")
        self.admin.startServer("demand")
        self.admin.enableServer("demand", False)
        self.master.start()
        self.assertFalse(self.grid.admin(self.master).isServerEnabled("demand"))
        self.assertEqual(self.admin.getServerPid("always"), self.always_server_pid)

    def test_a_node_that_restarts_without_the_master_starts_its_always_servers(self) -> None:
        self.master.kill()
        self.node.kill_with_servers()
        self.node.start()
        self.wait_new_process("always", self.always_server_pid)
        self.assertEqual(self.ask("demand.Hello"), "demand")

    def test_a_slave_that_restarts_without_the_master_activates_a_server_at_the_first_request(self) -> None:
        self.master.kill()
        self.slave.kill()
        self.slave.start(wait=False)
        wait_until(self.slave.accepts_clients, "the slave answers")
        self.assertEqual(self.ask("demand.Hello"), "demand")
        self.assertEqual(self.admin.getServerPid("always"), self.always_server_pid)

    def test_a_stale_slave_does_not_undo_an_update(self) -> None:
        self.slave.stop()
        self.sync(server("demand"), server("new", activation="always"))
        pid = self.wait_new_process("new")
        self.wait_registered("new")
        self.master.kill()
        self.slave.start(wait=False)
        wait_until(lambda: self.ask("demand.Hello"), "the slave activates")
        self.master.start()
        self.assertEqual(self.admin.getServerPid("new"), pid)
        self.assertEqual(self.grid.journal("always").count("started"), 1)

    def test_a_stale_slave_does_not_refuse_the_registrations_of_newly_deployed_adapters(self) -> None:
        self.slave.stop()
        # The update adds a server, makes an existing adapter join a group, and gives an existing server a new adapter.
        adapters = {"new": adapter(), "demand": adapter(replicaGroupId="group"), "always": adapter("Gained")}
        self.sync(*(script(name, f"until [ -e {GATE} ]; do sleep 0.05; done", adapters=[new_adapter],
                           activation="always")
                    for name, new_adapter in adapters.items()), groups=[group()])
        for name in adapters:
            self.wait_state(name, State.Activating)
        self.master.kill()
        self.node.wait_up(self.slave.start(wait=False))
        old_count = self.node.log().count("has registered")
        for name in adapters:
            self.grid.open_gate(name)
        wait_until(lambda: self.node.log().count("has registered") == old_count + len(adapters), "all have registered")
        registry = self.locator(self.slave).getRegistry()
        # The slave still refuses an adapter that no application defines.
        # The last argument stands in for the adapter's proxy; any proxy will do.
        self.assertRaises(Ice.UnknownException, registry.setAdapterDirectProxy, "undeployed", registry)
        self.master.start()
        self.assertEqual(self.ask("new.Hello", self.master), "new")
        self.assertEqual(self.grid.journal("new"), ["started"])

    def test_a_node_follows_a_promoted_slave(self) -> None:
        self.master.kill()
        self.slave.stop()
        self.slave.replica_name = "Master"
        self.slave.start()
        self.node.wait_up()
        self.sync(server("new"), member("always", activation="always"), groups=[group()])
        self.assertEqual((self.ask("new.Hello"), self.admin.getServerPid("always")), ("new", self.always_server_pid))

    def test_a_suspended_replica_delays_neither_activation_nor_the_start_of_a_node(self) -> None:
        for suspended, other in ((self.slave, self.master), (self.master, self.slave)):
            # Make the server register with the other replica. By default Ice might pick the suspended one.
            self.sync(server(other.name, {"Ice.Default.Locator": self.grid.locator_of(other),
                                          "Ice.Default.EndpointSelection": "Ordered"}))
            suspended.suspend()
            with self.assert_duration():
                self.assertEqual(self.ask(f"{other.name}.Hello", other), other.name)
            self.node.kill_with_servers()
            with self.assert_duration():
                self.node.start(wait=False).wait_up(other)
                self.assertEqual(self.ask(f"{other.name}.Hello", other), other.name)
            suspended.resume()
            suspended.wait_serving()
            self.node.wait_up()

    def test_no_locate_fails_while_the_replicas_restart_in_turn(self) -> None:
        locator = self.locator().ice_connectionCached(False)
        answers: list[bool] = []
        is_stopped = threading.Event()

        def locate(adapter: str) -> None:
            while not is_stopped.is_set():
                answers.append(locator.findAdapterById(adapter) is not None)

        self.admin.startServer("demand")
        self.wait_registered("demand")
        with ThreadPoolExecutor() as pool:
            clients = [pool.submit(locate, adapter) for adapter in ("always.Hello", "demand.Hello", "group")]
            try:
                for replica in self.grid.replicas * 2:
                    replica.stop()
                    replica.start()
                    target_count = len(answers) + 100
                    wait_until(lambda: len(answers) > target_count or any(client.done() for client in clients),
                               "the clients have got 100 more answers")
            finally:
                is_stopped.set()
        self.assertEqual(([client.exception() for client in clients], answers.count(False)), ([None] * 3, 0))
        self.assertEqual(self.admin.getServerPid("always"), self.always_server_pid)


class NodeFailureTest(NodeTest):
    def setUp(self) -> None:
        super().setUp()
        self.start_grid(has_slave=True)
        self.grid.add_node("node2").start()
        self.deploy(member("a", priority="1", activation="always"), server("idle", {"Test.StartGate": GATE}),
                    node2=[member("b", priority="2")], groups=[group(IceGrid.OrderedLoadBalancingPolicy("1"))])
        for replica in self.grid.replicas:
            self.wait_state("a", State.Active, replica)
        self.wait_registered("a")

    def test_a_replica_group_resolves_to_its_other_member_while_a_node_is_dead(self) -> None:
        self.assertEqual(self.ask("group"), "a")
        self.node.kill_with_servers()
        with self.assert_duration():
            self.node.wait_down()
            for replica in self.grid.replicas:
                self.assertEqual(self.ask("group", replica), "b")
                self.assertRaises(Ice.NoEndpointException, self.ask, "a.Hello", replica)
                self.assertRaises(IceGrid.NodeUnreachableException, self.grid.admin(replica).getServerState, "a")
        self.node.start()
        self.wait_new_process("a")
        self.assertEqual(self.ask("group", self.master), "a")

    def test_calls_that_wait_for_a_node_end_when_it_dies(self) -> None:
        start_call = self.admin.startServerAsync("idle")
        self.wait_event("idle", "started")
        locate_call = self.locator().findAdapterByIdAsync("idle.Hello")
        self.node.kill()
        with self.assert_duration():
            self.assertIsNone(locate_call.result())
            self.assertRaises(IceGrid.NodeUnreachableException, start_call.result)

    def test_every_query_is_answered_within_its_bound_while_a_node_is_suspended(self) -> None:
        self.node.suspend()
        with self.assert_duration(at_most_s=SILENCE_TIMEOUT_S + IMMEDIATE_S):
            commands = [self.admin.startServerAsync("idle"), self.admin.sendSignalAsync("a", "SIGHUP"),
                        self.admin.enableServerAsync("a", True)]
            ping, locate = self.admin.pingNodeAsync("node1"), self.locator().findAdapterByIdAsync("idle.Hello")
            self.assertEqual(self.admin.getServerState("b"), State.Inactive)
            self.assertTrue(self.admin.pingNode("node2"))
            self.assertEqual(self.ask("a.Hello"), "a")
            self.assertFalse(ping.done(), "these answers must not wait for the suspended node")
            for command in commands:
                self.assertRaises(IceGrid.NodeUnreachableException, command.result)
            self.assertEqual((ping.result(), locate.result()), (False, None))
        with self.assert_duration():
            self.assertEqual((self.ask("a.Hello"), self.ask("b.Hello")), ("a", "b"))
        self.node.resume()
        self.node.wait_up()


if __name__ == "__main__":
    unittest.main()
