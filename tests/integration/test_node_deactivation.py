"""How servers and nodes stop, and what happens to the servers of a killed node.

A server with `Test.StartGate` or `Test.StopGate` pauses in its start or stop until the test calls `open_gate`.
`assert_duration()` without arguments checks that its block ends promptly, within `IMMEDIATE_S` seconds.
"""

import shutil
import signal
import unittest

from support.descriptors import GATE, script, server
from support.grid import wait_until
from support.ice_client import IceGrid
from support.node_test import NodeTest, State
from support.nodes import is_alive, processes_configured_in
from support.ports import free_port

NO_PROCESS_OBJECT = {"Ice.Admin.Enabled": "0"}
# The events that a test server writes to its journal file when it is stopped through Ice::Process, or by SIGTERM.
BY_PROCESS_OBJECT = ["started", "shutdown", "ended"]
BY_SIGTERM = ["started", "signal 15", "shutdown", "ended"]
WRAPPER = '"$0" "$@"; exit'  # a script that runs the server as its child process


class DeactivationTest(NodeTest):
    def setUp(self) -> None:
        super().setUp()
        self.start_grid(has_slave=True)

    def run_server(self, descriptor: IceGrid.ServerDescriptor) -> int:
        self.deploy(descriptor)
        self.admin.startServer(descriptor.id)
        return self.admin.getServerPid(descriptor.id)


class ServerStopTest(DeactivationTest):
    def test_sigterm_is_sent_only_without_a_working_process_object(self) -> None:
        unreachable_admin = {"Ice.Admin.PublishedEndpoints": f"tcp -h 127.0.0.1 -p {free_port()}"}
        self.deploy(server("usual"), server("none", NO_PROCESS_OBJECT), server("unreachable", unreachable_admin))
        for name, events in (("usual", BY_PROCESS_OBJECT), ("none", BY_SIGTERM), ("unreachable", BY_SIGTERM)):
            self.admin.startServer(name)
            with self.subTest(name), self.assert_duration():
                self.admin.stopServer(name)
                self.assertEqual(self.grid.journal(name), events)

    def test_every_kind_of_stop_grants_the_whole_timeout_and_then_kills(self) -> None:
        never_stops = {"properties": {"Test.StopGate": GATE}, "deactivationTimeout": "1"}
        self.deploy()
        stops = {
            "stopped": lambda: self.admin.stopServer("stopped"),
            "updated": lambda: self.sync(server("updated", envs=["A=1"], **never_stops)),
            "removed": self.sync,  # updates the application so that it has no servers
            "with-node": self.node.stop,
        }
        for name, stop in stops.items():
            self.sync(server(name, **never_stops))
            self.admin.startServer(name)
            pid = self.admin.getServerPid(name)
            with self.subTest(name), self.assert_duration(at_least_s=1):
                stop()
                self.assertFalse(is_alive(pid))
                self.assertEqual(self.grid.journal(name), ["started", "shutdown"])

    def test_a_server_that_refuses_to_stop_does_not_outlive_its_wrapper_script(self) -> None:
        self.run_server(script("a", WRAPPER, properties={**NO_PROCESS_OBJECT, "Test.StopGate": GATE},
                               deactivationTimeout="1"))
        with self.assert_duration(at_least_s=1):
            self.admin.stopServer("a")
        self.assertEqual(processes_configured_in(self.node.data), [])

    def test_a_suspended_server_is_killed_at_its_timeout(self) -> None:
        pid = self.run_server(server("a", deactivationTimeout="1"))
        self.admin.sendSignal("a", str(signal.SIGSTOP.value))
        with self.assert_duration(at_least_s=1):
            self.admin.stopServer("a")
        self.assertFalse(is_alive(pid))

    def test_a_server_that_is_slow_to_stop_delays_no_other(self) -> None:
        self.deploy(server("slow", {"Test.StopGate": GATE}), server("b"))
        self.admin.startServer("slow")
        stop_call = self.admin.stopServerAsync("slow")
        self.wait_state("slow", State.Deactivating)
        self.admin.startServer("b")
        self.admin.stopServer("b")
        self.assertFalse(stop_call.done())
        self.grid.open_gate("slow")
        stop_call.result()

    def test_a_stop_during_activation_fails_the_start(self) -> None:
        self.deploy(server("a", {"Test.StartGate": GATE}))
        start_call = self.admin.startServerAsync("a")
        self.wait_event("a", "started")
        with self.assert_duration():
            self.admin.stopServer("a")
            self.assertRaises(IceGrid.ServerStartException, start_call.result)

    def test_a_stop_before_the_process_has_registered_does_not_take_the_whole_timeout(self) -> None:
        # Like many Ice servers, this one ignores a SIGTERM that arrives while it starts.
        self.deploy(script("a", f'trap "" TERM; echo deaf; until [ -e {GATE} ]; do sleep 0.02; done'))
        self.admin.startServerAsync("a")
        self.node.wait_log("deaf")
        stop_call = self.admin.stopServerAsync("a")
        self.wait_state("a", State.Deactivating)
        self.grid.open_gate("a")
        with self.assert_duration():
            stop_call.result()

    def test_signals_are_sent_by_name_or_number(self) -> None:
        self.run_server(server("a"))
        for count, name in enumerate(("SIGHUP", "1", "HUP"), start=1):
            self.admin.sendSignal("a", name)
            self.wait_event("a", "signal 1", count)
        for name in ("SIGNOTHING", "-1", "1000", "1x", ""):
            with self.subTest(name):
                self.assertRaises(IceGrid.BadSignalException, self.admin.sendSignal, "a", name)


class NodeStopTest(DeactivationTest):
    def test_a_stopping_node_keeps_its_sessions_until_its_servers_have_ended(self) -> None:
        self.deploy(server("a", {"Test.StopGate": GATE}, activation="always"), server("b"))
        self.wait_new_process("a")
        self.grid.admin(self.slave).shutdownNode("node1")
        for replica in self.grid.replicas:
            self.wait_state("a", State.Deactivating, replica)
        self.assertIsNone(self.locator().findAdapterById("b.Hello"))
        self.grid.open_gate("a")
        with self.assert_duration():
            self.assertEqual(self.node.wait_end(), 0)
            self.node.wait_down()
        self.assertEqual((self.grid.journal("a"), self.grid.journal("b")), (BY_PROCESS_OBJECT, []))

    def test_a_node_stops_quickly_with_one_replica_dead_and_one_suspended(self) -> None:
        # The server itself must not wait for the suspended replica. So it has no adapter to unregister, and a short
        # CloseTimeout: by default it would wait a minute to close a connection to that replica.
        self.run_server(server("a", {"Ice.Override.CloseTimeout": "100"}, adapters=[]))
        self.node.wait_log("test_server has registered")
        self.master.kill()
        self.slave.suspend()
        with self.assert_duration():
            self.assertEqual(self.node.stop(), 0)
        self.assertEqual(self.grid.journal("a"), BY_PROCESS_OBJECT)


class PredecessorTest(DeactivationTest):
    """A node is killed and restarted. It finds servers that it cannot adopt, as after release 0.1.0."""

    def kill_node(self) -> None:
        """Kills the node once all servers have registered their endpoints and received the reply.

        The state Active is not enough: it comes shortly before the reply, and a server exits if its reply is lost.
        """
        count = len(self.admin.getAllServerIds())
        wait_until(lambda: self.node.log().count("test_server has registered") == count, "the servers have registered")
        self.node.kill()
        shutil.rmtree(self.node.data / "muster/adoption")

    def test_the_old_process_ends_cleanly_before_the_new_one_starts(self) -> None:
        self.deploy(server("a", {"Test.StopGate": GATE}, activation="always"), server("b", activation="always"))
        old_pid_a, old_pid_b = self.wait_new_process("a"), self.wait_new_process("b")
        self.kill_node()
        self.node.start()
        self.wait_new_process("b", old_pid_b)
        self.grid.open_gate("a")
        self.wait_new_process("a", old_pid_a)
        self.assertEqual(self.grid.journal("a"), [*BY_SIGTERM, "started"])
        self.assertEqual(self.ask("a.Hello"), "a")

    def test_a_server_under_a_wrapper_script_does_not_run_twice(self) -> None:
        self.run_server(script("a", WRAPPER))
        self.kill_node()
        self.node.start()
        self.admin.startServer("a")
        self.assertEqual(self.grid.journal("a"), [*BY_SIGTERM, "started"])

    def test_an_old_process_that_refuses_to_stop_is_killed_at_its_own_timeout(self) -> None:
        old_pid = self.run_server(server("a", {"Test.StopGate": GATE}, deactivationTimeout="1"))
        self.kill_node()
        with self.assert_duration(at_least_s=1):
            self.node.start()
            self.assertEqual(self.ask("a.Hello"), "a")
        self.assertFalse(is_alive(old_pid))

    def test_a_server_that_was_removed_while_its_node_was_down_is_ended(self) -> None:
        old_pid = self.run_server(server("a"))
        self.kill_node()
        self.admin.removeApplication("app")
        self.node.start()
        wait_until(lambda: not is_alive(old_pid), "the old process has ended")


if __name__ == "__main__":
    unittest.main()
