"""How a node starts a server (on demand, always or manually), and what happens when the start fails.

A server with `Test.StartGate` or `Test.StopGate` pauses in its start or stop until the test calls `open_gate`.
"""

import os
import signal
import time
import unittest

import Ice
from support.descriptors import GATE, adapter, python_server, server, well_known
from support.grid import wait_until
from support.ice_client import IceGrid
from support.node_test import NodeTest, State


class OnDemandTest(NodeTest):
    def setUp(self) -> None:
        super().setUp()
        self.start_grid(has_slave=True)

    def test_each_replica_activates_cpp_and_python_servers(self) -> None:
        self.deploy(server("cpp"), python_server("python"))
        for replica in self.grid.replicas:
            for name in ("cpp", "python"):
                self.wait_state(name, State.Inactive, replica)
                self.assertEqual(self.ask(f"{name}.Hello", replica), name)
                for other_replica in self.grid.replicas:
                    self.wait_state(name, State.Active, other_replica)
                self.grid.admin(replica).stopServer(name)

    def test_a_call_of_a_well_known_object_starts_its_server(self) -> None:
        self.deploy(server("a", adapters=[adapter(objects=[well_known("hello")])]))
        self.grid.client(self.slave).stringToProxy("hello").ice_ping()
        self.assertEqual(self.grid.journal("a"), ["started"])

    def test_many_clients_of_two_replicas_cause_one_start(self) -> None:
        self.deploy(server("a", {"Test.StartGate": GATE}), server("b"))
        calls = [self.locator(replica).findAdapterByIdAsync("a.Hello") for replica in self.grid.replicas * 50]
        self.wait_state("a", State.Activating)
        self.assertEqual(self.ask("b.Hello"), "b")
        self.assertFalse(any(call.done() for call in calls))
        self.grid.open_gate("a")
        self.assertEqual(len({str(call.result().ice_getEndpoints()) for call in calls}), 1)
        self.assertEqual(self.grid.journal("a"), ["started"])

    def test_a_crashed_server_is_started_by_the_next_request(self) -> None:
        self.deploy(server("a"))
        self.admin.startServer("a")
        self.wait_state("a", State.Active, self.slave)
        os.kill(self.admin.getServerPid("a"), signal.SIGKILL)
        self.wait_state("a", State.Inactive, self.slave)
        self.assertEqual(self.ask("a.Hello", self.slave), "a")

    def test_a_server_that_ends_when_idle_is_started_by_the_next_request(self) -> None:
        self.deploy(server("a", {"Ice.ServerIdleTime": "1"}))
        self.admin.startServer("a")
        self.wait_event("a", "ended")
        self.wait_state("a", State.Inactive, self.slave)
        self.assertEqual(self.ask("a.Hello", self.slave), "a")

    def test_a_request_during_deactivation_gets_the_next_process(self) -> None:
        self.deploy(server("a", {"Test.StopGate": GATE}))
        self.admin.startServer("a")
        stop_call = self.admin.stopServerAsync("a")
        self.wait_state("a", State.Deactivating)
        locate_call = self.locator(self.master).findAdapterByIdAsync("a.Hello")
        self.admin.pingNode("node1")
        self.grid.open_gate("a")
        stop_call.result()
        locate_call.result().ice_ping()
        self.assertEqual(self.grid.journal("a").count("started"), 2)

    def test_a_slow_server_is_located_as_a_null_proxy_at_its_timeout_and_serves_later(self) -> None:
        self.deploy(server("late", {"Test.StartGate": GATE}, activationTimeout="1"))
        with self.assert_duration(at_least_s=1):
            self.assertIsNone(self.locator(self.slave).findAdapterById("late.Hello"))
        self.wait_state("late", State.ActivationTimedOut)
        self.slave.wait_log("late.Hello")
        self.grid.open_gate("late")
        self.wait_state("late", State.Active, self.slave)
        self.assertEqual(self.ask("late.Hello", self.slave), "late")
        self.assertEqual(self.grid.journal("late"), ["started"])

    def test_clients_can_distinguish_an_unavailable_adapter_from_an_unknown_one(self) -> None:
        self.deploy(server("manual", activation="manual"), server("missing", exe="/no/such/program"),
                    server("exits", {"Test.ExitCode": "3"}), away=[server("away")])  # the node `away` never runs
        for replica in self.grid.replicas:
            for name in ("manual", "missing", "exits", "away"):
                with self.subTest(name), self.assertRaises(Ice.NoEndpointException):
                    self.ask(f"{name}.Hello", replica)
            with self.assertRaises(Ice.NotRegisteredException):
                self.ask("unknown", replica)
            replica.wait_log("/no/such/program")
        self.assertEqual(self.grid.journal("manual"), [])


class StartTest(NodeTest):
    def test_a_manual_server_starts_and_stops_and_refuses_a_repeated_start_or_stop(self) -> None:
        self.start_grid()
        self.deploy(server("a", activation="manual"))
        self.admin.startServer("a")
        self.assertEqual(self.admin.getServerState("a"), State.Active)
        self.assertEqual(self.ask("a.Hello"), "a")
        self.assertIn("already", self.start_failure("a"))
        self.admin.stopServer("a")
        self.assertEqual((self.admin.getServerState("a"), self.admin.getServerPid("a")), (State.Inactive, 0))
        self.assertRaises(IceGrid.ServerStopException, self.admin.stopServer, "a")

    def test_a_server_is_active_once_its_process_and_its_server_lifetime_adapters_have_registered(self) -> None:
        self.start_grid(IceGrid__Node__WaitTime=1)
        skip_late = {"Test.SkipAdapter": "Late"}
        self.deploy(server("becomes-active", skip_late, adapters=[adapter(), adapter("Late", serverLifetime=False)],
                           activationTimeout="60"),
                    server("no-adapter", skip_late, adapters=[adapter(), adapter("Late")]),
                    server("no-process", {"Ice.Admin.DelayCreation": "1"}))
        self.admin.startServer("becomes-active")
        for name in ("no-adapter", "no-process"):
            with self.assert_duration(at_least_s=1):
                self.assertRegex(self.start_failure(name), "timed out|timeout")
            self.assertEqual(self.admin.getServerState(name), State.ActivationTimedOut)
            self.admin.stopServer(name)

    def test_a_failed_start_gives_its_reason(self) -> None:
        self.start_grid()
        cases = [
            (server("missing", exe="/no/such/program"), "/no/such/program.*No such file"),
            (server("not-in-path", exe="no-such-program"), "no-such-program"),
            (server("not-executable", exe="/etc/passwd"), "/etc/passwd.*Permission denied"),
            (server("no-directory", pwd="/no/such/directory"), "/no/such/directory.*No such file"),
            (server("exits", {"Test.ExitCode": "3"}), "exit code 3"),
            (server("with,comma"), "exit code 1.*avoid commas"),
        ]
        self.deploy(*(descriptor for descriptor, _ in cases))
        for descriptor, reason in cases:
            with self.subTest(descriptor.id), self.assert_duration():  # the start fails without delay
                self.assertRegex(self.start_failure(descriptor.id), f"(?is){reason}")
                self.assertEqual(self.admin.getServerState(descriptor.id), State.Inactive)
                self.assertTrue(self.admin.isServerEnabled(descriptor.id))

    def test_an_always_server_starts_automatically_and_restarts_after_a_crash_or_a_stop(self) -> None:
        self.start_grid()
        self.deploy(server("a", activation="always"))
        first_pid = self.wait_new_process("a")
        os.kill(first_pid, signal.SIGKILL)
        second_pid = self.wait_new_process("a", first_pid)
        self.admin.stopServer("a")
        self.wait_new_process("a", second_pid)

    def test_the_pauses_between_restarts_of_a_failing_server_grow(self) -> None:
        self.start_grid()
        self.deploy(server("a", {"Test.ExitCode": "1"}, activation="always"))
        for count in range(1, 10):
            start_time = time.monotonic()
            self.wait_event("a", "started", count)
            if time.monotonic() - start_time > 1:
                return
        self.fail("no pause was longer than 1 s")


class EnableTest(NodeTest):
    def crash(self, name: str) -> None:
        self.admin.startServer(name)
        os.kill(self.admin.getServerPid(name), signal.SIGSEGV)
        wait_until(lambda: not self.admin.isServerEnabled(name), f"{name} is disabled")

    def restart_all(self) -> None:
        self.node.kill_with_servers()
        self.master.kill()
        self.master.start()
        self.node.start()

    def test_the_enabled_state_survives_restarts_of_node_and_registry(self) -> None:
        self.start_grid()
        self.deploy(server("demand"), server("always", activation="always"), server("other", activation="always"))
        pid = self.wait_new_process("always")
        for name in ("demand", "always"):
            self.admin.enableServer(name, False)
        self.assertEqual(self.admin.getServerPid("always"), pid)
        self.restart_all()
        self.wait_new_process("other")
        for name in ("demand", "always"):
            self.assertFalse(self.admin.isServerEnabled(name))
            self.assertIsNone(self.locator().findAdapterById(f"{name}.Hello"))
            self.assertIn("disabled", self.start_failure(name))
            self.admin.enableServer(name, True)
        self.wait_new_process("always")
        self.restart_all()
        self.assertEqual(self.ask("demand.Hello"), "demand")

    def test_a_failed_server_stays_disabled_until_it_is_enabled(self) -> None:
        self.start_grid(IceGrid__Node__DisableOnFailure=-1)
        self.deploy(server("a"))
        self.crash("a")
        self.assertIsNone(self.locator().findAdapterById("a.Hello"))
        self.assertIn("disabled", self.start_failure("a"))
        self.admin.enableServer("a", True)
        self.admin.startServer("a")
        self.admin.stopServer("a")
        self.assertTrue(self.admin.isServerEnabled("a"))

    def test_a_failed_server_is_enabled_again_after_the_configured_time_which_is_logged(self) -> None:
        self.start_grid(IceGrid__Node__DisableOnFailure=2)
        self.deploy(server("a"))
        with self.assert_duration(at_least_s=2):
            self.crash("a")
            wait_until(lambda: self.ask("a.Hello"), "a starts again")
        self.assertRegex(self.node.log(), r"disabled.*\b2 ?s")


if __name__ == "__main__":
    unittest.main()
