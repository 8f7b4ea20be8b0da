"""Nodes and replicas of the released version beside those of this build, and a node's directory across the upgrade."""

import signal
import unittest
from pathlib import Path

from support.api import Api
from support.commands import run
from support.descriptors import GATE, application, server
from support.grid import MUSTER
from support.node_test import State
from support.operator_test import OperatorTest
from support.services import wait_equal
from test_rolling import ROLLING, server_xml
from test_upgrade import RELEASED, version_of


class MixedGridTest(OperatorTest):
    def start_mixed(self, registry_program, node_program, slave_program=None):
        self.master = self.grid.add("Master")
        self.master.program = registry_program
        self.master.start()
        if slave_program:
            self.slave = self.grid.add("slave1")
            self.slave.program = slave_program
            self.slave.start()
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

    def check_drain(self):
        self.deploy(server("a", activation="always"))
        pid = self.wait_new_process("a")
        self.muster("nodes", "drain", "node1", "--delay", "0")
        self.wait_state("a", State.Inactive)
        self.muster("nodes", "resume", "node1")
        self.wait_new_process("a", pid)

    def test_a_released_node_serves_a_current_registry(self):
        self.start_mixed(MUSTER, RELEASED)
        self.check_life_of_a_server()
        self.check_drain()

    def test_a_current_node_serves_a_released_registry(self):
        self.start_mixed(RELEASED, MUSTER)
        self.check_life_of_a_server()
        self.check_drain()

    def test_a_released_node_restarts_a_server_for_its_properties_only_if_the_operation_says_so(self):
        self.start_mixed(MUSTER, RELEASED)
        self.deploy(server("a", activation="always"))
        pid = self.wait_new_process("a")
        self.admin.syncApplicationWithoutRestart(application(node1=[server("a", {"A": "1"}, activation="always")]))
        self.assertEqual((self.ask("a.Hello", property_name="A"), self.admin.getServerPid("a")), ("1", pid))
        self.sync(server("a", {"A": "2"}, activation="always"))
        self.wait_new_process("a", pid)

    def file(self, version, exe="test_server", **properties_of):
        servers = [server_xml(name, {"Version": version, **properties_of.get(name, {})}, exe, "always")
                   for name in "ab"]
        path = self.grid.scratch / f"{version}.xml"
        path.write_text(f"""<icegrid><application name="app"><replica-group id="group"/>
          <node name="node1">{"".join(servers)}</node></application></icegrid>""")
        return str(path)

    def versions(self):
        return [self.ask(f"{name}.Hello", property_name="Version") for name in "ab"]

    def check_rollouts(self, master_program, other_program):
        """The slave, the node and the command have the other version."""
        self.start_mixed(master_program, other_program, slave_program=other_program)
        self.muster("app", "sync", self.file("1"), "--wait")
        for file, status in ((self.file("2"), 0), (self.file("3", exe="missing"), 1)):
            result = run(other_program, "app", "sync", file, *ROLLING, "--locator", self.grid.locator)
            self.assertEqual(result.returncode, status, result.stdout + result.stderr)
            self.assertEqual(self.versions(), ["2", "2"])
        self.assertEqual(*(str(self.grid.admin(one).getApplicationInfo("app")) for one in self.grid.replicas))
        self.wait_problems(replica="slave1")

    def test_a_current_master_rolls_an_update_and_takes_a_bad_one_back_among_released_programs(self):
        self.check_rollouts(MUSTER, RELEASED)

    def test_a_released_master_rolls_an_update_and_takes_a_bad_one_back_among_current_programs(self):
        self.check_rollouts(RELEASED, MUSTER)

    def replace_the_master_during_a_rollout(self, master_program, slave_program):
        """The new process of the server `b` waits at its gate."""
        self.start_mixed(master_program, RELEASED, slave_program)
        self.muster("app", "sync", self.file("1"), "--wait")
        self.in_background("app", "sync", self.file("2", b={"Test.StartGate": GATE}), *ROLLING)
        self.wait_state("b", State.Activating)
        self.master.kill()
        self.slave.stop()
        self.slave.replica_name = "Master"
        self.node.wait_up(self.slave.start())

    def test_the_servers_of_a_released_node_keep_running_when_it_reloads_into_the_current_program(self):
        installed = Path(self.grid.directory, "muster")
        installed.symlink_to(RELEASED)
        self.start_mixed(RELEASED, installed)
        self.deploy(server("a", activation="always"))
        pid = self.wait_new_process("a")
        self.wait_registered("a")
        self.master.stop()
        self.master.program = MUSTER
        self.node.wait_up(self.master.start())
        self.assertEqual(self.column("version", "nodes", "list"), [version_of(RELEASED)])

        installed.unlink()
        installed.symlink_to(MUSTER)
        self.node.signal(signal.SIGUSR2)
        self.node.wait_log("event=server_adopted")
        self.node.wait_up()
        self.assertEqual(Path(f"/proc/{self.node.process.pid}/exe").readlink(), Path(MUSTER).resolve())
        self.assertEqual(self.column("version", "nodes", "list"), [version_of(MUSTER)])
        self.assertEqual((self.ask("a.Hello"), self.admin.getServerPid("a")), ("a", pid))
        self.assertEqual(self.grid.journal("a"), ["started"])
        self.admin.stopServer("a")
        self.wait_new_process("a", pid)

    def test_a_current_node_adopts_the_servers_of_a_released_node_that_was_killed(self):
        self.start_mixed(MUSTER, RELEASED)
        self.deploy(server("a", activation="always"))
        pid = self.wait_new_process("a")
        self.wait_registered("a")
        self.node.kill()
        self.start_node(MUSTER)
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

    def check_that_a_rollout_outlasts_its_master(self, master_program, slave_program):
        self.replace_the_master_during_a_rollout(master_program, slave_program)
        self.grid.open_gate("b")
        wait_equal(lambda: [(one["state"], one["taken_over"]) for one in Api(self.slave).get("/rollouts")],
                   [("complete", True)])
        self.assertEqual(self.versions(), ["2", "2"])

    def test_a_current_slave_replaces_a_released_master_and_finishes_its_rollout(self):
        self.check_that_a_rollout_outlasts_its_master(RELEASED, MUSTER)

    def test_a_released_slave_replaces_a_current_master_and_finishes_its_rollout(self):
        self.check_that_a_rollout_outlasts_its_master(MUSTER, RELEASED)


if __name__ == "__main__":
    unittest.main()
