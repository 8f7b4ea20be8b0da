"""A replica of `muster registry` loses its disk. The nodes stay with the replicas that have the data."""

import json
import shutil
import unittest

from support.commands import muster
from support.descriptors import server
from support.nodes import NodeGrid, is_alive
from support.operator_test import OperatorTest


class WipedMasterTest(OperatorTest):
    def setUp(self):
        super().setUp()
        self.master = self.grid.add("Master").start()
        self.slave = self.grid.add("slave1").start()
        self.node = self.grid.add_node("node1", Ice__Default__Locator=self.grid.locator_of(self.master)).start()
        self.deploy(server("real", activation="always"))
        self.pid = self.wait_new_process("real")
        self.wait_registered("real")

    def wipe(self, replica):
        replica.kill()
        shutil.rmtree(replica.database)

    def wait_kept(self):
        self.wait_problems("servers_kept node1")
        self.assertTrue(is_alive(self.pid))

    def test_an_emptied_master_does_not_stop_the_servers_and_both_grids_name_the_remedy(self):
        self.wipe(self.master)
        self.master.start()
        problems = self.wait_problems("other_grid node1", "replica_in_trouble Master",
                                      possible=["replica_refused slave1"])
        self.assertIn("--initdb-from-replica slave1", problems["other_grid node1"])
        self.slave.wait_log("event=problem_found kind=other_grid subject=node1")
        self.master.stop()
        self.master.start("--initdb-from-replica", "slave1",
                          **{"Ice.Default.Locator": self.grid.locator_of(self.slave)})
        self.node.wait_up()
        self.wait_problems()
        self.wait_problems(replica="slave1")
        self.assertEqual(self.admin.getServerPid("real"), self.pid)

    def test_after_a_power_cut_the_node_finds_the_slave_although_the_emptied_master_starts_first(self):
        self.node.kill_with_servers()
        self.slave.kill()
        self.wipe(self.master)
        self.master.start()
        self.node.start(wait=False).wait_log("event=other_grid")
        self.slave.start(wait=False).wait_accepting()
        self.node.wait_up(self.slave)
        self.assertEqual(self.grid.admin(self.slave).getAllServerIds(), ["real"])

    def test_the_node_follows_once_all_replicas_are_emptied(self):
        self.wipe(self.slave)
        self.wipe(self.master)
        self.master.start()
        self.wait_problems("other_grid node1", "replica_in_trouble Master")
        self.assertTrue(is_alive(self.pid))
        self.slave.start()
        self.wait_kept()
        self.assertEqual(self.ask("real.Hello"), "real")
        self.muster("app", "remove", "app")
        self.wait_event("real", "ended")
        self.wait_problems()

    def test_a_slave_that_was_forgotten_does_not_hold_the_node(self):
        self.slave.stop()
        self.wait_problems("slave_missing slave1")
        self.muster("replicas", "forget", "slave1")
        self.node.wait_up(self.master)  # the ping follows the new list of replicas
        self.wipe(self.master)
        self.master.start()
        self.wait_kept()
        self.master.stop()
        self.master.start("--force")
        self.wait_event("real", "ended")

    def test_an_operator_makes_the_node_leave(self):
        self.slave.kill()
        self.wipe(self.master)
        self.master.start()
        self.wait_problems("other_grid node1", "replica_in_trouble Master")
        self.assertIn("stop it first", muster("nodes", "leave", self.node.data, status=1))
        self.assertIn("not the data directory", muster("nodes", "leave", self.grid.directory, status=1))
        self.node.stop()
        muster("nodes", "leave", self.node.data)
        self.assertEqual(json.loads(muster("nodes", "leave", self.node.data, "--json"))["outcome"], "left")
        self.node.start()
        self.wait_problems()

    def test_a_locator_that_names_none_of_the_replicas_moves_the_node_for_good(self):
        other = self.enterContext(NodeGrid())
        other.add("Master").start()
        self.node.stop()
        self.node.start(wait=False, Ice__Default__Locator=other.locator).wait_log("event=grid_forgotten")
        self.node.grid = other
        self.node.wait_up()
        self.wait_problems("node_down node1", "service_unavailable real.Hello")

    def test_a_node_starts_although_the_file_of_its_grid_is_damaged(self):
        self.node.stop()
        (self.node.data / "muster" / "grid").write_bytes(b"\x01damaged")
        self.node.start().wait_log("event=grid_forgotten")


if __name__ == "__main__":
    unittest.main()
