"""Today's programs beside replicas, nodes and cluster members of release 0.1.0, played from what those sent."""

import socket
import unittest

from support import objects
from support.api import Api
from support.commands import muster
from support.descriptors import XML, application
from support.grid import WAIT_MAX_S, wait_until
from support.node_test import State
from support.nodes import is_alive
from support.old_peers import BY_MASTER, OldMaster, OldNode, OldSlave
from support.operator_test import OperatorTest
from support.receptionists import Cluster
from support.services import plain_server, wait_equal
from support.stored import RELEASES, read_messages
from support.takeover import PATIENT, TakeoverTest


class OldSlaveTest(OperatorTest):
    def setUp(self):
        super().setUp()
        self.master = self.grid.add("Master", **PATIENT).start()  # The played slave opens no second session.
        self.slave = self.enterContext(OldSlave(self.master))
        objects.wait_active_slaves(self.master, 1)

    def test_it_gets_the_changes_that_it_knows_but_no_service_rollout_or_handover(self):
        self.grid.add_node("node1").start()
        file = self.grid.scratch / "app.xml"
        file.write_text(XML)
        self.muster("app", "sync", file)
        for words in (("services", "register", "web", "--port", "80"), ("app", "sync", file, "loud", "--rolling"),
                      ("replicas", "promote", "old")):
            self.assertIn("upgrade replica 'old'", self.muster(*words, status=1))
        self.assertEqual(self.admin.getApplicationInfo("app").revision, 1)
        self.assertEqual(self.master.metrics()["muster_active_slaves"], 1)

    def test_the_master_opens_its_log_file(self):
        wait_until(lambda: self.admin.pingRegistry("old"), "the master lists the slave")
        _, lines = self.grid.session(self.master).openRegistryStdErr("old", 1).read(10_000)
        self.assertIn("event=", lines[0])
        self.assertEqual(self.slave.inspections, [BY_MASTER["inspect-1"], BY_MASTER["inspect-2"]])


class OldSlaveWithArbiterTest(TakeoverTest):
    def test_it_is_active_but_never_listed(self):
        [master] = self.found(PATIENT, "a")
        self.enterContext(OldSlave(master))
        objects.wait_active_slaves(master, 1)
        self.add_replicas(PATIENT, "b")[-1].start()
        wait_equal(self.listed, ["a", "b"])  # The master has written this record while "old" was active.
        self.assertEqual(self.takeover_column(master), {"a": "in_sync", "b": "in_sync", "old": "not_in_sync"})


class OldNodeTest(OperatorTest):
    def setUp(self):
        super().setUp()
        self.master = self.grid.add("Master").start()
        self.node = self.enterContext(OldNode(self.master))
        wait_until(lambda: self.admin.pingNode("node1"), "the node is active")
        self.admin.addApplication(self.application("red"))
        self.node.send("report-of-a-active")
        self.wait_state("a", State.Active)

    def application(self, colour):
        return application(node1=[plain_server("a", "exec tail -f /dev/null", {"Colour": colour})])

    def commands(self):
        self.admin.getNodeLoad("node1")  # The node answers this after all earlier requests.
        return self.node.commands

    def test_it_is_not_drained_but_its_server_is_removed(self):
        self.assertIn("upgrade it", self.muster("nodes", "drain", "node1", status=1))
        self.admin.removeApplication("app")
        self.assertEqual((self.admin.getAllServerIds(), self.commands()), ([], []))

    def test_the_master_restarts_its_server_for_new_properties_only_if_the_operation_says_so(self):
        self.admin.syncApplicationWithoutRestart(self.application("blue"))
        self.assertEqual(self.commands(), [])
        self.admin.syncApplication(self.application("green"))
        self.assertEqual(self.commands(), [("stop_server", "a")])  # The node starts it again by itself.


class OldMasterTest(OperatorTest):
    def setUp(self):
        super().setUp()
        self.master = self.enterContext(OldMaster())

    def test_a_slave_copies_it_and_replaces_it(self):
        slave = self.grid.add("old", **PATIENT).start(**{"Ice.Default.Locator": self.master.locator})
        wait_equal(lambda: objects.object_names(slave), {"before", "after"})
        self.assertEqual(self.admin.getAllServerIds(), ["shop-1"])
        self.assertIn("the master is too old", Api(slave).post("/applications/sync", XML, status=409))
        self.master.close()
        slave.stop()
        slave.replica_name = "Master"
        objects.add(slave.start(), "promoted")
        self.assertEqual(objects.object_names(slave), {"before", "after", "promoted"})

    def test_a_node_starts_changes_and_removes_its_server(self):
        node = self.grid.add_node("node1").start(wait=False, Ice__Default__Locator=self.master.locator)
        self.master.wait_applied("assign-nothing")
        self.master.assign("assign-a")
        pid = wait_until(lambda: self.master.pids["a"], "the server runs")
        self.master.assign("change-property")
        self.assertEqual((node.server_properties("a")["Colour"], is_alive(pid)), ("blue", True))
        self.master.assign("change-environment")
        wait_until(lambda: self.master.pids["a"] not in (0, pid), "the server has restarted")
        self.master.link.deliver(BY_MASTER["removal-notice"], True)
        self.master.assign("drop-a")
        self.master.assign("remove-a")
        self.assertFalse(node.server_directory("a").exists())

    def test_a_command_that_needs_0_2_says_so_and_sends_no_update_that_should_roll(self):
        file = self.grid.scratch / "app.xml"
        file.write_text(XML)
        for words in (("status",), ("app", "sync", file, "--rolling")):
            self.assertIn("Muster 0.2 or later", muster(*words, "--locator", self.master.locator, status=1))
        self.assertEqual(self.master.admin.added, [])
        muster("app", "add", file, "--locator", self.master.locator)
        self.assertEqual(self.master.admin.added, ["app"])


class OldMemberTest(unittest.TestCase):
    def test_its_seed_lists_its_actor(self):
        seed = self.enterContext(Cluster()).add("seed").start(seeds=[])
        seed.subscribe("work")
        connection = self.enterContext(socket.create_connection((seed.host, seed.port), WAIT_MAX_S))
        connection.sendall(read_messages(RELEASES / "0.1.0/sent-by-member.hex")["join-and-register"])
        seed.wait_listing("work", ["old/user/worker"], field="all_refs")  # The member answers no probe.
        self.assertNotIn("offence", seed.errors())


if __name__ == "__main__":
    unittest.main()
