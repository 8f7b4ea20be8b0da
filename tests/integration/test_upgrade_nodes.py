"""Nodes and replicas of the released version beside those of this build, and a node's directory across the upgrade."""

import signal
import unittest

from support.descriptors import XML, application, server
from support.grid import MUSTER, wait_until
from support.node_test import State
from support.operator_test import OperatorTest
from test_upgrade import RELEASED


class MixedGridTest(OperatorTest):
    def start_mixed(self, registry_program, node_program):
        self.master = self.grid.add("Master")
        self.master.program = registry_program
        self.master.start()
        self.node = self.grid.add_node("node1")
        self.start_node(node_program)

    def start_node(self, program):
        self.node.command = [program, "node"]
        self.node.start()

    def check_life_of_a_server(self):
        self.deploy(server("a", {"Colour": "red"}))
        self.assertEqual(self.ask("a.Hello", property_name="Colour"), "red")
        pid = self.admin.getServerPid("a")
        self.sync(server("a", {"Colour": "red"}, envs=["CHANGED=1"]))
        self.assertEqual(self.ask("a.Hello"), "a")
        self.assertNotEqual(self.admin.getServerPid("a"), pid)
        self.sync(server("a", {"Colour": "blue"}, envs=["CHANGED=1"]))
        self.assertEqual(self.ask("a.Hello", property_name="Colour"), "blue")
        self.admin.stopServer("a")
        self.assertEqual(self.admin.getServerState("a"), State.Inactive)
        self.admin.removeApplication("app")
        self.assertFalse(self.node.server_directory("a").exists())

    def test_a_released_node_serves_a_current_registry(self):
        self.start_mixed(MUSTER, RELEASED)
        self.check_life_of_a_server()
        self.assertIn("upgrade it", self.muster("nodes", "drain", "node1", status=1))

    def roll(self, *targets, status=0):
        file = self.grid.scratch / "app.xml"
        file.write_text(XML.replace("on-demand", "always"))
        return self.muster("app", "sync", file, *targets, "--rolling", status=status)

    def test_a_rollout_is_not_written_until_a_released_slave_is_upgraded_or_forgotten(self):
        self.start_mixed(MUSTER, RELEASED)
        self.roll()
        slaves = [self.grid.add(name) for name in ("kept", "retired")]
        for slave in slaves:
            slave.program = RELEASED
            slave.start()
        slaves[1].stop()
        self.wait_problems("slave_missing retired")
        self.assertIn("upgrade replica 'kept'", self.roll("loud", status=1))
        slaves[0].stop()
        slaves[0].program = MUSTER
        slaves[0].start()
        wait_until(lambda: "upgrade replica 'retired'" in self.roll("loud", status=1), "the upgrade is known")
        self.muster("replicas", "forget", "retired")
        self.roll("loud")
        self.assertEqual(self.ask("a.Hello", property_name="Volume"), "11")

    def test_a_released_master_gets_no_update_that_should_roll(self):
        self.start_mixed(RELEASED, MUSTER)
        self.assertIn("0.2 or later", self.roll(status=1))
        self.assertEqual(self.admin.getAllApplicationNames(), [])

    def test_a_released_node_restarts_a_server_for_its_properties_only_if_the_operation_says_so(self):
        self.start_mixed(MUSTER, RELEASED)
        self.deploy(server("a", activation="always"))
        pid = self.wait_new_process("a")
        self.admin.syncApplicationWithoutRestart(application(node1=[server("a", {"A": "1"}, activation="always")]))
        self.assertEqual((self.ask("a.Hello", property_name="A"), self.admin.getServerPid("a")), ("1", pid))
        self.sync(server("a", {"A": "2"}, activation="always"))
        self.wait_new_process("a", pid)

    def test_a_current_node_serves_a_released_registry(self):
        self.start_mixed(RELEASED, MUSTER)
        self.check_life_of_a_server()
        self.assertIn("Muster 0.2 or later", self.muster("status", status=1))

    def test_the_servers_of_a_released_node_restart_at_the_first_upgrade_and_not_at_the_next(self):
        self.start_mixed(RELEASED, RELEASED)
        self.deploy(server("a", activation="always"))
        old_pid = self.wait_new_process("a")
        self.wait_registered("a")
        self.master.stop()
        self.master.program = MUSTER
        self.master.start()
        self.node.kill()  # as SIGUSR2 does to it
        self.start_node(MUSTER)
        pid = self.wait_new_process("a", old_pid)
        self.node.signal(signal.SIGUSR2)
        self.node.wait_log("event=server_adopted")
        self.assertEqual((self.ask("a.Hello"), self.admin.getServerPid("a")), ("a", pid))

    def test_a_node_of_either_version_opens_the_directory_of_the_other_without_a_master(self):
        self.start_mixed(RELEASED, RELEASED)
        slave = self.grid.add("slave1").start()
        self.deploy(server("a"), server("off"))
        self.admin.enableServer("off", False)
        precious = self.node.server_directory("a") / "data/precious"
        precious.touch()
        self.master.stop()
        for program in (MUSTER, RELEASED):
            self.assertEqual(self.node.stop(), 0)
            self.start_node(program)
            self.assertEqual(self.ask("a.Hello", slave), "a")
            self.assertFalse(self.admin.isServerEnabled("off"))
            self.assertTrue(precious.exists())


if __name__ == "__main__":
    unittest.main()
