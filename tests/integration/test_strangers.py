"""Another grid with the same instance name answers at an address that a former slave has left."""

import unittest

from support import objects
from support.descriptors import application, server
from support.node_test import NodeTest
from support.nodes import NodeGrid


class StrangerTest(NodeTest):
    def setUp(self):
        super().setUp()
        self.master = self.grid.add("Master").start()
        self.own_locator = {"Ice.Default.Locator": self.grid.locator}
        self.node = self.grid.add_node("node1", **self.own_locator).start()
        self.deploy(server("real", activation="always"))
        self.pid = self.wait_new_process("real")
        self.wait_registered("real")

    def start_stranger_at(self, former):
        """Starts the master of another grid, which has a server for `node1` and more changes than the real one."""
        other = self.enterContext(NodeGrid())
        stranger = other.add("Master").start()
        other.admin().addApplication(application("strange", node1=[server("strange", activation="always")]))
        for number in range(20):
            objects.add(stranger, f"object{number}")
        stranger.stop()
        for port in ("client_port", "server_port", "internal_port"):
            setattr(stranger, port, getattr(former, port))
        return stranger.start()

    def add_former_slave(self):
        former = self.grid.add("former", **self.own_locator).start()
        # A running node learns a slave's locator only with its next search. A starting node searches first.
        self.node.kill()
        self.node.wait_down(self.master, former)
        self.node.start().wait_up(self.master, former)
        former.stop()
        return former

    def replace_slave_by_stranger(self):
        return self.start_stranger_at(self.add_former_slave())

    def test_the_node_keeps_its_servers_while_only_a_strange_master_answers(self):
        self.replace_slave_by_stranger()
        self.master.stop()
        self.node.wait_log("and this node's grid has")
        self.master.start()
        self.node.wait_up(self.master)
        self.assertEqual(self.admin.getServerPid("real"), self.pid)
        self.assertEqual(self.grid.journal("strange"), [])

    def test_a_stranger_keeps_no_replica_from_starting_and_its_address_is_forgotten(self):
        slave = self.grid.add("slave1", **self.own_locator).start()
        self.replace_slave_by_stranger()
        for replica in (slave, self.master):
            replica.stop()
        self.master.start()
        self.master.wait_log("replica_passed_over")
        slave.start()
        objects.add(self.master, "real")
        self.assertEqual(objects.object_names(slave), {"real"})
        passed_over = self.master.log().count("replica_passed_over")
        self.master.stop()
        self.master.start()
        self.assertEqual(self.master.log().count("replica_passed_over"), passed_over)

    def test_a_stranger_at_a_former_slaves_configured_address_does_not_refuse_the_second_start(self):
        former = self.add_former_slave()
        # Its present locator does not name that address, so it would forget it on meeting the stranger.
        self.master.stop()
        self.start_stranger_at(former)
        for _ in range(2):
            self.master.start(**{"Ice.Default.Locator": self.grid.locator})
            self.master.wait_log("remove the address from Ice.Default.Locator")
            self.master.stop()

    def test_the_node_follows_a_new_grid_at_the_endpoint_that_its_configuration_names(self):
        self.master.stop()
        stranger = self.start_stranger_at(self.master)
        self.wait_event("strange", "started")
        stranger.wait_log("event=problem_found kind=servers_kept subject=node1")
        self.assertNotIn("ended", self.grid.journal("real"))


if __name__ == "__main__":
    unittest.main()
